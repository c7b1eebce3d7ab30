/** A clock with timers that advances only on request, so that simulations are deterministic. */
import type { Clock, Timer } from '../../src/world/clock.ts';

interface Due {
  readonly atMs: number;
  readonly run: () => void;
  isCancelled: boolean;
}

/** Lets pending promise callbacks run. */
const settled = (): Promise<void> => new Promise((done) => setImmediate(done));

export class SimulatedClock implements Clock {
  #nowMs = 0;
  /** Sorted by due time. Timers with the same due time are in order of creation. */
  readonly #due: Due[] = [];

  readonly nowMs = (): number => this.#nowMs;

  after(delayMs: number, run: () => void): Timer {
    const due = { atMs: this.#nowMs + delayMs, run, isCancelled: false };
    const after = this.#due.findIndex(({ atMs }) => atMs > due.atMs);
    this.#due.splice(after < 0 ? this.#due.length : after, 0, due);
    return { cancel: () => void (due.isCancelled = true) };
  }

  every(periodMs: number, run: () => void): Timer {
    let timer: Timer;
    const again = (): void => {
      timer = this.after(periodMs, again);
      run();
    };
    timer = this.after(periodMs, again);
    return { cancel: () => timer.cancel() };
  }

  soon(run: () => void): void {
    this.after(0, run);
  }

  async pass(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms;
    for (;;) {
      await settled();
      const [next] = this.#due;
      if (next === undefined || next.atMs > untilMs) break;
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      const later = this.#due.findIndex(({ atMs }) => atMs > this.#nowMs);
      const all = this.#due.splice(0, later < 0 ? this.#due.length : later);
      for (const due of all) if (!due.isCancelled) due.run();
    }
    this.#nowMs = untilMs;
  }
}
