/** A node whose item store has an unreadable LevelDB table can still have its replicas rebuilt. */
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { NodeStorage } from '../../../../src/services/node/disk/nodeStorage.ts';
import type { NodeStorageOptions } from '../../../../src/services/node/disk/nodeStorage.ts';
import { RangeReader } from '../../../../src/services/node/serving/rangeReader.ts';
import { ItemsDamaged } from '../../../../src/storage/items/itemCodec.ts';
import { diskEngine } from '../../../../src/storage/items/itemEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import { StoreDamaged } from '../../../../src/storage/items/storeFailure.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { realDisk } from '../../../../src/platform/disk.ts';

let root: string;
let folder: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'triad-items-'));
  folder = join(root, 'items');
  const disk = await realDisk(root);
  const items = await ItemStore.open(await diskEngine(disk, folder), { pendingBytesMax: 1 << 20 });
  const writes = Array.from({ length: 300 }, (_, i) => {
    return { key: Buffer.from(`k${i}`), value: Buffer.from('the same words '.repeat(50)) };
  });
  items.apply(1, { first: 1, last: 1, writes });
  await items.close();
  // Reopening the store makes LevelDB flush its journal into a table file (SSTable).
  await (await diskEngine(disk, folder)).close();
});
afterEach(() => rm(root, { recursive: true }));

/** Makes items in the middle of the table unreadable, but leaves the groups' metadata intact. */
async function damageOneBlock(): Promise<void> {
  const table = (await readdir(folder)).find((name) => name.endsWith('.ldb'))!;
  const bytes = await readFile(join(folder, table));
  const middle = bytes.length >> 1;
  // Long enough to include the end of a block: LevelDB does not notice all damage inside one.
  bytes.fill(0x55, middle, middle + 600);
  await writeFile(join(folder, table), bytes);
}

const listStores = async (): Promise<string[]> =>
  (await readdir(root)).filter((name) => /^items(\.|$)/.test(name));

it('stops if a group cannot be removed, and creates a new store at its next start', async () => {
  const failures: Error[] = [];
  const open = async (options?: Partial<NodeStorageOptions>): Promise<NodeStorage> =>
    NodeStorage.open({
      disk: await realDisk(root),
      itemsFolder: folder,
      clock: realClock,
      onFull: (error) => failures.push(error),
      onFailed: (error) => failures.push(error),
      ...options,
    });
  await damageOneBlock();
  // Bypasses the check at startup, as damage that appears while the node runs does.
  const storage = await open({ engine: async () => diskEngine(await realDisk(root), folder) });
  expect(storage.itemsOf(1).applied).toBe(1);
  await expect(storage.deleteItems(1)).rejects.toThrow(StoreDamaged);
  expect(failures).toEqual([expect.any(StoreDamaged)]);
  await storage.close();
  expect(await listStores()).toEqual(['items']);

  const restartedStorage = await open();
  expect([restartedStorage.itemsOf(1).applied, await listStores()]).toEqual([
    0,
    ['items', 'items.aside-1'],
  ]);
  await restartedStorage.deleteItems(1);
  await restartedStorage.close();
  expect(failures).toHaveLength(1);
});

it.each([false, true])(
  'returns no page that skips a damaged block (reversed: %s)',
  async (isReverse) => {
    await damageOneBlock();
    const engine = await diskEngine(await realDisk(root), folder);
    const store = await ItemStore.open(engine, { pendingBytesMax: 1 << 20 });
    const keys = Array.from({ length: 300 }, (_, i) => `k${i}`).sort();
    const isLost = (key: string): boolean => {
      try {
        return store.value(1, key) === undefined;
      } catch {
        return true;
      }
    };
    const lostKeys = keys.filter(isLost);
    expect(lostKeys.length).toBeGreaterThan(0);
    const [from, until] = isReverse ? ['k', `${lostKeys.at(-1)!}\0`] : [lostKeys[0]!, 'l'];
    const op = { kind: 'range', until, isReverse, isEventual: false, itemsMax: 1 } as const;
    await expect(new RangeReader().read(store.snapshot(1), from, op)).rejects.toThrow(ItemsDamaged);
    await store.close();
  },
);
