/**
 * Tracks the peak throughput of an on-demand table, which may at any time consume twice its earlier
 * peak.
 *
 * Invariant: A table whose traffic at most doubles in half an hour is not throttled.
 */
import { peakMultiplier } from './tableLimits.ts';

/** Rates are averaged over spans of at least this length. */
const spanMs = 10_000;
/** After this long, a measured peak becomes the table's earlier peak. */
const windowMs = 30 * 60_000;
/**
 * The length of the first window on a server that takes over a table. It is short because the
 * previous server may have been near the end of its window.
 */
const takeoverWindowMs = 60_000;

export class PeakTracker {
  /** The peak of all earlier windows, in units per second. */
  #earlierPeak = 0;
  #currentPeak = 0;
  #windowStartMs: number;
  #spanStartMs: number;
  #unitsInSpan = 0;

  constructor(nowMs: number, isTakenOver: boolean) {
    this.#windowStartMs = isTakenOver ? nowMs + takeoverWindowMs - windowMs : nowMs;
    this.#spanStartMs = nowMs;
  }

  #advance(nowMs: number): void {
    const elapsedMs = nowMs - this.#spanStartMs;
    if (elapsedMs < spanMs) return;
    this.#currentPeak = Math.max(this.#currentPeak, (this.#unitsInSpan * 1_000) / elapsedMs);
    this.#unitsInSpan = 0;
    this.#spanStartMs = nowMs;
    if (nowMs - this.#windowStartMs < windowMs) return;
    this.#earlierPeak = Math.max(this.#earlierPeak, this.#currentPeak);
    this.#currentPeak = 0;
    this.#windowStartMs = nowMs;
  }

  record(units: number, nowMs: number): void {
    this.#advance(nowMs);
    this.#unitsInSpan += units;
  }

  /** The highest rate of any completed span, in units per second. */
  highestRate(nowMs: number): number {
    this.#advance(nowMs);
    return Math.max(this.#earlierPeak, this.#currentPeak);
  }

  /** The rate that the earlier peak entitles the table to, in units per second. */
  allowedRate(nowMs: number): number {
    this.#advance(nowMs);
    return this.#earlierPeak * peakMultiplier;
  }
}
