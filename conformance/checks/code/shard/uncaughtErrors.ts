/**
 * Locates the uncaught exceptions and unhandled rejections of the code under test. They arrive
 * outside any call, so the replay is repeated with the path (`Origin`) of every instance tracked.
 */
import { performance } from 'node:perf_hooks';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { InjectedFault } from '../../../base/runtime/controller.ts';
import type { RunCase } from '../triage/failingCase.ts';
import { errorOf } from '../../../results/errorOf.ts';
import type { ReplayFailure, FailureOf } from '../../../results/replay/failure.ts';
import type { ThrownError } from '../../../results/thrownError.ts';
import {
  runAsOrigin,
  currentOrigin,
  withOriginTracking,
  type Origin,
} from '../drivers/running/origins.ts';
import { Session } from '../drivers/running/session.ts';

/** The number of distinct errors that are reported. */
const uncaughtErrorsMax = 3;
/** How long to wait for an error that a timer raises after its path has ended. */
const lateErrorWaitMs = 2_000;

interface LocatedError {
  /** Call this only after the path has ended, so that it includes the step that was in progress. */
  readonly failure: () => ReplayFailure;
  readonly origin: Origin;
  /** The time from the end of the path to the error. */
  readonly delayMs: number;
}

export interface LocateOptions {
  /** Repeats the replay, until `signal` aborts. */
  readonly rerun: (signal: AbortSignal) => Promise<unknown>;
  /** Shrinks a failure. `detectError` turns a case runner into one that detects this error. */
  readonly shrink: (
    failure: ReplayFailure,
    detectError: (run: RunCase) => RunCase,
  ) => Promise<ReplayFailure>;
  readonly signal: AbortSignal;
}

export class UncaughtErrors {
  /** The first few distinct errors, by message. */
  readonly #errors = new Map<string, ThrownError>();
  readonly #reported = new Set<string>();
  #onLocated: ((message: string, located: LocatedError) => void) | undefined;

  readonly addException = (thrown: unknown): void => this.#add(thrown, errorOf(thrown));

  readonly addRejection = (reason: unknown): void =>
    this.#add(reason, { ...errorOf(reason), isRejection: true });

  #add(thrown: unknown, error: ThrownError): void {
    // Code that leaves a failed store call unhandled ends its process, which is just a crash.
    if (thrown instanceof InjectedFault) return;
    const { message } = error;
    if (this.#errors.size < uncaughtErrorsMax && !this.#errors.has(message))
      this.#errors.set(message, error);
    const origin = currentOrigin();
    const session = origin?.session;
    if (origin === undefined || session === undefined) return;
    const failure = (): ReplayFailure =>
      origin.describe?.(rejectionOf(error)) ??
      Session.failure(session.driver, session, rejectionOf(error));
    const delayMs = performance.now() - (origin.endedAt ?? Infinity);
    this.#onLocated?.(message, { failure, origin, delayMs: Math.max(0, delayMs) });
  }

  /** Repeats the replay, and returns a failure with a path for each error that recurs. */
  async locate({ rerun, shrink, signal }: LocateOptions): Promise<ReplayFailure[]> {
    // Node reports unhandled rejections only once the microtask queue is empty.
    await setImmediate();
    if (this.#errors.size === 0 || signal.aborted) return [];
    return withOriginTracking(async () => {
      const unlocatedMessages = new Set(this.#errors.keys());
      const locatedByMessage = new Map<string, LocatedError>();
      const allLocated = new AbortController();
      this.#onLocated = (message, located) => {
        if (!unlocatedMessages.delete(message)) return;
        locatedByMessage.set(message, located);
        if (unlocatedMessages.size > 0) return;
        // Stopping at once would drop the step that raised the error.
        if (located.origin.endedAt === undefined) located.origin.onEnded = () => allLocated.abort();
        else allLocated.abort();
      };
      const stopSignal = AbortSignal.any([signal, allLocated.signal]);
      await rerun(stopSignal);
      await wait(lateErrorWaitMs, stopSignal);
      const failures: ReplayFailure[] = [];
      for (const [message, { failure, delayMs }] of locatedByMessage) {
        this.#reported.add(message);
        failures.push(await shrink(failure(), (run) => this.#detectError(run, message, delayMs)));
      }
      return failures;
    });
  }

  /** Hands over the errors of a run that has ended, so that they count for that run alone. */
  async takeUnlocatedFailures(): Promise<ReplayFailure[]> {
    await setImmediate();
    const failures = this.unlocatedFailures();
    for (const message of this.#errors.keys()) this.#reported.add(message);
    return failures;
  }

  /** Failures, without a path, for the errors that have not been reported. */
  unlocatedFailures(): ReplayFailure[] {
    const remaining = [...this.#errors].filter(([message]) => !this.#reported.has(message));
    return remaining.map(([, error]) => ({ ...rejectionOf(error), differences: [] }));
  }

  #detectError(run: RunCase, message: string, delayMs: number): RunCase {
    return async (failing) => {
      const origin: Origin = {};
      const errorSeen = new AbortController();
      let failure: LocatedError['failure'] | undefined;
      this.#onLocated = (otherMessage, located) => {
        if (otherMessage !== message || located.origin !== origin) return;
        failure ??= located.failure;
        errorSeen.abort();
      };
      await runAsOrigin(() => run(failing), origin);
      await wait(Math.min(lateErrorWaitMs, 2 * delayMs + 20), errorSeen.signal);
      return failure?.();
    };
  }
}

function wait(ms: number, signal: AbortSignal): Promise<void> {
  return setTimeout(ms, undefined, { signal }).catch(() => undefined);
}

function rejectionOf(error: ThrownError): Pick<FailureOf<'threw'>, 'kind' | 'summary' | 'error'> {
  const event = error.isRejection
    ? 'the code left a rejected promise unhandled'
    : 'uncaught exception in the code under test';
  return { kind: 'threw', summary: `${event}: ${error.message}`, error };
}
