/**
 * Pauses and polling for a game day.
 *
 * Invariant: every wait ends at its timeout or on Ctrl-C.
 */
import { sleep } from '../../world/clock.ts';
import type { Clock } from '../../world/clock.ts';

/** The region did not reach the expected state in time. */
export class Stuck extends Error {
  override readonly name = 'Stuck';
}

const lookMs = 100;

export class Waiting {
  readonly clock: Clock;
  readonly #signal: AbortSignal;
  readonly #patienceMs: number;

  constructor(clock: Clock, signal: AbortSignal, patienceMs: number) {
    this.clock = clock;
    this.#signal = signal;
    this.#patienceMs = patienceMs;
  }

  async pause(forMs: number): Promise<void> {
    this.#signal.throwIfAborted();
    await sleep(this.clock, forMs);
    this.#signal.throwIfAborted();
  }

  /**
   * Polls until `missing` returns undefined. Until then it returns a description of what is being
   * waited for.
   */
  async until(missing: () => Promise<string | undefined> | string | undefined): Promise<void> {
    const endMs = this.clock.nowMs() + this.#patienceMs;
    for (let why = await missing(); why !== undefined; why = await missing()) {
      if (this.clock.nowMs() > endMs) throw new Stuck(`after ${this.#patienceMs / 1_000} s ${why}`);
      await this.pause(lookMs);
    }
  }
}
