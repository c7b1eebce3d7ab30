/**
 * Detects a slow disk by how long appends wait for their fsync.
 *
 * Invariants:
 * - A disk counts as slow from the first long wait until it has been fast for a while, so
 *   leadership moves away once, not on every slow fsync.
 * - A process that is starved of CPU does not blame its disk.
 */

/**
 * A wait this long marks the disk as slow, early enough that a client with a one-second timeout
 * still gets its response.
 */
export const slowMs = 500;
/** The disk counts as fast again once waits have stayed below half of `slowMs` for this long. */
export const recoveryMs = 10_000;
/** However slow its disk is, a node campaigns after this long if no other node does. */
const holdBackMsMax = 30_000;
/**
 * An append takes several turns of the event loop, so a process that is short of CPU waits long
 * even for a fast disk. An interval that overruns by this factor counts only in part, which still
 * detects a stalled disk.
 */
const lateFactor = 1.25;
const lateShare = 1 / 4;

interface SlowDiskDetectorOptions {
  /**
   * The interval between checks. At most this much of a longer gap counts as waiting for the disk.
   */
  readonly checkIntervalMs: number;
  /** The minimum head start that a node with a slow disk gives the others before it campaigns. */
  readonly holdBackMs: number;
}

export class SlowDiskDetector {
  readonly #options: SlowDiskDetectorOptions;
  #appended = 0;
  #durable = 0;
  /**
   * The number of appends at an earlier check. The current wait ends when that many are durable.
   */
  #awaitedAppends = 0;
  #waitedMs = 0;
  #longestMs = 0;
  #lastCheckMs: number | undefined;
  #slow = false;
  #fastMs = 0;

  constructor(options: SlowDiskDetectorOptions) {
    this.#options = options;
  }

  recordAppend(): void {
    this.#appended += 1;
  }

  recordDurable(): void {
    this.#durable += 1;
  }

  /** The number of appends that are not durable yet. */
  get pendingAppends(): number {
    return this.#appended - this.#durable;
  }

  get slow(): boolean {
    return this.#slow;
  }

  /**
   * How much later than other nodes this node campaigns. The delay must cover the fsyncs of an
   * election, or each attempt would abort the previous one.
   */
  get holdBackMs(): number {
    if (!this.#slow) return 0;
    return Math.max(this.#options.holdBackMs, Math.min(3 * this.#longestMs, holdBackMsMax));
  }

  /**
   * Call this at the configured interval. Returns true if the disk has become slow since the last
   * check.
   */
  check(nowMs: number): boolean {
    const { checkIntervalMs } = this.#options;
    const elapsedMs = nowMs - (this.#lastCheckMs ?? nowMs);
    const countedMs = Math.min(elapsedMs, checkIntervalMs);
    this.#lastCheckMs = nowMs;
    if (this.#durable >= this.#awaitedAppends) {
      this.#awaitedAppends = this.#appended;
      this.#waitedMs = 0;
    } else {
      this.#waitedMs +=
        elapsedMs > lateFactor * checkIntervalMs ? lateShare * countedMs : countedMs;
    }
    this.#fastMs = 2 * this.#waitedMs >= slowMs ? 0 : this.#fastMs + countedMs;
    if (this.#fastMs >= recoveryMs) {
      this.#slow = false;
      this.#longestMs = 0;
    }
    this.#longestMs = Math.max(this.#longestMs, this.#waitedMs);
    if (this.#slow || this.#waitedMs < slowMs) return false;
    this.#slow = true;
    return true;
  }
}
