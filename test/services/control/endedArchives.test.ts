/** Tests the removal of the archived data of deleted tables. */
import { expect, it, vi } from 'vitest';
import { removeEnded } from '../../../src/services/control/endedArchives.ts';
import { groupName, manifestName } from '../../../src/storage/archive/archiveManifest.ts';
import { diskStore } from '../../../src/storage/archive/objectStore.ts';
import type { ObjectStore } from '../../../src/storage/archive/objectStore.ts';
import { placedAfter } from '../../../src/storage/placement.ts';
import { memoryDisk } from '../../../src/world/memoryDisk.ts';

const [there, gone] = [placedAfter + 1, placedAfter + 2];
const dayMs = 86_400_000;
const keepMs = 35 * dayMs;
const at = (days: number, regionDays = days) => ({
  nowMs: () => days * dayMs,
  regionMs: vi.fn(async () => regionDays * dayMs),
  keepMs,
});

it('removes a deleted group after the retention period, and nothing else', async () => {
  const store = diskStore(memoryDisk());
  const live = [manifestName(1), manifestName(there)];
  for (const name of [...live, manifestName(gone), `${groupName(gone)}-1`])
    await store.put(name, Buffer.from(name));
  const after = async (days: number, groups: readonly number[]) => {
    await removeEnded(store, new Set(groups), at(days));
    return store.list('group-');
  };
  // A newly created group appears in the archive before it appears in the list of live groups.
  expect(await after(1, [])).toHaveLength(6);
  expect(await after(2, [there])).toHaveLength(5);
  expect(await after(36, [there])).toHaveLength(5);
  expect((await after(37, [there])).sort()).toEqual(live);
  expect((await after(99, [there])).sort()).toEqual(live);
});

it('does not list every object of a live group', async () => {
  const plain = diskStore(memoryDisk());
  for (let i = 0; i < 2_500; i += 1) await plain.put(`${groupName(there)}-${i}`, Buffer.alloc(0));
  await plain.put(manifestName(gone), Buffer.alloc(0));
  let listed = 0;
  const list: ObjectStore['list'] = async (prefix, max, after) => {
    const names = (await plain.list(prefix, max, after)).slice(0, max);
    listed += names.length;
    return names;
  };
  await removeEnded({ ...plain, list }, new Set([there]), at(1));
  expect([listed, (await plain.list(groupName(gone))).length]).toEqual([1_000 + 1, 2]);
});

it("counts the days by the region's clocks too, and asks for them only when something is due", async () => {
  const store = diskStore(memoryDisk());
  await store.put(manifestName(gone), Buffer.alloc(0));
  const [behind, early, ahead, alone] = [at(0, 100), at(101), at(200, 101), at(200)];
  for (const times of [behind, early, ahead]) await removeEnded(store, new Set(), times);
  alone.regionMs.mockRejectedValue(new Error('nobody answers'));
  await expect(removeEnded(store, new Set(), alone)).rejects.toThrow('nobody answers');
  expect(early.regionMs).not.toHaveBeenCalled();
  expect(await store.list('group-')).toContain(manifestName(gone));
});

it('continues after a group that cannot be removed', async () => {
  const store = diskStore(memoryDisk());
  for (const group of [gone, gone + 1]) await store.put(manifestName(group), Buffer.alloc(0));
  await removeEnded(store, new Set(), at(1));
  vi.spyOn(store, 'delete').mockRejectedValueOnce(new Error('denied'));
  await expect(removeEnded(store, new Set(), at(40))).rejects.toThrow('denied');
  expect(await store.list(groupName(gone + 1))).toEqual([]);
});
