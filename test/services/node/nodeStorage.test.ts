/** What a node keeps of its groups, and who waits for it. */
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

it('lets nobody wait for the copy of a replica that another one has followed', async () => {
  const { reading } = storage.itemsOf(group).mark(5);
  await storage.begin(group, replicaRecord('n1-2'));
  storage.itemsOf(group).apply(1, [{ kind: 'write', call: 'c1', key: 'k', value: 'v' }]);
  expect(await reading).toEqual({ kind: 'dropped', applied: 0 });
});
