/** Tests the parsing of addresses that users type. */
import { expect, it } from 'vitest';
import { parseHostPort } from '../../../../src/services/region/parseHostPort.ts';

it('parses an address with a host, without one, or with an IPv6 host', () => {
  expect(parseHostPort('10.0.0.9:7400')).toEqual({ host: '10.0.0.9', port: 7_400 });
  expect(parseHostPort('7401')).toEqual({ host: '127.0.0.1', port: 7_401 });
  expect(parseHostPort('[::1]:7400')).toEqual({ host: '::1', port: 7_400 });
});

it.each(['host', 'host:0', 'host:65536', ''])('rejects the invalid address %j', (input) => {
  expect(parseHostPort(input)).toBeUndefined();
});
