import { expect, test } from 'vitest';
import { hashRooms } from '../../../conformance/sources/toolkitRooms.ts';

test('throws for a missing toolkit directory instead of hashing it as empty', () => {
  expect(() => hashRooms('tlc', 'behaviour')).toThrow('the toolkit has no directory behaviour');
  expect(hashRooms('tlc')).not.toBe(hashRooms('tlc', 'graph'));
});
