/**
 * Mapping a time to a slot. A lookup must never return an earlier slot because the times of later
 * slots were lost.
 */
import { expect, it } from 'vitest';
import { Archive } from '../../../src/storage/archive/archive.ts';
import { archivedName, manifestName } from '../../../src/storage/archive/archiveManifest.ts';
import { diskStore } from '../../../src/storage/archive/objectStore.ts';
import type { ObjectStore } from '../../../src/storage/archive/objectStore.ts';
import { memoryDisk } from '../../../src/world/memoryDisk.ts';
import { addBirth, entriesOf } from './entries.ts';

const group = 3;
const atMs = (slot: number): number => 10_000 * slot;

/** Adds one segment per slot. */
async function add(store: ObjectStore, from: number, to: number): Promise<Archive> {
  const archive = new Archive(store);
  for (let slot = from; slot <= to; slot += 1)
    await archive.add(group, entriesOf(slot, slot), { marks: [{ slot, atMs: atMs(slot) }] });
  return archive;
}

const slotsAt = (archive: Archive, slots: readonly number[]): Promise<(number | undefined)[]> =>
  Promise.all(slots.map((slot) => archive.slotAt(group, atMs(slot) + 1)));

it('does not return the initial state of a child whose manifest was lost', async () => {
  const store = diskStore(memoryDisk());
  await addBirth(new Archive(store), group, { slot: 5, atMs: atMs(4) });
  const archive = await add(store, 6, 8);
  expect(await slotsAt(archive, [4, 7])).toEqual([5, 7]);

  await store.delete(manifestName(group));
  expect(await slotsAt(archive, [7])).toEqual([undefined]);
  await archive.relist(group);
  await add(store, 9, 9);
  expect(await slotsAt(archive, [4, 7, 9])).toEqual([undefined, undefined, 9]);
});

it('does not report a group as empty when its manifest and first segment are lost', async () => {
  const store = diskStore(memoryDisk());
  const archive = await add(store, 1, 3);
  await store.delete(manifestName(group));
  await store.delete(archivedName(group, 1, 1));
  expect(await slotsAt(archive, [3])).toEqual([undefined]);
});

it('refuses the times of a page that was rebuilt, and answers others without listing old objects', async () => {
  const store = diskStore(memoryDisk());
  const archive = await add(store, 1, 390);
  const pages = (await store.list('group-')).filter((name) => name.endsWith('.page1'));
  await store.delete(pages[1]!);
  expect(await archive.relist(group)).toBe(true);

  let listed = 0;
  const list: ObjectStore['list'] = async (...asked) => {
    const names = await store.list(...asked);
    listed = Math.max(listed, names.length);
    return names;
  };
  const slots = await slotsAt(new Archive({ ...store, list }), [127, 129, 256, 257]);
  expect([slots, listed]).toEqual([[127, undefined, undefined, 257], 128]);
});

it('still answers when one segment is not listed yet, but not when the manifest is outdated', async () => {
  const store = diskStore(memoryDisk());
  const archive = await add(store, 1, 2);
  const outdated = (await store.get(manifestName(group)))!;
  await add(store, 3, 3);
  await store.put(manifestName(group), outdated);
  expect(await slotsAt(archive, [3])).toEqual([2]);
  await add(store, 4, 4);
  expect(await slotsAt(archive, [3, 4])).toEqual([2, 4]);

  await store.put(manifestName(group), outdated);
  expect(await slotsAt(archive, [1, 4])).toEqual([1, undefined]);
  await add(store, 5, 5);
  expect(await slotsAt(archive, [1, 4, 5])).toEqual([1, undefined, 5]);
});
