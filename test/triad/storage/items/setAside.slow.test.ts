/**
 * An item store is set aside (renamed, and replaced by an empty one) if it is damaged as a whole,
 * and only then. To detect a crash loop, `countStart` counts each start as a crash until the node
 * has run for a while, and reports the store as suspect after several.
 */
import { mkdir, mkdtemp, open, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { diskEngine } from '../../../../src/storage/items/itemEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import {
  removeAsideStores,
  markDamaged,
  openItems,
} from '../../../../src/storage/items/setAside.ts';
import { countStart, isUnusable } from '../../../../src/storage/items/crashLoop.ts';
import { realClock } from '../../../../src/platform/clock.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import type { Disk } from '../../../../src/platform/disk.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';

/** A clock whose timers never fire, so that every start counts as a crash. */
const clock = { ...realClock, after: () => ({ cancel: () => undefined }) };

let root: string;
let folder: string;
let disk: Disk;
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'triad-items-'));
  folder = join(root, 'items');
  disk = await realDisk(root);
  const items = await ItemStore.open(await diskEngine(disk, folder), { pendingBytesMax: 1 << 20 });
  const writes = Array.from({ length: 300 }, (_, i) => {
    return { key: Buffer.from(`k${i}`), value: Buffer.from('the same words '.repeat(50)) };
  });
  items.apply(1, { first: 1, last: 1, writes });
  await items.close();
  // Reopening turns the journal into a table.
  await (await diskEngine(disk, folder)).close();
});
afterEach(() => rm(root, { recursive: true }));

async function corruptTables(): Promise<void> {
  for (const name of await readdir(folder)) {
    if (!name.endsWith('.ldb')) continue;
    const bytes = await readFile(join(folder, name));
    for (let at = 50; at < bytes.length - 200; at += 97) bytes[at] = bytes[at]! ^ 0x55;
    await writeFile(join(folder, name), bytes);
  }
}

const itemFiles = async (): Promise<string[]> =>
  (await readdir(root)).filter((name) => name.startsWith('items'));

describe('an item store', () => {
  it('is opened unchanged if it is intact, however often its node has crashed', async () => {
    for (let start = 0; start < 5; start += 1) await countStart(disk, clock);
    const engine = await openItems(disk, folder, clock);
    const items = await ItemStore.open(engine, { pendingBytesMax: 1 });
    expect([items.applied(1), await itemFiles()]).toEqual([
      1,
      ['items', 'items-format', 'items-opened'],
    ]);
    await items.close();
    expect(await itemFiles()).toEqual(['items', 'items-format']);
    expect(await isUnusable(folder)).toBe(false);
  });

  it('that crashes the process that opens it is detected after a few starts, and set aside', async () => {
    await corruptTables();
    expect(await isUnusable(folder)).toBe(true);
    // Exempt the tables from the checksum check, to simulate damage that a compaction has given
    // valid checksums.
    await writeFile(join(folder, 'damaged-tables'), (await readdir(folder)).join('\n'));
    const suspects: boolean[] = [];
    for (let start = 0; start < 3; start += 1)
      suspects.push((await countStart(disk, clock)).isSuspect);
    expect(suspects).toEqual([false, false, false]);
    const engine = await openItems(disk, folder, clock);
    expect(await engine.keys().all()).toEqual([]);
    await engine.close();
    expect(await itemFiles()).toEqual(['items', 'items-format', 'items.aside-1']);
    await removeAsideStores(disk, folder);
    expect(await itemFiles()).toEqual(['items', 'items-format']);
  });

  it('is set aside under a new name if an earlier one was only partly removed', async () => {
    await mkdir(join(root, 'items.aside-2'));
    await writeFile(join(root, 'items.aside-2', 'left'), '');
    await markDamaged(disk);
    await (await openItems(disk, folder, clock)).close();
    expect(await itemFiles()).toContain('items.aside-3');
  });

  it.each([
    ['it was marked as damaged', () => markDamaged(disk)],
    ['it does not open', () => writeFile(join(folder, 'CURRENT'), 'nothing\n')],
    ['its format is damaged', () => writeFile(join(root, 'items-format'), 'nothing at all...')],
  ])('is set aside if %s', async (_, damage) => {
    await damage();
    await (await openItems(disk, folder, clock)).close();
    expect(await itemFiles()).toEqual(['items', 'items-format', 'items.aside-1']);
  });
});

describe('an item store without the CURRENT file of LevelDB', () => {
  it.each(['.ldb', '.log'])(
    'is set aside with its %s files, and again after an operator moves it back',
    async (extension) => {
      const names = (await readdir(folder)).filter((name) => name.endsWith(extension));
      for (const name of await readdir(folder))
        if (!names.includes(name)) await rm(join(folder, name));
      for (let start = 0; start < 2; start += 1) {
        await (await openItems(disk, folder, clock)).close();
        expect(await readdir(join(root, 'items.aside-1'))).toEqual(names);
        await rm(folder, { recursive: true });
        await disk.rename('items.aside-1', 'items');
      }
    },
  );
});

describe('an item store with a file that cannot be read', () => {
  afterEach(() => void vi.restoreAllMocks());

  /** Fails the next `count` reads of the first file that matches, and returns its name. */
  async function failReads(code: string, count: number, pattern = /\.ldb$/): Promise<string> {
    const name = (await readdir(folder)).find((each) => pattern.test(each))!;
    const handle = await open(join(folder, name));
    const { ino } = await handle.stat();
    await handle.close();
    type Read = (this: FileHandle, ...args: unknown[]) => Promise<unknown>;
    const prototype = Object.getPrototypeOf(handle) as { read: Read };
    const { read } = prototype;
    let remaining = count;
    vi.spyOn(prototype, 'read').mockImplementation(async function (this: FileHandle, ...args) {
      if ((await this.stat()).ino === ino && remaining-- > 0)
        throw Object.assign(new Error(code), { code });
      return read.apply(this, args);
    });
    return name;
  }

  it('is opened if an I/O error is transient', async () => {
    await failReads('EIO', 2);
    await (await openItems(disk, folder, clock)).close();
    expect(await itemFiles()).toEqual(['items', 'items-format']);
  });

  it.each([/\.ldb$/, /^MANIFEST/, /^CURRENT/])(
    'is set aside if EIO persists in %s',
    async (file) => {
      const name = await failReads('EIO', Infinity, file);
      await (await openItems(disk, folder, clock)).close();
      expect(await readFile(join(root, 'items.aside-1', 'damaged-tables'), 'utf8')).toBe(
        `${name}\n`,
      );
    },
  );

  it.each(['EMFILE', 'ENOMEM', 'EACCES'])(
    'fails to open on %s, but is set aside if it was marked as damaged',
    async (code) => {
      const name = await failReads(code, Infinity);
      const message = `cannot read ${name} in the item store: ${code}`;
      await expect(openItems(disk, folder, clock)).rejects.toMatchObject({ code, message });
      expect(await itemFiles()).toEqual(['items', 'items-format']);
      await markDamaged(disk);
      await (await openItems(disk, folder, clock)).close();
      expect(await itemFiles()).toEqual(['items', 'items-format', 'items.aside-1']);
    },
  );

  it('does not start the crash-loop timer while its tables are being checked', async () => {
    await failReads('ENOMEM', 1);
    const after = vi.fn(clock.after);
    await expect(openItems(disk, folder, { ...clock, after })).rejects.toThrow('ENOMEM');
    expect(after).not.toHaveBeenCalled();
  });
});

it('a start that survives long enough does not count as a crash', async () => {
  const memory = memoryDisk();
  let fireTimer = (): void => undefined;
  const after = (_: number, run: () => void) => {
    fireTimer = run;
    return { cancel: () => undefined };
  };
  for (let start = 0; start < 6; start += 1) {
    expect((await countStart(memory, { ...realClock, after })).isSuspect).toBe(false);
    fireTimer();
    await new Promise((resolve) => setImmediate(resolve));
  }
});
