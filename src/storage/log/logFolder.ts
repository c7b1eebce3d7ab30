/**
 * Manages the files of a write-ahead log: its manifest and its segments.
 *
 * Invariants:
 * - The manifest changes one step at a time, and each step is durable before anything relies on it.
 * - Nothing is modified until this version has found all files readable.
 */
import { crc32 } from 'node:zlib';
import type { Disk, DiskFile } from '../../world/disk.ts';
import { randomBytes } from '../../world/random.ts';
import { LogUnreadable } from './log.ts';
import { encodeManifest, manifestNames, readManifest, writeManifest } from './logManifest.ts';
import type { ListedSegment, LogManifest } from './logManifest.ts';
import {
  decodeSegmentHeader,
  encodeSegmentHeader,
  segmentEnding,
  segmentFirst,
  segmentHeaderBytes,
  segmentName,
} from './segment.ts';
import { readPart, readWhole, replaceFile, unfinished, writeFully } from '../wholeFile.ts';

/** The checksum of the first `bytes` bytes of a file. */
interface Sum {
  readonly bytes: number;
  readonly sum: number;
}

/**
 * The error codes that mean that a file is missing, or that its device or file system has lost its
 * data.
 */
const lostCodes: readonly unknown[] = ['ENOENT', 'EIO', 'EBADMSG', 'EUCLEAN'];

export class LogFolder {
  readonly #disk: Disk;
  #manifest: LogManifest;
  #stale: readonly string[];
  /** The checksum of the durable part of each listed segment, unless the segment is lost. */
  readonly #sums = new Map<ListedSegment, Sum>();
  #rottenManifests: readonly string[] = [];
  /**
   * Set if a manifest update failed, in which case either copy may be the old or the new version.
   */
  #isUnsettled = false;
  /** The tail of the queue that serializes changes. */
  #last: Promise<unknown> = Promise.resolve();

  private constructor(disk: Disk, manifest: LogManifest, stale: readonly string[]) {
    this.#disk = disk;
    this.#manifest = manifest;
    this.#stale = stale;
  }

  /** Reads the manifest. If the folder has no log yet, `mend` creates the manifest later. */
  static async open(disk: Disk): Promise<LogFolder> {
    const read = await readManifest(disk);
    if (read !== undefined) return new LogFolder(disk, read.manifest, read.stale);
    const log = randomBytes(16).toString('hex');
    return new LogFolder(disk, { log, generation: 0, segments: [] }, []);
  }

  /** The log's unique id. */
  get log(): string {
    return this.#manifest.log;
  }

  get segments(): readonly ListedSegment[] {
    return this.#manifest.segments;
  }

  /** Reads a listed segment. Returns undefined if the file is missing or shorter than a header. */
  async read({ first }: ListedSegment): Promise<Buffer | undefined> {
    const bytes = await readWhole(this.#disk, segmentName(first));
    return bytes === undefined || bytes.length < segmentHeaderBytes ? undefined : bytes;
  }

  /** Returns whether a segment's header matches the manifest. Throws `NewerFormat`. */
  hasHeader(bytes: Buffer, { first, salt }: ListedSegment): boolean {
    const header = decodeSegmentHeader(bytes, segmentName(first));
    return header?.log === this.#manifest.log && header.first === first && header.salt === salt;
  }

  /** Initializes a segment's checksum from its header and the `records` that follow it. */
  holds(segment: ListedSegment, records: Uint8Array): void {
    const header = encodeSegmentHeader({ log: this.#manifest.log, ...segment });
    this.#sums.set(segment, { bytes: header.length, sum: crc32(header) });
    this.grown(segment, records);
  }

  /** Extends a segment's checksum with `records` that have become durable. */
  grown(segment: ListedSegment, records: Uint8Array): void {
    // For an empty buffer with a null address, zlib returns 0 regardless of the initial value.
    if (records.length === 0) return;
    const { bytes, sum } = this.#sums.get(segment)!;
    this.#sums.set(segment, { bytes: bytes + records.length, sum: crc32(records, sum) });
  }

  /** Returns undefined if the segment was truncated, or was lost before the log was opened. */
  sumOf(segment: ListedSegment): Sum | undefined {
    return this.#sums.get(segment);
  }

  /** Reads bytes from the device, bypassing the page cache. Returns undefined if they are lost. */
  stored(name: string, position: number, length: number): Promise<Uint8Array | undefined> {
    return readPart(this.#disk, name, { position, length }).catch(
      (error: NodeJS.ErrnoException) => {
        if (lostCodes.includes(error.code)) return undefined;
        throw error;
      },
    );
  }

  /** The manifest copies that were found damaged and have not been rewritten since. */
  get rottenManifests(): readonly string[] {
    return this.#rottenManifests;
  }

  /** Verifies both manifest copies, and returns the number that are newly found damaged. */
  checkManifests(): Promise<number> {
    return this.#inTurn(async () => {
      if (this.#isUnsettled) return 0;
      const right = encodeManifest(this.#manifest);
      const found: string[] = [];
      for (const name of manifestNames.filter((one) => !this.#rottenManifests.includes(one))) {
        const bytes = await this.stored(name, 0, right.length + 1);
        if (bytes === undefined || !right.equals(bytes)) found.push(name);
      }
      this.#rottenManifests = [...this.#rottenManifests, ...found];
      return found.length;
    });
  }

  /**
   * Finds the files that a crash left behind and the manifest does not list. They hold no live
   * records.
   */
  async #strays(): Promise<string[]> {
    const listed = new Set(this.segments.map(({ first }) => segmentName(first)));
    const oldest = this.segments[0]?.first ?? 1;
    const strays: string[] = [];
    for (const name of await this.#disk.list()) {
      const first = segmentFirst(name);
      if (name.endsWith(segmentEnding + unfinished)) strays.push(name);
      if (first === undefined || listed.has(name)) continue;
      const bytes = await readWhole(this.#disk, name);
      if (first >= oldest && bytes !== undefined && bytes.length > segmentHeaderBytes) {
        throw new LogUnreadable(
          `${name} contains records but is not in the log's manifest. Restore the manifest, or ` +
            'wipe the folder and let the replica rebuild from its peers.',
        );
      }
      strays.push(name);
    }
    return strays;
  }

  /**
   * Deletes stray files, and rewrites stale manifest copies and the damaged segment headers listed
   * in `headers`. Returns the names of the repaired files.
   */
  async mend(headers: readonly ListedSegment[]): Promise<string[]> {
    const strays = await this.#strays();
    for (const name of strays) await this.#disk.remove(name);
    if (this.#manifest.generation === 0) await this.#change(this.segments);
    const mended = [...this.#stale];
    if (mended.length > 0) await writeManifest(this.#disk, this.#manifest, mended);
    this.#stale = [];
    for (const { first, salt } of headers) {
      const file = await this.#disk.open(segmentName(first), 'existing');
      const { log } = this.#manifest;
      await writeFully(file, encodeSegmentHeader({ log, first, salt }), 0);
      await file.sync();
      await file.close();
      mended.push(segmentName(first));
    }
    await this.#disk.syncFolder();
    return mended;
  }

  /** Creates an empty segment for the records from position `first` on. */
  create(first: number): Promise<{ file: DiskFile; segment: ListedSegment }> {
    return this.#inTurn(async () => {
      const segment = { first, salt: randomBytes(4).readUInt32LE() };
      const header = encodeSegmentHeader({ log: this.#manifest.log, ...segment });
      await replaceFile(this.#disk, segmentName(first), header);
      await this.#disk.syncFolder();
      await this.#change([...this.segments, segment]);
      this.holds(segment, Buffer.alloc(0));
      return { file: await this.open(segment), segment };
    });
  }

  open({ first }: ListedSegment): Promise<DiskFile> {
    return this.#disk.open(segmentName(first), 'existing', true);
  }

  /**
   * Deletes the segments before a position, first from the manifest and then from disk. It is safe
   * to retry after a failure.
   */
  drop(before: number): Promise<void> {
    return this.#inTurn(async () => {
      await this.#change(this.segments.filter(({ first }) => first >= before));
      for (const segment of this.#sums.keys())
        if (segment.first < before) this.#sums.delete(segment);
      for (const name of await this.#disk.list()) {
        if ((segmentFirst(name) ?? before) < before) await this.#disk.remove(name);
      }
      await this.#disk.syncFolder();
    });
  }

  /** Updates the manifest. A generation number is never reused, even if the write fails. */
  async #change(segments: readonly ListedSegment[]): Promise<void> {
    const generation = this.#manifest.generation + 1;
    this.#manifest = { ...this.#manifest, generation };
    this.#isUnsettled = true;
    await writeManifest(this.#disk, { ...this.#manifest, segments });
    this.#isUnsettled = false;
    this.#rottenManifests = [];
    this.#manifest = { ...this.#manifest, segments };
  }

  #inTurn<T>(change: () => Promise<T>): Promise<T> {
    const done = this.#last.then(change);
    this.#last = done.catch(() => undefined);
    return done;
  }
}
