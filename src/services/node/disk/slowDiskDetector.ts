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
export const slowWaitMs = 500;
/** The disk counts as fast again once waits have stayed below half of `slowWaitMs` for this long. */
export const recoveryMs = 10_000;
/** The longest extra delay before a node with a slow disk campaigns, in case no other node does. */
const holdBackMsMax = 30_000;
/**
 * An append takes several turns of the event loop, so a process that is short of CPU waits long
 * even for a fast disk. If a check is late by more than the factor, only the given fraction of its
 * interval counts as waiting. That still detects a stalled disk.
 */
const lateCheckFactor = 1.25;
const lateCheckFraction = 1 / 4;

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
  #appendCount = 0;
  #durableCount = 0;
  /**
   * The number of appends at an earlier check. The current wait ends when that many are durable.
   */
  #awaitedAppends = 0;
  #waitedMs = 0;
  #longestWaitMs = 0;
  #lastCheckMs: number | undefined;
  #isSlow = false;
  #fastForMs = 0;

  constructor(options: SlowDiskDetectorOptions) {
    this.#options = options;
  }

  recordAppend(): void {
    this.#appendCount += 1;
  }

  recordDurable(): void {
    this.#durableCount += 1;
  }

  /** The number of appends that are not durable yet. */
  get pendingAppends(): number {
    return this.#appendCount - this.#durableCount;
  }

  /** How long the oldest pending appends have waited. */
  get waitedMs(): number {
    return this.#waitedMs;
  }

  get slow(): boolean {
    return this.#isSlow;
  }

  /**
   * How much later than other nodes this node campaigns. The delay must cover the fsyncs of an
   * election, or each attempt would abort the previous one.
   */
  get holdBackMs(): number {
    if (!this.#isSlow) return 0;
    return Math.max(this.#options.holdBackMs, Math.min(3 * this.#longestWaitMs, holdBackMsMax));
  }

  /**
   * Call this at the configured interval. Returns true if the disk has become slow since the last
   * check. The item store may be on another device, and if it hangs, the disk counts as slow too.
   */
  check(nowMs: number, areItemsHung = false): boolean {
    const { checkIntervalMs } = this.#options;
    const elapsedMs = nowMs - (this.#lastCheckMs ?? nowMs);
    const countedMs = Math.min(elapsedMs, checkIntervalMs);
    this.#lastCheckMs = nowMs;
    if (this.#durableCount >= this.#awaitedAppends) {
      this.#awaitedAppends = this.#appendCount;
      this.#waitedMs = 0;
    } else {
      this.#waitedMs +=
        elapsedMs > lateCheckFactor * checkIntervalMs ? lateCheckFraction * countedMs : countedMs;
    }
    const isFast = 2 * this.#waitedMs < slowWaitMs && !areItemsHung;
    this.#fastForMs = isFast ? this.#fastForMs + countedMs : 0;
    if (this.#fastForMs >= recoveryMs) {
      this.#isSlow = false;
      this.#longestWaitMs = 0;
    }
    this.#longestWaitMs = Math.max(this.#longestWaitMs, this.#waitedMs);
    if (this.#isSlow || (this.#waitedMs < slowWaitMs && !areItemsHung)) return false;
    this.#isSlow = true;
    return true;
  }
}
