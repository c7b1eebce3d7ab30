/**
 * Custom Vitest matchers. A failure message gives the step, the steps that were allowed and the
 * differences, rather than a diff of objects. A check that cannot be performed fails, even under
 * `.not`.
 */
import { expect, type MatcherState } from 'vitest';
import type { AnyBinding, AnyRunningBinding } from '../../project/binding/loadBinding.ts';
import { checkLinearizable } from '../../checks/linearize/linearizability.ts';
import type { Model as HistoryModel } from '../../checks/linearize/model.ts';
import type { Operation } from '../../project/binding/operation.ts';
import { withModelFindings } from '../../checks/replay/findings.ts';
import { GraphSystem } from '../../tla/transitions/graphSystem.ts';
import { type StepOracle } from '../../checks/validate/oracle.ts';
import { StepRefused } from '../library/createOracle.ts';
import { gap, type Findings } from '../../base/verdict/findings.ts';
import { assertConcluded, gapPolicyOf } from './conclusion.ts';
import { unknownOptionGaps } from '../../project/binding/fields.ts';
import { ConformanceError } from '../../base/errors/conformanceError.ts';
import { historyModelOf, historyText } from './histories.ts';
import { modelGraph, type ModelGraph } from './modelGraph.ts';
import { assertPassed, causesText, replayInThisThread, suiteSettings } from './replayTests.ts';
import { afterTestPasses, requireAwait } from './requireAwait.ts';
import { testFile } from './testFile.ts';
import { stepFindings, traceFailure, traceSteps } from './traceSteps.ts';
import { problemText } from '../../report/text/problemText.ts';

/** Options for the `toConform` matcher. */
export interface ConformOptions {
  /** A model configuration (.cfg), relative to the test file. Default: the binding's model. */
  readonly model?: string;
  /** See {@link SuiteOptions.mode}. */
  readonly mode?: 'edges' | 'tours';
  /** Random seed for tours. */
  readonly seed?: number;
}

interface MatcherResult {
  readonly pass: boolean;
  readonly message: () => string;
}

type BindingUnderTest = AnyBinding | AnyRunningBinding;

/**
 * The time budget for random walks. A matcher runs inside the user's test, whose default timeout is
 * five seconds.
 */
const matcherWalksMs = 3_000;
const defaultTimeoutMs = 120_000;

const matcherResult = (failure: string | undefined, negatedMessage: string): MatcherResult => ({
  pass: failure === undefined,
  message: () => failure ?? negatedMessage,
});

async function toConform(
  this: MatcherState,
  received: unknown,
  { model, ...options }: ConformOptions = {},
): Promise<MatcherResult> {
  const binding = asBinding(received, 'toConform');
  const from = testFile();
  const {
    graph,
    facts,
    files,
    name,
    findings: modelFindings,
    missing,
  } = await loadModelGraph(binding, model);
  const policy = await gapPolicyOf(from);
  if (facts === undefined) throw new ConformanceError(`${name}: ${missing ?? 'not explored'}`);
  if (graph === undefined)
    throw new ConformanceError(
      facts.failure ? problemText(facts.failure) : `TLC reports ${facts.verdict} for ${name}`,
    );
  const settings = suiteSettings({ binding, options, timeoutMs: matcherWalksMs });
  // A timeout of 0 means no limit. Under `.not`, the failure is not shown, so the spec is not
  // needed to find its false guard.
  const timeoutMs = this.task?.timeout === 0 ? Infinity : (this.task?.timeout ?? defaultTimeoutMs);
  const suite = { binding, timeoutMs, files: this.isNot ? undefined : files };
  const run = await replayInThisThread({ graph, facts }, suite, { settings });
  if (run.failures.every(({ kind }) => kind === 'empty')) assertPassed(run);
  if (run.verdict === 'ok' && !this.isNot) {
    const { claims, gaps } = withModelFindings(run.findings, modelFindings);
    const unknownOptions = unknownOptionGaps('toConform', options, [
      'model',
      'mode',
      'seed',
      'steps',
    ]);
    const findings = { claims, gaps: [...gaps, ...unknownOptions] };
    assertConcluded(`${binding.name} on ${name}`, findings, policy);
  }
  const negatedMessage = `${binding.name} conforms to ${name}, and should not`;
  return matcherResult(run.verdict === 'ok' ? undefined : causesText(run), negatedMessage);
}

async function toBeBehaviorOf(
  this: MatcherState,
  received: unknown,
  bindingArgument: unknown,
  options: { readonly model?: string } = {},
): Promise<MatcherResult> {
  const binding = asBinding(bindingArgument, 'toBeBehaviorOf');
  const from = testFile();
  const { graph, facts, files, name, missing } = await loadModelGraph(binding, options.model);
  if (graph === undefined || facts === undefined) {
    const failure = facts?.failure && problemText(facts.failure);
    throw new ConformanceError(missing ?? failure ?? `${name} could not be explored`);
  }
  const system = new GraphSystem(graph, facts.parameterNames);
  const steps = traceSteps(received, system);
  const negatedMessage = `the trace of ${steps.length} steps is a behaviour of ${name}, and should not be`;
  const failure = await traceFailure(steps, system, { binding, files });
  if (failure === undefined && !this.isNot) {
    const { claims, gaps } = stepFindings(steps, name);
    const unknownOptions = unknownOptionGaps('toBeBehaviorOf', options, ['model']);
    const findings = { claims, gaps: [...gaps, ...unknownOptions] };
    assertConcluded(`a trace of ${name}`, findings, await gapPolicyOf(from));
  }
  return matcherResult(failure, negatedMessage);
}

function toBeLinearizable(
  this: MatcherState,
  received: unknown,
  model: string | HistoryModel = 'kv',
): MatcherResult {
  if (!Array.isArray(received)) {
    throw new ConformanceError('expected a history: an array of operations (bisim/history)');
  }
  const history = received as readonly Operation[];
  if (history.length === 0)
    throw new ConformanceError('the history has no operations: nothing was checked');
  const result = checkLinearizable(history, historyModelOf(model), { gaps: {} });
  if (result.verdict === 'unknown') throw new ConformanceError(historyText(result));
  if (result.verdict === 'ok' && result.gaps.length > 0 && !this.isNot)
    concludeAfterTest(this, `a history of ${history.length} operations`, result);
  const negatedMessage = `the history of ${history.length} operations is linearizable, and should not be`;
  return matcherResult(result.verdict === 'ok' ? undefined : historyText(result), negatedMessage);
}

/** For a synchronous matcher, which cannot wait for the project's policy to be read. */
function concludeAfterTest({ task }: MatcherState, title: string, findings: Findings): void {
  const from = testFile();
  const check = async (): Promise<void> =>
    void assertConcluded(title, findings, await gapPolicyOf(from));
  if (task === undefined || !afterTestPasses(check, task)) assertConcluded(title, findings, {});
}

/** A test may check many steps, and reports this gap once. */
const testsWithUnnamedAction = new WeakSet<object>();

function reportUnnamedAction(state: MatcherState, oracle: object, name: string): void {
  const test = state.task ?? oracle;
  if (testsWithUnnamedAction.has(test)) return;
  testsWithUnnamedAction.add(test);
  concludeAfterTest(state, 'toBeStepOf', {
    claims: [{ kind: 'action', name, subject: 'toBeStepOf', evidence: 1, scope: 'sampled' }],
    gaps: [gap('unnamed-action', `a step matched ${name}, but any other action would have passed`)],
  });
}

function toBeStepOf(
  this: MatcherState,
  received: unknown,
  oracle: StepOracle<unknown>,
  action?: string,
): MatcherResult {
  if (!Array.isArray(received) || received.length !== 2)
    throw new ConformanceError('expected a step: [before, after]');
  if (typeof (oracle as Partial<StepOracle<unknown>> | undefined)?.step !== 'function')
    throw new ConformanceError('toBeStepOf needs the result of createOracle');
  try {
    const matchedAction = oracle.step(received[0], received[1], action).action;
    if (action === undefined && !this.isNot) reportUnnamedAction(this, oracle, matchedAction);
    const negatedMessage = `the step is ${matchedAction}, and should not be`;
    const wrongActionMessage = `the step is ${matchedAction}, not ${action}`;
    return matcherResult(
      action === undefined || matchedAction === action ? undefined : wrongActionMessage,
      negatedMessage,
    );
  } catch (error) {
    if (error instanceof StepRefused) return matcherResult(error.message, '');
    throw error;
  }
}

function loadModelGraph(binding: BindingUnderTest, model: string | undefined): Promise<ModelGraph> {
  return modelGraph({ binding, from: testFile(), ...(model !== undefined && { model }) });
}

function asBinding(value: unknown, matcher: string): BindingUnderTest {
  const { spec, actions } = (value ?? {}) as Partial<BindingUnderTest>;
  if (typeof spec === 'string' && typeof actions === 'object') return value as BindingUnderTest;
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
    toConform(...args: Parameters<typeof toConform>) {
      return requireAwait(
        'toConform',
        toConform.apply(this, args),
        ({ pass }) => pass !== Boolean(this.isNot),
        this.task,
      );
    },
    toBeBehaviorOf(...args: Parameters<typeof toBeBehaviorOf>) {
      return requireAwait(
        'toBeBehaviorOf',
        toBeBehaviorOf.apply(this, args),
        ({ pass }) => pass !== Boolean(this.isNot),
        this.task,
      );
    },
    toBeLinearizable,
    toBeStepOf,
  });
}
