/**
 * Manages the files of a write-ahead log: its segments, and the two copies of the manifest that
 * lists them. A segment is identified by the position of its first record (`first`).
 *
 * Invariants:
 * - The manifest changes one step at a time, and each step is durable before anything relies on it.
 * - Nothing is modified until all files are known to have formats that this version can read.
 */
import { crc32 } from 'node:zlib';
import type { Disk, DiskFile } from '../../platform/disk.ts';
import { randomBytes } from '../../platform/random.ts';
import { LogUnreadable } from './log.ts';
import { encodeManifest, manifestNames, readManifest, writeManifest } from './logManifest.ts';
import type { ListedSegment, LogManifest } from './logManifest.ts';
import {
  decodeSegmentHeader,
  encodeSegmentHeader,
  segmentExtension,
  parseFirstPosition,
  segmentHeaderBytes,
  segmentName,
} from './segment.ts';
import { readPart, readWhole, replaceFile, temporarySuffix, writeFully } from '../wholeFile.ts';

/** The checksum of the first `bytes` bytes of a file. */
interface PrefixChecksum {
  readonly bytes: number;
  readonly sum: number;
}

/**
 * The error codes that mean that a file is missing, or that its device or file system has lost its
 * data.
 */
const dataLossCodes: readonly unknown[] = ['ENOENT', 'EIO', 'EBADMSG', 'EUCLEAN'];

export class LogFolder {
  readonly #disk: Disk;
  #manifest: LogManifest;
  #staleManifests: readonly string[];
  /** The checksum of the durable part of each listed segment, unless the segment is lost. */
  readonly #checksums = new Map<ListedSegment, PrefixChecksum>();
  #corruptManifests: readonly string[] = [];
  /**
   * Set if a manifest update failed, in which case either copy may be the old or the new version.
   */
  #isManifestUncertain = false;
  /** The tail of the queue that serializes changes. */
  #lastChange: Promise<unknown> = Promise.resolve();

  private constructor(disk: Disk, manifest: LogManifest, stale: readonly string[]) {
    this.#disk = disk;
    this.#manifest = manifest;
    this.#staleManifests = stale;
  }

  /** Reads the manifest. If the folder has no log yet, `repair` creates the manifest later. */
  static async open(disk: Disk): Promise<LogFolder> {
    const loaded = await readManifest(disk);
    if (loaded !== undefined) return new LogFolder(disk, loaded.manifest, loaded.stale);
    const logId = randomBytes(16).toString('hex');
    return new LogFolder(disk, { log: logId, generation: 0, segments: [] }, []);
  }

  get logId(): string {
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
  initChecksum(segment: ListedSegment, records: Uint8Array): void {
    const header = encodeSegmentHeader({ log: this.#manifest.log, ...segment });
    this.#checksums.set(segment, { bytes: header.length, sum: crc32(header) });
    this.extendChecksum(segment, records);
  }

  /** Extends a segment's checksum with `records` that have become durable. */
  extendChecksum(segment: ListedSegment, records: Uint8Array): void {
    // For an empty buffer with a null address, zlib returns 0 regardless of the initial value.
    if (records.length === 0) return;
    const { bytes, sum } = this.#checksums.get(segment)!;
    this.#checksums.set(segment, { bytes: bytes + records.length, sum: crc32(records, sum) });
  }

  /** Returns undefined if the segment was truncated, or was lost before the log was opened. */
  checksumOf(segment: ListedSegment): PrefixChecksum | undefined {
    return this.#checksums.get(segment);
  }

  /** Reads bytes from the device, bypassing the page cache. Returns undefined if they are lost. */
  readUncached(name: string, position: number, length: number): Promise<Uint8Array | undefined> {
    return readPart(this.#disk, name, { position, length }).catch(
      (error: NodeJS.ErrnoException) => {
        if (dataLossCodes.includes(error.code)) return undefined;
        throw error;
      },
    );
  }

  /** The manifest copies that were found damaged and have not been rewritten since. */
  get corruptManifests(): readonly string[] {
    return this.#corruptManifests;
  }

  /** Verifies both manifest copies, and returns the number that are newly found damaged. */
  checkManifests(): Promise<number> {
    return this.#serialize(async () => {
      if (this.#isManifestUncertain) return 0;
      const expected = encodeManifest(this.#manifest);
      const newlyDamaged: string[] = [];
      for (const name of manifestNames.filter((copy) => !this.#corruptManifests.includes(copy))) {
        const bytes = await this.readUncached(name, 0, expected.length + 1);
        if (bytes === undefined || !expected.equals(bytes)) newlyDamaged.push(name);
      }
      this.#corruptManifests = [...this.#corruptManifests, ...newlyDamaged];
      return newlyDamaged.length;
    });
  }

  /**
   * Finds the files that a crash left behind and the manifest does not list. They hold no live
   * records.
   */
  async #findStrayFiles(): Promise<string[]> {
    const listedNames = new Set(this.segments.map(({ first }) => segmentName(first)));
    const oldest = this.segments[0]?.first ?? 1;
    const strayFiles: string[] = [];
    for (const name of await this.#disk.list()) {
      const first = parseFirstPosition(name);
      if (name.endsWith(segmentExtension + temporarySuffix)) strayFiles.push(name);
      if (first === undefined || listedNames.has(name)) continue;
      const bytes = await readWhole(this.#disk, name);
      if (first >= oldest && bytes !== undefined && bytes.length > segmentHeaderBytes) {
        throw new LogUnreadable(
          `${name} contains records but is not in the log's manifest. Restore the manifest, or ` +
            'wipe the folder and let the replica rebuild from its peers.',
        );
      }
      strayFiles.push(name);
    }
    return strayFiles;
  }

  /**
   * Deletes stray files, and rewrites stale manifest copies and the damaged segment headers listed
   * in `damagedHeaders`. Returns the names of the repaired files.
   */
  async repair(damagedHeaders: readonly ListedSegment[]): Promise<string[]> {
    const strayFiles = await this.#findStrayFiles();
    for (const name of strayFiles) await this.#disk.remove(name);
    if (this.#manifest.generation === 0) await this.#updateManifest(this.segments);
    const repaired = [...this.#staleManifests];
    if (repaired.length > 0) await writeManifest(this.#disk, this.#manifest, repaired);
    this.#staleManifests = [];
    for (const { first, salt } of damagedHeaders) {
      const file = await this.#disk.open(segmentName(first), 'existing');
      const { log: logId } = this.#manifest;
      await writeFully(file, encodeSegmentHeader({ log: logId, first, salt }), 0);
      await file.sync();
      await file.close();
      repaired.push(segmentName(first));
    }
    await this.#disk.syncFolder();
    return repaired;
  }

  /** Creates an empty segment for the records from position `first` on. */
  create(first: number): Promise<{ file: DiskFile; segment: ListedSegment }> {
    return this.#serialize(async () => {
      const segment = { first, salt: randomBytes(4).readUInt32LE() };
      const header = encodeSegmentHeader({ log: this.#manifest.log, ...segment });
      await replaceFile(this.#disk, segmentName(first), header);
      await this.#disk.syncFolder();
      await this.#updateManifest([...this.segments, segment]);
      this.initChecksum(segment, Buffer.alloc(0));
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
  drop(firstRetainedPosition: number): Promise<void> {
    return this.#serialize(async () => {
      await this.#updateManifest(
        this.segments.filter(({ first }) => first >= firstRetainedPosition),
      );
      for (const segment of this.#checksums.keys())
        if (segment.first < firstRetainedPosition) this.#checksums.delete(segment);
      for (const name of await this.#disk.list()) {
        if ((parseFirstPosition(name) ?? firstRetainedPosition) < firstRetainedPosition)
          await this.#disk.remove(name);
      }
      await this.#disk.syncFolder();
    });
  }

  /** Updates the manifest. A generation number is never reused, even if the write fails. */
  async #updateManifest(segments: readonly ListedSegment[]): Promise<void> {
    const generation = this.#manifest.generation + 1;
    this.#manifest = { ...this.#manifest, generation };
    this.#isManifestUncertain = true;
    await writeManifest(this.#disk, { ...this.#manifest, segments });
    this.#isManifestUncertain = false;
    this.#corruptManifests = [];
    this.#manifest = { ...this.#manifest, segments };
  }

  #serialize<T>(change: () => Promise<T>): Promise<T> {
    const result = this.#lastChange.then(change);
    this.#lastChange = result.catch(() => undefined);
    return result;
  }
}
