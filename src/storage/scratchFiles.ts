/**
 * Append-only files beside a node's log, which hold data that would otherwise be in memory. They
 * last only as long as the process, so they are never synced. They are named like unfinished log
 * segments, which every version deletes when it opens the log.
 *
 * Invariants:
 * - A read returns exactly the bytes that were appended, or fails.
 * - Operations run one at a time and in order, so thousands of groups need one file descriptor.
 */
import { crc32 } from 'node:zlib';
import type { Disk } from '../platform/disk.ts';
import { segmentExtension } from './log/segment.ts';
import { readWhole, temporarySuffix, writeFully } from './wholeFile.ts';

/** The first `bytes` bytes of a file, and their checksum. Later appends do not invalidate it. */
export interface ScratchFile {
  readonly name: string;
  readonly bytes: number;
  readonly sum: number;
}

export interface ScratchFilesOptions {
  readonly disk: Disk;
  /** Whether the disk has space to spare. The log and the items need it more. */
  readonly hasSpace: () => boolean;
  /** Called when a read fails. */
  readonly onUnreadable: (error: Error) => void;
}

const namePrefix = 'scratch-';

export const isScratchFile = (name: string): boolean => name.startsWith(namePrefix);

const ignore = (): void => undefined;

export class ScratchFiles {
  readonly #options: ScratchFilesOptions;
  #lastOperation: Promise<void> = Promise.resolve();
  #fileCount = 0;
  #isClosed = false;

  constructor(options: ScratchFilesOptions) {
    this.#options = options;
  }

  /** Appends to `file`, or to a new file. `encode` runs only when the disk is ready for its bytes. */
  append(file: ScratchFile | undefined, encode: () => Uint8Array): Promise<ScratchFile> {
    return this.#enqueue(async () => {
      const { disk, hasSpace } = this.#options;
      if (!hasSpace()) throw new Error('the disk has no space for scratch files');
      const { name, bytes, sum } = file ?? this.#nameNewFile();
      const addedBytes = encode();
      const handle = await disk.open(name, file === undefined ? 'create' : 'existing');
      try {
        await writeFully(handle, addedBytes, bytes);
      } catch (error) {
        if (file === undefined) this.remove({ name });
        throw error;
      } finally {
        await handle.close();
      }
      return { name, bytes: bytes + addedBytes.length, sum: crc32(addedBytes, sum) };
    });
  }

  #nameNewFile(): ScratchFile {
    this.#fileCount += 1;
    const name = `${namePrefix}${this.#fileCount}${segmentExtension}${temporarySuffix}`;
    return { name, bytes: 0, sum: 0 };
  }

  read({ name, bytes, sum }: ScratchFile): Promise<Uint8Array> {
    return this.#enqueue(async () => {
      try {
        const content = (await readWhole(this.#options.disk, name))?.subarray(0, bytes);
        if (content?.length === bytes && crc32(content) === sum) return content;
        throw new Error(`${name} is missing or damaged`);
      } catch (error) {
        this.#options.onUnreadable(error as Error);
        throw error;
      }
    });
  }

  /** If the removal fails, the next start deletes the file. */
  remove({ name }: Pick<ScratchFile, 'name'>): void {
    this.#enqueue(() => this.#options.disk.remove(name)).catch(ignore);
  }

  #enqueue<T>(operation: () => Promise<T>): Promise<T> {
    if (this.#isClosed) return Promise.reject(new Error('the scratch files are closed'));
    const result = this.#lastOperation.then(operation);
    this.#lastOperation = result.then(ignore, ignore);
    return result;
  }

  /** Waits for the pending operations, because the node's next run reuses the names. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#lastOperation;
  }
}
