/**
 * Archive snapshots: a rebuild replays only the slots after a snapshot, and data older than the
 * retention period is removed.
 */
import { describe, expect, it, vi } from 'vitest';
import { ArchiveRetention } from '../../../../src/services/node/archiving/archiveRetention.ts';
import { Archive } from '../../../../src/storage/archive/archive.ts';
import { sha256Hex } from '../../../../src/storage/archive/segmentCatalog.ts';
import { manifestName } from '../../../../src/storage/archive/archiveManifest.ts';
import { diskStore } from '../../../../src/storage/archive/objectStore.ts';
import type { ObjectStore } from '../../../../src/storage/archive/objectStore.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import { RebuiltCopy, rebuiltChecksum } from '../../../../src/storage/log/rebuild.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';
import { entriesOf, writesOf } from './entries.ts';

const group = 3;
const slotsPerSegment = 10;
const timeOfSlot = (slot: number): number => 1_000 * slot;

/**
 * Creates an archive with ten slots per segment, one slot per second, and snapshots at the given
 * slots. In the result, `fetched` collects the names of the objects that are read from then on.
 */
async function createArchive(lastSlot: number, snapshotSlots: readonly number[] = []) {
  const disk = new SimulatedDisk();
  const fetched: string[] = [];
  const plain = diskStore(disk);
  const store: ObjectStore = { ...plain, get: (name) => (fetched.push(name), plain.get(name)) };
  const archive = new Archive(store);
  await addSlots(archive, 1, lastSlot);
  for (const upTo of snapshotSlots) {
    const copy = new RebuiltCopy(archive, await memoryEngine(), { group, upTo, writesOf });
    await copy.build();
    await copy.save();
  }
  fetched.length = 0;
  return { disk, archive, fetched };
}

/** Archives these slots with their times. With `keepFromMs`, older data may be removed. */
async function addSlots(archive: Archive, from: number, to: number, keepFromMs?: number) {
  for (let first = from; first <= to; first += slotsPerSegment) {
    const entries = entriesOf(first, first + slotsPerSegment - 1);
    const marks = entries.map(({ slot }) => ({ slot, atMs: timeOfSlot(slot) }));
    const retentionOptions = keepFromMs === undefined ? {} : { keepFromMs };
    expect(await archive.add(group, entries, { marks, ...retentionOptions })).toBe(
      first + slotsPerSegment - 1,
    );
  }
}

const checksumOfRebuild = async (archive: Archive, upTo: number) =>
  (await rebuiltChecksum(archive, await memoryEngine(), { group, upTo, writesOf })).sum;

describe('a snapshot', () => {
  it('is the starting point of a rebuild, and gives the same result as a full replay', async () => {
    const [plain, { archive, fetched }] = [await createArchive(60), await createArchive(60, [35])];
    expect(await archive.snapshots(group).slots()).toEqual([35]);
    for (const upTo of [34, 35, 36, 60]) {
      fetched.length = 0;
      expect(await checksumOfRebuild(archive, upTo)).toBe(
        await checksumOfRebuild(plain.archive, upTo),
      );
      const segments = fetched.filter((name) => name.endsWith('.segment'));
      expect(segments).toHaveLength({ 34: 4, 35: 0, 36: 1, 60: 3 }[upTo]!);
    }
    expect(await archive.verify(group)).toEqual([]);
  });

  it('is taken only if it is cheaper than the replay that it saves', async () => {
    const { archive } = await createArchive(60, [20, 22, 60]);
    expect(await archive.snapshots(group).slots()).toEqual([20, 60]);
  });

  it('is not listed if its parts were removed while it was being written', async () => {
    const { archive } = await createArchive(10);
    const snapshots = archive.snapshots(group);
    async function* items(): AsyncGenerator<{ key: Buffer; value: Buffer }> {
      yield { key: Buffer.from('k'), value: Buffer.alloc(8 << 20) };
      await snapshots.removeUnfinished(11);
    }
    const sum = { slot: 10, sum: '', items: 1, bytes: 1 };
    await expect(snapshots.add(sum, items())).rejects.toThrow('were removed');
    expect(await snapshots.slots()).toEqual([]);
  });

  it(
    'is copied to another archive as it is read, and is listed there only once complete',
    { tags: 'slow' },
    async () => {
      const [{ archive }, other] = [await createArchive(10), await createArchive(10)];
      const [from, to] = [archive.snapshots(group), other.archive.snapshots(group)];
      async function* parts(): AsyncGenerator<{ key: Buffer; value: Buffer }> {
        for (const key of 'abc') yield { key: Buffer.from(key), value: Buffer.alloc(4 << 20, key) };
      }
      await from.add({ slot: 10, sum: '', items: 3, bytes: 3 }, parts());
      for await (const _ of from.items(10, to)) break;
      expect(await to.slots()).toEqual([]);
      const keys: string[] = [];
      for await (const { key } of from.items(10, to)) keys.push(key.toString());
      expect([keys.join(''), await to.isIntact(10)]).toEqual(['abc', true]);
      expect(await to.readDescriptor(10)).toEqual(await from.readDescriptor(10));
    },
  );

  it('rejects an intact part that belongs to another snapshot of the same slot', async () => {
    const [original, other] = [await createArchive(10, [10]), await createArchive(10)];
    async function* items(): AsyncGenerator<{ key: Buffer; value: Buffer }> {
      yield { key: Buffer.from('k'), value: Buffer.from('never written') };
    }
    await other.archive.snapshots(group).add({ slot: 10, sum: '', items: 1, bytes: 1 }, items());
    const part = (await other.disk.list()).find((name) => name.includes('.items-'))!;
    await diskStore(original.disk).put(part, (await diskStore(other.disk).get(part))!);
    await expect(original.archive.snapshots(group).items(10).next()).rejects.toThrow(
      'is missing or damaged',
    );
  });

  it('that was never finished is removed, unless a writer may still be working on it', async () => {
    const { disk, archive } = await createArchive(60, [20, 40, 60]);
    for (const name of await disk.list())
      if (/\.snapshot-0*[46]0/.test(name)) await disk.remove(name);
    await archive.snapshots(group).removeUnfinished(60);
    const parts = (await disk.list()).flatMap((name) => /\.items-0*(\d+)-/.exec(name)?.[1] ?? []);
    expect(parts).toEqual(['20', '60']);
  });

  it('is used only if intact: any flipped bit is detected, and the previous snapshot is used instead', async () => {
    const { disk, archive } = await createArchive(60, [20, 60]);
    const expectedSum = await checksumOfRebuild(archive, 60);
    const names = [...disk.files.keys()].filter((name) => /\.(snapshot|items)-0*60/.test(name));
    expect(names).toHaveLength(2);
    for (const name of names) {
      for (let at = 0; at < disk.files.get(name)!.cached.length; at += 7) {
        const copy = disk.afterCrash(() => true);
        copy.files.get(name)!.cached[at]! ^= 1 << (at % 8);
        const damaged = new Archive(diskStore(copy));
        expect(await damaged.verify(group)).toEqual([{ kind: 'snapshot', first: 1, last: 60 }]);
        expect(await checksumOfRebuild(damaged, 60)).toBe(expectedSum);
      }
    }
  });
});

describe('data older than the retention period', () => {
  it('is removed up to the last snapshot before the cutoff, and the rest stays usable', async () => {
    const { disk, archive } = await createArchive(60, [20, 45]);
    const expectedSum = await checksumOfRebuild(archive, 60);
    // With a cutoff at slot 44, the snapshot of slot 45 is too late, so the one of slot 20 is still
    // needed.
    await addSlots(archive, 61, 70, timeOfSlot(44));
    expect([
      await archive.slotAt(group, timeOfSlot(20)),
      await archive.slotAt(group, timeOfSlot(19)),
    ]).toEqual([20, undefined]);
    await addSlots(archive, 71, 80, timeOfSlot(50));
    expect(await archive.verify(group)).toEqual([]);
    expect(await archive.slotAt(group, timeOfSlot(44))).toBeUndefined();
    expect(await archive.earliestRestoreMs(group)).toBe(timeOfSlot(45));
    expect(await checksumOfRebuild(archive, 60)).toBe(expectedSum);
    await expect(checksumOfRebuild(archive, 44)).rejects.toThrow(/holds no slot 21|missing/);

    // Unlisted objects are deleted only on the second call, when no writer can still be using an
    // older manifest.
    const before = (await disk.list()).length;
    const first = await archive.removeBefore(group, 1);
    expect([first, (await disk.list()).length]).toEqual([41, before]);
    expect(await archive.removeBefore(group, first)).toBe(41);
    const remaining = (await disk.list()).filter((name) => /segment$|snapshot/.test(name));
    expect(remaining).toHaveLength(4 + 1);
    expect([await archive.verify(group), await archive.lastSegmentSlot(group)]).toEqual([[], 80]);
    expect(await checksumOfRebuild(archive, 60)).toBe(expectedSum);
    await addSlots(archive, 81, 90);

    // Without its manifest, the archive is reconstructed from the object names.
    await disk.remove(manifestName(group));
    expect([await archive.lastSegmentSlot(group), await checksumOfRebuild(archive, 60)]).toEqual([
      90,
      expectedSum,
    ]);
  });

  // `local` and `region` are the node's and the region's time in seconds, `timeRequests` is how
  // often the region's time is requested, and `first` is the first slot that stays listed.
  it.each([
    {
      when: 'nothing has expired by the local clock',
      local: 10,
      region: 99,
      timeRequests: 0,
      first: 1,
    },
    { when: 'the local clock is ahead', local: 99, region: 25, timeRequests: 1, first: 11 },
    { when: "the region's clock is ahead", local: 25, region: 99, timeRequests: 1, first: 11 },
    {
      when: "the region's time is unavailable",
      local: 99,
      region: undefined,
      timeRequests: 1,
      first: 1,
    },
  ])('is kept from slot $first when $when', async ({ local, region, timeRequests, first }) => {
    const { archive } = await createArchive(60, [20, 45]);
    const regionMs = vi.fn(async () =>
      region ? timeOfSlot(region) : Promise.reject(new Error('away')),
    );
    const retention = new ArchiveRetention({
      clock: realClock,
      wallMs: () => timeOfSlot(local),
      regionMs,
      keepMs: 0,
    });
    expect(await archive.add(group, entriesOf(61, 70), retention.cutoffFor(group))).toBe(70);
    expect([regionMs.mock.calls.length, await archive.firstListedSlot(group)]).toEqual([
      timeRequests,
      first,
    ]);
  });

  it('is removed without losing the slot times that another leader lists while a snapshot is being read', async () => {
    const { disk, archive } = await createArchive(60, [45]);
    const plain = diskStore(disk);
    let concurrentAdd: Promise<void> | undefined;
    const get: ObjectStore['get'] = async (name) => {
      if (name.includes('.items-')) await (concurrentAdd ??= addSlots(archive, 61, 90));
      return plain.get(name);
    };
    await new Archive({ ...plain, get }).add(group, entriesOf(61, 70), {
      keepFromMs: timeOfSlot(50),
    });
    expect(await archive.slotAt(group, timeOfSlot(75))).toBe(75);
  });

  it('is kept back to the last intact snapshot', async () => {
    const { disk, archive } = await createArchive(60, [20, 45]);
    const expectedSum = await checksumOfRebuild(archive, 60);
    await disk.remove((await disk.list()).find((name) => /\.items-0*45-/.test(name))!);
    await addSlots(archive, 61, 70, timeOfSlot(50));
    expect([await archive.firstListedSlot(group), await checksumOfRebuild(archive, 60)]).toEqual([
      11,
      expectedSum,
    ]);
  });

  it('is kept if there is no snapshot to rebuild from', async () => {
    const { archive } = await createArchive(30);
    await addSlots(archive, 31, 40, timeOfSlot(35));
    expect([
      await archive.slotAt(group, timeOfSlot(1)),
      await archive.earliestRestoreMs(group),
    ]).toEqual([1, undefined]);
  });
});

it('writes bytes that change only with a new format version', async () => {
  const { disk } = await createArchive(10, [10]);
  const names = [...disk.files.keys()].filter((name) => !name.endsWith('.segment')).sort();
  const digests = names.map((name) => [name, sha256Hex(disk.files.get(name)!.cached).slice(0, 16)]);
  expect(Object.fromEntries(digests)).toEqual({
    'group-0000000003.items-0000000000000010-00000000': '630c0cd3123b711a',
    'group-0000000003.manifest': 'e944c745d0fb8208',
    'group-0000000003.snapshot-0000000000000010': '8e29e2463fa5e01f',
  });
});
