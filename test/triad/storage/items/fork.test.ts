/**
 * Splits in the item store. `fork` gives a group's upper key hashes to a new child group. Items are
 * not moved on disk, and each group reads, copies and removes only its own.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { diskEngine, upgradeItemFormat } from '../../../../src/storage/items/itemEngine.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import type { Item } from '../../../../src/storage/items/itemSnapshot.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import type { Engine } from '../../../../src/storage/items/itemStore.ts';
import { fenceOf } from '../../../../src/storage/placement.ts';
import { realDisk } from '../../../../src/platform/disk.ts';

const root = mkdtempSync(join(tmpdir(), 'triad-forks-'));
afterAll(() => rmSync(root, { recursive: true }));

const options = { pendingBytesMax: 1 << 20 };
const tableId = '0123456789abcdef';
const indexId = 'fedcba9876543210';
const keyOf = (keyHash: string, id = tableId): string => `\0${id}${keyHash.padEnd(22, '-')}`;
/** The key of the oldest table version that a group accepts writes for. Each group has a copy. */
const fenceKey = fenceOf(keyOf('a'));
const writesOf = (values: Readonly<Record<string, string | undefined>>) =>
  Object.entries(values).map(([key, value]) => ({ key: Buffer.from(key), value }));

async function contentOf(store: ItemStore, group: number, reverse = false) {
  const snapshot = store.snapshot(group);
  const found: Record<string, string> = {};
  for await (const { key, value } of snapshot.items({ reverse }))
    found[Buffer.from(key).toString()] = Buffer.from(value).toString();
  await snapshot.close();
  return found;
}

const itemsOf = async function* (all: Readonly<Record<string, string>>): AsyncGenerator<Item> {
  for (const [key, value] of Object.entries(all))
    yield await Promise.resolve({ key: Buffer.from(key), value: Buffer.from(value) });
};

/**
 * Fills group 7 with items of a table and its index, and splits it at the key hash `m` into groups
 * 7 and 8.
 */
async function split(store: ItemStore, isCommitted: boolean): Promise<void> {
  const writes = {
    [fenceKey]: '1',
    [keyOf('a')]: 'a',
    [keyOf('m')]: 'm',
    [keyOf('z', indexId)]: 'z',
  };
  store.apply(7, { first: 1, last: 4, writes: writesOf(writes) });
  if (isCommitted) await store.commit();
  store.apply(7, { first: 5, last: 5, writes: writesOf({ [keyOf('q')]: 'q' }) });
  store.fork(7, { child: 8, splitKeyHash: 'm', childWrites: writesOf({ [fenceKey]: '1' }) });
}
const lowerItems = { [keyOf('a')]: 'a', [fenceKey]: '1' };
const upperItems = {
  [keyOf('m')]: 'm',
  [keyOf('q')]: 'q',
  [keyOf('z', indexId)]: 'z',
  [fenceKey]: '1',
};

describe('a group that splits', () => {
  it.each([true, false])(
    'gives its upper key hashes to the child (committed before the split: %s)',
    async (isCommitted) => {
      const engine = await memoryEngine();
      const store = await ItemStore.open(engine, options);
      await split(store, isCommitted);
      for (let i = 0; i < 2; i += 1) {
        expect(await contentOf(store, 7)).toEqual(lowerItems);
        expect(await contentOf(store, 8)).toEqual(upperItems);
        expect(Object.keys(await contentOf(store, 8, true)).reverse()).toEqual(
          Object.keys(upperItems),
        );
        expect([store.get(7, Buffer.from(keyOf('q'))), store.applied(8)]).toEqual([undefined, 5]);
        expect(String(store.get(8, Buffer.from(keyOf('q'))))).toBe('q');
        await store.commit();
      }
      await store.close();
    },
  );

  it('is recovered together with its child after a restart', async () => {
    const folder = mkdtempSync(join(root, 'crash-'));
    const disk = await realDisk(folder);
    const open = async (): Promise<ItemStore> =>
      ItemStore.open(await diskEngine(disk, join(folder, 'items')), {
        ...options,
        upgradeFormat: () => upgradeItemFormat(disk),
      });
    const store = await open();
    await split(store, true);
    await store.close();
    const reopened = await open();
    expect([reopened.groups, reopened.applied(7), reopened.applied(8)]).toEqual([[7, 8], 5, 5]);
    expect([await contentOf(reopened, 7), await contentOf(reopened, 8)]).toEqual([
      lowerItems,
      upperItems,
    ]);
    await reopened.close();
  });

  it('can be removed and reinstalled from a copy without affecting the child', async () => {
    const store = await ItemStore.open(await memoryEngine(), options);
    await split(store, true);
    await store.remove(7);
    expect([await contentOf(store, 7), await contentOf(store, 8)]).toEqual([{}, upperItems]);
    // A copy from before the split also contains the upper key hashes, with their old values.
    const itemsBeforeSplit = { ...lowerItems, [keyOf('m')]: 'old' };
    await store.install(7, 3, itemsOf(itemsBeforeSplit));
    expect([await contentOf(store, 7), await contentOf(store, 8)]).toEqual([
      itemsBeforeSplit,
      upperItems,
    ]);
    await store.remove(8);
    expect([await contentOf(store, 7), await contentOf(store, 8)]).toEqual([itemsBeforeSplit, {}]);
    await store.close();
  });

  it('discards the upper half if no child is given, and waits only for the log of the parent', async () => {
    const loggedGroups = new Set<number>();
    const waitForLog = (slots: ReadonlyMap<number, number>): Promise<void> => {
      for (const group of slots.keys()) loggedGroups.add(group);
      return Promise.resolve();
    };
    const store = await ItemStore.open(await memoryEngine(), { ...options, waitForLog });
    store.apply(7, {
      first: 1,
      last: 1,
      writes: writesOf({ [keyOf('a')]: 'a', [keyOf('m')]: 'm' }),
    });
    store.fork(7, { child: undefined, splitKeyHash: 'm', childWrites: [] });
    await store.commit();
    expect([await contentOf(store, 7), [...loggedGroups]]).toEqual([{ [keyOf('a')]: 'a' }, [7]]);
    await store.close();
  });

  it('leaves the items of the child intact, however often it is removed', async () => {
    const store = await ItemStore.open(await memoryEngine(), options);
    await split(store, true);
    for (let i = 0; i < 2; i += 1) {
      await store.remove(7);
      expect([await contentOf(store, 7), await contentOf(store, 8)]).toEqual([{}, upperItems]);
    }
    await store.close();
  });

  it('has a child whose checksum equals that of a standalone copy', async () => {
    const store = await ItemStore.open(await memoryEngine(), options);
    await split(store, true);
    const source = store.snapshot(8);
    const standaloneStore = await ItemStore.open(await memoryEngine(), options);
    await standaloneStore.install(8, 5, source.items());
    await source.close();
    expect(await store.checksum(8)).toEqual(await standaloneStore.checksum(8));
    await store.close();
    await standaloneStore.close();
  });

  it('behaves like one in-memory map per group, for any writes, splits, commits and restarts', async () => {
    const keyHash = fc.constantFrom(...'bdfhjlnprtvx');
    const step = fc.oneof(
      fc.record({
        put: keyHash,
        id: fc.constantFrom(tableId, indexId),
        value: fc.option(fc.string()),
      }),
      fc.record({ at: fc.constantFrom(...'cegikmoqsuw') }),
      fc.constantFrom('commit' as const, 'reopen' as const, 'fence' as const),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), async (steps) => {
        const engine = await reusableEngine();
        let store = await ItemStore.open(engine, options);
        const groups = [{ number: 1, from: '', all: new Map<string, string>() }];
        store.apply(1, { first: 1, last: 1, writes: [] });
        const write = (group: (typeof groups)[number], key: string, value: string | null): void => {
          const first = store.applied(group.number) + 1;
          const writes = writesOf({ [key]: value ?? undefined });
          store.apply(group.number, { first, last: first, writes });
          if (value === null) group.all.delete(key);
          else group.all.set(key, value);
        };
        for (const each of steps) {
          if (each === 'commit') await store.commit();
          else if (each === 'reopen') {
            await store.close();
            store = await ItemStore.open(engine, options);
          } else if (each === 'fence') for (const group of groups) write(group, fenceKey, 'f');
          else if ('put' in each) {
            const group = groups.findLast(({ from }) => from <= each.put)!;
            write(group, keyOf(each.put, each.id), each.value);
          } else {
            const at = groups.findLastIndex(({ from }) => from <= each.at);
            if (groups[at]!.from === each.at) continue;
            const { number, all } = groups[at]!;
            const child = groups.length + 1;
            store.fork(number, { child, splitKeyHash: each.at, childWrites: [] });
            // A key's hash starts at index 17, after one prefix byte and the table id.
            const moved = [...all].filter(([key]) => key !== fenceKey && key[17]! >= each.at);
            for (const [key] of moved) all.delete(key);
            groups.splice(at + 1, 0, { number: child, from: each.at, all: new Map(moved) });
          }
        }
        for (const { number, all } of groups)
          expect(await contentOf(store, number)).toEqual(Object.fromEntries(all));
        await store.close();
      }),
      { numRuns: 100 },
    );
  });
});

/** An engine that stays open when its store is closed. */
async function reusableEngine(): Promise<Engine> {
  const engine = await memoryEngine();
  return Object.assign(engine, { close: () => Promise.resolve() });
}
