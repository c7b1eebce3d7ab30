/**
 * Uncaught exceptions and unhandled rejections of the code under test. They arrive outside any call,
 * so the replay is repeated with each subject tracked to find the steps that lead to them.
 */
import { performance } from 'node:perf_hooks';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { errorOf, type Failure } from '../failure.ts';
import { withText } from '../failureText.ts';
import { asOrigin, currentOrigin, type Origin, withOrigins } from '../running/origins.ts';
import { Session } from '../running/session.ts';
import type { RunCase } from '../failingCase.ts';
import type { ShardFailure } from './shard.ts';

const reportedMax = 3;
/** How long to wait for an error that a timer raises after its path has ended. */
const lingerMsMax = 2_000;

interface Located {
  /** To be called after the path has ended, so that it includes the step that was under way. */
  readonly failure: () => Failure;
  readonly origin: Origin;
  /** From the end of its path to the error. */
  readonly delayMs: number;
}

export interface Locating {
  /** Repeats the replay, until `signal` aborts. */
  readonly rerun: (signal: AbortSignal) => Promise<unknown>;
  /** Shrinks a failure. `watched` turns a case runner into one that detects this error. */
  readonly shrink: (failure: Failure, watched: (run: RunCase) => RunCase) => Promise<ShardFailure>;
  readonly signal: AbortSignal;
}

export class UncaughtErrors {
  /** The first few distinct errors, by message. */
  private readonly errors = new Map<string, unknown>();
  private readonly reported = new Set<string>();
  private onLocated: ((message: string, located: Located) => void) | undefined;

  readonly add = (thrown: unknown): void => {
    const { message } = errorOf(thrown);
    if (this.errors.size < reportedMax && !this.errors.has(message))
      this.errors.set(message, thrown);
    const origin = currentOrigin();
    const session = origin?.session;
    if (origin === undefined || session === undefined) return;
    const failure = (): Failure =>
      origin.describe?.(rejectionOf(thrown)) ??
      Session.failure(session.driver, session, rejectionOf(thrown));
    const delayMs = performance.now() - (origin.endedAt ?? Infinity);
    this.onLocated?.(message, { failure, origin, delayMs: Math.max(0, delayMs) });
  };

  /** Failures with the steps that lead to each error seen so far, where it can be reproduced. */
  async locate({ rerun, shrink, signal }: Locating): Promise<ShardFailure[]> {
    // Rejections are reported only once the microtask queue is empty.
    await setImmediate();
    if (this.errors.size === 0 || signal.aborted) return [];
    return withOrigins(async () => {
      const wanted = new Set(this.errors.keys());
      const found = new Map<string, Located>();
      const complete = new AbortController();
      this.onLocated = (message, located) => {
        if (!wanted.delete(message)) return;
        found.set(message, located);
        if (wanted.size > 0) return;
        // Stopping at once would drop the step that raised the error.
        if (located.origin.endedAt === undefined) located.origin.onEnded = () => complete.abort();
        else complete.abort();
      };
      const over = AbortSignal.any([signal, complete.signal]);
      await rerun(over);
      await wait(lingerMsMax, over);
      const failures: ShardFailure[] = [];
      for (const [message, { failure, delayMs }] of found) {
        this.reported.add(message);
        failures.push(await shrink(failure(), (run) => this.watched(run, message, delayMs)));
      }
      return failures;
    });
  }

  /** Failures, without a path, for the errors that `locate` has not reported. */
  unlocated(): ShardFailure[] {
    const left = [...this.errors].filter(([message]) => !this.reported.has(message));
    return left.map(([, thrown]) => ({
      failure: withText({ ...rejectionOf(thrown), differences: [] }),
    }));
  }

  private watched(run: RunCase, message: string, delayMs: number): RunCase {
    return async (failing) => {
      const origin: Origin = {};
      const seen = new AbortController();
      let failure: Located['failure'] | undefined;
      this.onLocated = (other, located) => {
        if (other !== message || located.origin !== origin) return;
        failure ??= located.failure;
        seen.abort();
      };
      await asOrigin(() => run(failing), origin);
      await wait(Math.min(lingerMsMax, 2 * delayMs + 20), seen.signal);
      return failure?.();
    };
  }
}

function wait(ms: number, signal: AbortSignal): Promise<void> {
  return setTimeout(ms, undefined, { signal }).catch(() => undefined);
}

function rejectionOf(thrown: unknown): Pick<Required<Failure>, 'kind' | 'summary' | 'error'> {
  const error = errorOf(thrown);
  const summary = `uncaught exception in the code under test: ${error.message}`;
  return { kind: 'threw', summary, error };
}
