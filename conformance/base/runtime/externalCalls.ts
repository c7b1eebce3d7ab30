/**
 * Tracks the calls to stores that answer in real time, through a socket, a thread or a native
 * add-on. The runtime does nothing while it awaits an answer, so the store's speed cannot change the
 * order of events. There are two exceptions, both of which would otherwise be deadlocks:
 *
 * - The store has called back into the subject, as for the body of a transaction.
 * - The store is silent while suspended code may hold a lock. The call then counts as blocked.
 *
 * An adapter asks its store what is blocked, so neither exception applies to its work.
 */
import { asExternalWork } from './externalWork.ts';
import { currentEnvironment, type Environment } from './globals.ts';
import { realTimers } from './realTimers.ts';

type Method = (...args: unknown[]) => unknown;

export interface ExternalCallHost {
  /** The runtime in which callbacks run. */
  readonly environment: Environment;
  /** Whether some code is paused or asleep, and may hold a lock meanwhile. */
  hasSuspendedCode(): boolean;
  wake(): void;
}

/** Silence is counted in ticks, so that a descheduled process does not mistake it for a lock. */
const tickMs = 50;
const blockedAfterTicks = 10;

export class ExternalCalls {
  /** The unanswered calls, each with the number of its callbacks that have not finished. */
  readonly #calls = new Set<{ callbacks: number }>();
  #adapterCalls = 0;
  #silentTicks = 0;
  #endTick: (() => void) | undefined;
  #isClosed = false;
  readonly #host: ExternalCallHost;

  constructor(host: ExternalCallHost) {
    this.#host = host;
  }

  /** Whether the runtime must wait for a store. */
  get isAwaiting(): boolean {
    if (this.#isClosed) return false;
    if (this.#adapterCalls > 0) return true;
    if (this.#calls.size === 0) return false;
    const inStore = [...this.#calls].filter(({ callbacks }) => callbacks === 0).length;
    if (inStore === 0) return false;
    const mayBeLocked = inStore < this.#calls.size || this.#host.hasSuspendedCode();
    return !mayBeLocked || this.#silentTicks < blockedAfterTicks;
  }

  /** Calls a method of a store with the real clock. Its callbacks see virtual time. */
  async call(method: Method, args: readonly unknown[]): Promise<unknown> {
    const call = { callbacks: 0 };
    const wrapped = args.map((arg) => (isCallback(arg) ? this.#wrapCallback(arg, call) : arg));
    this.#calls.add(call);
    this.#onActivity();
    try {
      // A lazy query starts its work in `then`, which must run outside the runtime too.
      const work = async (): Promise<unknown> => await method(...wrapped);
      return await currentEnvironment.run(undefined, asExternalWork, work);
    } finally {
      this.#calls.delete(call);
      this.#onActivity();
    }
  }

  /** Runs the work of an adapter with the real clock. */
  async callAdapter<T>(work: () => Promise<T>): Promise<T> {
    this.#adapterCalls += 1;
    this.#onActivity();
    try {
      return await currentEnvironment.run(undefined, work);
    } finally {
      this.#adapterCalls -= 1;
      this.#onActivity();
    }
  }

  /** Resolves after one tick of real time, or earlier if a store does something. */
  awaitActivity(): Promise<void> {
    return new Promise((resolve) => {
      const timer = realTimers.setTimeout(() => {
        this.#silentTicks += 1;
        resolve();
      }, tickMs);
      this.#endTick = () => {
        realTimers.clearTimeout(timer);
        resolve();
      };
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#endTick?.();
  }

  #wrapCallback(callback: Method, call: { callbacks: number }): Method {
    const count = (change: number): void => {
      call.callbacks += change;
      this.#onActivity();
    };
    // A proxy keeps the function's `length`, which some drivers inspect.
    return new Proxy(callback, {
      apply: (target, self, values: unknown[]): unknown => {
        const result = currentEnvironment.run(this.#host.environment, () =>
          target.apply(self, values),
        );
        if (result instanceof Promise) {
          count(1);
          const finish = (): void => count(-1);
          result.then(finish, finish);
        }
        return result;
      },
    });
  }

  /** Any activity may have released a lock, so blocked calls are awaited again. */
  #onActivity(): void {
    this.#silentTicks = 0;
    this.#endTick?.();
    this.#host.wake();
  }
}

/** An ORM takes classes as arguments, and looks them up by identity. */
export function isCallback(value: unknown): value is Method {
  return typeof value === 'function' && !/^class\b/.test(Function.prototype.toString.call(value));
}
