/** Snapshots: nobody replays what came before one, and what is older than it has to be leaves. */
import { describe, expect, it, vi } from 'vitest';
import { Keeping } from '../../../src/services/node/archiving/keeping.ts';
import { Archive } from '../../../src/storage/archive/archive.ts';
import { hexOf } from '../../../src/storage/archive/archiveList.ts';
import { manifestName } from '../../../src/storage/archive/archiveManifest.ts';
import { diskStore } from '../../../src/storage/archive/objectStore.ts';
import type { ObjectStore } from '../../../src/storage/archive/objectStore.ts';
import { memoryEngine } from '../../../src/storage/items/itemEngine.ts';
import { RebuiltCopy, rebuiltChecksum } from '../../../src/storage/log/rebuild.ts';
import { realClock } from '../../../src/world/clock.ts';
import { SimulatedDisk } from '../../simulation/disk.ts';
import { entriesOf, writesOf } from './entries.ts';

const group = 3;
const step = 10;
const atMs = (slot: number): number => 1_000 * slot;

/** Ten slots a segment, one a second; a snapshot where it is asked for. */
async function filled(through: number, snapshots: readonly number[] = []) {
  const disk = new SimulatedDisk();
  const asked: string[] = [];
  const plain = diskStore(disk);
  const store: ObjectStore = { ...plain, get: (name) => (asked.push(name), plain.get(name)) };
  const archive = new Archive(store);
  await add(archive, 1, through);
  for (const upTo of snapshots) {
    const copy = new RebuiltCopy(archive, await memoryEngine(), { group, upTo, writesOf });
    await copy.build();
    await copy.save();
  }
  asked.length = 0;
  return { disk, archive, asked };
}

async function add(archive: Archive, from: number, to: number, keepFromMs?: number) {
  for (let first = from; first <= to; first += step) {
    const entries = entriesOf(first, first + step - 1);
    const marks = entries.map(({ slot }) => ({ slot, atMs: atMs(slot) }));
    const keeps = keepFromMs === undefined ? {} : { keepFromMs };
    expect(await archive.add(group, entries, { marks, ...keeps })).toBe(first + step - 1);
  }
}

const rebuilt = async (archive: Archive, upTo: number) =>
  (await rebuiltChecksum(archive, await memoryEngine(), { group, upTo, writesOf })).sum;

describe('a snapshot', () => {
  it('is where a copy is rebuilt from, and the same comes of it', async () => {
    const [plain, { archive, asked }] = [await filled(60), await filled(60, [35])];
    expect(await archive.snapshots(group).slots()).toEqual([35]);
    for (const upTo of [34, 35, 36, 60]) {
      asked.length = 0;
      expect(await rebuilt(archive, upTo)).toBe(await rebuilt(plain.archive, upTo));
      const segments = asked.filter((name) => name.endsWith('.segment'));
      expect(segments).toHaveLength({ 34: 4, 35: 0, 36: 1, 60: 3 }[upTo]!);
    }
    expect(await archive.verify(group)).toEqual([]);
  });

  it('is made where that costs less than what was replayed', async () => {
    const { archive } = await filled(60, [20, 22, 60]);
    expect(await archive.snapshots(group).slots()).toEqual([20, 60]);
  });

  it('does not count where its parts have left while it was written', async () => {
    const { archive } = await filled(10);
    const snapshots = archive.snapshots(group);
    async function* items(): AsyncGenerator<{ key: Buffer; value: Buffer }> {
      yield { key: Buffer.from('k'), value: Buffer.alloc(8 << 20) };
      await snapshots.removeUnfinished(11);
    }
    const sum = { slot: 10, sum: '', items: 1, bytes: 1 };
    await expect(snapshots.add(sum, items())).rejects.toThrow('were removed');
    expect(await snapshots.slots()).toEqual([]);
  });

  it('is copied to another archive as it is read, and counts there once all of it is', async () => {
    const [{ archive }, other] = [await filled(10), await filled(10)];
    const [from, to] = [archive.snapshots(group), other.archive.snapshots(group)];
    async function* parts(): AsyncGenerator<{ key: Buffer; value: Buffer }> {
      for (const key of 'abc') yield { key: Buffer.from(key), value: Buffer.alloc(4 << 20, key) };
    }
    await from.add({ slot: 10, sum: '', items: 3, bytes: 3 }, parts());
    for await (const _ of from.items(10, to)) break;
    expect(await to.slots()).toEqual([]);
    const keys: string[] = [];
    for await (const { key } of from.items(10, to)) keys.push(key.toString());
    expect([keys.join(''), await to.isWhole(10)]).toEqual(['abc', true]);
    expect(await to.facts(10)).toEqual(await from.facts(10));
  });

  it('takes no part for its own that is whole in itself, and of another one of its slot', async () => {
    const [mine, other] = [await filled(10, [10]), await filled(10)];
    async function* items(): AsyncGenerator<{ key: Buffer; value: Buffer }> {
      yield { key: Buffer.from('k'), value: Buffer.from('never written') };
    }
    await other.archive.snapshots(group).add({ slot: 10, sum: '', items: 1, bytes: 1 }, items());
    const part = (await other.disk.list()).find((name) => name.includes('.items-'))!;
    await diskStore(mine.disk).put(part, (await diskStore(other.disk).get(part))!);
    await expect(mine.archive.snapshots(group).items(10).next()).rejects.toThrow(
      'is missing or damaged',
    );
  });

  it('that was never finished leaves, unless somebody may still be writing it', async () => {
    const { disk, archive } = await filled(60, [20, 40, 60]);
    for (const name of await disk.list())
      if (/\.snapshot-0*[46]0/.test(name)) await disk.remove(name);
    await archive.snapshots(group).removeUnfinished(60);
    const parts = (await disk.list()).flatMap((name) => /\.items-0*(\d+)-/.exec(name)?.[1] ?? []);
    expect(parts).toEqual(['20', '60']);
  });

  it('counts whole alone: any flipped bit is found, and the one before it taken', async () => {
    const { disk, archive } = await filled(60, [20, 60]);
    const right = await rebuilt(archive, 60);
    const names = [...disk.files.keys()].filter((name) => /\.(snapshot|items)-0*60/.test(name));
    expect(names).toHaveLength(2);
    for (const name of names) {
      for (let at = 0; at < disk.files.get(name)!.cached.length; at += 7) {
        const copy = disk.crashed(() => true);
        copy.files.get(name)!.cached[at]! ^= 1 << (at % 8);
        const damaged = new Archive(diskStore(copy));
        expect(await damaged.verify(group)).toEqual([{ kind: 'snapshot', first: 1, last: 60 }]);
        expect(await rebuilt(damaged, 60)).toBe(right);
      }
    }
  });
});

describe('what is older than it has to be', () => {
  it('leaves up to the last snapshot before then, and the rest goes on', async () => {
    const { disk, archive } = await filled(60, [20, 45]);
    const right = await rebuilt(archive, 60);
    // At slot 44 no later snapshot helps: the one of slot 20 is needed still.
    await add(archive, 61, 70, atMs(44));
    expect([await archive.slotAt(group, atMs(20)), await archive.slotAt(group, atMs(19))]).toEqual([
      20,
      undefined,
    ]);
    await add(archive, 71, 80, atMs(50));
    expect(await archive.verify(group)).toEqual([]);
    expect(await archive.slotAt(group, atMs(44))).toBeUndefined();
    expect(await archive.keptSinceMs(group)).toBe(atMs(45));
    expect(await rebuilt(archive, 60)).toBe(right);
    await expect(rebuilt(archive, 44)).rejects.toThrow(/holds no slot 21|missing/);

    // What is listed no more is removed once nobody can be adding from before.
    const before = (await disk.list()).length;
    const first = await archive.removeBefore(group, 1);
    expect([first, (await disk.list()).length]).toEqual([41, before]);
    expect(await archive.removeBefore(group, first)).toBe(41);
    const left = (await disk.list()).filter((name) => /segment$|snapshot/.test(name));
    expect(left).toHaveLength(4 + 1);
    expect([await archive.verify(group), await archive.through(group)]).toEqual([[], 80]);
    expect(await rebuilt(archive, 60)).toBe(right);
    await add(archive, 81, 90);

    // Without its manifest it is found by its names.
    await disk.remove(manifestName(group));
    expect([await archive.through(group), await rebuilt(archive, 60)]).toEqual([90, right]);
  });

  it.each([
    { when: 'nothing is due by the own clock', own: 10, region: 99, asks: 0, first: 1 },
    { when: 'the own clock is ahead', own: 99, region: 25, asks: 1, first: 11 },
    { when: "the region's is ahead", own: 25, region: 99, asks: 1, first: 11 },
    { when: 'nobody else tells the time', own: 99, region: undefined, asks: 1, first: 1 },
  ])('begins at slot $first where $when', async ({ own, region, asks, first }) => {
    const { archive } = await filled(60, [20, 45]);
    const regionMs = vi.fn(async () => (region ? atMs(region) : Promise.reject(new Error('away'))));
    const keeping = new Keeping({ clock: realClock, wallMs: () => atMs(own), regionMs, keepMs: 0 });
    expect(await archive.add(group, entriesOf(61, 70), keeping.from(group))).toBe(70);
    expect([regionMs.mock.calls.length, await archive.firstOf(group)]).toEqual([asks, first]);
  });

  it('takes no times from what another leader has listed while a snapshot was read', async () => {
    const { disk, archive } = await filled(60, [45]);
    const plain = diskStore(disk);
    let meanwhile: Promise<void> | undefined;
    const get: ObjectStore['get'] = async (name) => {
      if (name.includes('.items-')) await (meanwhile ??= add(archive, 61, 90));
      return plain.get(name);
    };
    await new Archive({ ...plain, get }).add(group, entriesOf(61, 70), { keepFromMs: atMs(50) });
    expect(await archive.slotAt(group, atMs(75))).toBe(75);
  });

  it('stays back to the last snapshot that is whole', async () => {
    const { disk, archive } = await filled(60, [20, 45]);
    const right = await rebuilt(archive, 60);
    await disk.remove((await disk.list()).find((name) => /\.items-0*45-/.test(name))!);
    await add(archive, 61, 70, atMs(50));
    expect([await archive.firstOf(group), await rebuilt(archive, 60)]).toEqual([11, right]);
  });

  it('stays where there is no snapshot to go on from', async () => {
    const { archive } = await filled(30);
    await add(archive, 31, 40, atMs(35));
    expect([await archive.slotAt(group, atMs(1)), await archive.keptSinceMs(group)]).toEqual([
      1,
      undefined,
    ]);
  });
});

it('is written in a form that changes with its format alone', async () => {
  const { disk } = await filled(10, [10]);
  const names = [...disk.files.keys()].filter((name) => !name.endsWith('.segment')).sort();
  const digests = names.map((name) => [name, hexOf(disk.files.get(name)!.cached).slice(0, 16)]);
  expect(Object.fromEntries(digests)).toEqual({
    'group-0000000003.items-0000000000000010-00000000': '630c0cd3123b711a',
    'group-0000000003.manifest': 'e944c745d0fb8208',
    'group-0000000003.snapshot-0000000000000010': '8e29e2463fa5e01f',
  });
});
