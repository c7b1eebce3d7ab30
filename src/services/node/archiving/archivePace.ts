/**
 * Paces a node's archiving, so that it runs evenly at the rate that the backlog requires.
 *
 * Invariants:
 * - The larger the backlog, the shorter the pauses, so archiving stays within a few seconds of the
 *   writes.
 * - All groups share one pace, however many of them are due at once.
 */
import type { Clock } from '../../../world/clock.ts';

/** The backlog is cleared in about this time, whatever its size. */
export const spreadMs = 4_000;
/** Each byte is handled three times: it is encoded, checksummed and compared. */
const passes = 3;
/** The longest pause after one chunk. A small backlog need not be spread further. */
const restMsMax = 50;
/** A process that was starved of CPU catches up on at most this much lost time. */
const behindMsMax = 200;
/** The bytes handled per event loop turn while catching up, which take about a millisecond. */
const turnBytesMax = 256 << 10;

interface ArchivePaceOptions {
  readonly clock: Clock;
  /** The approximate size of the backlog. */
  readonly waitingBytes: () => number;
  /** Whether to skip pauses, because a caller is waiting or the node is shutting down. */
  readonly isUrgent: () => boolean;
}

export class ArchivePace {
  readonly #o: ArchivePaceOptions;
  /**
   * When the next chunk may start. It is fractional, so that short pauses add up to whole
   * milliseconds.
   */
  #nextMs = 0;
  #takenBytes = 0;

  constructor(o: ArchivePaceOptions) {
    this.#o = o;
  }

  /** Call this after handling a chunk of `bytes`. It resolves when the next chunk may start. */
  turn(bytes: number): Promise<void> {
    const { clock, waitingBytes, isUrgent } = this.#o;
    const nowMs = clock.nowMs();
    // The last chunk and the backlog may both be empty, so avoid dividing by zero.
    const wholeMs = (spreadMs * bytes) / Math.max(1, bytes, waitingBytes());
    const restMs = Math.min(restMsMax, wholeMs / passes);
    const behindMs = nowMs - behindMsMax;
    this.#nextMs = isUrgent() ? behindMs : Math.max(this.#nextMs, behindMs) + restMs;
    const delayMs = Math.floor(this.#nextMs - nowMs);
    this.#takenBytes += bytes;
    if (delayMs < 0 && this.#takenBytes < turnBytesMax) return Promise.resolve();
    this.#takenBytes = 0;
    return new Promise((done) => {
      if (delayMs < 1) clock.soon(done);
      else clock.after(delayMs, done);
    });
  }
}
