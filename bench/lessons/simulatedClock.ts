/** A clock with timers that advances only on request, so that simulations are deterministic. */
import type { Clock, Timer } from '../../src/platform/clock.ts';

interface ScheduledTimer {
  readonly atMs: number;
  readonly run: () => void;
  isCancelled: boolean;
}

/** Lets pending promise callbacks run. */
const flushPromises = (): Promise<void> => new Promise((done) => setImmediate(done));

export class SimulatedClock implements Clock {
  #nowMs = 0;
  /** Sorted by due time. Timers with the same due time are in order of creation. */
  readonly #timers: ScheduledTimer[] = [];

  readonly nowMs = (): number => this.#nowMs;

  after(delayMs: number, run: () => void): Timer {
    const scheduled = { atMs: this.#nowMs + delayMs, run, isCancelled: false };
    const after = this.#timers.findIndex(({ atMs }) => atMs > scheduled.atMs);
    this.#timers.splice(after < 0 ? this.#timers.length : after, 0, scheduled);
    return { cancel: () => void (scheduled.isCancelled = true) };
  }

  every(periodMs: number, run: () => void): Timer {
    let timer: Timer;
    const onTick = (): void => {
      timer = this.after(periodMs, onTick);
      run();
    };
    timer = this.after(periodMs, onTick);
    return { cancel: () => timer.cancel() };
  }

  soon(run: () => void): void {
    this.after(0, run);
  }

  async advance(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms;
    for (;;) {
      await flushPromises();
      const [next] = this.#timers;
      if (next === undefined || next.atMs > untilMs) break;
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      const firstNotDue = this.#timers.findIndex(({ atMs }) => atMs > this.#nowMs);
      const dueTimers = this.#timers.splice(0, firstNotDue < 0 ? this.#timers.length : firstNotDue);
      for (const scheduled of dueTimers) if (!scheduled.isCancelled) scheduled.run();
    }
    this.#nowMs = untilMs;
  }
}
