/**
 * The time limit of a call. A call that never answers is rejected with `NoAnswer`, and a late answer
 * is ignored.
 *
 * One timer counts ticks for all open calls. A timer per call would cost more than the call, and a
 * process that was descheduled sees few ticks, so its code is not blamed.
 */
// Not the globals, which a subject may replace with fake timers.
import { clearInterval, setInterval } from 'node:timers';
import type { During } from '../actionInvoker.ts';

export type Awaitable<T> = T | PromiseLike<T>;

export const defaultStepMs = 5_000;
const ticksALimit = 10;

/** A subject gave no answer in time. */
export class NoAnswer extends Error {
  readonly during: During;

  constructor(during: During, ms: number) {
    super(`${during} timed out after ${ms} ms`);
    this.name = 'NoAnswer';
    this.during = during;
  }
}

/** The run was ended while a subject was being waited for. */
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

  /** The answer, at once where it is no promise; rejects by NoAnswer where none comes in time. */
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

  /** Gives up all waiting, now and later: the run is over. Subjects still get their time to stop. */
  readonly end = (): void => {
    this.ended = true;
    for (const entry of this.waiting) {
      if (entry.during === 'stop') continue;
      this.waiting.delete(entry);
      entry.reject(new RunEnded('the run has ended'));
    }
    if (this.waiting.size === 0) this.rest();
  };

  /** False if the answer came too late. */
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
