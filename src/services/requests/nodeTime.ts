/**
 * A node's clock, as a client may know it: what the node told when it was asked, and how long ago that
 * was. What must hold: no time is said to be later at the node than it is there; so a request that is
 * marked by it expires when it is meant to, or earlier.
 */
import type { Clock } from '../../world/clock.ts';
import type { Validity } from './requestCodec.ts';

/** After so long the node is asked again. */
const goodMs = 60_000;
/** By how much of the time that has passed two clocks may have drifted apart. */
const driftShare = 0.001;

export class NodeTime {
  readonly #clock: Clock;
  readonly #heardMs: number;
  /** By how much the node's clock was ahead of the client's, at least; undefined: it tells no time. */
  readonly #aheadMs: number | undefined;

  /** `before`: what was known until now. An answer that took longer to come tells less. */
  constructor(clock: Clock, told: string | null, before?: NodeTime) {
    this.#clock = clock;
    this.#heardMs = clock.nowMs();
    if (told === null) return;
    this.#aheadMs = Math.max(Number(told) - this.#heardMs, before?.surelyAheadMs ?? -Infinity);
  }

  get isGood(): boolean {
    return this.#clock.nowMs() < this.#heardMs + goodMs;
  }

  /** What is left of it when the clocks have drifted apart. */
  get surelyAheadMs(): number | undefined {
    if (this.#aheadMs === undefined) return undefined;
    return this.#aheadMs - Math.ceil((this.#clock.nowMs() - this.#heardMs) * driftShare);
  }

  /** Of a request that is sent now: its call was made `ageMs` ago, and it is good for so long. */
  validity(ageMs: number, validMs: number): Validity | undefined {
    const aheadMs = this.surelyAheadMs;
    if (aheadMs === undefined) return undefined;
    const nowMs = this.#clock.nowMs();
    // A client's limit may be any number, and what goes over the wire is a whole one.
    const told = (ms: number): number => Math.max(0, Math.floor(aheadMs + ms));
    return { bornMs: told(nowMs - ageMs), untilMs: told(nowMs + validMs) };
  }
}
