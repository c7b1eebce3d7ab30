/**
 * The item store on both engines: applying, committing, copying, checksumming and removing items.
 * `apply` makes the writes of a group's log slots `first` to `last` visible, and `commit` makes
 * them durable.
 */
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { writePrefix } from '../../../../src/storage/fileFormat.ts';
import { groupKey, itemKey } from '../../../../src/storage/items/itemCodec.ts';
import {
  diskEngine,
  formatFileName,
  itemFormat,
} from '../../../../src/storage/items/itemEngine.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import { StoreFull } from '../../../../src/storage/items/storeFailure.ts';
import type { Engine, ItemWrite } from '../../../../src/storage/items/itemStore.ts';
import type { Item } from '../../../../src/storage/items/itemSnapshot.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';

const root = mkdtempSync(join(tmpdir(), 'triad-items-'));
afterAll(() => rmSync(root, { recursive: true }));

let folderCount = 0;
const newFolder = (): string => join(root, String((folderCount += 1)));
const options = { pendingBytesMax: 1 << 20 };
const onDisk = async (folder: string): Promise<Engine> =>
  diskEngine(await realDisk(folder), join(folder, 'items'));

const engines: Record<string, () => Promise<Engine>> = {
  'the engine on a disk': () => onDisk(newFolder()),
  'the engine in memory': memoryEngine,
};

const write = (key: string, value?: string): ItemWrite => ({
  key: Buffer.from(key),
  value: value === undefined ? undefined : Buffer.from(value),
});

async function collect(items: AsyncIterable<Item>): Promise<string[]> {
  const found: string[] = [];
  for await (const { key, value } of items) {
    found.push(`${Buffer.from(key).toString()}=${Buffer.from(value).toString()}`);
  }
  return found;
}

async function contentOf(store: ItemStore, group: number): Promise<string[]> {
  const snapshot = store.snapshot(group);
  const found = await collect(snapshot.items());
  await snapshot.close();
  return found;
}

const textOf = (value: Uint8Array | undefined): string | undefined =>
  value === undefined ? undefined : Buffer.from(value).toString();

for (const [name, createEngine] of Object.entries(engines)) {
  describe(name, () => {
    it('makes applied writes visible immediately, and only in their own group', async () => {
      const store = await ItemStore.open(await createEngine(), options);
      store.apply(1, { first: 1, last: 2, writes: [write('a', '1'), write('b', '2')] });
      store.apply(2, { first: 1, last: 1, writes: [write('a', 'other')] });
      expect(textOf(store.get(1, Buffer.from('a')))).toBe('1');
      await store.commit();
      store.apply(1, { first: 3, last: 3, writes: [write('a'), write('c', '3')] });
      expect(store.get(1, Buffer.from('a'))).toBeUndefined();
      expect(await contentOf(store, 1)).toEqual(['b=2', 'c=3']);
      expect(await contentOf(store, 2)).toEqual(['a=other']);
      expect([store.applied(1), store.durable(1), store.groups]).toEqual([3, 2, [1, 2]]);
      await store.close();
    });

    it('keeps an empty value that was read before its commit, and reads one with the legacy checksum', async () => {
      const engine = await createEngine();
      const store = await ItemStore.open(engine, options);
      store.apply(1, { first: 1, last: 1, writes: [write('note', ''), write('other', '')] });
      // Accessing the `buffer` of an empty array leaves the array without a memory address, which
      // must not affect the checksum of the value.
      expect(store.get(1, Buffer.from('note'))?.buffer.byteLength).toBeGreaterThanOrEqual(0);
      await store.commit();
      expect(textOf(store.get(1, Buffer.from('note')))).toBe('');
      await engine.put(itemKey(1, Buffer.from('other')), Buffer.alloc(4));
      expect(await contentOf(store, 1)).toEqual(['note=', 'other=']);
      await store.close();
    });

    it('reads a string value as the same bytes before and after its commit', async () => {
      const store = await ItemStore.open(await createEngine(), options);
      const values = ['', 'plain', 'Ä€😀', '\u{d800} alone'];
      const writes = values.map((value, i) => ({ key: Buffer.of(i), value }));
      store.apply(1, { first: 1, last: 1, writes });
      const bytes = values.map((value) => Buffer.from(value).toString('hex'));
      const read = (): string[] =>
        values.map((_, i) => Buffer.from(store.get(1, Buffer.of(i))!).toString('hex'));
      const beforeCommit = await contentOf(store, 1);
      expect(read()).toEqual(bytes);
      await store.commit();
      expect(read()).toEqual(bytes);
      expect(await contentOf(store, 1)).toEqual(beforeCommit);
      await store.close();
    });

    it('accepts slots only in order, and each only once', async () => {
      const store = await ItemStore.open(await createEngine(), options);
      store.apply(1, { first: 1, last: 1, writes: [] });
      expect(() => store.apply(1, { first: 1, last: 1, writes: [] })).toThrow(/do not follow/);
      expect(() => store.apply(1, { first: 3, last: 3, writes: [] })).toThrow(/do not follow/);
      await store.close();
    });

    it('matches a sorted map, over any writes, commits and ranges', async () => {
      const key = fc.uint8Array({ maxLength: 3 });
      const writes = fc.array(fc.tuple(key, fc.option(fc.uint8Array({ maxLength: 8 }))), {
        maxLength: 6,
      });
      const steps = fc.array(fc.oneof(writes, fc.constant('commit' as const)), { maxLength: 12 });
      const store = await ItemStore.open(await createEngine(), options);
      let group = 0;
      await fc.assert(
        fc.property(steps, key, key, fc.boolean(), async (sampledSteps, from, until, reverse) => {
          group += 1;
          const expected = new Map<string, string>();
          for (const step of sampledSteps) {
            if (step === 'commit') void store.commit();
            else {
              const slot = store.applied(group) + 1;
              const list = step.map(([k, v]) => ({ key: k, value: v ?? undefined }));
              store.apply(group, { first: slot, last: slot, writes: list });
              for (const { key: k, value } of list) {
                const hex = Buffer.from(k).toString('hex');
                if (value === undefined) expected.delete(hex);
                else expected.set(hex, Buffer.from(value).toString('hex'));
              }
            }
          }
          const snapshot = store.snapshot(group);
          store.apply(group, {
            first: snapshot.slot + 1,
            last: snapshot.slot + 1,
            writes: [write('late', 'x')],
          });
          await store.commit();
          const found: [string, string][] = [];
          for await (const item of snapshot.items({ from, until, reverse })) {
            found.push([
              Buffer.from(item.key).toString('hex'),
              Buffer.from(item.value).toString('hex'),
            ]);
          }
          await snapshot.close();
          const expectedInRange = [...expected].filter(
            ([k]) =>
              Buffer.compare(Buffer.from(k, 'hex'), from) >= 0 &&
              Buffer.compare(Buffer.from(k, 'hex'), until) < 0,
          );
          expectedInRange.sort(([a], [b]) => (a < b ? -1 : 1) * (reverse ? -1 : 1));
          expect(found).toEqual(expectedInRange);
        }),
        { numRuns: 60 },
      );
      await store.close();
    });

    it('gives two groups the same checksum exactly if they have the same items at the same slot', async () => {
      const store = await ItemStore.open(await createEngine(), options);
      store.apply(1, { first: 1, last: 2, writes: [write('a', '1'), write('b', '2')] });
      store.apply(2, { first: 1, last: 1, writes: [write('b', '2')] });
      await store.commit();
      store.apply(2, { first: 2, last: 2, writes: [write('a', '1')] });
      const [one, two] = [await store.checksum(1), await store.checksum(2)];
      expect(one).toEqual(two);
      expect(one).toMatchObject({ slot: 2, items: 2, bytes: 4 });
      store.apply(2, { first: 3, last: 3, writes: [write('a', '1b')] });
      expect((await store.checksum(2)).sum).not.toBe(one.sum);
      store.apply(2, { first: 4, last: 4, writes: [write('a'), write('a1', '')] });
      expect((await store.checksum(2)).sum).not.toBe(one.sum);
      await store.close();
    });

    it('copies a group to another store while it changes, and removes a group completely', async () => {
      const source = await ItemStore.open(await createEngine(), options);
      const writes = Array.from({ length: 3_000 }, (_, i) => write(`k${i}`, `v${i}`));
      source.apply(7, { first: 1, last: 9, writes });
      await source.commit();
      const snapshot = source.snapshot(7);
      source.apply(7, { first: 10, last: 10, writes: [write('k0'), write('late', 'x')] });
      const target = await ItemStore.open(await createEngine(), options);
      target.apply(7, { first: 1, last: 1, writes: [write('stale', 'x')] });
      await target.install(7, snapshot.slot, snapshot.items());
      await snapshot.close();
      target.apply(7, { first: 10, last: 10, writes: [write('k0'), write('late', 'x')] });
      expect(await target.checksum(7)).toEqual(await source.checksum(7));
      await target.remove(7);
      expect([target.applied(7), await contentOf(target, 7), target.groups]).toEqual([0, [], []]);
      await Promise.all([source.close(), target.close()]);
    });

    it('stops if it cannot remove a group, because only a restart tries again', async () => {
      const engine = await createEngine();
      const failed = vi.fn<(error: Error) => void>();
      const store = await ItemStore.open(engine, { ...options, failed });
      store.apply(7, { first: 1, last: 1, writes: [write('k', 'v')] });
      await store.commit();
      vi.spyOn(engine, 'batch').mockImplementationOnce(() => {
        throw new Error('EIO: i/o error');
      });
      await expect(store.remove(7)).rejects.toThrow('EIO');
      expect(failed).toHaveBeenCalledOnce();
      await store.close();
    });

    it('removes a half-installed group at the next start', async () => {
      const engine = await createEngine();
      const store = await ItemStore.open(engine, options);
      async function* failingSource(): AsyncGenerator<Item> {
        for (let i = 0; i < 2_500; i += 1) yield { key: Buffer.from(`k${i}`), value: Buffer.of(1) };
        throw new Error('the source is gone');
      }
      await expect(store.install(3, 5, failingSource())).rejects.toThrow('the source is gone');
      const reopened = await ItemStore.open(engine, options);
      expect([reopened.groups, await contentOf(reopened, 3)]).toEqual([[], []]);
      await reopened.close();
    });
  });
}

describe('the item store on a disk', () => {
  it('recovers to the state of one of its commits after a kill at any moment', async () => {
    const folder = newFolder();
    const store = await ItemStore.open(await onDisk(folder), options);
    const groups = [1, 2, 3];
    const copies: { copy: string; durableSlots: number[] }[] = [];
    for (let slot = 1; slot <= 30; slot += 1) {
      for (const group of groups) {
        const value = `${slot}-${'x'.repeat(slot * 20)}`;
        store.apply(group, {
          first: slot,
          last: slot,
          writes: [write('a', value), write(`b${slot}`, value)],
        });
      }
      const committed = slot % 3 === 0 ? store.commit() : undefined;
      if (slot % 5 === 0) {
        const copy = newFolder();
        const durableSlots = groups.map((group) => store.durable(group));
        cpSync(folder, copy, { recursive: true });
        copies.push({ copy, durableSlots });
      }
      if (slot % 2 === 0) await committed;
    }
    await store.close();
    for (const { copy, durableSlots } of copies) {
      const found = await ItemStore.open(await onDisk(copy), options);
      for (const [index, group] of groups.entries()) {
        const slot = found.applied(group);
        expect(slot).toBeGreaterThanOrEqual(durableSlots[index] ?? 0);
        const value = slot === 0 ? undefined : `${slot}-${'x'.repeat(slot * 20)}`;
        expect(textOf(found.get(group, Buffer.from('a')))).toBe(value);
        expect((await found.checksum(group)).items).toBe(slot === 0 ? 0 : slot + 1);
      }
      await found.close();
    }
  });

  it(
    'never serves a corrupted value, and its checksum reveals the corruption',
    { tags: 'slow' },
    async () => {
      const folder = newFolder();
      const store = await ItemStore.open(await onDisk(folder), options);
      const keys = Array.from({ length: 300 }, (_, i) => `key-${i}`);
      store.apply(1, {
        first: 1,
        last: 1,
        writes: keys.map((key) => write(key, `value of ${key}`.repeat(9))),
      });
      await store.commit();
      const { sum } = await store.checksum(1);
      await store.close();
      // Reopening moves the contents of LevelDB's journal into tables.
      await (await ItemStore.open(await onDisk(folder), options)).close();
      const files = readdirSync(join(folder, 'items')).filter((file) => file.endsWith('.ldb'));
      expect(files.length).toBeGreaterThan(0);
      let detectedCount = 0;
      let flipCount = 0;
      for (const file of files) {
        const bytes = readFileSync(join(folder, 'items', file));
        for (let at = 0; at < bytes.length; at += Math.ceil(bytes.length / 40)) {
          const copy = newFolder();
          cpSync(folder, copy, { recursive: true });
          const flipped = Buffer.from(bytes);
          flipped[at] = (flipped[at] ?? 0) ^ 0x10;
          writeFileSync(join(copy, 'items', file), flipped);
          flipCount += 1;
          const outcome = await readAndChecksum(copy, keys);
          expect(outcome.wrongReads).toBe(0);
          if (outcome.sum !== sum) detectedCount += 1;
          rmSync(copy, { recursive: true });
        }
      }
      // A flip in bytes that are never read, such as an unused filter block, changes no content.
      expect(detectedCount / flipCount).toBeGreaterThan(0.8);
    },
  );

  async function readAndChecksum(
    folder: string,
    keys: string[],
  ): Promise<{ wrongReads: number; sum: string }> {
    let wrongReads = 0;
    try {
      const store = await ItemStore.open(await onDisk(folder), options);
      try {
        for (const key of keys) {
          try {
            const found = textOf(store.get(1, Buffer.from(key)));
            if (found !== undefined && found !== `value of ${key}`.repeat(9)) wrongReads += 1;
          } catch {
            continue;
          }
        }
        return { wrongReads, sum: (await store.checksum(1)).sum };
      } finally {
        await store.close();
      }
    } catch (error) {
      return { wrongReads, sum: String(error) };
    }
  }

  it('refuses a directory that is in use or has a newer format, without modifying it', async () => {
    const folder = newFolder();
    const store = await ItemStore.open(await onDisk(folder), options);
    await expect(onDisk(folder)).rejects.toThrow(/is in use/);
    await store.close();
    const newer = Buffer.alloc(16);
    writePrefix(newer, { ...itemFormat, format: 3 });
    writeFileSync(join(folder, formatFileName), newer);
    const before = readdirSync(join(folder, 'items'));
    await expect(onDisk(folder)).rejects.toThrow(/has format 3/);
    expect(readdirSync(join(folder, 'items'))).toEqual(before);
  });

  it('stops after a failed commit: durable slots stay durable, and no more are accepted', async () => {
    const engine = await memoryEngine();
    const store = await ItemStore.open(engine, options);
    store.apply(1, { first: 1, last: 1, writes: [write('a', '1')] });
    await store.commit();
    store.apply(1, { first: 2, last: 2, writes: [write('a', '2')] });
    await engine.close();
    await expect(store.commit()).rejects.toThrow(/failed permanently/);
    expect(store.durable(1)).toBe(1);
    expect(() => store.apply(1, { first: 3, last: 3, writes: [] })).toThrow(/failed permanently/);
  });

  it('reports a full disk, and stays readable, including the slots that were in flight', async () => {
    const engine = await memoryEngine();
    const store = await ItemStore.open(engine, options);
    const full = new Error('IO error: 000003.log: No space left on device');
    const batch = engine.batch.bind(engine);
    engine.batch = (() => Object.assign(batch(), { write: () => Promise.reject(full) })) as never;
    store.apply(1, { first: 1, last: 1, writes: [write('a', '1')] });
    await expect(store.commit()).rejects.toBeInstanceOf(StoreFull);
    expect(textOf(store.get(1, Buffer.from('a')))).toBe('1');
    store.apply(1, { first: 2, last: 2, writes: [write('a', '2')] });
    expect(textOf(store.get(1, Buffer.from('a')))).toBe('2');
    await expect(store.commit()).rejects.toBeInstanceOf(StoreFull);
    expect(store.durable(1)).toBe(0);
  });

  it('releases its directory if it fails to open', async () => {
    const folder = newFolder();
    const engine = await onDisk(folder);
    await engine.put(groupKey(1), Buffer.from('no facts'));
    await expect(ItemStore.open(engine, options)).rejects.toThrow(/is damaged/);
    await (await onDisk(folder)).close();
  });

  it('says what to do if it cannot be opened', async () => {
    const damaged = newFolder();
    await (await ItemStore.open(await onDisk(damaged), options)).close();
    for (const name of readdirSync(join(damaged, 'items'))) {
      if (name.startsWith('MANIFEST')) writeFileSync(join(damaged, 'items', name), 'no manifest');
    }
    await expect(onDisk(damaged)).rejects.toThrow(/is damaged: .* Wipe it/);
    const blockedFolder = newFolder();
    mkdirSync(blockedFolder);
    writeFileSync(join(blockedFolder, 'items'), 'a file');
    await expect(onDisk(blockedFolder)).rejects.toThrow(/cannot open/);
  });

  it('writes its format file to the given disk, even a simulated one', async () => {
    const disk = new SimulatedDisk();
    const folder = newFolder();
    mkdirSync(folder);
    await (await diskEngine(disk, join(folder, 'items'))).close();
    expect(await disk.list()).toEqual([formatFileName]);
  });
});
