/**
 * A client's estimate of a node's clock, from the time that the node reported and the time elapsed
 * since.
 *
 * Invariant: The estimate is never ahead of the node's clock, so a request expires at its intended
 * deadline or earlier.
 */
import type { Clock } from '../../world/clock.ts';
import type { Validity } from './requestCodec.ts';

/** The node is queried again after this long. */
const goodMs = 60_000;
/** The maximum drift between two clocks, as a fraction of the elapsed time. */
const driftShare = 0.001;

export class NodeTime {
  readonly #clock: Clock;
  readonly #heardMs: number;
  /**
   * A lower bound on how far the node's clock was ahead of the client's. Undefined if the node
   * reports no time.
   */
  readonly #aheadMs: number | undefined;

  /**
   * `before` is the previous estimate. It is kept if it is tighter, since a slow response gives a
   * weaker bound.
   */
  constructor(clock: Clock, told: string | null, before?: NodeTime) {
    this.#clock = clock;
    this.#heardMs = clock.nowMs();
    if (told === null) return;
    this.#aheadMs = Math.max(Number(told) - this.#heardMs, before?.surelyAheadMs ?? -Infinity);
  }

  get isGood(): boolean {
    return this.#clock.nowMs() < this.#heardMs + goodMs;
  }

  /** The lower bound on the clock offset now, allowing for drift. */
  get surelyAheadMs(): number | undefined {
    if (this.#aheadMs === undefined) return undefined;
    return this.#aheadMs - Math.ceil((this.#clock.nowMs() - this.#heardMs) * driftShare);
  }

  /**
   * The validity of a request sent now, whose call was made `ageMs` ago and which expires in
   * `validMs`.
   */
  validity(ageMs: number, validMs: number): Validity | undefined {
    const aheadMs = this.surelyAheadMs;
    if (aheadMs === undefined) return undefined;
    const nowMs = this.#clock.nowMs();
    // A client's timeout may be fractional, but the wire format requires a non-negative integer.
    const told = (ms: number): number => Math.max(0, Math.floor(aheadMs + ms));
    return { bornMs: told(nowMs - ageMs), untilMs: told(nowMs + validMs) };
  }
}
