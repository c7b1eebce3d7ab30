/**
 * The archive of a child group starts with a snapshot of its items, and never with the empty store
 * that a retired replica leaves behind. The archive's `birthRecords` are the records of such base
 * snapshots.
 */
import { expect, it, vi } from 'vitest';
import { startChildArchive } from '../../../../src/services/node/archiving/childArchive.ts';
import { Archive } from '../../../../src/storage/archive/archive.ts';
import { diskStore } from '../../../../src/storage/archive/objectStore.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';

it('writes no base snapshot if the items are removed while the archive is being queried', async () => {
  const [group, base] = [7, 5];
  const store = await ItemStore.open(await memoryEngine(), { pendingBytesMax: 1 << 20 });
  store.apply(group, { first: 1, last: base, writes: [{ key: 'k', value: 'v' }] });
  const range = { table: 't', group, from: '', until: null, generation: 2, child: null, base };
  const items = { range, snapshot: () => store.snapshot(group) };
  const snapshots = new Archive(diskStore(memoryDisk())).snapshots(group);
  vi.spyOn(snapshots, 'birthRecords').mockImplementationOnce(() =>
    store.remove(group).then(() => []),
  );

  await expect(startChildArchive(snapshots, items, () => 1)).rejects.toThrow(
    'no longer on this node',
  );
  expect([await snapshots.birthRecords(), await snapshots.slots()]).toEqual([[], []]);
});
