/** Runs the same tests against the real, simulated and in-memory disks. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeEach, describe, expect, it } from 'vitest';
import { readPart, writeWhole } from '../../../src/storage/wholeFile.ts';
import { realDisk } from '../../../src/platform/disk.ts';
import type { Disk } from '../../../src/platform/disk.ts';
import { memoryDisk } from '../../../src/platform/memoryDisk.ts';
import { SimulatedDisk } from '../../simulation/disk.ts';

const folders: string[] = [];
afterAll(() => folders.forEach((folder) => rmSync(folder, { recursive: true })));

const disks: Record<string, () => Promise<Disk>> = {
  'the real disk': () => {
    const folder = mkdtempSync(join(tmpdir(), 'triad-disk-'));
    folders.push(folder);
    return realDisk(join(folder, 'data'));
  },
  'the simulated disk': async () => new SimulatedDisk(),
  'the in-memory disk': async () => memoryDisk(),
};

for (const [name, createDisk] of Object.entries(disks)) {
  describe(name, () => {
    let disk: Disk;
    beforeEach(async () => {
      disk = await createDisk();
    });

    it('reads back written data, with a short read at the end of the file', async () => {
      const file = await disk.open('a', 'create');
      expect(await file.write(Buffer.from('world'), 6)).toBe(5);
      expect(await file.write(Buffer.from('hello '), 0)).toBe(6);
      await file.sync();
      expect(Buffer.from(await file.read(0, 100)).toString()).toBe('hello world');
      expect(await file.size()).toBe(11);
      await file.truncate(5);
      expect(Buffer.from(await file.read(3, 100)).toString()).toBe('lo');
      await file.close();
    });

    it('reads any range while bypassing the page cache, with a short read at the end of the file', async () => {
      const bytes = Buffer.alloc(1_100_003, 'of a length that no block has');
      await writeWhole(disk, 'a', bytes);
      const comparisons = [0, 70_001, 1_100_000, 2_000_000].flatMap((position) =>
        [5, 1_200_000].map(async (length) => {
          const read = await readPart(disk, 'a', { position, length });
          return bytes.subarray(position, position + length).equals(read);
        }),
      );
      expect(await Promise.all(comparisons)).not.toContain(false);
      const readOfMissingFile = readPart(disk, 'b', { position: 0, length: 1 });
      await expect(readOfMissingFile).rejects.toMatchObject({ code: 'ENOENT' });
    });

    it('supports writes and truncation of a file that is opened for frequent syncs', async () => {
      await (await disk.open('a', 'create')).close();
      const file = await disk.open('a', 'existing', /* isSyncedOften */ true);
      for (const [position, text] of ['one', 'two', 'six'].entries()) {
        await file.write(Buffer.from(text), 3 * position);
        await file.sync();
      }
      await file.truncate(7);
      await file.sync();
      expect(Buffer.from(await file.read(0, 100)).toString()).toBe('onetwos');
      await file.close();
    });

    it('retains the content of a closed file', async () => {
      const file = await disk.open('a', 'create');
      await file.write(Buffer.from('x'), 0);
      await file.close();
      const reopened = await disk.open('a', 'existing');
      expect(await reopened.size()).toBe(1);
      await reopened.close();
    });

    it('lists file names in sorted order after a rename and a removal', async () => {
      for (const file of ['c', 'a', 'b']) await (await disk.open(file, 'create')).close();
      await disk.rename('c', 'd');
      await disk.remove('a');
      await disk.syncFolder();
      expect(await disk.list()).toEqual(['b', 'd']);
    });

    it('grants a named lock to one holder at a time, until it is released', async () => {
      const release = await disk.lock('lock');
      expect(release).toBeDefined();
      expect(await disk.lock('lock')).toBeUndefined();
      await release?.();
      await release?.();
      await (
        await disk.lock('lock')
      )?.();
    });

    it('refuses to create an existing file or to open a missing one', async () => {
      await (await disk.open('a', 'create')).close();
      await expect(disk.open('a', 'create')).rejects.toThrow(/EEXIST/);
      await expect(disk.open('b', 'existing')).rejects.toThrow(/ENOENT/);
    });
  });
}
