/**
 * The disk interface that the storage layer uses: the files of one folder, with positional writes
 * and explicit syncs. `realDisk` and the simulated disks in tests pass one shared test suite.
 *
 * Invariant: Data is guaranteed to be durable only after its file is synced, and a file's name only
 * after the folder is synced.
 */
import { constants } from 'node:fs';
import { open, readdir, rename, rm } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { freeSpace } from './freeSpace.ts';
import type { Space } from './freeSpace.ts';
import { lockFile } from './lockFile.ts';
import { makeFolder } from './makeFolder.ts';
import { readFromDevice } from './directRead.ts';

export interface DiskFile {
  /** Returns the number of bytes written, which may be fewer than requested. */
  write(bytes: Uint8Array, position: number): Promise<number>;
  /** Returns fewer than `length` bytes if the file ends early. */
  read(position: number, length: number): Promise<Uint8Array>;
  size(): Promise<number>;
  truncate(length: number): Promise<void>;
  /** Makes the data and the file size durable. After a failure, the file's contents are unknown. */
  sync(): Promise<void>;
  close(): Promise<void>;
}

export interface Disk {
  /**
   * Opens a file for reading and writing. The mode `create` makes an empty file, and fails if it
   * exists. `isSyncedOften` hints that every write is followed by a sync, so the disk may make
   * writes synchronous and `sync` a no-op.
   */
  open(name: string, mode: 'create' | 'existing', isSyncedOften?: boolean): Promise<DiskFile>;
  /**
   * Reads from the device, bypassing the cache. Returns fewer bytes if the file ends early. Only
   * disks with a cache implement it.
   */
  readUncached?(name: string, position: number, length: number): Promise<Uint8Array>;
  /** Returns the file system's free and total space. Only disks that can fill up implement it. */
  space?(): Promise<Space>;
  /** Returns the sorted names in the folder. */
  list(): Promise<string[]>;
  rename(from: string, to: string): Promise<void>;
  remove(name: string): Promise<void>;
  /** Makes all earlier creations, renames and removals durable. */
  syncFolder(): Promise<void>;
  /**
   * Locks the folder under a name, and returns the function that releases the lock. Returns
   * undefined if a live process, including this one, holds it. A lock is released when its process
   * exits.
   */
  lock(name: string): Promise<(() => Promise<void>) | undefined>;
}

/**
 * Each system call is a round trip to the thread pool, which costs more than a small write, and
 * O_DSYNC merges the write and the sync into one call. Only on Linux does it guarantee that the
 * data has reached the device.
 */
const dsyncFlag = process.platform === 'linux' ? constants.O_DSYNC : 0;

class RealFile implements DiskFile {
  readonly #handle: FileHandle;
  readonly #hasSyncWrites: boolean;
  /**
   * Whether something that O_DSYNC does not cover needs a sync: writes from before the file was
   * opened, or a truncation.
   */
  #needsSync = true;

  constructor(handle: FileHandle, hasSyncWrites: boolean) {
    this.#handle = handle;
    this.#hasSyncWrites = hasSyncWrites;
  }

  async write(bytes: Uint8Array, position: number): Promise<number> {
    return (await this.#handle.write(bytes, 0, bytes.length, position)).bytesWritten;
  }

  async read(position: number, length: number): Promise<Uint8Array> {
    const bytes = Buffer.alloc(length);
    let filled = 0;
    while (filled < length) {
      const { bytesRead } = await this.#handle.read(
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
    return (await this.#handle.stat()).size;
  }

  truncate(length: number): Promise<void> {
    this.#needsSync = true;
    return this.#handle.truncate(length);
  }

  async sync(): Promise<void> {
    if (this.#hasSyncWrites && !this.#needsSync) return;
    this.#needsSync = false;
    await this.#handle.datasync().catch((error: unknown) => {
      // A repeated `sync` must not report success without syncing.
      this.#needsSync = true;
      throw error;
    });
  }

  close(): Promise<void> {
    return this.#handle.close();
  }
}

/** Opens a folder as a disk, creating the folder if needed. */
export async function realDisk(folder: string): Promise<Disk> {
  await makeFolder(folder);
  const { O_RDWR, O_CREAT, O_EXCL } = constants;
  return {
    async open(name, mode, isSyncedOften = false) {
      const createFlags = mode === 'create' ? O_CREAT | O_EXCL : 0;
      const syncFlags = isSyncedOften ? dsyncFlag : 0;
      const handle = await open(join(folder, name), O_RDWR | createFlags | syncFlags, 0o600);
      return new RealFile(handle, syncFlags !== 0);
    },
    readUncached: (name, position, length) =>
      readFromDevice(join(folder, name), { position, length }),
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
