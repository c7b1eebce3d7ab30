/**
 * Tests of the limits on keys, values and tokens. The client checks its arguments, and a node
 * checks requests again because they may come from any program.
 */
import { describe, expect, it } from 'vitest';
import { connect } from '../../../../src/services/requests/client.ts';
import type { Client } from '../../../../src/services/requests/client.ts';
import { readRequest, writeRequest } from '../../../../src/services/requests/requestCodec.ts';
import type { Request } from '../../../../src/services/requests/requestCodec.ts';
import {
  keyBytesMax,
  tokenBytesMax,
  valueBytesMax,
} from '../../../../src/services/requests/requestLimits.ts';
import { ByteReader, ByteWriter, Malformed } from '../../../../src/platform/bytes.ts';
import type { Wire } from '../../../../src/platform/wire.ts';

/**
 * Connecting fails the test, because an invalid argument must be rejected before anything is sent.
 */
const wire: Wire = {
  listen: () => Promise.reject(new Error('this fake network cannot listen')),
  connect: () => {
    throw new Error('something was sent');
  },
};
const host = '127.0.0.1';
const client = connect([{ id: 'n1', address: { host, port: 9 } }], 1, { wire });

type InvalidArgument = readonly [label: string, argument: unknown, name: string, message: string];
const invalidTexts = (bytesMax: number): readonly InvalidArgument[] => [
  ['undefined', undefined, 'TypeError', 'but is undefined'],
  ['a number', 7, 'TypeError', 'but is number'],
  ['an array', [1], 'TypeError', 'but is object'],
  ['a String object', Object('k'), 'TypeError', 'but is object'],
  ['a symbol', Symbol('k'), 'TypeError', 'but is symbol'],
  ['a function', () => 'k', 'TypeError', 'but is function'],
  ['half a surrogate pair', 'x\ud800', 'RangeError', 'unpaired surrogate at index 1'],
  ['a pair the wrong way round', '\udc00\ud800', 'RangeError', 'surrogate at index 0'],
  ['too many letters', 'k'.repeat(bytesMax + 1), 'RangeError', `more than ${bytesMax} bytes`],
  ['too many bytes', 'é'.repeat(bytesMax / 2 + 1), 'RangeError', `more than ${bytesMax} bytes`],
];
const invalidKeys: readonly InvalidArgument[] = [
  ...invalidTexts(keyBytesMax),
  ['null', null, 'TypeError', 'but is null'],
  ['a buffer', Buffer.from('k'), 'TypeError', 'but is object'],
];
const nullValue: InvalidArgument = ['null', null, 'TypeError', 'delete(key) removes a key'];

type Operation = readonly [
  name: string,
  invalidArguments: readonly InvalidArgument[],
  run: (argument: string, target: Client) => unknown,
];
const operations: readonly Operation[] = [
  ['get(key)', invalidKeys, (key, target) => target.get(key)],
  ['eventualGet(key)', invalidKeys, (key, target) => target.eventualGet(key)],
  ['put(key, …)', invalidKeys, (key, target) => target.put(key, 'v')],
  ['delete(key)', invalidKeys, (key, target) => target.delete(key)],
  ['putIf(key, …)', invalidKeys, (key, target) => target.putIf(key, 'v', null)],
  [
    'groupOf(key)',
    invalidKeys,
    async (key, target) => Promise.resolve().then(() => target.groupOf(key)),
  ],
  [
    'put(…, value)',
    [...invalidTexts(valueBytesMax), nullValue],
    (value, target) => target.put('k', value),
  ],
  [
    'putIf(…, value, …)',
    invalidTexts(valueBytesMax),
    (value, target) => target.putIf('k', value, null),
  ],
  [
    'putIf(…, expected)',
    invalidTexts(valueBytesMax),
    (value, target) => target.putIf('k', 'v', value),
  ],
];

describe.each(operations)('%s', (_, invalidArguments, run) => {
  it.each(invalidArguments)(
    'rejects %s before anything is sent',
    async (__, argument, name, messagePart) => {
      const error: unknown = await Promise.resolve(run(argument as string, client)).then(
        () => 'the argument was accepted',
        (thrown: unknown) => thrown,
      );
      expect(error).toMatchObject({
        name,
        message: expect.stringContaining(messagePart) as string,
      });
    },
  );
});

describe('a node', () => {
  const roundTrip = (request: Request): Request => {
    const writer = new ByteWriter();
    writeRequest(writer, request);
    return readRequest(new ByteReader(writer.take()));
  };
  const put = (token: string, key = 'k', value = 'v'): Request => {
    return { id: 1, group: 1, key, op: { kind: 'put', token, value } };
  };

  it.each([
    ['a key that is too long', put('t', 'k'.repeat(keyBytesMax + 1))],
    ['a value that is too long', put('t', 'k', 'v'.repeat(valueBytesMax + 1))],
    ['a token that no record of the log could hold', put('t'.repeat(tokenBytesMax + 1))],
    ['no token', put('')],
  ])('rejects a request with %s', (_, request) => {
    expect(() => roundTrip(request)).toThrow(Malformed);
  });

  it('rejects invalid UTF-8, which could make different keys equal', () => {
    const requestEndingIn = (lastKeyByte: number): Buffer => {
      const writer = new ByteWriter();
      writeRequest(writer, put('t', 'key?'));
      const encoded = writer.take();
      encoded[encoded.indexOf('?')] = lastKeyByte;
      return encoded;
    };
    expect(readRequest(new ByteReader(requestEndingIn(0x21))).key).toBe('key!');
    expect(() => readRequest(new ByteReader(requestEndingIn(0xff)))).toThrow('not valid UTF-8');
    expect(roundTrip(put('t', '\ufffd', '\ufffd')).key).toBe('\ufffd');
  });
});
