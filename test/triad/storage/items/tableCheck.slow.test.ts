/**
 * Tests damage to LevelDB's table files, on a real disk. A node must never start on a store that
 * returns wrong values. It sets such a store aside: it renames the store and starts an empty one.
 */
import { createHash } from 'node:crypto';
import { cp, mkdtemp, readdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { crc32c } from '../../../../src/storage/items/crc32c.ts';
import { diskEngine } from '../../../../src/storage/items/itemEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import type { Engine } from '../../../../src/storage/items/itemStore.ts';
import { listAsideStores, openItems } from '../../../../src/storage/items/setAside.ts';
import { damagedTables } from '../../../../src/storage/items/tableCheck.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';
import { replaceFile } from '../../../../src/storage/wholeFile.ts';

const options = { pendingBytesMax: 32 << 20 };

let root: string;
let folder: string;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'triad-tables-'));
  folder = join(root, 'items');
});
afterEach(() => rm(root, { recursive: true }));

const openUnchecked = async (): Promise<Engine> => diskEngine(await realDisk(root), folder);
const findDamagedTables = async (): Promise<readonly string[]> =>
  damagedTables(await realDisk(folder));
const listTables = async (): Promise<string[]> =>
  (await readdir(folder)).filter((name) => name.endsWith('.ldb')).sort();

/** Incompressible, so that it can be found in a table's bytes. */
const pseudorandomText = (seed: unknown): string =>
  createHash('sha512').update(String(seed)).digest('base64');

/** Applies one slot, and reopens the store so that its journal becomes a table. */
async function writeTable(items: Readonly<Record<string, string | undefined>>): Promise<void> {
  const store = await ItemStore.open(await openUnchecked(), options);
  const slot = store.applied(1) + 1;
  const writes = Object.entries(items).map(([key, value]) => ({ key, value }));
  store.apply(1, { first: slot, last: slot, writes });
  await store.close();
  await (await openUnchecked()).close();
}

const fillerItems = (count: number): Record<string, string> =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`item-${i}`, pseudorandomText(i)]));

/** Flips the lowest bit of one byte in the newest table. */
async function flipBitInNewestTable(findOffset: (table: Buffer) => number): Promise<void> {
  const path = join(folder, (await listTables()).at(-1)!);
  const table = await readFile(path);
  const offset = findOffset(table);
  table.writeUInt8(table.readUInt8(offset) ^ 1, offset);
  await writeFile(path, table);
}

async function read(engine: Engine, key: string): Promise<string | undefined> {
  const store = await ItemStore.open(engine, options);
  const value = store.value(1, key)?.toString();
  await store.close();
  return value;
}

/**
 * Opens the store as a starting node does. Returns the number of stores set aside, and the last
 * applied slot of the active one.
 */
async function openAsNode(): Promise<[number, number]> {
  const disk = await realDisk(root);
  const store = await ItemStore.open(await openItems(disk, folder, realClock), options);
  await store.close();
  return [(await listAsideStores(disk)).length, store.applied(1)];
}

it('computes the check value of CRC-32C', () => {
  expect(crc32c(Buffer.from('123456789'))).toBe(0xe306_9283);
});

describe('a store with a damaged table', () => {
  const key = 'z-target';
  const offsetInKey = (table: Buffer): number => table.indexOf(key) + 3;
  // The byte after a key says whether the entry is a value or a deletion.
  const offsetOfType = (table: Buffer): number => table.indexOf(key) + key.length;

  // Each row has the older and the newer value of the key (undefined if absent), the byte to flip,
  // and the wrong value that LevelDB then returns.
  it.each([
    ['a key, which hides its item', undefined, 'new', offsetInKey, undefined],
    ['a key, which uncovers an overwritten value', 'old', 'new', offsetInKey, 'old'],
    ['a deleted key, which revives its item', 'old', undefined, offsetInKey, 'old'],
    ['the type of an entry, which deletes its item', 'old', 'new', offsetOfType, undefined],
  ])(
    'is set aside after a bit flip in %s',
    async (_, before, after, findOffset, valueAfterFlip) => {
      await writeTable({ [key]: before });
      await writeTable({ ...fillerItems(20), [key]: after });
      expect(await read(await openUnchecked(), key)).toBe(after);
      await flipBitInNewestTable(findOffset);
      expect(await read(await openUnchecked(), key)).toBe(valueAfterFlip);
      expect(await openAsNode()).toEqual([1, 0]);
    },
  );

  it('is detected wherever a bit flips or the file is truncated, except in the padding of the footer', async () => {
    await writeTable(fillerItems(50));
    const disk = memoryDisk();
    for (const name of await readdir(folder))
      await replaceFile(disk, name, await readFile(join(folder, name)));
    const [name] = await listTables();
    const table = await readFile(join(folder, name!));
    const isDetected = async (bytes: Buffer): Promise<boolean> => {
      await replaceFile(disk, name!, bytes);
      return (await damagedTables(disk)).length > 0;
    };
    const magicAt = table.length - 8;
    const paddingAt = table.subarray(0, magicAt).findLastIndex((byte) => byte !== 0) + 1;
    const undetectedOffsets: number[] = [];
    for (let at = 0; at < table.length; at += 1) {
      const flipped = Buffer.from(table);
      flipped[at] = table[at]! ^ (1 << (at % 8));
      // The footer's last block handle ends in a varint. Setting the top bit of its last byte only
      // extends it with a zero from the padding, which leaves its value unchanged.
      const isUnused = at < magicAt && at >= paddingAt - Number(at % 8 === 7);
      if (!isUnused && !(await isDetected(flipped))) undetectedOffsets.push(at);
      if (at % 97 === 0 && !(await isDetected(table.subarray(0, at)))) undetectedOffsets.push(-at);
    }
    expect([undetectedOffsets, await isDetected(table)]).toEqual([[], false]);
  });

  it('opens if an operator moves it back, until another table is damaged', async () => {
    await writeTable({ ...fillerItems(20), [key]: 'new' });
    await flipBitInNewestTable(offsetInKey);
    expect(await openAsNode()).toEqual([1, 0]);
    await rm(folder, { recursive: true });
    await rename(join(root, 'items.aside-1'), folder);
    expect(await openAsNode()).toEqual([0, 1]);
    await writeTable({ ...fillerItems(20), [key]: 'newer' });
    await flipBitInNewestTable(offsetInKey);
    expect(await openAsNode()).toEqual([1, 0]);
  });
});

describe('the table check of an intact store', () => {
  it('passes after compactions, with compressed indexes and a manifest of several blocks', async () => {
    const engine = await openUnchecked();
    // Every edit of the manifest repeats the first and last key of its table.
    const keyOf = (i: number): Buffer =>
      Buffer.from(`${'long '.repeat(400)}${pseudorandomText(i)}`);
    for (let round = 0; round < 12; round += 1) {
      const batch = engine.batch();
      for (let i = 0; i < 200; i += 1)
        batch.put(keyOf(round * 100 + i), Buffer.from(pseudorandomText(round)));
      await batch.write();
      await engine.compactRange(Buffer.of(0), Buffer.of(255));
    }
    await engine.close();
    const manifest = (await readdir(folder)).find((name) => name.startsWith('MANIFEST'))!;
    expect((await stat(join(folder, manifest))).size).toBeGreaterThan(64 << 10);
    expect(await findDamagedTables()).toEqual([]);
    await flipBitInNewestTable((table) => table.length >> 1);
    expect(await findDamagedTables()).toEqual((await listTables()).slice(-1));
  });

  it('passes with the unfinished tables and the torn manifest that a crash leaves', async () => {
    await writeTable(fillerItems(200));
    const table = await readFile(join(folder, (await listTables())[0]!));
    await writeFile(join(folder, '000098.ldb'), table.subarray(0, 5_000));
    await writeFile(join(folder, '000099.ldb'), Buffer.from(table).fill(0, 4_096, 8_192));
    const manifest = (await readdir(folder)).find((name) => name.startsWith('MANIFEST'))!;
    await writeFile(join(folder, manifest), Buffer.of(1, 2, 3, 4, 50, 0, 1, 7), { flag: 'a' });
    expect(await openAsNode()).toEqual([0, 1]);
  });

  it('passes if a released version wrote it', async () => {
    await cp(join(import.meta.dirname, '../../../released/region/n1'), root, { recursive: true });
    const [, slot] = await openAsNode();
    expect(await listTables()).not.toEqual([]);
    expect([slot > 0, await openAsNode()]).toEqual([true, [0, slot]]);
  });
});
