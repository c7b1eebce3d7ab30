/**
 * Delimits the run of a binding in a thread that Bisim does not own, such as that of a test runner.
 * Bisim has not imported the code there, so it cannot tell a module's timer from another test. While a
 * run with a scratch store is under way, the store's adapter therefore stops the writes of both.
 *
 * A run may pause, as between the tests of a suite, when the user's hooks may write.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { realTimers } from './realTimers.ts';
import { commandScope, thread } from './storeHost.ts';

/** Who began the running work: a run, or the call of a store that is declared as `external`. */
export type WorkOrigin = GuardedRun | 'external';

export interface RunListener {
  onResume(run: GuardedRun): void;
  onPause(run: GuardedRun): void;
  onEnd(run: GuardedRun): void;
}

/** Code whose write was stopped may retry it, or flush what else the run has left in its buffers. */
const lingerMs = 1_000;

export class GuardedRun {
  /** Whether the binding may have a scratch store, as far as that shows before `start` asks for it. */
  readonly mayHaveScratch: boolean;
  readonly #isNeeded: boolean;
  #error: Error | undefined;
  #mustLinger = false;
  /** A test that has timed out may still be running when the next one begins. */
  #activeParts = 0;

  constructor(binding: object) {
    const start: unknown = Reflect.get(binding, 'start');
    this.#isNeeded = typeof start === 'function' && commandScope() === undefined;
    // Another binding of the same test file may use only an external store, and empty that in `start`.
    const source = String(start);
    this.mayHaveScratch = /\.(pool|client)\s*\(/.test(source) || !/\bexternal\b/.test(source);
  }

  /** Runs a part of the run. Rejects if `fail` has been called, whatever `work` returns. */
  async during<T>(work: () => Promise<T>): Promise<T> {
    if (!this.#isNeeded) return work();
    this.#resume();
    let result: T;
    try {
      result = await trackOrigins().run(this, work);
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

export function inGuardedRun<T>(binding: object, work: () => Promise<T>): Promise<T> {
  const run = new GuardedRun(binding);
  return run.during(work).finally(() => run.end());
}

/** Tracking slows down every promise of the thread, so it is off until somebody asks for it. */
export const trackOrigins = (): AsyncLocalStorage<WorkOrigin> =>
  (thread.origins ??= new AsyncLocalStorage());

/** Runs work that may use any database. */
export const asExternalWork = <T>(work: () => T): T =>
  thread.origins === undefined ? work() : thread.origins.run('external', work);

export const isExternalWork = (): boolean => thread.origins?.getStore() === 'external';

/** The run that began the running work, if it is under way. */
export function currentRun(): GuardedRun | undefined {
  const origin = thread.origins?.getStore();
  return typeof origin === 'object' && thread.runs.has(origin) ? origin : undefined;
}

/** The runs that may have caused the running work. Any of them may have filled the buffer of a module. */
export function suspectedRuns(): GuardedRun[] {
  if (isExternalWork()) return [];
  const run = currentRun();
  return run === undefined ? [...thread.runs] : [run];
}
