/**
 * Tests that a node's storage releases the callers that wait for a replica when that replica is
 * replaced.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { NodeStorage } from '../../../../src/services/node/disk/nodeStorage.ts';
import { replicaRecord } from '../../../../src/services/replica/groupRecords.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';

const group = 1;
const rethrow = (error: unknown): never => {
  throw error;
};

let storage: NodeStorage;
beforeEach(async () => {
  const options = { disk: memoryDisk(), itemsFolder: undefined, clock: realClock };
  storage = await NodeStorage.open({ ...options, onFull: rethrow, onFailed: rethrow });
});
afterEach(() => storage.close());

it('ends a pending checksum request when its replica is replaced', async () => {
  const { result: checksumResult } = storage.itemsOf(group).checksumAt(5);
  await storage.resetGroup(group, replicaRecord('n1-2'));
  storage.itemsOf(group).apply(1, [{ kind: 'write', call: 'c1', key: 'k', value: 'v' }]);
  expect(await checksumResult).toEqual({ kind: 'dropped', applied: 0 });
});
