/**
 * The clock interface that services use: monotonic time in whole milliseconds, and timers.
 * `realClock` implements it, and tests substitute simulated clocks.
 */
export interface Timer {
  cancel(): void;
}

export interface Clock {
  /** Returns whole milliseconds since an arbitrary origin. */
  nowMs(): number;
  every(periodMs: number, run: () => void): Timer;
  after(delayMs: number, run: () => void): Timer;
  /**
   * Runs after the pending I/O events have been handled, so that the work they cause can be
   * batched.
   */
  soon(run: () => void): void;
}

export { sleep } from './sleep.ts';

/** Wall-clock time, which advances while the machine is suspended and may jump. */
export const wallMs = (): number => Date.now();

/** Fractional milliseconds since this process started. */
export const processMs = (): number => performance.now();

/** Microseconds on a monotonic clock that all processes of the machine share. */
export const machineUs = (): number => Math.floor(Number(process.hrtime.bigint()) / 1000);

/** Timers whose period is a multiple of this interval fire at multiples of it. */
const gridMs = 50;

/** The start of this process on the machine-wide clock. */
const beganMs = machineUs() / 1_000 - processMs();

interface Periodic {
  readonly periodMs: number;
  readonly run: () => void;
  /** On the machine-wide clock. */
  dueMs: number;
}

/**
 * Coalesces periodic timers, so that they fire together within a process and across all processes
 * of a machine. For an idle process, each wakeup costs more than the work that it triggers.
 */
class Rounds {
  readonly #all = new Set<Periodic>();
  #timer: NodeJS.Timeout | undefined;
  #wakesMs = Infinity;

  add(periodMs: number, run: () => void): Timer {
    const nowMs = beganMs + processMs();
    const dueMs = gridMs * Math.round((nowMs + periodMs) / gridMs);
    const each: Periodic = { periodMs, run, dueMs };
    this.#all.add(each);
    this.#wake(nowMs, dueMs);
    return { cancel: () => this.#cancel(each) };
  }

  #cancel(each: Periodic): void {
    this.#all.delete(each);
    if (this.#all.size > 0) return;
    clearTimeout(this.#timer);
    this.#wakesMs = Infinity;
  }

  #wake(nowMs: number, atMs: number): void {
    if (atMs >= this.#wakesMs) return;
    clearTimeout(this.#timer);
    this.#wakesMs = atMs;
    this.#timer = setTimeout(() => this.#run(), Math.max(1, Math.ceil(atMs - nowMs)));
  }

  #run(): void {
    this.#wakesMs = Infinity;
    const nowMs = beganMs + processMs();
    try {
      for (const each of this.#all) {
        if (each.dueMs > nowMs) continue;
        // Ticks that a busy process missed are skipped.
        const missed = Math.floor((nowMs - each.dueMs) / each.periodMs);
        each.dueMs += (missed + 1) * each.periodMs;
        each.run();
      }
    } finally {
      let nextMs = Infinity;
      for (const { dueMs } of this.#all) nextMs = Math.min(nextMs, dueMs);
      if (nextMs < Infinity) this.#wake(beganMs + processMs(), nextMs);
    }
  }
}

const rounds = new Rounds();

export const realClock: Clock = {
  nowMs: () => Math.floor(processMs()),
  every(periodMs, run) {
    if (periodMs % gridMs === 0) return rounds.add(periodMs, run);
    const timer = setInterval(run, periodMs);
    return { cancel: () => clearInterval(timer) };
  },
  after(delayMs, run) {
    const timer = setTimeout(run, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
  soon: (run) => void setImmediate(run),
};
