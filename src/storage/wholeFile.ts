/**
 * Reads, writes and atomically replaces whole files. A replacement is written under a temporary
 * name, synced and renamed. The caller syncs the folder.
 *
 * Invariant: A reader sees either the old contents or the new ones, never a partial file.
 */
import type { Disk, DiskFile } from '../platform/disk.ts';

export const temporarySuffix = '.new';

/** Writes all the bytes, continuing after short writes. */
export async function writeFully(
  file: DiskFile,
  bytes: Uint8Array,
  position: number,
): Promise<void> {
  let written = 0;
  while (written < bytes.length) {
    const count = await file.write(bytes.subarray(written), position + written);
    if (count <= 0) throw new Error('a disk write made no progress');
    written += count;
  }
}

/** A file is synced in steps of this size, which bounds the delay for other users of the disk. */
const syncStepBytes = 1 << 20;

/** Creates a file with these bytes and syncs it. On failure, the file is removed. */
export async function writeWhole(disk: Disk, name: string, bytes: Uint8Array): Promise<void> {
  const file = await disk.open(name, 'create');
  let isComplete = false;
  try {
    for (let offset = 0; offset === 0 || offset < bytes.length; offset += syncStepBytes) {
      await writeFully(file, bytes.subarray(offset, offset + syncStepBytes), offset);
      await file.sync();
    }
    isComplete = true;
  } finally {
    await file.close();
    // Do not leave a partial file on a full disk.
    if (!isComplete) await disk.remove(name);
  }
}

/** Replaces a file atomically. Only one process at a time may replace a given file. */
export async function replaceFile(disk: Disk, name: string, bytes: Uint8Array): Promise<void> {
  const temporaryName = name + temporarySuffix;
  // A crash may have left the temporary file behind.
  if ((await disk.list()).includes(temporaryName)) await disk.remove(temporaryName);
  await writeWhole(disk, temporaryName, bytes);
  await disk.rename(temporaryName, name);
}

/** Returns the contents of a file, or undefined if it does not exist. */
export async function readWhole(disk: Disk, name: string): Promise<Buffer | undefined> {
  const file = await disk.open(name, 'existing').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
  if (file === undefined) return undefined;
  try {
    const { buffer, byteOffset, length } = await file.read(0, await file.size());
    return Buffer.from(buffer, byteOffset, length);
  } finally {
    await file.close();
  }
}

/**
 * Reads part of a file, bypassing the cache if the disk has one. Returns fewer bytes if the file
 * ends early.
 */
export async function readPart(
  disk: Disk,
  name: string,
  { position, length }: { readonly position: number; readonly length: number },
): Promise<Uint8Array> {
  if (disk.readUncached !== undefined) return disk.readUncached(name, position, length);
  const file = await disk.open(name, 'existing');
  try {
    return await file.read(position, length);
  } finally {
    await file.close();
  }
}
