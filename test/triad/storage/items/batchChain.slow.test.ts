/**
 * Tests damage to LevelDB's journal, in real files. A store must either open in a state that it
 * once had, or be rejected. A node sets a rejected store aside: it renames the store and starts an
 * empty one.
 */
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { itemKey, ItemsDamaged, sealItem } from '../../../../src/storage/items/itemCodec.ts';
import { diskEngine } from '../../../../src/storage/items/itemEngine.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import type { Item } from '../../../../src/storage/items/itemSnapshot.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import type { Engine } from '../../../../src/storage/items/itemStore.ts';
import { listAsideStores, openItems } from '../../../../src/storage/items/setAside.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import { isLong } from '../../../tier.ts';

const options = { pendingBytesMax: 32 << 20 };
/**
 * LevelDB drops the rest of a damaged 32 KB block. A value this large pushes later writes into the
 * next block, so that they survive.
 */
const padding = 'x'.repeat(33_000);

let root: string;
let folderCount = 0;
beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'triad-journal-'));
});
afterAll(() => rm(root, { recursive: true }));

const newFolder = (): string => join(root, String((folderCount += 1)));

const openEngine = async (folder: string): Promise<Engine> =>
  diskEngine(await realDisk(folder), join(folder, 'items'));

const openStore = async (folder: string): Promise<ItemStore> =>
  ItemStore.open(await openEngine(folder), options);

function put(store: ItemStore, group: number, key: string, value?: string): Promise<void> {
  const slot = store.applied(group) + 1;
  store.apply(group, { first: slot, last: slot, writes: [{ key, value }] });
  return store.commit();
}

async function* itemsOf(count: number, value: string): AsyncGenerator<Item> {
  for (let i = 0; i < count; i += 1)
    yield { key: Buffer.from(`copied-${i}`), value: Buffer.from(value) };
}

/** A copy of a closed store, in whose journal one bit is flipped. */
async function copyWithFlippedBit(
  folder: string,
  findOffset: (journal: Buffer) => number,
): Promise<string> {
  const copy = newFolder();
  await cp(folder, copy, { recursive: true });
  const path = await journalOf(copy);
  const journal = await readFile(path);
  const offset = findOffset(journal);
  journal.writeUInt8(journal.readUInt8(offset) ^ (1 << (offset % 8)), offset);
  await writeFile(path, journal);
  return copy;
}

async function journalOf(folder: string): Promise<string> {
  const names = await readdir(join(folder, 'items'));
  return join(
    folder,
    'items',
    names.find((name) => name.endsWith('.log'))!,
  );
}

/**
 * Summarizes groups 1 to 3, even those that do not exist, because items left under an unused group
 * number would become part of a later replica.
 */
async function contentsOf(store: ItemStore): Promise<string> {
  const lines: string[] = [];
  for (const group of [1, 2, 3])
    lines.push(`${store.applied(group)} ${(await store.checksum(group)).sum}`);
  return lines.join();
}

/**
 * Opens the store as a starting node does. Returns the number of stores set aside, and the groups
 * that are left.
 */
async function openAsNode(folder: string): Promise<[number, number[]]> {
  const disk = await realDisk(folder);
  const engine = await openItems(disk, join(folder, 'items'), realClock);
  const store = await ItemStore.open(engine, options);
  await store.close();
  return [(await listAsideStores(disk)).length, store.groups];
}

describe('a store with a gap in its journal', () => {
  // Each change, with a function that finds a byte of it in the journal.
  const changes: Record<
    string,
    [(store: ItemStore) => Promise<unknown>, (journal: Buffer) => number]
  > = {
    'an overwrite': [(store) => put(store, 1, 'key', 'new'), (journal) => journal.indexOf('new')],
    'a delete': [(store) => put(store, 1, 'key'), (journal) => journal.indexOf('key')],
    'the only write of a group': [
      (store) => put(store, 2, 'only', ''),
      (journal) => journal.indexOf('only'),
    ],
    'a removal': [(store) => store.remove(1), (journal) => journal.indexOf('key')],
    'the start of a removal': [(store) => store.remove(1), () => 10],
    'part of a copy': [
      (store) => store.install(2, 7, itemsOf(40, padding)),
      (journal) => journal.indexOf('copied-3'),
    ],
  };

  async function createStoreWithGap(change: string): Promise<string> {
    const [applyChange, findOffset] = changes[change]!;
    const folder = newFolder();
    const initialStore = await openStore(folder);
    await put(initialStore, 1, 'key', 'old');
    await initialStore.close();
    const store = await openStore(folder);
    await applyChange(store);
    await put(store, 3, 'padding', padding);
    await put(store, 3, 'later', 'survives');
    await store.close();
    return copyWithFlippedBit(folder, findOffset);
  }

  it.each(Object.keys(changes))('is set aside if it lost %s', async (change) => {
    const folder = await createStoreWithGap(change);
    expect(await openAsNode(folder)).toEqual([1, []]);
    expect(await openAsNode(folder)).toEqual([1, []]);
  });

  it('is still refused after the journal has been compacted into tables', async () => {
    const folder = await createStoreWithGap('an overwrite');
    const engine = await openEngine(folder);
    await engine.compactRange(Buffer.of(0), Buffer.of(0xff));
    await engine.close();
    await expect(openStore(folder)).rejects.toThrow('batch 2 is missing');
    await expect(openStore(folder)).rejects.toThrow('batch 2 is missing');
    expect(await openAsNode(folder)).toEqual([1, []]);
  });
});

it('any flipped bit in the journal leaves an earlier state or is detected', async () => {
  const folder = newFolder();
  const store = await openStore(folder);
  const states = [await contentsOf(store)];
  const steps = [
    () => put(store, 1, 'a', 'first'),
    () => put(store, 2, 'b', padding),
    () => put(store, 1, 'a', 'second'),
    () => store.install(3, 9, itemsOf(2, padding)),
    () => put(store, 1, 'a'),
    () => store.remove(2),
    () => put(store, 1, 'c', padding),
    () => put(store, 3, 'copied-0', 'last'),
  ];
  for (const step of steps) {
    await step();
    states.push(await contentsOf(store));
  }
  await store.close();
  const { length } = await readFile(await journalOf(folder));
  const outcomes = new Set<string>();
  for (let offset = 0; offset < length; offset += isLong ? 61 : 6_007) {
    try {
      const found = await openStore(await copyWithFlippedBit(folder, () => offset));
      const contents = await contentsOf(found).finally(() => found.close());
      expect(states, `offset ${offset}`).toContain(contents);
      outcomes.add('earlier state');
    } catch (error) {
      if (!(error instanceof ItemsDamaged)) throw error;
      outcomes.add('detected');
    }
  }
  expect([...outcomes].sort()).toEqual(['detected', 'earlier state']);
}, 600_000);

describe('an intact store', () => {
  it('opens after concurrent commits, copies and removals of several batches each', async () => {
    const engine = await memoryEngine();
    const store = await ItemStore.open(engine, options);
    await Promise.all([
      put(store, 1, 'a', '1'),
      store.install(2, 4, itemsOf(10_001, '')).then(() => store.remove(2)),
      store.install(3, 4, itemsOf(1, '')),
    ]);
    const reopened = await ItemStore.open(engine, options);
    expect([reopened.groups, (await reopened.checksum(2)).items]).toEqual([[1, 3], 0]);
  });

  it('opens after an older version, which does not number its batches, has written to it', async () => {
    const folder = newFolder();
    const store = await openStore(folder);
    await put(store, 1, 'a', '1');
    await store.close();
    const engine = await openEngine(folder);
    await engine.put(itemKey(1, 'b'), sealItem(itemKey(1, 'b'), '2'));
    await engine.close();
    const upgraded = await openStore(folder);
    await put(upgraded, 1, 'c', '3');
    await upgraded.close();
    expect(await openAsNode(folder)).toEqual([0, [1]]);
  });
});
