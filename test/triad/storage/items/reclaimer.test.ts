/**
 * Tests reclaiming the disk space of deleted items, on the real engine. `reclaimer.pass` runs one
 * round of compaction, and its argument says whether disk space is low.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { diskEngine } from '../../../../src/storage/items/itemEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import { partitionPrefix } from '../../../../src/storage/placement.ts';
import { realDisk } from '../../../../src/platform/disk.ts';

const itemBytes = 100_000;
const keys = Array.from({ length: 50 }, (_, i) => partitionPrefix('0123456789abcdef', `k${i}`));
const groupBytes = keys.length * itemBytes;

let root: string;
let store: ItemStore;

async function open(): Promise<ItemStore> {
  const engine = await diskEngine(await realDisk(root), join(root, 'items'));
  return ItemStore.open(engine, { pendingBytesMax: 1 << 30 });
}

/** Writes random values of this size to the keys, or deletes the keys if no size is given. */
async function write(group: number, writtenKeys: readonly string[], bytes?: number): Promise<void> {
  const slot = store.applied(group) + 1;
  const writes = writtenKeys.map((key) => ({ key, value: bytes ? randomBytes(bytes) : undefined }));
  store.apply(group, { first: slot, last: slot, writes });
  await store.commit();
}

/** The disk space in use, as a multiple of the bytes written to one group. */
function usedSpace(): number {
  const folder = join(root, 'items');
  const sizes = readdirSync(folder).map((name) => statSync(join(folder, name)).size);
  return sizes.reduce((sum, size) => sum + size, 0) / groupBytes;
}

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'triad-reclaim-'));
  store = await open();
  await write(1, keys, itemBytes);
});
afterEach(async () => {
  await store.close();
  rmSync(root, { recursive: true });
});

it('frees a removed group, and keeps the others', async () => {
  await write(2, keys, itemBytes);
  const checksumBefore = await store.checksum(2);
  await store.remove(1);
  expect(usedSpace()).toBeGreaterThan(2);
  await store.reclaimer.pass(false);
  expect(usedSpace()).toBeCloseTo(1, 1);
  expect(await store.checksum(2)).toEqual(checksumBefore);
  expect(await store.reclaimer.pass(false)).toBe(false);
});

it('frees a group that was removed before the last start', async () => {
  await store.remove(1);
  await store.close();
  store = await open();
  await store.reclaimer.pass(false);
  expect(usedSpace()).toBeCloseTo(0, 1);
});

it('frees individual items once many are deleted or disk space is low', async () => {
  await write(1, keys.slice(0, 5));
  expect(await store.reclaimer.pass(false)).toBe(false);
  await store.reclaimer.pass(true);
  expect(usedSpace()).toBeCloseTo(0.9, 1);
  await write(1, keys.slice(5));
  await store.reclaimer.pass(false);
  expect(usedSpace()).toBeCloseTo(0, 1);
});

it('waits for a snapshot that would keep the deleted items alive', async () => {
  const snapshot = store.snapshot(1);
  await store.remove(1);
  const reclaiming = store.reclaimer.pass(false);
  expect((await snapshot.checksum()).items).toBe(keys.length);
  await snapshot.close();
  await reclaiming;
  expect(usedSpace()).toBeCloseTo(0, 1);
});
