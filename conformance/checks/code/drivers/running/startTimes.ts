/**
 * Measures the calls of a binding's `start`. Every path needs a new instance, so a slow `start`
 * makes a replay look as if it hung.
 */
import { performance } from 'node:perf_hooks';
import { realTimers } from '../../../../base/runtime/realTimers.ts';
import { sharedStoreAdvice } from '../../../../base/userCode/callTimeLimit.ts';

const slowStartMs = 200;
/** A start that is still running is reported at this interval. */
const reportEveryMs = 5_000;
/** Starts that take less in total are not worth a warning. */
const warningMsMin = 1_000;

const formatSeconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

export class StartTimes {
  readonly #createdAt = performance.now();
  #count = 0;
  #slowCount = 0;
  #totalMs = 0;
  /** The time during which any start was running. Starts may run concurrently. */
  #busyMs = 0;
  #busySince = 0;
  #running = 0;
  #planned: number | undefined;
  #timer: NodeJS.Timeout | undefined;
  readonly #countPlanned: () => number;
  readonly #onSlow: () => void;

  /** `countPlanned` gives a lower bound on the starts. It is called only if they are slow. */
  constructor(countPlanned: () => number, onSlow: () => void) {
    this.#countPlanned = countPlanned;
    this.#onSlow = onSlow;
  }

  /** A progress note, or undefined if starts are fast. */
  get note(): string | undefined {
    const runningMs = this.#running > 0 ? performance.now() - this.#busySince : 0;
    if (!this.#areSlow && runningMs < reportEveryMs / 2) return undefined;
    this.#planned ??= this.#countPlanned();
    const duration = this.#areSlow
      ? `takes ${formatSeconds(this.#totalMs / this.#count)}`
      : `has run for ${formatSeconds(runningMs)}`;
    const total =
      this.#planned > this.#count ? `of at least ${this.#planned}` : 'so far, one for each path';
    return `start ${duration} (${this.#count} ${total}): ${sharedStoreAdvice}`;
  }

  /** The text has no measurements, so that threads and tests report it only once. */
  get warnings(): string[] {
    const runMs = performance.now() - this.#createdAt;
    return this.#areSlow && this.#busyMs >= Math.max(warningMsMin, runMs / 2)
      ? [`most of the time was spent in \`start\`, which runs for every path: ${sharedStoreAdvice}`]
      : [];
  }

  /** The first start alone may be slow because it creates the shared store. */
  get #areSlow(): boolean {
    return this.#slowCount > 1 && this.#totalMs / this.#count >= slowStartMs;
  }

  /** Records that a start begins. Call the result when it ends. */
  begin(): () => void {
    const beganAt = performance.now();
    if (this.#running === 0) {
      this.#busySince = beganAt;
      this.#reportLater();
    }
    this.#running += 1;
    return () => {
      const now = performance.now();
      this.#count += 1;
      if (now - beganAt >= slowStartMs) this.#slowCount += 1;
      this.#totalMs += now - beganAt;
      this.#busyMs += now - this.#busySince;
      this.#busySince = now;
      this.#running -= 1;
      if (this.#running === 0) realTimers.clearTimeout(this.#timer);
      if (this.#areSlow) this.#onSlow();
    };
  }

  #reportLater(): void {
    const report = (): void => {
      this.#onSlow();
      this.#reportLater();
    };
    this.#timer = realTimers.setTimeout(report, reportEveryMs).unref();
  }
}
