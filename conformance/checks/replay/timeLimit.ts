/**
 * Enforces the time limit of a replay. The run is asked to stop at its limit, and is stopped by
 * force `graceMs` later. Code that blocks its thread cannot report anything, so two integers in
 * shared memory (the "cells") record its "activity": which function of the binding the thread
 * entered last, and how many calls it has made.
 *
 * A mismatch that replay has found is reported even if the code then hangs or exhausts its thread's
 * memory, or the run is stopped. Its path may then not have been shrunk.
 */
import { declarationOf, withDeclaration } from '../../project/binding/declaration.ts';
import { withLoadOf } from '../../base/userCode/loadModule.ts';
import {
  runWithin,
  TimeLimitError,
  timerMsMax,
  withWatchdog,
} from '../../base/userCode/watchdog.ts';
import type { CodeBinding } from './driver.ts';

/**
 * The time that the code under test gets to shut down after the limit, before it is stopped by
 * force.
 */
export const graceMs = 1_500;

export const timeoutReason = (timeoutMs: number): string =>
  `the time limit of ${timeoutMs / 1000} s was exceeded`;

export const blockedReason = (timeoutMs: number, activity: string): string =>
  `${timeoutReason(timeoutMs)}, and the code was still blocking its thread when the run was stopped (${activity})`;

/**
 * Stops code that blocks the calling thread, with a `TimeLimitError` that names the blocked
 * function. A guard costs far more than a step, so it is meant for whole runs. Without a limit it
 * does nothing.
 */
export class ThreadGuard<B extends CodeBinding> {
  /** The binding that the guarded work must call. */
  readonly binding: B;
  readonly #cells: Int32Array | undefined;

  constructor(
    binding: B,
    private readonly timeoutMs = Infinity,
  ) {
    this.#cells = timeoutMs === Infinity ? undefined : activityCells();
    this.binding = this.#cells === undefined ? binding : withActivity(binding, this.#cells);
  }

  runSync<T>(work: () => T): T {
    if (this.#cells === undefined) return work();
    const timeout = Math.min(Math.ceil(this.timeoutMs) + graceMs, timerMsMax);
    return runWithin(timeout, work, () => this.#blockedError());
  }

  /** `remainingMs` is the part of the limit that is still unused. */
  async run<T>(work: () => Promise<T>, remainingMs = this.timeoutMs): Promise<T> {
    const activity = this.#cells;
    if (activity === undefined) return work();
    const watchdogOptions = {
      timeoutMs: remainingMs + graceMs,
      activities: activitiesOf(this.binding),
      activity,
    };
    return withWatchdog(work, watchdogOptions).catch((error: unknown) => {
      throw error instanceof TimeLimitError ? this.#blockedError(error.interrupted) : error;
    });
  }

  /**
   * `interrupted` is the activity at the moment of an interruption. It takes precedence, because
   * the run then calls the binding's `stop`, which overwrites the cells.
   */
  #blockedError(interrupted?: string): TimeLimitError {
    const activity = interrupted ?? activitiesOf(this.binding)[this.#cells![0]!]!;
    return new TimeLimitError(blockedReason(this.timeoutMs, activity));
  }
}

type Callback = (a: unknown, b: unknown, c: unknown, d: unknown, e: unknown) => unknown;

const bindingHookNames = [
  'init',
  'decode',
  'view',
  'key',
  'history',
  'start',
  'observe',
  'stop',
  'close',
];

/** Allocates two shared integers: an index into `activitiesOf`, and the number of calls. */
export function activityCells(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
}

/**
 * Describes each value that the first cell can hold: one per function of the binding, and 0 for
 * none.
 */
export function activitiesOf({ actions, choices = {} }: CodeBinding): string[] {
  const choiceNames = Object.keys(choices).map((name) => `the choices of ${name}`);
  const names = [...Object.keys(actions), ...choiceNames, ...bindingHookNames];
  return ['before any action began', ...names.map((name) => `last started: ${name}`)];
}

/** A copy of the binding whose functions record their calls. */
export function withActivity<B extends CodeBinding>(binding: B, cells: Int32Array): B {
  let functionCount = 0;
  const wrapFunctions = (owner: object, names: readonly string[]): Record<string, Callback> => {
    const wrappers: Record<string, Callback> = {};
    // Actions that share a function are outcomes of one call, and must still share it.
    const wrapperByFunction = new Map<Callback, Callback>();
    for (const name of names) {
      const index = (functionCount += 1);
      const inner = (owner as Record<string, Callback | undefined>)[name];
      if (typeof inner !== 'function') continue;
      wrappers[name] =
        wrapperByFunction.get(inner) ??
        ((a, b, c, d, e) => {
          cells[0] = index;
          cells[1]! += 1;
          return inner.call(owner, a, b, c, d, e);
        });
      // An action's length shows whether it takes a choice.
      Object.defineProperty(wrappers[name], 'length', { value: inner.length });
      wrapperByFunction.set(inner, wrappers[name]);
      const declaration = declarationOf(inner);
      if (declaration === undefined) continue;
      const onStart = (): void => {
        cells[0] = index;
        cells[1]! += 1;
        declaration.onStart?.();
      };
      withDeclaration(wrappers[name], { ...declaration, onStart });
    }
    return wrappers;
  };
  const { actions, choices } = binding;
  const wrapped = {
    actions: { ...actions, ...wrapFunctions(actions, Object.keys(actions)) },
    ...(choices && { choices: { ...choices, ...wrapFunctions(choices, Object.keys(choices)) } }),
    ...wrapFunctions(binding, bindingHookNames),
  };
  // Keeps the prototype, because the binding may be an instance of the user's own class.
  const copy = Object.create(Object.getPrototypeOf(binding) as object) as B;
  return withLoadOf(binding, Object.assign(copy, binding, wrapped));
}
