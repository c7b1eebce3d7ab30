/**
 * Custom Vitest matchers. A failure message gives the step, the steps that were allowed and the
 * differences, rather than a diff of objects. A check that cannot be performed fails, even under
 * `.not`.
 */
import { expect, type MatcherState } from 'vitest';
import type { AnyBinding, AnyRunningBinding } from '../binding/loadBinding.ts';
import { checkLinearizable } from '../history/linearizability.ts';
import type { Model as HistoryModel } from '../history/model.ts';
import type { Operation } from '../history/operation.ts';
import { GraphSystem } from '../system/graphSystem.ts';
import { StepRefused, type StepOracle } from '../validate/createOracle.ts';
import { ConformanceError } from './conformanceError.ts';
import { historyModelOf, historyText } from './histories.ts';
import { modelGraph, type ModelGraph } from './modelGraph.ts';
import { assertPassed, failureText, replayHere, suiteSettings } from './replayTests.ts';
import { testFile } from './testFile.ts';
import { traceFailure, traceSteps } from './traceSteps.ts';

/** Options for the `toConform` matcher. */
export interface ConformOptions {
  /** A model configuration (.cfg), relative to the test file. Default: the binding's model. */
  readonly model?: string;
  /** See {@link SuiteOptions.mode}. */
  readonly mode?: 'edges' | 'tours';
  /** Random seed for tours. */
  readonly seed?: number;
}

interface Answer {
  readonly pass: boolean;
  readonly message: () => string;
}

type Any = AnyBinding | AnyRunningBinding;

/**
 * The time budget for random walks. A matcher runs inside the user's test, whose default timeout is
 * five seconds.
 */
const matcherWalksMs = 3_000;
const matcherMsDefault = 120_000;

const answer = (failure: string | undefined, passed: string): Answer => ({
  pass: failure === undefined,
  message: () => failure ?? passed,
});

async function toConform(
  this: MatcherState,
  received: unknown,
  { model, ...options }: ConformOptions = {},
): Promise<Answer> {
  const binding = asBinding(received, 'toConform');
  const { graph, facts, files, name, missing } = await explored(binding, model);
  if (facts === undefined) throw new ConformanceError(`${name}: ${missing ?? 'not explored'}`);
  if (graph === undefined)
    throw new ConformanceError(facts.message ?? `TLC reports ${facts.verdict} for ${name}`);
  const settings = suiteSettings({ binding, options, timeoutMs: matcherWalksMs });
  // A timeout of 0 means no limit. Under `.not`, the failure is not shown, so the spec is not
  // needed to find its false guard.
  const timeoutMs = this.task?.timeout === 0 ? Infinity : (this.task?.timeout ?? matcherMsDefault);
  const suite = { binding, timeoutMs, files: this.isNot ? undefined : files };
  const run = await replayHere({ graph, facts }, suite, { settings });
  if (run.failures.every(({ failure }) => failure.kind === 'empty')) assertPassed(run);
  const passed = `${binding.name} conforms to ${name}, and should not`;
  return answer(run.verdict === 'ok' ? undefined : failureText(run), passed);
}

async function toBeBehaviorOf(
  received: unknown,
  given: unknown,
  options: { readonly model?: string } = {},
): Promise<Answer> {
  const binding = asBinding(given, 'toBeBehaviorOf');
  const { graph, facts, files, name, missing } = await explored(binding, options.model);
  if (graph === undefined || facts === undefined) {
    throw new ConformanceError(missing ?? facts?.message ?? `${name} could not be explored`);
  }
  const system = new GraphSystem(graph, facts.parameterNames);
  const steps = traceSteps(received, system);
  const passed = `the trace of ${steps.length} steps is a behaviour of ${name}, and should not be`;
  return answer(await traceFailure(steps, system, { binding, files }), passed);
}

function toBeLinearizable(received: unknown, model: string | HistoryModel = 'kv'): Answer {
  if (!Array.isArray(received)) {
    throw new ConformanceError('expected a history: an array of operations (bisim/history)');
  }
  const history = received as readonly Operation[];
  if (history.length === 0)
    throw new ConformanceError('the history has no operations: nothing was checked');
  const result = checkLinearizable(history, historyModelOf(model));
  if (result.verdict === 'unknown') throw new ConformanceError(historyText(result));
  const passed = `the history of ${history.length} operations is linearizable, and should not be`;
  return answer(result.verdict === 'ok' ? undefined : historyText(result), passed);
}

function toBeStepOf(received: unknown, oracle: StepOracle<unknown>, action?: string): Answer {
  if (!Array.isArray(received) || received.length !== 2)
    throw new ConformanceError('expected a step: [before, after]');
  if (typeof (oracle as Partial<StepOracle<unknown>> | undefined)?.step !== 'function')
    throw new ConformanceError('toBeStepOf needs the result of createOracle');
  try {
    const taken = oracle.step(received[0], received[1], action).action;
    const passed = `the step is ${taken}, and should not be`;
    const other = `the step is ${taken}, not ${action}`;
    return answer(action === undefined || taken === action ? undefined : other, passed);
  } catch (error) {
    if (error instanceof StepRefused) return answer(error.message, '');
    throw error;
  }
}

function explored(binding: Any, model: string | undefined): Promise<ModelGraph> {
  return modelGraph({ binding, from: testFile(), ...(model !== undefined && { model }) });
}

function asBinding(value: unknown, matcher: string): Any {
  const { spec, actions } = (value ?? {}) as Partial<Any>;
  if (typeof spec === 'string' && typeof actions === 'object') return value as Any;
  throw new ConformanceError(
    `${matcher} needs the result of defineBinding or defineRunningBinding`,
  );
}

/**
 * Registers `toConform`, `toBeBehaviorOf`, `toBeLinearizable` and `toBeStepOf` with vitest.
 * Importing `bisim/vitest` does this automatically.
 */
export function registerMatchers(): void {
  expect.extend({
    toConform: awaited('toConform', toConform),
    toBeBehaviorOf: awaited('toBeBehaviorOf', toBeBehaviorOf),
    toBeLinearizable,
    toBeStepOf,
  });
}

function atEnd({ task }: MatcherState, check: () => void): void {
  // Vitest cannot tell which of several concurrent tests called `expect`.
  if (task === undefined || task.concurrent === true) return;
  try {
    task.context.onTestFinished(() => {
      if (task.result?.state === 'pass') check();
    });
  } catch {
    // The matcher was called inside an `onTestFinished` hook, where Vitest does not accept further
    // hooks.
  }
}

/**
 * Wraps an asynchronous matcher so that a test fails if it ends before the matcher does. Otherwise,
 * a missing `await` would make anything pass.
 */
export function awaited<A extends unknown[], R>(
  name: string,
  matcher: (this: MatcherState, ...args: A) => Promise<R>,
): (this: MatcherState, ...args: A) => Promise<R> {
  return function (...args) {
    let isAnswered = false;
    atEnd(this, () => {
      if (!isAnswered)
        throw new ConformanceError(`the test ended before ${name} completed: await it`);
    });
    return matcher.apply(this, args).finally(() => (isAnswered = true));
  };
}
