/**
 * A client's estimate of a node's clock, from the time that the node reported and the time elapsed
 * since.
 *
 * Invariant: The estimate is never ahead of the node's clock, so a request expires at its intended
 * deadline or earlier.
 */
import type { Clock } from '../../platform/clock.ts';
import type { Validity } from './requestCodec.ts';

/** The node is queried again after this long. */
const refreshIntervalMs = 60_000;
/** The maximum drift between two clocks, as a fraction of the elapsed time. */
const driftRateMax = 0.001;

export class NodeTime {
  readonly #clock: Clock;
  readonly #receivedMs: number;
  /** A lower bound on how far the node's clock was ahead of the client's. */
  readonly #offsetMs: number;

  /**
   * `reportedTime` is the node's clock in milliseconds, as text. The offset of the `previous`
   * estimate is retained if it is tighter, since a slow response gives a weaker bound.
   */
  constructor(clock: Clock, reportedTime: string, previous?: NodeTime) {
    this.#clock = clock;
    this.#receivedMs = clock.nowMs();
    this.#offsetMs = Math.max(
      Number(reportedTime) - this.#receivedMs,
      previous?.minOffsetMs ?? -Infinity,
    );
  }

  get isFresh(): boolean {
    return this.#clock.nowMs() < this.#receivedMs + refreshIntervalMs;
  }

  /** The lower bound on the clock offset now, allowing for drift. */
  get minOffsetMs(): number {
    return this.#offsetMs - Math.ceil((this.#clock.nowMs() - this.#receivedMs) * driftRateMax);
  }

  /**
   * The validity period, on the node's clock, of a request that is sent now. Its first attempt was
   * `ageMs` ago, and it expires in `validMs`.
   */
  validity(ageMs: number, validMs: number): Validity {
    const offsetMs = this.minOffsetMs;
    const nowMs = this.#clock.nowMs();
    // A client's timeout may be fractional, but the wire format requires a non-negative integer.
    const toNodeTime = (ms: number): number => Math.max(0, Math.floor(offsetMs + ms));
    return { firstAttemptMs: toNodeTime(nowMs - ageMs), untilMs: toNodeTime(nowMs + validMs) };
  }
}
