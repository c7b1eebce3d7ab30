/**
 * Detects bit rot in an open log, by rereading its files and comparing them with checksums of the
 * bytes read on opening and made durable since. Damage already known on opening and writes in
 * flight are therefore not reported.
 *
 * Invariants:
 * - The next pass finds any byte that has changed.
 * - A file that was truncated from the log is never reported.
 * - Only one chunk is in memory at a time.
 */
import { crc32 } from 'node:zlib';
import type { LogFolder } from './logFolder.ts';
import type { ListedSegment } from './logManifest.ts';
import { segmentName } from './segment.ts';

export const pieceBytes = 1 << 20;

export class LogScrub {
  readonly #folder: LogFolder;
  readonly #rotten = new Set<ListedSegment>();
  #found = 0;

  constructor(folder: LogFolder) {
    this.#folder = folder;
  }

  /** The names of the files that were found damaged and that the next start would read. */
  get rotten(): readonly string[] {
    const listed = this.#rotten.size === 0 ? [] : this.#folder.segments;
    const segments = listed.filter((segment) => this.#rotten.has(segment));
    return [...this.#folder.rottenManifests, ...segments.map(({ first }) => segmentName(first))];
  }

  /** The number of files found damaged since the log was opened. */
  get found(): number {
    return this.#found;
  }

  /**
   * Whether a new segment would help: the last segment cannot be truncated, and creating one
   * rewrites the manifest.
   */
  get wantsNewSegment(): boolean {
    const { segments, rottenManifests } = this.#folder;
    return rottenManifests.length > 0 || this.#rotten.has(segments.at(-1)!);
  }

  /**
   * Verifies the current files, yielding before each chunk. Throws on errors that do not indicate
   * damage.
   */
  async *pass(): AsyncGenerator<void, void> {
    const folder = this.#folder;
    for (const segment of this.#rotten) if (!folder.sumOf(segment)) this.#rotten.delete(segment);
    this.#found += await folder.checkManifests();
    for (const segment of folder.segments) {
      if (this.#rotten.has(segment)) continue;
      const isWhole = yield* this.#isWhole(segment);
      if (isWhole || folder.sumOf(segment) === undefined) continue;
      this.#rotten.add(segment);
      this.#found += 1;
    }
  }

  async *#isWhole(segment: ListedSegment): AsyncGenerator<void, boolean> {
    const { bytes, sum } = this.#folder.sumOf(segment) ?? { bytes: 0, sum: 0 };
    let read = 0;
    for (let at = 0; at < bytes; at += pieceBytes) {
      yield;
      const length = Math.min(pieceBytes, bytes - at);
      const piece = await this.#folder.stored(segmentName(segment.first), at, length);
      if (piece?.length !== length) return false;
      read = crc32(piece, read);
    }
    return read === sum;
  }
}
