/**
 * Tests looking up the slot that a group had reached at a given time, from the timestamps (`marks`)
 * in its archive manifest. If the times of some slots were lost, a lookup must return undefined
 * instead of an earlier slot.
 */
import { expect, it } from 'vitest';
import { Archive } from '../../../../src/storage/archive/archive.ts';
import {
  archiveSegmentName,
  manifestName,
} from '../../../../src/storage/archive/archiveManifest.ts';
import { diskStore } from '../../../../src/storage/archive/objectStore.ts';
import type { ObjectStore } from '../../../../src/storage/archive/objectStore.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';
import { addInitialSnapshot, entriesOf } from './entries.ts';

const group = 3;
const timeOfSlot = (slot: number): number => 10_000 * slot;

/** Adds one segment per slot. */
async function addSlots(store: ObjectStore, from: number, to: number): Promise<Archive> {
  const archive = new Archive(store);
  for (let slot = from; slot <= to; slot += 1)
    await archive.add(group, entriesOf(slot, slot), { marks: [{ slot, atMs: timeOfSlot(slot) }] });
  return archive;
}

/** Looks up the time just after each of these slots was reached. */
const slotsAt = (archive: Archive, slots: readonly number[]): Promise<(number | undefined)[]> =>
  Promise.all(slots.map((slot) => archive.slotAt(group, timeOfSlot(slot) + 1)));

it('a lookup does not fall back to the initial state of a split-off group whose manifest was lost', async () => {
  const store = diskStore(memoryDisk());
  await addInitialSnapshot(new Archive(store), group, { slot: 5, atMs: timeOfSlot(4) });
  const archive = await addSlots(store, 6, 8);
  expect(await slotsAt(archive, [4, 7])).toEqual([5, 7]);

  await store.delete(manifestName(group));
  expect(await slotsAt(archive, [7])).toEqual([undefined]);
  await archive.rebuildManifest(group);
  await addSlots(store, 9, 9);
  expect(await slotsAt(archive, [4, 7, 9])).toEqual([undefined, undefined, 9]);
});

it('a lookup does not report a group as empty when its manifest and first segment are lost', async () => {
  const store = diskStore(memoryDisk());
  const archive = await addSlots(store, 1, 3);
  await store.delete(manifestName(group));
  await store.delete(archiveSegmentName(group, 1, 1));
  expect(await slotsAt(archive, [3])).toEqual([undefined]);
});

it(
  'a lookup fails for times in a rebuilt manifest page, and finds other times without listing old objects',
  { tags: 'slow' },
  async () => {
    const store = diskStore(memoryDisk());
    const archive = await addSlots(store, 1, 390);
    const pages = (await store.list('group-')).filter((name) => name.endsWith('.page1'));
    await store.delete(pages[1]!);
    expect(await archive.rebuildManifest(group)).toBe(true);

    let longestListing = 0;
    const list: ObjectStore['list'] = async (...args) => {
      const names = await store.list(...args);
      longestListing = Math.max(longestListing, names.length);
      return names;
    };
    const slots = await slotsAt(new Archive({ ...store, list }), [127, 129, 256, 257]);
    expect([slots, longestListing]).toEqual([[127, undefined, undefined, 257], 128]);
  },
);

it('a lookup succeeds when one segment is not listed yet, but not when the manifest is outdated', async () => {
  const store = diskStore(memoryDisk());
  const archive = await addSlots(store, 1, 2);
  const outdatedManifest = (await store.get(manifestName(group)))!;
  await addSlots(store, 3, 3);
  await store.put(manifestName(group), outdatedManifest);
  expect(await slotsAt(archive, [3])).toEqual([2]);
  await addSlots(store, 4, 4);
  expect(await slotsAt(archive, [3, 4])).toEqual([2, 4]);

  await store.put(manifestName(group), outdatedManifest);
  expect(await slotsAt(archive, [1, 4])).toEqual([1, undefined]);
  await addSlots(store, 5, 5);
  expect(await slotsAt(archive, [1, 4, 5])).toEqual([1, undefined, 5]);
});
