/**
 * Tests the archive, which keeps old log entries in an object store as segments that a manifest
 * lists. Every listed segment must exist, be intact, and equal the chosen (committed) entries.
 *
 * `add` returns the last archived slot, and `verify` returns the problems that it finds. The option
 * `marks` records the time at which each slot was reached.
 */
import { describe, expect, it } from 'vitest';
import { Archive } from '../../../../src/storage/archive/archive.ts';
import {
  archiveSegmentName,
  manifestName,
} from '../../../../src/storage/archive/archiveManifest.ts';
import { encodeSegment } from '../../../../src/storage/archive/archiveSegment.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import { diskStore } from '../../../../src/storage/archive/objectStore.ts';
import type { ObjectStore } from '../../../../src/storage/archive/objectStore.ts';
import { rebuiltChecksum } from '../../../../src/storage/log/rebuild.ts';
import { checksum } from '../../../../src/storage/log/record.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';
import { entriesOf, writesOf } from './entries.ts';

const group = 3;

/** Creates an archive of slots 1 to 12, in three segments. */
async function createArchive(
  disk = new SimulatedDisk(),
): Promise<{ disk: SimulatedDisk; archive: Archive }> {
  const archive = new Archive(diskStore(disk));
  for (const [first, last] of [
    [1, 4],
    [5, 5],
    [6, 12],
  ] as const) {
    expect(await archive.add(group, entriesOf(first, last))).toBe(last);
  }
  return { disk, archive };
}

async function readSlots(archive: Archive, from: number, to: number): Promise<string[]> {
  const found: string[] = [];
  for await (const { slot, body } of archive.entries(group, from, to)) {
    found.push(`${slot}:${Buffer.from(body).toString()}`);
  }
  return found;
}

const expectedEntries = entriesOf(1, 12).map(
  ({ slot, body }) => `${slot}:${Buffer.from(body).toString()}`,
);

describe('the archive', () => {
  it('returns any range of slots, and reports its last slot', async () => {
    const { archive } = await createArchive();
    expect(await archive.lastSegmentSlot(group)).toBe(12);
    expect(await archive.lastSegmentSlot(4)).toBe(0);
    expect(await readSlots(archive, 1, 12)).toEqual(expectedEntries);
    expect(await readSlots(archive, 4, 7)).toEqual(expectedEntries.slice(3, 7));
    await expect(readSlots(archive, 4, 13)).rejects.toThrow(/holds no slot 13/);
    expect(await archive.verify(group)).toEqual([]);
  });

  it.each([1, 5])(
    'lists no missing segment if the store is emptied at any point while slot %i is added',
    async (first) => {
      for (let at = 0, wasEmptied = true; wasEmptied; at += 1) {
        const store = diskStore(new SimulatedDisk());
        const archive = new Archive(store);
        await archive.setOwner({ region: 'local', history: 'h' });
        if (first > 1) await archive.add(group, entriesOf(1, first - 1));
        let calls = 0;
        const withEmptyingRace = async <T>(call: () => Promise<T>): Promise<T> => {
          if (calls++ === at) for (const name of await store.list('')) await store.delete(name);
          return call();
        };
        const racingArchive = new Archive({
          ...store,
          get: (name) => withEmptyingRace(() => store.get(name)),
          put: (name, bytes) => withEmptyingRace(() => store.put(name, bytes)),
        });
        await racingArchive.add(group, entriesOf(first, 8)).catch(() => undefined);
        wasEmptied = calls > at;
        expect(await archive.verify(group), `call ${at}`).toEqual([]);
      }
    },
  );

  it('rejects entries that leave a gap, are duplicates, or were corrupted in memory', async () => {
    const { archive, disk } = await createArchive();
    const before = await disk.list();
    expect(await archive.add(group, entriesOf(14, 15))).toBe(12);
    expect(await archive.add(group, entriesOf(10, 13))).toBe(12);
    const [entry] = entriesOf(13, 13);
    if (entry === undefined) throw new Error('one entry');
    await expect(archive.add(group, [{ ...entry, sum: entry.sum ^ 1 }])).rejects.toThrow(/damaged/);
    expect(await disk.list()).toEqual(before);
  });

  it('does not list a segment that reads back differently from what was written', async () => {
    const disk = new SimulatedDisk();
    const store = diskStore(disk);
    const corruptingStore: ObjectStore = {
      ...store,
      put: (name, bytes) => {
        const flipped = Buffer.from(bytes);
        flipped[50] = (flipped[50] ?? 0) ^ 1;
        return store.put(name, name.endsWith('.segment') ? flipped : bytes);
      },
    };
    await expect(new Archive(corruptingStore).add(group, entriesOf(1, 3))).rejects.toThrow(
      /read-back/,
    );
    expect(await new Archive(store).lastSegmentSlot(group)).toBe(0);
    expect(await new Archive(store).add(group, entriesOf(1, 3))).toBe(3);
  });

  it(
    'detects every flipped bit, and never returns anything but the chosen entries',
    { tags: 'full' },
    async () => {
      const { disk } = await createArchive();
      let flipCount = 0;
      for (const [name, { cached }] of disk.files) {
        for (let at = 0; at < cached.length; at += 1) {
          const copy = disk.afterCrash(() => true);
          const content = copy.files.get(name)?.cached;
          if (content === undefined) throw new Error('the object is there');
          content[at] = (content[at] ?? 0) ^ (1 << (at % 8));
          const archive = new Archive(diskStore(copy));
          expect((await archive.verify(group)).length).toBeGreaterThan(0);
          const found = await readSlots(archive, 1, 12).catch(() => expectedEntries);
          expect(found).toEqual(expectedEntries);
          flipCount += 1;
        }
      }
      expect(flipCount).toBeGreaterThan(500);
    },
  );

  it('detects every lost segment, and repairs it from a live replica', async () => {
    for (const [first, last] of [
      [1, 4],
      [5, 5],
      [6, 12],
    ] as const) {
      const { disk, archive } = await createArchive();
      await disk.remove(archiveSegmentName(group, first, last));
      expect(await archive.verify(group)).toEqual([{ kind: 'missing', first, last }]);
      await expect(readSlots(archive, 1, 12)).rejects.toThrow(/missing or damaged/);
      const differentEntries = entriesOf(first, last).map((entry) => {
        const body = Buffer.from('another command');
        return { ...entry, body, sum: checksum(body) };
      });
      expect(await archive.repairSegment(group, differentEntries)).toBe(false);
      expect(await archive.repairSegment(group, entriesOf(first, last))).toBe(true);
      expect(await archive.verify(group)).toEqual([]);
    }
  });

  it('reports no missing manifest when two writers in a row crash before writing it', async () => {
    const store = diskStore(new SimulatedDisk());
    for (const last of [1, 2]) {
      let hasPut = false;
      const put: ObjectStore['put'] = async (name, bytes) => {
        if (hasPut) throw new Error('it has ended');
        hasPut = name === archiveSegmentName(group, last, last);
        await store.put(name, bytes);
      };
      const adding = new Archive({ ...store, put }).add(group, entriesOf(last, last));
      await expect(adding).rejects.toThrow('it has ended');
      expect(await new Archive(store).verify(group)).toEqual([]);
    }
    expect(await new Archive(store).lastSegmentSlot(group)).toBe(2);
  });

  it('reports no gap when an unlisted segment continues from one that overlaps the listed ones', async () => {
    const { disk, archive } = await createArchive();
    const put = (first: number, last: number): Promise<void> =>
      diskStore(disk).put(
        archiveSegmentName(group, first, last),
        encodeSegment(group, entriesOf(first, last)),
      );
    await put(14, 16);
    expect(await archive.verify(group)).toEqual([{ kind: 'hole', first: 13, last: 13 }]);
    await put(6, 13);
    expect(await archive.verify(group)).toEqual([]);
  });

  it('detects the gap left by a lost manifest and a lost segment', async () => {
    const { disk, archive } = await createArchive();
    await disk.remove(manifestName(group));
    expect(await archive.lastSegmentSlot(group)).toBe(12);
    expect(await archive.verify(group)).toEqual([{ kind: 'manifest', first: 1, last: 1 }]);
    await disk.remove(archiveSegmentName(group, 5, 5));
    expect(await archive.lastSegmentSlot(group)).toBe(4);
    expect(await archive.verify(group)).toContainEqual({ kind: 'hole', first: 5, last: 5 });
  });

  it('reports no problem when the first segment was written but its manifest was not', async () => {
    const disk = new SimulatedDisk();
    const store = diskStore(disk);
    await store.put(archiveSegmentName(group, 1, 4), encodeSegment(group, entriesOf(1, 4)));
    const archive = new Archive(store);
    expect([await archive.lastSegmentSlot(group), await archive.verify(group)]).toEqual([4, []]);
  });

  it('still finds later segments after another writer has put back an older manifest and added an overlapping segment', async () => {
    const { disk, archive } = await createArchive();
    const olderManifest = await diskStore(disk).get(manifestName(group));
    await archive.add(group, entriesOf(13, 30));
    await archive.add(group, entriesOf(31, 40));
    await diskStore(disk).put(manifestName(group), olderManifest ?? Buffer.alloc(0));
    const segment = encodeSegment(group, entriesOf(13, 20));
    await diskStore(disk).put(archiveSegmentName(group, 13, 20), segment);
    expect(await archive.lastSegmentSlot(group)).toBe(40);
    expect(await archive.add(group, entriesOf(41, 44))).toBe(44);
    expect(await archive.verify(group)).toEqual([]);
    const slots = (await readSlots(archive, 11, 44)).map((entry) => Number.parseInt(entry));
    expect(slots).toEqual(Array.from({ length: 34 }, (_, i) => 11 + i));
    await disk.remove(archiveSegmentName(group, 13, 30));
    expect(await archive.verify(group)).toEqual([{ kind: 'missing', first: 13, last: 30 }]);
  });

  it('keeps the listed segments through any crash', async () => {
    const crashFreeDisk = new SimulatedDisk();
    let operations = 0;
    crashFreeDisk.hook = () => (operations += 1);
    await createArchive(crashFreeDisk);
    for (
      let crashAfterOperations = 0;
      crashAfterOperations < operations;
      crashAfterOperations += 1
    ) {
      const disk = new SimulatedDisk();
      let at = 0;
      disk.hook = () => {
        if ((at += 1) > crashAfterOperations) throw new Error('power is gone');
      };
      const archive = new Archive(diskStore(disk));
      let lastListedSlot = 0;
      try {
        for (const [first, last] of [
          [1, 4],
          [5, 5],
          [6, 12],
        ] as const) {
          lastListedSlot = await archive.add(group, entriesOf(first, last));
        }
      } catch (error) {
        expect(String(error)).toContain('power is gone');
      }
      // The bits of each mask say which of the unsynced changes survive the crash.
      for (const survivalMask of [0, 0b0101, 0b1010, -1]) {
        let bit = 0;
        const recovered = new Archive(
          diskStore(disk.afterCrash(() => ((survivalMask >> (bit++ % 30)) & 1) === 1)),
        );
        const lastSlot = await recovered.lastSegmentSlot(group);
        expect(lastSlot).toBeGreaterThanOrEqual(lastListedSlot);
        expect(await readSlots(recovered, 1, lastSlot)).toEqual(expectedEntries.slice(0, lastSlot));
        if (lastSlot < 12) expect(await recovered.add(group, entriesOf(lastSlot + 1, 12))).toBe(12);
      }
    }
  });

  it(
    'keeps its manifest bounded in size, and reads only the pages that a request needs',
    { tags: 'full' },
    async () => {
      const disk = new SimulatedDisk();
      const fetchedNames: string[] = [];
      const store = diskStore(disk);
      const archive = new Archive({
        ...store,
        get: (name) => (fetchedNames.push(name), store.get(name)),
      });
      const segments = 1_500;
      let largestManifestBytes = 0;
      for (let slot = 1; slot <= segments; slot += 1) {
        expect(
          await archive.add(group, entriesOf(slot, slot), { marks: [{ slot, atMs: 10 * slot }] }),
        ).toBe(slot);
        largestManifestBytes = Math.max(
          largestManifestBytes,
          disk.files.get(manifestName(group))!.cached.length,
        );
      }
      expect(largestManifestBytes).toBeLessThan(32_000);
      expect(await archive.verify(group)).toEqual([]);
      for (const slot of [1, 127, 128, 129, 700, 1_499]) {
        expect(await archive.slotAt(group, 10 * slot + 9)).toBe(slot);
        fetchedNames.length = 0;
        expect(await readSlots(archive, slot, slot)).toEqual([
          `${slot}:key-${slot % 7}=value of ${slot}`,
        ]);
        expect(fetchedNames.length).toBeLessThanOrEqual(4);
      }
      expect(await archive.slotAt(group, 9)).toBe(0);
      const [page = ''] = (await disk.list()).filter((name) => name.endsWith('.page1'));
      await disk.remove(page);
      expect(await archive.verify(group)).toEqual([{ kind: 'manifest', first: 1, last: 128 }]);
      expect([await archive.rebuildManifest(group), await archive.verify(group)]).toEqual([
        true,
        [],
      ]);
      await disk.remove(archiveSegmentName(group, 3, 3));
      await disk.remove((await disk.list()).find((name) => name.endsWith('.page1'))!);
      expect(await archive.rebuildManifest(group)).toBe(false);
    },
  );

  it('does not know the times of slots that were archived before times were recorded', async () => {
    const { archive } = await createArchive();
    expect(await archive.slotAt(group, 1_000)).toBeUndefined();
    await archive.add(group, entriesOf(13, 14), { marks: [{ slot: 14, atMs: 500 }] });
    expect([await archive.slotAt(group, 499), await archive.slotAt(group, 500)]).toEqual([
      undefined,
      14,
    ]);
  });

  it('suffices to rebuild a replica that equals the live one', async () => {
    const { archive } = await createArchive();
    const options = { pendingBytesMax: 64 };
    const live = await ItemStore.open(await memoryEngine(), options);
    for (const entry of entriesOf(1, 10)) {
      live.apply(group, { first: entry.slot, last: entry.slot, writes: writesOf(entry) });
    }
    const engine = await memoryEngine();
    const checksumOfRebuild = (upTo: number) =>
      rebuiltChecksum(archive, engine, { group, upTo, writesOf });
    const liveChecksum = await live.checksum(group);
    expect(await checksumOfRebuild(10)).toEqual(liveChecksum);
    expect((await checksumOfRebuild(12)).sum).not.toBe(liveChecksum.sum);
    expect(await checksumOfRebuild(10)).toEqual(liveChecksum);
  });
});
