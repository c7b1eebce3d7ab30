/**
 * Tests that a node's storage releases the callers that wait for a replica when that replica is
 * replaced.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { NodeStorage } from '../../../src/services/node/disk/nodeStorage.ts';
import { replicaRecord } from '../../../src/services/replica/groupRecords.ts';
import { realClock } from '../../../src/world/clock.ts';
import { memoryDisk } from '../../../src/world/memoryDisk.ts';

const group = 1;
const fails = (error: unknown): never => {
  throw error;
};

let storage: NodeStorage;
beforeEach(async () => {
  const at = { disk: memoryDisk(), itemsFolder: undefined, clock: realClock };
  storage = await NodeStorage.open({ ...at, full: fails, failed: fails });
});
afterEach(() => storage.close());

it('ends a pending checksum request when its replica is replaced', async () => {
  const { reading } = storage.itemsOf(group).mark(5);
  await storage.begin(group, replicaRecord('n1-2'));
  storage.itemsOf(group).apply(1, [{ kind: 'write', call: 'c1', key: 'k', value: 'v' }]);
  expect(await reading).toEqual({ kind: 'dropped', applied: 0 });
});
