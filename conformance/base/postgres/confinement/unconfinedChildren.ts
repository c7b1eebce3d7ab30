/**
 * Notices the threads and processes that escape `children.ts`, in a thread whose code Bisim has not
 * imported itself:
 *
 * - A child that was started outside a run, as by a test's imports or hooks, can no longer be confined.
 *   A run that sends it work is reported.
 * - A `Worker` that was imported before the run misses its patch. Such a thread is reported too. It
 *   inherits the scratch environment, unless it is given one of its own.
 */
import { ChildProcess } from 'node:child_process';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { EventEmitter } from 'node:events';
import { Worker } from 'node:worker_threads';
import { thread } from '../../runtime/storeHost.ts';
import { realProcess, type Patches } from './patches.ts';

export interface UnconfinedWatcher {
  /** `what` is a phrase such as "uses a thread that was started before the run". */
  noteUnconfined(what: string): void;
  /** Points the real environment at the scratch database, if the running code has one, until the result is called. */
  redirectForThread(): (() => void) | undefined;
}

/** Node lists only those that keep this process alive. */
function runningProcesses(): ChildProcess[] {
  const real = realProcess() as NodeJS.Process & { _getActiveHandles?(): unknown[] };
  return (real._getActiveHandles?.() ?? []).filter((each) => each instanceof ChildProcess);
}

export class UnconfinedChildren {
  readonly #patches: Patches;
  readonly #watcher: UnconfinedWatcher;
  readonly #startedInRun = new WeakSet<object>();
  readonly #watchedProcesses = new WeakSet<ChildProcess>();

  /** `isPatchedStart` tells whether the thread that is being constructed has passed through the patch. */
  constructor(patches: Patches, watcher: UnconfinedWatcher, isPatchedStart: () => boolean) {
    this.#patches = patches;
    this.#watcher = watcher;
    this.#onStart('worker_threads', 'worker');
    this.#onStart('child_process', 'process');
    this.#watchUse(Worker.prototype, 'postMessage', 'thread');
    this.#watchUnpatchedThreads(isPatchedStart);
  }

  /** Call this whenever a run begins or resumes. */
  watchProcesses(): void {
    for (const child of runningProcesses()) {
      if (this.#startedInRun.has(child) || this.#watchedProcesses.has(child)) continue;
      this.#watchedProcesses.add(child);
      if (child.connected) this.#watchUse(child, 'send', 'process');
      if (child.stdin) this.#watchUse(child.stdin, 'write', 'process');
    }
  }

  #subscribe(channel: string, listener: (event: unknown) => void): void {
    subscribe(channel, listener);
    this.#patches.onRemove(() => unsubscribe(channel, listener));
  }

  #onStart(channel: string, field: string): void {
    this.#subscribe(channel, (event) => {
      if (thread.runs.size > 0) this.#startedInRun.add((event as Record<string, object>)[field]!);
    });
  }

  #watchUse(holder: object, method: string, kind: 'thread' | 'process'): void {
    const noteUse = (child: object): void => {
      if (this.#startedInRun.has(child)) return;
      this.#watcher.noteUnconfined(`uses a ${kind} that was started before the run`);
    };
    this.#patches.wrap<object>(holder, method, (original) => {
      return function (...args) {
        noteUse(this);
        return original.apply(this, args);
      };
    });
  }

  /** The constructor of `Worker` begins with `EventEmitter.init`, copies the environment, and ends with an event. */
  #watchUnpatchedThreads(isPatchedStart: () => boolean): void {
    let restore: (() => void) | undefined;
    const endConstruction = (): void => {
      restore?.();
      restore = undefined;
    };
    const beginConstruction = (): void => {
      endConstruction();
      restore = this.#watcher.redirectForThread();
      if (restore === undefined) return;
      this.#watcher.noteUnconfined('starts a thread with a `Worker` from before the run');
      // The constructor may throw.
      queueMicrotask(endConstruction);
    };
    this.#subscribe('worker_threads', endConstruction);
    this.#patches.wrap<object>(EventEmitter, 'init', (original) => {
      return function (...args) {
        if (thread.runs.size > 0 && this instanceof Worker && !isPatchedStart())
          beginConstruction();
        return original.apply(this, args);
      };
    });
  }
}
