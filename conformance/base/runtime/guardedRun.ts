/**
 * Delimits the run of a binding in a thread that Bisim does not own, such as that of a test runner.
 * Bisim has not imported the code there, so a module's timer has no context that tells it from another test.
 * While a run with a scratch store is under way, the store's adapter therefore stops each write that it
 * cannot trace to a test.
 *
 * A run may pause, as between the tests of a suite, when the user's hooks may write.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Place } from './callSites.ts';
import { realTimers } from './realTimers.ts';
import { commandScope, thread } from './storeHost.ts';

/** A call of a store that is declared as `external`. What outlasts it is background work. */
interface ExternalCall {
  isOpen: boolean;
}

/** Who began the running work. */
export type WorkOrigin = GuardedRun | ExternalCall;

/** What the source files say before they have run. */
export interface SourceFacts {
  /** Whether they are certain to declare a scratch database. */
  readonly hasScratch: boolean;
  /** The files that wrap a client of PostgreSQL with `external: true`. */
  externalFiles(): readonly string[];
  /** The URLs of the database that the scratch one stands in for. An import may still set their variables. */
  realUrls(): string[];
}

/** The stores that a binding may have, as far as that shows before `start` asks for them. */
export interface StoreHints {
  readonly postgres: boolean | 'unknown';
  readonly dynamodb: boolean;
  readonly external: boolean;
  /** Present with `external`. */
  readonly sources?: SourceFacts;
}

export interface RunListener {
  onResume(run: GuardedRun): void;
  onPause(run: GuardedRun): void;
  onEnd(run: GuardedRun): void;
}

/** Code whose write was stopped may retry it, or flush what else the run has left in its buffers. */
const lingerMs = 1_000;

export class GuardedRun {
  readonly #readHints: (() => StoreHints) | undefined;
  #hints: StoreHints | undefined;
  #error: Error | undefined;
  #mustLinger = false;
  /** A test that has timed out may still be running when the next one begins. */
  #activeParts = 0;

  /** `readHints` is called only if its answer matters. It is absent for pure code, which has no store. */
  constructor(
    readHints: (() => StoreHints) | undefined,
    readonly isInTestFunction: (place: Place) => boolean = () => false,
  ) {
    this.#readHints = readHints;
  }

  get hints(): StoreHints {
    return (this.#hints ??= this.#readHints!());
  }

  /** Runs a part of the run. Rejects if `fail` has been called, whatever `work` returns. */
  async during<T>(work: () => Promise<T>): Promise<T> {
    if (this.#readHints === undefined || commandScope() !== undefined) return work();
    this.#resume();
    let result: T;
    try {
      result = await trackOrigins().run(this, work);
    } catch (error) {
      throw this.#error ?? error;
    } finally {
      if (this.#mustLinger)
        await new Promise((resolve) => realTimers.setTimeout(resolve, lingerMs));
      this.#mustLinger = false;
      this.#pause();
    }
    if (this.#error !== undefined) throw this.#error;
    return result;
  }

  noteStoppedWrite(): void {
    this.#mustLinger = true;
  }

  /** For a stopped write that no instance may be left to report. */
  fail(error: Error): void {
    this.#error ??= error;
    this.noteStoppedWrite();
  }

  end(): void {
    thread.runListener?.onEnd(this);
  }

  #resume(): void {
    this.#activeParts += 1;
    thread.runs.add(this);
    thread.runListener?.onResume(this);
  }

  #pause(): void {
    this.#activeParts -= 1;
    if (this.#activeParts > 0) return;
    thread.runs.delete(this);
    thread.runListener?.onPause(this);
    if (thread.runs.size > 0) return;
    thread.origins?.disable();
    thread.origins = undefined;
  }
}

/** Tracking slows down every promise of the thread, so it is off until it is needed. */
export const trackOrigins = (): AsyncLocalStorage<WorkOrigin> =>
  (thread.origins ??= new AsyncLocalStorage());

/** Runs work that may use any database, until it returns or its promise settles. */
export function asExternalWork<T>(work: () => T): T {
  if (thread.origins === undefined) return work();
  const call: ExternalCall = { isOpen: true };
  const close = (): void => void (call.isOpen = false);
  const result = thread.origins.run(call, work);
  if (result instanceof Promise) result.then(close, close);
  else close();
  return result;
}

export function isExternalWork(): boolean {
  const origin = thread.origins?.getStore();
  return origin !== undefined && 'isOpen' in origin && origin.isOpen;
}

/** Whether the running work was begun by a call of an external store, even one that has returned. */
export const isBegunByExternalStore = (): boolean => 'isOpen' in (thread.origins?.getStore() ?? {});

/** The run that began the running work, if it is under way. */
export function currentRun(): GuardedRun | undefined {
  const origin = thread.origins?.getStore();
  return [...thread.runs].find((run) => run === origin);
}

/** The runs that may have caused the running work. Any of them may have filled the buffer of a module. */
export function suspectedRuns(): GuardedRun[] {
  if (isExternalWork()) return [];
  const run = currentRun();
  return run === undefined ? [...thread.runs] : [run];
}
