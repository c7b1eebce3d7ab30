/**
 * The event loop of one deterministic instance of the code under test (the subject). Each turn lets
 * all promise callbacks run and then releases exactly one piece of work, so the order of events
 * depends only on the seed.
 */
import { createRequire } from 'node:module';
import type * as FastCheck from 'fast-check';
import { currentEnvironment, type Environment, installGlobals } from './globals.ts';
import { MemoryNetwork } from './memoryNetwork.ts';
import { realTimers } from './realTimers.ts';
import type { NetworkFaults, Runtime, RuntimeOptions } from './runtime.ts';
import { VirtualClock } from './virtualClock.ts';

/** A seeded generator of integers in [0, bound). */
interface RandomSource {
  below(bound: number): number;
}

const defaultNow = Date.UTC(2030, 0, 1);
/**
 * Code that polls with setImmediate never becomes idle, so it counts as idle after this many turns.
 */
const busyTurnsMax = 1_000;

export class SubjectRuntime implements Environment {
  /** The interface that the binding receives. */
  readonly api: Runtime;
  /** Counts the requests to advance time. */
  advanceCount = 0;
  /** Time does not advance automatically beyond this value of `now`. */
  autoAdvanceLimit = Infinity;
  readonly autoAdvance: boolean;
  private readonly clock: VirtualClock;
  private readonly schedulerSeed: number;
  private scheduler: FastCheck.Scheduler | undefined;
  private readonly immediates = new Set<unknown>();
  /** Requests to advance time, oldest first. The deadline is fixed when a request starts. */
  private readonly advanceRequests: { ms: number; deadline?: number; done: () => void }[] = [];
  /** The `reject` function of each call that has not returned. */
  private readonly pendingCalls = new Set<(error: unknown) => void>();
  private loop: Promise<void> | undefined;
  private busyTurns = 0;
  /** The first exception from a timer or other callback. */
  private failure: { readonly error: unknown } | undefined;
  private closed = false;

  constructor(
    private readonly source: RandomSource,
    { now = defaultNow, autoAdvance = true }: RuntimeOptions = {},
  ) {
    installGlobals();
    this.clock = new VirtualClock(now);
    this.autoAdvance = autoAdvance;
    this.schedulerSeed = source.below(2 ** 31);
    this.api = {
      advance: (ms) => this.advance(ms),
      nextTimer: () => {
        this.advanceCount += 1;
        return this.clock.fireNext();
      },
      pause: () => this.pause(),
      interleave: (target) => this.interleave(target),
      network: <Body>(faults?: NetworkFaults) => new MemoryNetwork<Body>(this, faults),
    };
  }

  get now(): number {
    return this.clock.now;
  }

  get uptimeMs(): number {
    return this.clock.uptimeMs;
  }

  /** Runs a function of the binding inside the runtime. A synchronous result stays synchronous. */
  run<T>(call: () => T | PromiseLike<T>): T | PromiseLike<T> {
    const result = currentEnvironment.run(this, call);
    if (typeof (result as Partial<PromiseLike<T>> | undefined)?.then !== 'function') return result;
    return new Promise<T>((resolve, reject) => {
      this.pendingCalls.add(reject);
      this.wake();
      const end =
        <V>(finish: (value: V) => void) =>
        (value: V): void => {
          this.pendingCalls.delete(reject);
          finish(value);
        };
      // A lazy thenable starts its work in `then`.
      currentEnvironment.run(this, () =>
        (result as PromiseLike<T>).then(end(resolve), end(reject)),
      );
    });
  }

  /** Resolves when nothing can run unless time passes. Rejects if a callback has thrown. */
  async settle(): Promise<void> {
    this.wake();
    await this.loop;
    if (this.failure !== undefined) throw this.failure.error;
  }

  /**
   * Cancels all outstanding work, so that an instance cannot outlive the path that it was started
   * for.
   */
  close(): void {
    this.closed = true;
    for (const handle of this.immediates) this.clearImmediate(handle);
    this.clock.reset();
  }

  random(): number {
    return (this.source.below(2 ** 26) * 2 ** 27 + this.source.below(2 ** 27)) / 2 ** 53;
  }

  setTimer(callback: () => void, ms: number, repeats: boolean): unknown {
    if (this.pendingCalls.size > 0) this.wake();
    return this.clock.set(callback, ms, repeats);
  }

  clearTimer(handle: unknown): void {
    this.clock.clear(handle);
  }

  setImmediate(callback: () => void): unknown {
    const handle = realTimers.setImmediate(() => {
      this.immediates.delete(handle);
      if (!this.closed) this.runGuarded(callback);
    });
    this.immediates.add(handle);
    return handle;
  }

  clearImmediate(handle: unknown): void {
    this.immediates.delete(handle);
    realTimers.clearImmediate(handle as NodeJS.Immediate);
  }

  schedule(callback: () => void, ms: number): void {
    const enter = (): void => void this.pause().then(() => this.runGuarded(callback));
    if (ms === 0) enter();
    else this.setTimer(enter, ms, false);
  }

  private advance(ms: number): Promise<void> {
    if (!Number.isSafeInteger(ms) || ms < 0)
      throw new RangeError(`advance needs a non-negative whole number of milliseconds, not ${ms}`);
    this.advanceCount += 1;
    this.wake();
    return new Promise((done) => this.advanceRequests.push({ ms, done }));
  }

  private pause(): Promise<void> {
    this.scheduler ??= createScheduler(this.schedulerSeed);
    this.wake();
    return this.scheduler.schedule(Promise.resolve());
  }

  private interleave<T extends object>(target: T): T {
    return new Proxy(target, {
      get: (_target, key) => {
        const member: unknown = Reflect.get(target, key);
        if (typeof member !== 'function' || typeof key === 'symbol' || key in Object.prototype)
          return member;
        return async (...args: unknown[]): Promise<unknown> => {
          await this.pause();
          try {
            return (await Reflect.apply(member, target, args)) as unknown;
          } finally {
            await this.pause();
          }
        };
      },
    });
  }

  private runGuarded(callback: () => void): void {
    try {
      currentEnvironment.run(this, callback);
    } catch (error) {
      this.failure ??= { error };
      for (const reject of this.pendingCalls) reject(error);
      this.pendingCalls.clear();
    }
  }

  private wake(): void {
    this.loop ??= this.runUntilIdle();
  }

  private async runUntilIdle(): Promise<void> {
    this.busyTurns = 0;
    for (let working = true; working;) {
      await new Promise((resolve) => realTimers.setImmediate(resolve));
      working = false;
      if (!this.closed) this.runGuarded(() => (working = this.runTurn()));
    }
    this.loop = undefined;
  }

  /** Releases one piece of work. Returns false if there is none. */
  private runTurn(): boolean {
    const isCallWaiting = this.pendingCalls.size > 0 && this.advanceRequests.length === 0;
    if (this.scheduler !== undefined && this.scheduler.count() > 0) {
      void this.scheduler.waitNext(1);
      return true;
    }
    this.busyTurns += 1;
    if (this.busyTurns <= busyTurnsMax && this.runReady()) return true;
    const wasBusy = this.busyTurns > busyTurnsMax;
    this.busyTurns = 0;
    if (this.serveAdvanceRequest()) return true;
    if (!isCallWaiting) return false;
    if (!this.autoAdvance || !this.clock.hasTimers || this.now >= this.autoAdvanceLimit)
      return wasBusy;
    if (isUsingFiles()) return true;
    return this.autoAdvanceLimit === Infinity
      ? this.clock.fireNext()
      : this.clock.fireNextBy(this.autoAdvanceLimit);
  }

  /** Runs work that is due without advancing time. Returns false if there is none. */
  private runReady(): boolean {
    const { clock } = this;
    return this.immediates.size > 0 || (clock.hasTimers && clock.fireNextBy(this.now));
  }

  private serveAdvanceRequest(): boolean {
    const [request] = this.advanceRequests;
    if (request === undefined) return false;
    request.deadline ??= this.now + request.ms;
    if (this.clock.fireNextBy(request.deadline)) return true;
    this.advanceRequests.shift();
    request.done();
    return true;
  }
}

/** File operations are real, and must not lose a race against a virtual timeout. */
function isUsingFiles(): boolean {
  return process.getActiveResourcesInfo().some((name) => /^(FSReq|CloseReq)/.test(name));
}

/** Loads fast-check lazily: that takes tens of milliseconds, and most bindings never pause. */
function createScheduler(seed: number): FastCheck.Scheduler {
  const fc = createRequire(import.meta.url)('fast-check') as typeof FastCheck;
  return fc.sample(fc.scheduler(), { seed, numRuns: 1 })[0]!;
}
