/**
 * One run of a simulated process: its clocks, its timers, and whether it is running, paused or has
 * exited.
 *
 * Invariants:
 * - No callback of a process runs after it has exited, whatever it was waiting for.
 * - Events that arrive while it is paused run in order after it resumes.
 */
import type { Clock, Timer } from '../../src/world/clock.ts';
import type { Events, Planned } from './events.ts';
import type { SeededRandom } from './seededRandom.ts';

/** The offsets and rates of a machine's clocks. */
export interface MachineClocks {
  /** The seconds that pass on the machine's clocks per simulated second. */
  rate: number;
  /** The rate of the wall clock, if it differs from `rate`. */
  wallRate?: number;
  /** The time that the monotonic clock has missed. */
  stoodStillUs: number;
  /** The offset by which the wall clock has been adjusted. */
  setUs: number;
  /** While set, periodic timers and long timeouts that come due are collected here instead of firing. */
  postponed?: (() => void)[] | undefined;
}

/** Timeouts up to this length are never postponed: they include redialling a peer that restarted. */
const shortTimeoutMs = 100;

/** The maximum delay until the next iteration of the process's event loop. */
const turnUsMax = 40;
const startedMs = 1_766_000_000_000;

export class ProcessLife {
  /** The machine that the process runs on. */
  readonly host: string;
  readonly beganUs: number;
  readonly clock: Clock;
  readonly #events: Events;
  readonly #clocks: MachineClocks;
  #turns = 0;
  #ended = false;
  #stopped = false;
  #late: (() => void)[] = [];
  readonly #ends = new Set<(tells: boolean) => void>();

  constructor(host: string, events: Events, random: SeededRandom, clocks: MachineClocks) {
    this.host = host;
    this.#events = events;
    this.beganUs = events.nowUs;
    this.#clocks = clocks;
    this.clock = {
      nowMs: () => Math.floor(this.#passedUs / 1_000),
      every: (periodMs, run) => {
        let timer: Timer;
        const again = (): void => {
          timer = this.#timer(periodMs, again, true);
          run();
        };
        timer = this.#timer(periodMs, again, true);
        return { cancel: () => timer.cancel() };
      },
      after: (delayMs, run) => this.#timer(Math.max(1, delayMs), run, delayMs > shortTimeoutMs),
      soon: (run) => void this.in(1 + random.below(turnUsMax), run),
    };
  }

  get #passedUs(): number {
    return this.#events.nowUs * this.#clocks.rate - this.#clocks.stoodStillUs;
  }

  readonly wallMs = (): number => {
    const { rate, wallRate = rate, setUs } = this.#clocks;
    return startedMs + Math.floor((this.#events.nowUs * wallRate + setUs) / 1_000);
  };

  /** The number of callbacks that have run in this process. */
  get turns(): number {
    return this.#turns;
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  get ended(): boolean {
    return this.#ended;
  }

  /**
   * Starts a timer on the process's own clock. If that clock stops for a while, the timer fires
   * correspondingly later.
   */
  #timer(delayMs: number, run: () => void, canPostpone: boolean): Timer {
    const dueUs = this.#passedUs + delayMs * 1_000;
    let planned: Planned;
    const look = (): void => {
      const leftUs = dueUs - this.#passedUs;
      const postponed = canPostpone ? this.#clocks.postponed : undefined;
      if (leftUs > 1) planned = this.in(leftUs / this.#clocks.rate, look);
      else if (postponed === undefined) run();
      else {
        postponed.push(() => {
          const isCancelled = planned.run === undefined;
          if (!isCancelled) planned = this.in(1, look);
        });
      }
    };
    planned = this.in((delayMs * 1_000) / this.#clocks.rate, look);
    return { cancel: () => planned.cancel() };
  }

  /** Schedules a callback in this process. It is dropped if the process has exited by then. */
  in(delayUs: number, run: () => void): Planned {
    return this.#events.in(delayUs, run, this);
  }

  meets(planned: Planned): void {
    this.now(() => planned.run?.());
  }

  /**
   * Runs a callback in this process now, or queues it if the process is paused or has a backlog.
   */
  now(run: () => void): void {
    if (this.#ended) return;
    if (this.#stopped || this.#late.length > 0) this.#late.push(run);
    else this.#turn(run);
  }

  #turn(run: () => void): void {
    this.#turns += 1;
    run();
  }

  /** The promise never resolves if the process exits first. */
  wait(delayUs: number): Promise<void> {
    return new Promise((done) => this.in(delayUs, done));
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Pauses the process and both its clocks. Returns a function that resumes it. */
  freeze(): () => void {
    const fromUs = this.#events.nowUs;
    const clocks = this.#clocks;
    this.stop();
    return () => {
      const missedUs = this.#events.nowUs - fromUs;
      clocks.stoodStillUs += missedUs * clocks.rate;
      clocks.setUs -= missedUs * (clocks.wallRate ?? clocks.rate);
      this.goOn();
    };
  }

  /** Corrects the wall clock, as a time server would. */
  synchronizeWallClock(): void {
    this.#clocks.setUs = 0;
  }

  goOn(): void {
    if (!this.#stopped) return;
    this.#stopped = false;
    if (this.#late.length > 0) this.#catchUp();
  }

  #catchUp(): void {
    this.#events.in(1, () => {
      if (this.#ended || this.#stopped) return;
      const [next] = this.#late;
      if (next !== undefined) this.#turn(next);
      this.#late.shift();
      if (this.#late.length > 0) this.#catchUp();
    });
  }

  /**
   * Registers a listener for the process's exit, which receives the argument of `end`. Returns a
   * function that removes the listener.
   */
  atEnd(told: (tells: boolean) => void): () => void {
    this.#ends.add(told);
    return () => void this.#ends.delete(told);
  }

  /**
   * Terminates the process. If `tells` is set, the machine stays up and closes the process's
   * connections.
   */
  end(tells: boolean): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#late = [];
    const ends = [...this.#ends];
    this.#ends.clear();
    for (const told of ends) told(tells);
  }
}
