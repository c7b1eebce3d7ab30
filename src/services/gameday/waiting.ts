/** How a game day waits. What must hold: no wait outlasts its limit, nor a Ctrl-C. */
import { sleep } from '../../world/clock.ts';
import type { Clock } from '../../world/clock.ts';

/** The region did not get where it should in time. */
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

  /** `missing` says what is still waited for; undefined: nothing. */
  async until(missing: () => Promise<string | undefined> | string | undefined): Promise<void> {
    const endMs = this.clock.nowMs() + this.#patienceMs;
    for (let why = await missing(); why !== undefined; why = await missing()) {
      if (this.clock.nowMs() > endMs) throw new Stuck(`after ${this.#patienceMs / 1_000} s ${why}`);
      await this.pause(lookMs);
    }
  }
}
