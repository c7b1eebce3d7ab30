/** Tests the removal of the archived data of deleted tables. */
import { expect, it, vi } from 'vitest';
import { removeExpiredGroups } from '../../../../../src/services/control/archive/endedArchives.ts';
import { groupName, manifestName } from '../../../../../src/storage/archive/archiveManifest.ts';
import { diskStore } from '../../../../../src/storage/archive/objectStore.ts';
import type { ObjectStore } from '../../../../../src/storage/archive/objectStore.ts';
import { configuredGroupsMax } from '../../../../../src/storage/placement.ts';
import { memoryDisk } from '../../../../../src/platform/memoryDisk.ts';

const [liveGroup, deletedGroup] = [configuredGroupsMax + 1, configuredGroupsMax + 2];
const dayMs = 86_400_000;
const keepMs = 35 * dayMs;
/**
 * Returns the retention options on day `days` by the local clock, and on day `regionDays` by the
 * clocks of the region's other machines.
 */
const retentionAt = (days: number, regionDays = days) => ({
  nowMs: () => days * dayMs,
  regionMs: vi.fn(async () => regionDays * dayMs),
  keepMs,
});

it('removes a deleted group after the retention period, and nothing else', async () => {
  const store = diskStore(memoryDisk());
  const liveObjects = [manifestName(1), manifestName(liveGroup)];
  for (const name of [...liveObjects, manifestName(deletedGroup), `${groupName(deletedGroup)}-1`])
    await store.put(name, Buffer.from(name));
  const objectsAfter = async (days: number, groups: readonly number[]) => {
    await removeExpiredGroups(store, new Set(groups), retentionAt(days));
    return store.list('group-');
  };
  // A newly created group appears in the archive before it appears in the list of live groups.
  expect(await objectsAfter(1, [])).toHaveLength(6);
  expect(await objectsAfter(2, [liveGroup])).toHaveLength(5);
  expect(await objectsAfter(36, [liveGroup])).toHaveLength(5);
  expect((await objectsAfter(37, [liveGroup])).sort()).toEqual(liveObjects);
  expect((await objectsAfter(99, [liveGroup])).sort()).toEqual(liveObjects);
});

it('does not list every object of a live group', async () => {
  const baseStore = diskStore(memoryDisk());
  for (let i = 0; i < 2_500; i += 1)
    await baseStore.put(`${groupName(liveGroup)}-${i}`, Buffer.alloc(0));
  await baseStore.put(manifestName(deletedGroup), Buffer.alloc(0));
  let listedCount = 0;
  const list: ObjectStore['list'] = async (prefix, max, startAfter) => {
    const names = (await baseStore.list(prefix, max, startAfter)).slice(0, max);
    listedCount += names.length;
    return names;
  };
  await removeExpiredGroups({ ...baseStore, list }, new Set([liveGroup]), retentionAt(1));
  expect([listedCount, (await baseStore.list(groupName(deletedGroup))).length]).toEqual([
    1_000 + 1,
    2,
  ]);
});

it("measures retention by the other nodes' clocks too, and queries them only when a removal is due", async () => {
  const store = diskStore(memoryDisk());
  await store.put(manifestName(deletedGroup), Buffer.alloc(0));
  const [localClockBehind, notYetDue, localClockAhead, unreachable] = [
    retentionAt(0, 100),
    retentionAt(101),
    retentionAt(200, 101),
    retentionAt(200),
  ];
  for (const retention of [localClockBehind, notYetDue, localClockAhead])
    await removeExpiredGroups(store, new Set(), retention);
  unreachable.regionMs.mockRejectedValue(new Error('nobody answers'));
  await expect(removeExpiredGroups(store, new Set(), unreachable)).rejects.toThrow(
    'nobody answers',
  );
  expect(notYetDue.regionMs).not.toHaveBeenCalled();
  expect(await store.list('group-')).toContain(manifestName(deletedGroup));
});

it('continues after a group that cannot be removed', async () => {
  const store = diskStore(memoryDisk());
  for (const group of [deletedGroup, deletedGroup + 1])
    await store.put(manifestName(group), Buffer.alloc(0));
  await removeExpiredGroups(store, new Set(), retentionAt(1));
  vi.spyOn(store, 'delete').mockRejectedValueOnce(new Error('denied'));
  await expect(removeExpiredGroups(store, new Set(), retentionAt(40))).rejects.toThrow('denied');
  expect(await store.list(groupName(deletedGroup + 1))).toEqual([]);
});
