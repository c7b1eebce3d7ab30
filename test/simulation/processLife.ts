/**
 * One run of a process in a simulated world: its clocks, and whether anything still happens in it.
 * What must hold: nothing of a process that has ended happens any more, whatever it was waiting for;
 * what comes while it is stopped happens after that, in its order.
 */
import type { Clock, Timer } from '../../src/world/clock.ts';
import type { Events, Planned } from './events.ts';
import type { SeededRandom } from './seededRandom.ts';

/** Where a machine's clocks stand, and how fast they run. */
export interface MachineClocks {
  /** Of a second of the world, the machine's clocks see so many. */
  rate: number;
  /** The same of the wall clock, where it has a pace of its own. */
  wallRate?: number;
  /** What the clock that only moves forward has missed. */
  stoodStillUs: number;
  /** By how much the wall clock was set. */
  setUs: number;
  /** While set, periodic timers and long timeouts that come due are collected here instead of firing. */
  postponed?: (() => void)[] | undefined;
}

/** Timeouts up to this length are never postponed: they include redialling a peer that restarted. */
const shortTimeoutMs = 100;

/** Between the end of a turn and the next one. */
const turnUsMax = 40;
const startedMs = 1_766_000_000_000;

export class ProcessLife {
  /** The machine that it runs on. */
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

  /** How often anything has happened in it. */
  get turns(): number {
    return this.#turns;
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  get ended(): boolean {
    return this.#ended;
  }

  /** Of the process's own clock: one that stood still meanwhile goes on where it was. */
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

  /** Something happens to the process in a while, if it lives then. */
  in(delayUs: number, run: () => void): Planned {
    return this.#events.in(delayUs, run, this);
  }

  meets(planned: Planned): void {
    this.now(() => planned.run?.());
  }

  /** Something happens to the process now, or once it has dealt with what came before. */
  now(run: () => void): void {
    if (this.#ended) return;
    if (this.#stopped || this.#late.length > 0) this.#late.push(run);
    else this.#turn(run);
  }

  #turn(run: () => void): void {
    this.#turns += 1;
    run();
  }

  /** Whoever waits for it waits for ever where the process ends. */
  wait(delayUs: number): Promise<void> {
    return new Promise((done) => this.in(delayUs, done));
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Stops the process and both its clocks. Returns a function that resumes it. */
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

  /** To be told once it has ended, and whether its machine is there to tell others; gives what takes that back. */
  atEnd(told: (tells: boolean) => void): () => void {
    this.#ends.add(told);
    return () => void this.#ends.delete(told);
  }

  /** `tells`: the machine goes on, and closes the links of the process. */
  end(tells: boolean): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#late = [];
    const ends = [...this.#ends];
    this.#ends.clear();
    for (const told of ends) told(tells);
  }
}
