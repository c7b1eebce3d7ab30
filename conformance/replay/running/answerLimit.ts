/**
 * Enforces the time limit on calls to running code. A call that does not settle in time is rejected
 * with `NoAnswer`, and its late result is ignored.
 *
 * A single timer counts ticks for all pending calls. A timer per call would cost more than the call
 * itself. Counting ticks also means that a descheduled process sees few of them, so its code is not
 * blamed for the delay.
 */
// Not the globals, which the code under test may replace with fake timers.
import { clearInterval, setInterval } from 'node:timers';
import type { During } from '../actionInvoker.ts';

export type Awaitable<T> = T | PromiseLike<T>;

export const defaultStepMs = 5_000;
const ticksALimit = 10;

/** A call to the code under test timed out. */
export class NoAnswer extends Error {
  readonly during: During;

  constructor(during: During, ms: number) {
    super(`${during} timed out after ${ms} ms`);
    this.name = 'NoAnswer';
    this.during = during;
  }
}

/** The run ended while a call to the code under test was pending. */
export class RunEnded extends Error {
  override readonly name = 'RunEnded';
}

interface Waiting {
  readonly since: number;
  readonly during: During;
  readonly reject: (reason: Error) => void;
}

export class AnswerLimit {
  private readonly waiting = new Set<Waiting>();
  private timer: NodeJS.Timeout | undefined;
  private tick = 0;
  private ended = false;

  /** `signal` ends the run. */
  constructor(
    private readonly ms: number = defaultStepMs,
    private readonly signal?: AbortSignal,
  ) {}

  /**
   * Applies the time limit to a call's result. A result that is not a promise is returned as is.
   */
  within<T>(during: During, answer: Awaitable<T>): Awaitable<T> {
    if (!isPromise(answer)) return answer;
    if ((this.ended || this.signal?.aborted === true) && during !== 'stop') return refuse(answer);
    return new Promise<T>((resolve, reject) => {
      const entry: Waiting = { since: this.tick, during, reject };
      this.waiting.add(entry);
      if (this.timer === undefined) this.signal?.addEventListener('abort', this.end);
      this.timer ??= setInterval(() => this.ticked(), Math.max(1, this.ms / ticksALimit));
      this.timer.ref();
      answer.then(
        (value) => {
          if (this.answered(entry)) resolve(value);
        },
        (error: unknown) => {
          if (this.answered(entry)) reject(error);
        },
      );
    });
  }

  /** Rejects all pending and future calls, except those to `stop`, which keep their time limit. */
  readonly end = (): void => {
    this.ended = true;
    for (const entry of this.waiting) {
      if (entry.during === 'stop') continue;
      this.waiting.delete(entry);
      entry.reject(new RunEnded('the run has ended'));
    }
    if (this.waiting.size === 0) this.rest();
  };

  /** Removes a call that has settled. Returns false if it was already rejected. */
  private answered(entry: Waiting): boolean {
    const wasWaiting = this.waiting.delete(entry);
    // The next tick may be days away, and must not keep the process alive.
    if (this.waiting.size === 0) this.timer?.unref();
    return wasWaiting;
  }

  private ticked(): void {
    this.tick += 1;
    for (const entry of this.waiting) {
      if (this.tick - entry.since <= ticksALimit) continue;
      this.waiting.delete(entry);
      entry.reject(new NoAnswer(entry.during, this.ms));
    }
    if (this.waiting.size === 0) this.rest();
  }

  private rest(): void {
    this.signal?.removeEventListener('abort', this.end);
    clearInterval(this.timer);
    this.timer = undefined;
  }
}

function refuse<T>(answer: PromiseLike<T>): Promise<T> {
  answer.then(undefined, () => undefined);
  return Promise.reject(new RunEnded('the run has ended'));
}

export function isPromise<T>(value: Awaitable<T>): value is PromiseLike<T> {
  if ((typeof value !== 'object' && typeof value !== 'function') || value === null) return false;
  return typeof (value as { then?: unknown }).then === 'function';
}
