/**
 * The peak of a table on demand: twice as much is served at once. What must hold: a table that grows no
 * faster than to its double in half an hour is not throttled for it.
 */
import { peakTimes } from './tableLimits.ts';

/** A peak lasts so long at least. */
const spanMs = 10_000;
/** After so long what was consumed counts as the table's earlier peak. */
const windowMs = 30 * 60_000;
/** The first one of a server that takes a table over: the one before it may have seen nearly all of a window. */
const takenOverMs = 60_000;

export class Peak {
  /** Of earlier windows, in units a second. */
  #earlier = 0;
  /** Of this one. */
  #highest = 0;
  #windowAtMs: number;
  #spanAtMs: number;
  #units = 0;

  constructor(nowMs: number, isTakenOver: boolean) {
    this.#windowAtMs = isTakenOver ? nowMs + takenOverMs - windowMs : nowMs;
    this.#spanAtMs = nowMs;
  }

  #pass(nowMs: number): void {
    const elapsedMs = nowMs - this.#spanAtMs;
    if (elapsedMs < spanMs) return;
    this.#highest = Math.max(this.#highest, (this.#units * 1_000) / elapsedMs);
    this.#units = 0;
    this.#spanAtMs = nowMs;
    if (nowMs - this.#windowAtMs < windowMs) return;
    this.#earlier = Math.max(this.#earlier, this.#highest);
    this.#highest = 0;
    this.#windowAtMs = nowMs;
  }

  note(units: number, nowMs: number): void {
    this.#pass(nowMs);
    this.#units += units;
  }

  /** The highest rate of any completed span, in units a second. */
  highest(nowMs: number): number {
    this.#pass(nowMs);
    return Math.max(this.#earlier, this.#highest);
  }

  /** In units a second. */
  allowed(nowMs: number): number {
    this.#pass(nowMs);
    return this.#earlier * peakTimes;
  }
}
