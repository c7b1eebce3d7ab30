/**
 * Time as the services see it: whole milliseconds of a clock that only moves forward, and timers
 * on it. Implementations: `realClock`, and simulated ones in tests.
 */
export interface Timer {
  cancel(): void;
}

export interface Clock {
  /** Whole milliseconds since some start of its own. */
  nowMs(): number;
  every(periodMs: number, run: () => void): Timer;
  after(delayMs: number, run: () => void): Timer;
  /** Once what has come in already is dealt with: work for all of it is done together. */
  soon(run: () => void): void;
}

export { sleep } from './sleep.ts';

/** Of the wall clock: it goes on while the machine is suspended, and is set now and then. */
export const wallMs = (): number => Date.now();

/** Since this process began, with parts of milliseconds. */
export const processMs = (): number => performance.now();

/** Of a clock that all processes of a machine share. */
export const machineUs = (): number => Math.floor(Number(process.hrtime.bigint()) / 1000);

/** What comes again and again comes at multiples of this, if its period is one. */
const gridMs = 50;

/** Of the clock that all processes of a machine share, when this one's began. */
const beganMs = machineUs() / 1_000 - processMs();

interface Periodic {
  readonly periodMs: number;
  readonly run: () => void;
  /** Counted by the machine's clock. */
  dueMs: number;
}

/**
 * Work that comes again and again is done together, and by all processes of a machine at once: each
 * waking costs a process at rest more than what it then does.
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
        // What a process missed that had no time is not done twice.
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
