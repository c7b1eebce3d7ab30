import { expect, test } from 'vitest';
import { hashRooms } from '../../../conformance/sources/toolkitRooms.ts';

test('a room of the toolkit that is not there is an error, no room without files', () => {
  expect(() => hashRooms('tlc', 'behaviour')).toThrow('the toolkit has no directory behaviour');
  expect(hashRooms('tlc')).not.toBe(hashRooms('tlc', 'graph'));
});
