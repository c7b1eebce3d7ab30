/**
 * The event loop of one deterministic instance of the code under test (the subject). Each turn lets
 * all promise callbacks run and then releases exactly one piece of work, so the order of events
 * depends only on the seed, or on the `controller` if there is one.
 */
import { AsyncResource } from 'node:async_hooks';
import { createRequire } from 'node:module';
import type * as FastCheck from 'fast-check';
import type * as Xorshift from 'pure-rand/generator/xorshift128plus';
import { captureSite } from './callSites.ts';
import { InjectedFault, type Controller, type Pause, type StoreCall } from './controller.ts';
import type { PendingTimer } from './droppedTimers.ts';
import { ExternalCalls } from './externalCalls.ts';
import { isUsingFiles, trackFileJobs } from './fileOperations.ts';
import { currentEnvironment, type Environment, installGlobals } from './globals.ts';
import { interleave, type InterleaveHost } from './interleave.ts';
import { MemoryNetwork } from './memoryNetwork.ts';
import { PollingDetector } from './polling.ts';
import { nextTurn, realTimers } from './realTimers.ts';
import { refuseRealTimeHelpers } from './realTimeHelpers.ts';
import { RequestTime } from './requestTime.ts';
import type { NetworkFaults, Runtime, RuntimeOptions } from './runtime.ts';
import { sharedStores, storeHostKey, thread } from './storeHost.ts';
import type { AttachedStore, SharedStore, StoreDump, StoreGap, StoreHost } from './storeHost.ts';
import type { StoreUse } from './storeUse.ts';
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

thread.hostFinders.push(() => {
  const environment = currentEnvironment.getStore();
  return environment instanceof SubjectRuntime ? environment : undefined;
});

export class SubjectRuntime implements Environment, InterleaveHost, StoreHost {
  /** The interface that the binding receives. */
  readonly api: Runtime;
  readonly autoAdvance: boolean;
  readonly clock: VirtualClock;
  readonly requestTime: RequestTime = new RequestTime();
  /** While set, it decides when pauses end and when time passes. */
  controller: Controller | undefined;
  hasExternalStore = false;
  hasBegunAction = false;
  hasBegunStop = false;
  /** Whether the latest call of the binding is that of an action. */
  isInAction = false;
  /** Whether a store may now decide the order of events, so that the run may not repeat. */
  hasStoreRace = false;
  readonly generatedIds: Set<string> = new Set();
  readonly #attachedStores: AttachedStore[] = [];
  #openingStores = 0;
  /** Without a controller: the latest pause on each connection that keeps its order. */
  readonly #lastPauses = new Map<object, Promise<void>>();
  readonly #schedulerSeed: number;
  #scheduler: FastCheck.Scheduler | undefined;
  /** The pending callbacks of setImmediate by handle, oldest first. */
  readonly #immediates = new Map<unknown, () => void>();
  /** Node runs the pending immediates between two batches of timers. */
  #hasRunImmediate = false;
  /** Requests to advance time, oldest first. The deadline is fixed when a request starts. */
  readonly #advanceRequests: { ms: number; deadline?: number; done: () => void }[] = [];
  /** The `reject` function of each call that has not returned. */
  readonly #pendingCalls = new Set<(error: unknown) => void>();
  readonly #externalCalls = new ExternalCalls({
    environment: this,
    hasSuspendedCode: () => this.#openPauses > 0 || this.controller?.hasOverlap === true,
    wake: () => this.#wake(),
  });
  #openPauses = 0;
  /** The number of store methods that are running. A database reads the clock for its own reasons. */
  #runningStoreCalls = 0;
  readonly #polling = new PollingDetector();
  #hasReadClock = false;
  #loop: Promise<void> | undefined;
  #busyTurns = 0;
  /** The first exception from a timer or other callback. */
  #failure: { readonly error: unknown } | undefined;
  #closed = false;
  /** Whether the code has asked for a random number. */
  hasDrawn = false;
  readonly #source: RandomSource;

  constructor(
    source: RandomSource,
    { now = defaultNow, autoAdvance = true }: RuntimeOptions = {},
    readonly storeUse?: StoreUse,
  ) {
    this.#source = source;
    installGlobals();
    trackFileJobs();
    refuseRealTimeHelpers();
    this.clock = new VirtualClock(now);
    this.autoAdvance = autoAdvance;
    this.#schedulerSeed = source.below(2 ** 31);
    this.api = {
      advance: (ms) => this.#advance(ms),
      nextTimer: () => {
        this.controller?.onAdvance();
        return this.#fireTimerBy(Infinity);
      },
      pause: () => this.pause({ kind: 'pause' }),
      interleave: (target, options) => {
        this.hasExternalStore ||= options?.external === true;
        if (Object(Reflect.get(target, 'config')).serviceId === 'DynamoDB')
          this.noteGap({
            id: 'store-choices-off',
            text: 'no stale reads, conflicts or SDK retries were tried',
          });
        return interleave(this, target, options);
      },
      network: <Body>(faults?: NetworkFaults) => new MemoryNetwork<Body>(this, faults),
    };
    // It is enumerable, so that a copy of the interface has it too.
    Reflect.set(this.api, storeHostKey, this);
    for (const timer of storeUse?.droppedTimers.takeCarried() ?? []) this.#adoptTimer(timer);
  }

  get now(): number {
    this.#countClockRead();
    return this.nowMs;
  }

  get uptimeMs(): number {
    this.#countClockRead();
    return this.clock.uptimeMs + this.requestTime.elapsedMs;
  }

  get nowMs(): number {
    return this.clock.now + this.requestTime.elapsedMs;
  }

  get runningCall(): unknown {
    return this.controller?.runningCall();
  }

  /** What `fail` was first given, if anything. */
  get error(): unknown {
    return this.#failure?.error;
  }

  get isOpeningStore(): boolean {
    return this.#openingStores > 0;
  }

  get isServingActions(): boolean {
    return this.hasBegunAction && !this.#closed;
  }

  get mayBePreempted(): boolean {
    return this.controller?.mayPreempt === true && !this.hasStoreRace;
  }

  /** Whether code still polls with setImmediate although the runtime has settled. */
  get isBusy(): boolean {
    return this.#immediates.size > 0;
  }

  get isAdvancing(): boolean {
    return this.#advanceRequests.length > 0;
  }

  get awaitsExternalStore(): boolean {
    return this.#externalCalls.isAwaiting;
  }

  /** Runs a function of the binding inside the runtime. A synchronous result stays synchronous. */
  run<T>(call: () => T | PromiseLike<T>, isAction = false): T | PromiseLike<T> {
    const earlierFailure = this.#failure;
    const result = this.enter(call, isAction);
    if (typeof (result as Partial<PromiseLike<T>> | undefined)?.then !== 'function') return result;
    return new Promise<T>((resolve, reject) => {
      this.#pendingCalls.add(reject);
      // The call may be waiting for the answer to a send that was stopped before its first `await`.
      if (this.#failure !== earlierFailure) this.fail(this.error);
      this.#wake();
      const onSettled =
        <V>(finish: (value: V) => void) =>
        (value: V): void => {
          this.#pendingCalls.delete(reject);
          finish(value);
        };
      // A lazy thenable starts its work in `then`.
      currentEnvironment.run(this, () =>
        (result as PromiseLike<T>).then(onSettled(resolve), onSettled(reject)),
      );
    });
  }

  /** Like `run`, but the runtime does not track the result, so no time passes for it. */
  enter<T>(call: () => T, isAction: boolean): T {
    this.hasBegunAction ||= isAction;
    this.isInAction = isAction;
    // A controller may observe the code in the middle of an action that polls.
    if (isAction || this.controller === undefined) this.#polling.beginCall(isAction);
    return currentEnvironment.run(this, call);
  }

  /** Resolves when nothing can run unless time passes. Rejects if a callback has thrown. */
  async settle(): Promise<void> {
    this.#wake();
    await this.#loop;
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /**
   * Cancels all outstanding work, so that an instance cannot outlive the path that it was started
   * for.
   */
  close(): void {
    if (!this.#closed) this.storeUse?.droppedTimers.noteDropped(this.clock.pending);
    this.#closed = true;
    for (const store of this.#attachedStores.splice(0)) store.stop();
    this.#externalCalls.close();
    this.#immediates.clear();
    this.clock.reset();
  }

  random(): number {
    this.hasDrawn = true;
    return (this.#source.below(2 ** 26) * 2 ** 27 + this.#source.below(2 ** 27)) / 2 ** 53;
  }

  setTimer(callback: () => void, ms: number, repeats: boolean, origin = callback): unknown {
    return this.#setTimerFrom(Function.prototype.toString.call(origin), callback, ms, repeats);
  }

  clearTimer(handle: unknown): void {
    this.clock.clear(handle);
  }

  fireNextTimer(): void {
    this.#runGuarded(() => void this.#fireTimerBy(Infinity));
  }

  setImmediate(callback: () => void): unknown {
    const handle = realTimers.setImmediate(() => this.#runOldestImmediate());
    if (!this.#closed) this.#immediates.set(handle, AsyncResource.bind(callback));
    return handle;
  }

  clearImmediate(handle: unknown): void {
    // The real immediate stays, because it may be the one that runs an older callback.
    this.#immediates.delete(handle);
  }

  schedule(callback: () => void, ms: number, route: string): void {
    const arrive = (): void =>
      void this.pause({ kind: 'message', route }).then(() => this.#runGuarded(callback));
    if (ms === 0) arrive();
    else this.setTimer(arrive, ms, false);
  }

  pause(pause: Pause): Promise<void> {
    const isTimed = pause.kind === 'before' && this.autoAdvance && !this.isAdvancing;
    if (isTimed && this.#polling.countStoreCall(pause.storeCall))
      this.clock.skipTo(this.clock.now + 1);
    this.#wake();
    const paused = this.controller?.hold(pause) ?? this.#pauseAtRandom(pause);
    this.#openPauses += 1;
    if (this.storeUse !== undefined && this.#openPauses > 1)
      this.storeUse.hasConcurrentCalls = true;
    const onEnded = (): void => void (this.#openPauses -= 1);
    paused.then(onEnded, onEnded);
    return paused;
  }

  passRequestTime(declaredMs?: number): void {
    this.requestTime.add(declaredMs, this.runningCall !== undefined);
  }

  async callStore(
    method: (...args: unknown[]) => unknown,
    args: unknown[],
    isExternal: boolean,
  ): Promise<unknown> {
    this.#runningStoreCalls += 1;
    try {
      return await (isExternal ? this.#externalCalls.call(method, args) : method(...args));
    } finally {
      this.#runningStoreCalls -= 1;
    }
  }

  captureSite(callee: (...args: never[]) => unknown): StoreCall['site'] {
    return this.controller?.wantsCallSites === true ? captureSite(callee) : {};
  }

  async open<T>(store: SharedStore, work: () => Promise<T>): Promise<T> {
    sharedStores.add(store);
    this.#openingStores += 1;
    return this.awaitStore(work).finally(() => (this.#openingStores -= 1));
  }

  attach(store: AttachedStore): void {
    if (this.#closed) store.stop();
    else this.#attachedStores.push(store);
  }

  awaitStore<T>(work: () => Promise<T>): Promise<T> {
    return this.#externalCalls.callAdapter(work);
  }

  noteBlocked(storeCall: StoreCall, holders: readonly StoreCall[]): void {
    this.controller?.noteBlocked(storeCall, holders);
  }

  noteRace(): void {
    this.hasStoreRace = true;
    if (this.storeUse !== undefined) this.storeUse.hasStoreRace = true;
  }

  noteGap(gap: StoreGap): void {
    this.storeUse?.gaps.set(gap.next ?? gap.id, gap);
  }

  fail(error: unknown): void {
    this.#failure ??= { error };
    for (const reject of this.#pendingCalls) reject(error);
    this.#pendingCalls.clear();
  }

  /** Tells the stores that the process of the code has died. */
  crash(): void {
    for (const store of this.#attachedStores)
      store.crash(new InjectedFault('the process crashed (injected by Bisim)'));
  }

  get hasAdapter(): boolean {
    return this.#attachedStores.length > 0;
  }

  /** The contents of each store that has an adapter. */
  dumpStores(): Promise<StoreDump[]> {
    return Promise.all(this.#attachedStores.map((store) => store.dump()));
  }

  #pauseAtRandom(pause: Pause): Promise<void> {
    const schedule = (): Promise<void> => {
      this.#wake();
      return (this.#scheduler ??= createScheduler(this.#schedulerSeed)).schedule(Promise.resolve());
    };
    const connection = 'storeCall' in pause ? pause.storeCall.connection : undefined;
    if (connection === undefined) return schedule();
    const paused = this.#lastPauses.get(connection)?.then(schedule) ?? schedule();
    this.#lastPauses.set(connection, paused);
    return paused;
  }

  #setTimerFrom(source: string, callback: () => void, ms: number, repeats: boolean): unknown {
    if (this.#pendingCalls.size > 0) this.#wake();
    this.storeUse?.droppedTimers.noteSet(source);
    return this.clock.set(callback, ms, repeats, this.controller?.runningCall(), source);
  }

  /** Fires the timer of a module that an earlier instance dropped, and keeps an interval going. */
  #adoptTimer({ source, callback, delayMs, repeats }: PendingTimer): void {
    this.#runGuarded(() => {
      if (repeats) this.#setTimerFrom(source, callback, delayMs, true);
      callback();
    });
  }

  #advance(ms: number): Promise<void> {
    if (!Number.isSafeInteger(ms) || ms < 0)
      throw new RangeError(`advance needs a non-negative whole number of milliseconds, not ${ms}`);
    this.controller?.onAdvance();
    this.#wake();
    return new Promise((done) => this.#advanceRequests.push({ ms, done }));
  }

  #countClockRead(): void {
    if (this.#runningStoreCalls > 0) return;
    this.#hasReadClock = true;
    if (this.#polling.countClockRead()) this.clock.skipTo(this.clock.now + 1);
  }

  #runOldestImmediate(): void {
    const [oldest] = this.#immediates;
    if (oldest === undefined) return;
    if (this.clock.isFiringBatch) {
      realTimers.setImmediate(() => this.#runOldestImmediate());
      return this.#wake();
    }
    const [handle, callback] = oldest;
    this.#immediates.delete(handle);
    this.#hasRunImmediate = true;
    this.#runGuarded(callback);
  }

  /** Fires the earliest timer if it is due by `deadline`, and returns whether it did. */
  #fireTimerBy(deadline: number): boolean {
    const dueMs = this.clock.next?.dueMs;
    if (dueMs === undefined || dueMs > deadline) return false;
    // Code that lets time pass by sleeping is not stuck, however often it reads the clock.
    if (dueMs > this.clock.now) this.#polling.reset();
    this.#hasRunImmediate = false;
    return this.clock.fireNext();
  }

  #runGuarded(callback: () => void): void {
    try {
      currentEnvironment.run(this, callback);
    } catch (error) {
      this.fail(error);
    }
  }

  #wake(): void {
    this.#loop ??= this.#runUntilIdle();
  }

  async #runUntilIdle(): Promise<void> {
    this.#busyTurns = 0;
    for (let hasWork = true; hasWork;) {
      await nextTurn();
      if (this.awaitsExternalStore) {
        await this.#externalCalls.awaitActivity();
        continue;
      }
      hasWork = false;
      if (!this.#closed) this.#runGuarded(() => (hasWork = this.#runTurn()));
    }
    this.#loop = undefined;
  }

  /** Releases one piece of work. Returns false if there is none. */
  #runTurn(): boolean {
    const { controller, isAdvancing } = this;
    if (this.#scheduler !== undefined && this.#scheduler.count() > 0) {
      if (this.#polling.isPollingStore && this.#fireTimerBy(this.clock.now)) return true;
      void this.#scheduler.waitNext(1);
      return true;
    }
    const isCallWaiting =
      !isAdvancing && (controller?.isCallWaiting ?? this.#pendingCalls.size > 0);
    if (this.#busyTurns === 0) this.#hasReadClock = false;
    this.#busyTurns += 1;
    const isTimePassing = isAdvancing || (isCallWaiting && this.autoAdvance);
    if (this.#busyTurns <= busyTurnsMax && this.#runReady(isTimePassing)) return true;
    const wasBusy = this.#busyTurns > busyTurnsMax;
    this.#busyTurns = 0;
    if (isAdvancing) return controller?.mayAdvance !== false && this.#serveAdvanceRequest();
    if (!isCallWaiting) return false;
    return isUsingFiles() || this.#passTime(wasBusy, controller?.timeLimitMs ?? Infinity);
  }

  /** Runs work that is due without advancing time. Returns false if there is none. */
  #runReady(isTimePassing: boolean): boolean {
    const { clock } = this;
    if (this.isBusy && !this.#hasRunImmediate && !clock.isFiringBatch) return true;
    // A zero delay means "soon". Moving the clock for it when no call waits would shift every
    // deadline against the ticks of the model.
    return (
      this.#fireTimerBy(clock.now) || this.isBusy || (!isTimePassing && clock.fireShortTimer())
    );
  }

  /** Lets time pass for a waiting call. Returns false if that cannot help it. */
  #passTime(wasBusy: boolean, limitMs: number): boolean {
    if (this.clock.now >= limitMs) return false;
    if (!this.autoAdvance) return wasBusy;
    if (wasBusy && this.#hasReadClock) {
      // Jumping to the next timer could overshoot the time for which the code is polling.
      this.#polling.assumeClockPolling();
      return true;
    }
    return this.#fireTimerBy(limitMs) || (wasBusy && limitMs === Infinity);
  }

  #serveAdvanceRequest(): boolean {
    const request = this.#advanceRequests[0]!;
    request.deadline ??= this.clock.now + request.ms;
    if (this.#fireTimerBy(request.deadline)) return true;
    this.clock.skipTo(request.deadline);
    this.#advanceRequests.shift();
    request.done();
    return true;
  }
}

/** Loads fast-check lazily: that takes tens of milliseconds, and most bindings never pause. */
function createScheduler(seed: number): FastCheck.Scheduler {
  const require = createRequire(import.meta.url);
  const fc = require('fast-check') as typeof FastCheck;
  const { xorshift128plus } = require('pure-rand/generator/xorshift128plus') as typeof Xorshift;
  // This is the first value of `fc.sample`, which is async. Saved failures depend on its order.
  const generator = xorshift128plus(seed);
  generator.jump();
  return fc.scheduler().generate(new fc.Random(generator), undefined).value;
}
