/**
 * Limits a client's concurrent operations of one kind on one group; the rest wait in FIFO order.
 * Thousands sent at once would time out and be resent before any was answered, so the limit adapts to
 * latency (additive increase, multiplicative decrease). Each group has its own limiter, so that a
 * group without a leader blocks no other.
 */
import type { Clock } from '../../world/clock.ts';
import { Queue } from '../../world/queue.ts';

/** Enough for a distant region: 10,000 operations per second at a latency of 50 ms. */
const atOnceMax = 512;
/** The minimum and initial limits are totals, which are divided among the groups. */
const atOnceMin = 16;
const atOnceFirst = 128;
/** An operation that completes within this time raises the limit by one. */
const soonMs = 200;
/**
 * A slower operation halves the limit, at most once per this interval. It is well below the
 * timeout.
 */
const lateMs = 500;
const fadingShare = 0.99;
const lookMs = 50;

interface Waiting {
  readonly untilMs: number;
  readonly enter: (isIn: boolean) => void;
}

export class ConcurrencyLimiter {
  readonly #clock: Clock;
  #inside = 0;
  readonly #atOnceMin: number;
  #atOnce: number;
  #halvedMs = 0;
  /** The recent peak latency, which decays with each operation. */
  #tookMs = 0;
  readonly #waiting = new Queue<Waiting>();
  #isLooking = false;

  /** `groups` is the number of groups in the region. */
  constructor(clock: Clock, groups: number) {
    this.#clock = clock;
    this.#atOnceMin = Math.ceil(atOnceMin / groups);
    this.#atOnce = Math.ceil(atOnceFirst / groups);
  }

  /** Takes a slot if one is free; the caller must then call `leave`. */
  enter(): boolean {
    if (this.#inside >= this.#atOnce) return false;
    this.#inside += 1;
    return true;
  }

  /** Resolves to true with a slot, or to false if the deadline comes first. */
  wait(untilMs: number): Promise<boolean> {
    this.#look();
    return new Promise((enter) => this.#waiting.add({ untilMs, enter }));
  }

  /** Releases a slot that was held for `tookMs`. */
  leave(tookMs: number): void {
    this.#inside -= 1;
    const nowMs = this.#clock.nowMs();
    this.#tookMs = Math.max(tookMs, this.#tookMs * fadingShare);
    if (tookMs <= soonMs) this.#atOnce = Math.min(atOnceMax, this.#atOnce + 1);
    else if (tookMs > lateMs && nowMs - this.#halvedMs > lateMs) {
      this.#halvedMs = nowMs;
      this.#atOnce = Math.max(this.#atOnceMin, Math.floor(this.#atOnce / 2));
    }
    for (let next = this.#waiting.first; next !== undefined; next = this.#waiting.first) {
      // Reject an operation that would probably time out in flight, leaving its outcome unknown.
      const isLate = next.untilMs - nowMs < this.#tookMs;
      if (!isLate && !this.enter()) return;
      this.#waiting.shift();
      next.enter(!isLate);
    }
  }

  /** Rejects all waiters. */
  close(): void {
    this.#endUntil(Infinity);
  }

  /** Rejects the waiters whose deadline is at or before `ms`. */
  #endUntil(ms: number): void {
    this.#waiting.keep(({ untilMs, enter }) => {
      if (untilMs <= ms) enter(false);
      return untilMs > ms;
    });
  }

  /** One timer checks the deadlines of all waiters. */
  #look(): void {
    if (this.#isLooking) return;
    this.#isLooking = true;
    this.#clock.after(lookMs, () => {
      this.#isLooking = false;
      this.#endUntil(this.#clock.nowMs());
      if (this.#waiting.length > 0) this.#look();
    });
  }
}
