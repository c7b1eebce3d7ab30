/**
 * The identity files, which record which region and node a data directory belongs to, under damage
 * and crashes.
 */
import { describe, expect, it } from 'vitest';
import { writePrefix } from '../../../src/storage/fileFormat.ts';
import {
  identityKind,
  identityNames,
  newHistoryId,
  readIdentity,
  writeIdentity,
} from '../../../src/storage/identity.ts';
import type { Identity } from '../../../src/storage/identity.ts';
import type { Disk } from '../../../src/platform/disk.ts';
import { memoryDisk } from '../../../src/platform/memoryDisk.ts';
import { readWhole, replaceFile } from '../../../src/storage/wholeFile.ts';

const identity: Identity = {
  region: 'shop',
  node: 'n1',
  history: newHistoryId(),
  placement: 'crc32',
  grantMs: 2_100,
  groups: ['n1-1 on n1 (storage)'],
};

async function flipBit(disk: Disk, name: string, offset: number): Promise<void> {
  const file = await disk.open(name, 'existing');
  const [byte = 0] = await file.read(offset, 1);
  await file.write(Buffer.of(byte ^ 0x10), offset);
  await file.close();
}

/** A golden file of each format, in base64. Never regenerate these. */
const goldenFiles = {
  1:
    'dHJpYWRpZG4BAAAA+Wlp20Q6YxJ7InJlZ2lvbiI6InNob3AiLCJub2RlIjoibjEiLCJoaXN0b3J5IjoiMDEyMzQ1' +
    'Njc4OWFiY2RlZjAxMjM0NTY3IiwiZ3JvdXBzIjpbIm4xLTEgb24gbjEgKHN0b3JhZ2UpIl0sInBsYWNlbWVudCI6' +
    'ImNyYzMyIiwiZ3JhbnRNcyI6MjEwMH0=',
  2:
    'dHJpYWRpZG4CAAAAF8bcyZpypmp7InJlZ2lvbiI6InNob3AiLCJub2RlIjoibjEiLCJoaXN0b3J5IjoiMDEyMzQ1' +
    'Njc4OWFiY2RlZjAxMjM0NTY3IiwiZ3JvdXBzIjpbIm4xLTEgb24gbjEgKHN0b3JhZ2UpIl0sInBsYWNlbWVudCI6' +
    'ImNyYzMyIiwiZ3JhbnRNcyI6MjEwMCwiZGlzayI6IjAxMjM0NTY3ODlhYiIsImJlYXJzIjp0cnVlfQ==',
} as const;

describe('the identity of a data directory', () => {
  it('is readable in every released format', async () => {
    const formatOneIdentity = {
      region: 'shop',
      node: 'n1',
      history: '0123456789abcdef01234567',
      groups: ['n1-1 on n1 (storage)'],
      placement: 'crc32',
      grantMs: 2_100,
    };
    // `bears` records that the directory has hosted a group that was created at runtime.
    const formatTwoIdentity = { ...formatOneIdentity, disk: '0123456789ab', bears: true };
    for (const [bytes, expected] of [
      [goldenFiles[1], formatOneIdentity],
      [goldenFiles[2], formatTwoIdentity],
    ] as const) {
      const disk = memoryDisk();
      await replaceFile(disk, identityNames[0], Buffer.from(bytes, 'base64'));
      expect(await readIdentity(disk)).toEqual(expected);
      // The bytes that are written change only with a new format version.
      await writeIdentity(disk, expected);
      expect((await readWhole(disk, identityNames[1]))?.toString('base64')).toBe(bytes);
    }
  });

  it('is undefined in an empty directory, and otherwise the one written last', async () => {
    const disk = memoryDisk();
    expect(await readIdentity(disk)).toBeUndefined();
    await writeIdentity(disk, { ...identity, history: '' });
    await writeIdentity(disk, identity);
    expect(await readIdentity(disk)).toEqual(identity);
  });

  it('survives damage to any byte of one copy, and is undefined if both copies are damaged', async () => {
    for (const name of identityNames) {
      const disk = memoryDisk();
      await writeIdentity(disk, identity);
      const { length = 0 } = (await readWhole(disk, name)) ?? {};
      for (let offset = 0; offset < length; offset += 1) {
        await flipBit(disk, name, offset);
        expect(await readIdentity(disk)).toEqual(identity);
        await flipBit(disk, name, offset);
      }
    }
    const disk = memoryDisk();
    await writeIdentity(disk, identity);
    for (const name of identityNames) await flipBit(disk, name, 40);
    expect(await readIdentity(disk)).toBeUndefined();
  });

  it('is either the old or the new one after a crash between writing the two copies', async () => {
    const disk = memoryDisk();
    await writeIdentity(disk, identity);
    const newer = { ...identity, grantMs: 9 };
    let renames = 0;
    const crashingDisk: Disk = {
      ...disk,
      rename(from, to) {
        renames += 1;
        return renames === 2 ? Promise.reject(new Error('crash')) : disk.rename(from, to);
      },
    };
    await expect(writeIdentity(crashingDisk, newer)).rejects.toThrow('crash');
    expect(await readIdentity(disk)).toEqual(newer);
    await writeIdentity(disk, identity);
    expect(await readIdentity(disk)).toEqual(identity);
  });

  it('is rejected if it has a newer format', async () => {
    const disk = memoryDisk();
    await writeIdentity(disk, identity);
    const file = await disk.open(identityNames[1], 'existing');
    const prefix = Buffer.alloc(16);
    writePrefix(prefix, { ...identityKind, format: 4 });
    await file.write(prefix, 0);
    await expect(readIdentity(disk)).rejects.toThrow(/identity-b has format 4/);
  });
});
