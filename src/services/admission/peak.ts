/**
 * Tracks the peak throughput of an on-demand table, which may at any time consume twice its earlier
 * peak.
 *
 * Invariant: A table whose traffic at most doubles in half an hour is not throttled.
 */
import { peakTimes } from './tableLimits.ts';

/** Rates are averaged over spans of at least this length. */
const spanMs = 10_000;
/** After this long, a measured peak becomes the table's earlier peak. */
const windowMs = 30 * 60_000;
/**
 * The length of the first window on a server that takes over a table. It is short because the
 * previous server may have been near the end of its window.
 */
const takenOverMs = 60_000;

export class Peak {
  /** The peak of all earlier windows, in units per second. */
  #earlier = 0;
  /** The peak of the current window. */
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

  /** The highest rate of any completed span, in units per second. */
  highest(nowMs: number): number {
    this.#pass(nowMs);
    return Math.max(this.#earlier, this.#highest);
  }

  /** The rate that the earlier peak entitles the table to, in units per second. */
  allowed(nowMs: number): number {
    this.#pass(nowMs);
    return this.#earlier * peakTimes;
  }
}
