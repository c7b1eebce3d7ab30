/**
 * Enforces the time limit on calls to asynchronous code under test. A call that does not settle in
 * time is rejected with `NoAnswer`, and its late result is ignored.
 *
 * A single timer counts ticks for all pending calls. A timer per call would cost more than the call
 * itself. Counting ticks also means that a descheduled process sees few of them, so its code is not
 * blamed for the delay.
 */
// Imported instead of using the globals, which the code under test may replace with fake timers.
import { clearInterval, setInterval } from 'node:timers';

export type Awaitable<T> = T | PromiseLike<T>;

export const defaultStepMs = 5_000;
const ticksPerTimeLimit = 10;

/** A call to the code under test timed out. */
export class NoAnswer extends Error {
  /** The function of the binding that was running. */
  readonly during: BindingPhase;

  constructor(during: BindingPhase, ms: number) {
    const advice =
      during === 'start' ? `; raise \`stepMs\` in the binding, or ${sharedStoreAdvice}` : '';
    super(`${during} timed out after ${ms} ms${advice}`);
    this.name = 'NoAnswer';
    this.during = during;
  }
}

/** The run ended while a call to the code under test was pending. */
export class RunEnded extends Error {
  override readonly name = 'RunEnded';
}

interface CallOptions {
  readonly isExempt?: () => boolean;
  readonly toError?: (error: unknown) => Error;
}

interface PendingCall {
  /** Its place among the pending calls, or -1 once it has ended. */
  index: number;
  startTick: number;
  readonly isExempt: (() => boolean) | undefined;
  readonly during: BindingPhase;
  readonly reject: (reason: Error) => void;
}

export class CallTimeLimit {
  /** In no order. A set would hash each new entry, which costs more than most calls. */
  readonly #pending: PendingCall[] = [];
  #timer: NodeJS.Timeout | undefined;
  #tick = 0;
  #hasEnded = false;
  readonly #ms: number;
  readonly #signal: AbortSignal | undefined;

  /** `signal` ends the run. */
  constructor(ms: number = defaultStepMs, signal?: AbortSignal) {
    this.#ms = ms;
    this.#signal = signal;
  }

  /**
   * Applies the time limit to a call's result. A result that is not a promise is returned as is.
   * The limit restarts whenever `isExempt` holds. `toError` converts the code's own rejection.
   */
  enforce<T>(
    during: BindingPhase,
    result: Awaitable<T>,
    { isExempt, toError }: CallOptions = {},
  ): Awaitable<T> {
    if (!isPromise(result)) return result;
    if ((this.#hasEnded || this.#signal?.aborted === true) && during !== 'stop')
      return rejectAsEnded(result);
    return new Promise<T>((resolve, reject) => {
      const index = this.#pending.length;
      const entry: PendingCall = { index, startTick: this.#tick, isExempt, during, reject };
      this.#pending.push(entry);
      if (this.#timer === undefined) this.#signal?.addEventListener('abort', this.end);
      this.#timer ??= setInterval(() => this.#onTick(), Math.max(1, this.#ms / ticksPerTimeLimit));
      if (index === 0) this.#timer.ref();
      result.then(
        (value) => {
          if (this.#removePending(entry)) resolve(value);
        },
        (error: unknown) => {
          if (this.#removePending(entry)) reject(toError ? toError(error) : error);
        },
      );
    });
  }

  /** Rejects all pending and future calls, except those to `stop`, which keep their time limit. */
  readonly end = (): void => {
    this.#hasEnded = true;
    for (const entry of [...this.#pending]) {
      if (entry.during === 'stop') continue;
      this.#removePending(entry);
      entry.reject(new RunEnded('the run has ended'));
    }
    if (this.#pending.length === 0) this.#stopTimer();
  };

  /** Removes a call that has settled. Returns false if it was already rejected. */
  #removePending(entry: PendingCall): boolean {
    if (entry.index === -1) return false;
    const last = this.#pending.pop()!;
    if (last !== entry) this.#pending[(last.index = entry.index)] = last;
    entry.index = -1;
    // The next tick may be days away, and must not keep the process alive.
    if (this.#pending.length === 0) this.#timer?.unref();
    return true;
  }

  #onTick(): void {
    this.#tick += 1;
    for (const entry of [...this.#pending]) {
      if (entry.isExempt?.() === true) entry.startTick = this.#tick;
      if (this.#tick - entry.startTick <= ticksPerTimeLimit) continue;
      this.#removePending(entry);
      entry.reject(new NoAnswer(entry.during, this.#ms));
    }
    if (this.#pending.length === 0) this.#stopTimer();
  }

  #stopTimer(): void {
    this.#signal?.removeEventListener('abort', this.end);
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}

function rejectAsEnded<T>(result: PromiseLike<T>): Promise<T> {
  result.then(undefined, () => undefined);
  return Promise.reject(new RunEnded('the run has ended'));
}

export function isPromise<T>(value: Awaitable<T>): value is PromiseLike<T> {
  if ((typeof value !== 'object' && typeof value !== 'function') || value === null) return false;
  return typeof (value as { then?: unknown }).then === 'function';
}

/** The function of a binding that was running. */
export type BindingPhase =
  | 'init'
  | 'decode'
  | 'view'
  | 'choices'
  | 'action'
  | 'history'
  | 'key'
  | 'start'
  | 'observe'
  | 'stop';

export const sharedStoreAdvice = 'create the store once, outside `start`, and only reset it there';
