/**
 * The disk as the storage sees it: files of a folder, written at positions, made durable by `sync`.
 * Implementations: `realDisk`, and simulated ones in tests, which all pass one shared suite. What
 * must hold: nothing is durable before a sync of the file, and no name before a sync of the folder.
 */
import { constants } from 'node:fs';
import { open, readdir, rename, rm } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { freeSpace } from './freeSpace.ts';
import type { Space } from './freeSpace.ts';
import { lockFile } from './lockFile.ts';
import { makeFolder } from './makeFolder.ts';
import { storedBytes } from './storedBytes.ts';

export interface DiskFile {
  /** How many bytes were taken: a write may be short. */
  write(bytes: Uint8Array, position: number): Promise<number>;
  /** The bytes from a position on; fewer where the file ends before. */
  read(position: number, length: number): Promise<Uint8Array>;
  size(): Promise<number>;
  truncate(length: number): Promise<void>;
  /** Data, and the size it needs, are durable afterwards. After it failed, nothing is known. */
  sync(): Promise<void>;
  close(): Promise<void>;
}

export interface Disk {
  /**
   * Opens a file for reading and writing; `create` makes an empty one and fails where one is. Of one
   * that is synced after each write a disk may keep each write at once: then `sync` finds nothing to do.
   */
  open(name: string, mode: 'create' | 'existing', isSyncedOften?: boolean): Promise<DiskFile>;
  /** Of a disk that has a cache: bytes of a file, read past it; fewer where the file ends before. */
  readStored?(name: string, position: number, length: number): Promise<Uint8Array>;
  /** Of the file system, where the disk can fill up. */
  space?(): Promise<Space>;
  /** The names in the folder, sorted. */
  list(): Promise<string[]>;
  rename(from: string, to: string): Promise<void>;
  remove(name: string): Promise<void>;
  /** Names made, renamed or removed are durable afterwards. */
  syncFolder(): Promise<void>;
  /**
   * Takes the folder for this process under a name; gives what releases it, or undefined where a
   * living process has it, this one included. A lock ends with the process that holds it.
   */
  lock(name: string): Promise<(() => Promise<void>) | undefined>;
}

/**
 * Each call of the system goes to another thread and back, which costs more than a small write does:
 * this flag makes one of two. Elsewhere it does not mean that the disk itself has the data.
 */
const keepsWrites = process.platform === 'linux' ? constants.O_DSYNC : 0;

class RealFile implements DiskFile {
  private readonly handle: FileHandle;
  private readonly keepsWrites: boolean;
  /** Something else than writes of this handle: what was written before it, or a new length. */
  private isChanged = true;

  constructor(handle: FileHandle, keeps: boolean) {
    this.handle = handle;
    this.keepsWrites = keeps;
  }

  async write(bytes: Uint8Array, position: number): Promise<number> {
    return (await this.handle.write(bytes, 0, bytes.length, position)).bytesWritten;
  }

  async read(position: number, length: number): Promise<Uint8Array> {
    const bytes = Buffer.alloc(length);
    let filled = 0;
    while (filled < length) {
      const { bytesRead } = await this.handle.read(
        bytes,
        filled,
        length - filled,
        position + filled,
      );
      if (bytesRead === 0) break;
      filled += bytesRead;
    }
    return bytes.subarray(0, filled);
  }

  async size(): Promise<number> {
    return (await this.handle.stat()).size;
  }

  truncate(length: number): Promise<void> {
    this.isChanged = true;
    return this.handle.truncate(length);
  }

  async sync(): Promise<void> {
    if (this.keepsWrites && !this.isChanged) return;
    this.isChanged = false;
    await this.handle.datasync().catch((error: unknown) => {
      // Whoever asks again is not told that all is kept.
      this.isChanged = true;
      throw error;
    });
  }

  close(): Promise<void> {
    return this.handle.close();
  }
}

/** The disk below a folder, which is made where it is missing. */
export async function realDisk(folder: string): Promise<Disk> {
  await makeFolder(folder);
  const { O_RDWR, O_CREAT, O_EXCL } = constants;
  return {
    async open(name, mode, isSyncedOften = false) {
      const made = mode === 'create' ? O_CREAT | O_EXCL : 0;
      const kept = isSyncedOften ? keepsWrites : 0;
      const handle = await open(join(folder, name), O_RDWR | made | kept, 0o600);
      return new RealFile(handle, kept !== 0);
    },
    readStored: (name, position, length) => storedBytes(join(folder, name), { position, length }),
    space: () => freeSpace(folder),
    async list() {
      return (await readdir(folder)).sort();
    },
    rename: (from, to) => rename(join(folder, from), join(folder, to)),
    remove: (name) => rm(join(folder, name)),
    lock: (name) => lockFile(join(folder, name)),
    async syncFolder() {
      const handle = await open(folder, constants.O_RDONLY);
      try {
        await handle.sync();
      } finally {
        await handle.close();
      }
    },
  };
}
