/**
 * Tests the size of a group and its median key hash (`middle`), both estimated from LevelDB's table
 * files and counted from the items. An extent limits the measurement to a range of key hashes.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Extent } from '../../../../src/storage/items/extent.ts';
import { groupSize } from '../../../../src/storage/items/groupSize.ts';
import type { GroupSize } from '../../../../src/storage/items/groupSize.ts';
import { diskEngine } from '../../../../src/storage/items/itemEngine.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import type { Engine } from '../../../../src/storage/items/itemStore.ts';
import { partitionPrefix, keyHashOfKey } from '../../../../src/storage/placement.ts';
import { realDisk } from '../../../../src/platform/disk.ts';

const root = mkdtempSync(join(tmpdir(), 'triad-sizes-'));
afterAll(() => rmSync(root, { recursive: true }));

const tableId = '0123456789abcdef';
const onDisk = async (): Promise<Engine> => {
  const folder = mkdtempSync(join(root, 'store-'));
  return diskEngine(await realDisk(folder), join(folder, 'items'));
};

/**
 * Creates a store with `count` items, each under its own partition key or all under the same one.
 */
async function createStore(
  engine: Engine,
  count: number,
  isSinglePartition: boolean,
): Promise<ItemStore> {
  const store = await ItemStore.open(engine, { pendingBytesMax: 1 << 30 });
  const writes = Array.from({ length: count }, (_, i) => {
    const key =
      partitionPrefix(tableId, isSinglePartition ? 'one' : `${i}`) +
      (isSinglePartition ? `${i}` : '');
    // Values must vary, because LevelDB compresses its tables.
    const value = Buffer.from(
      Array.from({ length: 250 }, (_, at) => (i * 7919 + at * at * 31) % 251),
    );
    return { key: Buffer.from(key), value };
  });
  store.apply(7, { first: 1, last: 1, writes });
  await store.commit();
  await engine.compactRange(Buffer.of(0), Buffer.of(255));
  return store;
}

describe.each([
  ['counted from its items', memoryEngine, 64 << 20],
  ['estimated from its tables', onDisk, 0],
])('the size of a group, %s', (_, createEngine, scanBytesMax) => {
  const sizeOf = (engine: Engine, extent?: Extent): Promise<GroupSize> =>
    groupSize(engine, 7, { extent, splittableBytesMin: 1, scanBytesMax });

  it('is known, and the median key hash divides it in half', { tags: 'full' }, async () => {
    const count = 8_000;
    const engine = await createEngine();
    const store = await createStore(engine, count, false);
    const { bytes, middle = '' } = await sizeOf(engine);
    expect(bytes).toBeGreaterThan(count * 100);
    const keyHashes = Array.from({ length: count }, (_, i) =>
      keyHashOfKey(partitionPrefix(tableId, `${i}`)),
    );
    const lowerFraction = keyHashes.filter((keyHash) => keyHash < middle).length / count;
    expect(Math.abs(lowerFraction - 1 / 2)).toBeLessThan(0.05);
    const halves = [
      await sizeOf(engine, { space: 7, from: '', until: middle }),
      await sizeOf(engine, { space: 7, from: middle, until: null }),
    ];
    for (const half of halves) expect(Math.abs(half.bytes / bytes - 1 / 2)).toBeLessThan(0.05);
    expect(halves[0]!.middle! < middle && halves[1]!.middle! > middle).toBe(true);
    await store.close();
  });

  it('has no median key hash if one partition key holds nearly all data', async () => {
    const engine = await createEngine();
    const store = await createStore(engine, 8_000, true);
    expect((await sizeOf(engine)).middle).toBeUndefined();
    await store.close();
  });
});
