// Compares the code under test with the model at each node of the explorer's tree of visited paths.
// The code is called once per node, and never concurrently. A `Pattern` is a partly known step,
// which is matched against the spec's steps.

import { ValueIds } from '../../../tla/engine/entry/values.ts';
import { forbiddenStep, missingStep } from '../../../checks/code/drivers/compare.ts';
import { extraInitialState, missingInitialState } from '../../../results/replay/failure.ts';
import { ValueTable } from '../../../tla/value/table.ts';
import { messageOf, type StateText } from '../api.ts';
import {
  type CandidateCall,
  type CodeResult,
  type CodeUnderTest,
  stepsAfter,
} from './codeUnderTest.ts';
import { stepOutsideSpec, patternOf, type MatchedStep, type Pattern } from './matchPath.ts';
import type { AllowedSteps } from './allowedSteps.ts';
import { isSameValue, type State, type Model } from './model.ts';
import type { Differences, Presenter } from './presenter.ts';
import { treeKey, type TreeNode } from './tree.ts';

export interface ComparisonResult {
  readonly code: CodeResult;
  /** The differences between the code's state and the model's. */
  readonly differences?: Differences | undefined;
  /** At a step that the spec rejects: the model's nearest result, or its state before the step. */
  readonly modelState?: State;
  /** The description of the mismatch, in the words that `bisim replay` would use. */
  readonly diagnosis?: string | undefined;
}

const initialStatesMax = 1_000;

export class Comparison {
  readonly #results = new Map<TreeNode, ComparisonResult>();
  readonly #forbiddenSteps = new Map<TreeNode, readonly MatchedStep[]>();
  #queue: Promise<unknown> = Promise.resolve();
  readonly #code: CodeUnderTest;
  readonly #model: Model;
  readonly #presenter: Presenter;
  readonly #allowedSteps: AllowedSteps;

  constructor(code: CodeUnderTest, model: Model, presenter: Presenter, allowedSteps: AllowedSteps) {
    this.#code = code;
    this.#model = model;
    this.#presenter = presenter;
    this.#allowedSteps = allowedSteps;
  }

  compareAt(node: TreeNode): Promise<ComparisonResult> {
    return this.#enqueue(async () => {
      for (const each of stepsAfter((compareAt) => this.#results.has(compareAt), node))
        this.#results.set(each, await this.#compare(each));
      return this.#results.get(node)!;
    });
  }

  /**
   * Returns the steps that only the code takes. They are not searched for once the code differs
   * from the model, because they would add no information.
   */
  async forbiddenSteps(
    node: TreeNode,
    calls: readonly CandidateCall[],
  ): Promise<readonly MatchedStep[]> {
    const { code, differences } = await this.compareAt(node);
    if (code.error !== undefined || differences !== undefined) return [];
    return this.#enqueue(async () => {
      if (!this.#forbiddenSteps.has(node))
        this.#forbiddenSteps.set(node, await this.#findForbidden(node, calls));
      return this.#forbiddenSteps.get(node)!;
    });
  }

  async #findForbidden(node: TreeNode, calls: readonly CandidateCall[]): Promise<MatchedStep[]> {
    const forbidden = new Map<string, MatchedStep>();
    for (const codeStep of (await this.#code.tryCalls?.(node, this.#callsForBinding(calls))) ??
      []) {
      const pattern = patternOf(this.#presenter, codeStep);
      if (codeStep.error === undefined && !this.#forbids(node, pattern)) continue;
      const problem = codeStep.error ?? this.#diagnosis('forbidden', node, pattern);
      const step = stepOutsideSpec(node.step.state, pattern, problem);
      forbidden.set(treeKey(step), step);
    }
    return [...forbidden.values()];
  }

  /** The distinct calls, with only the arguments that a binding receives. */
  #callsForBinding(calls: readonly CandidateCall[]): CandidateCall[] {
    const withoutArgs = this.#model.actions.map(({ name }): CandidateCall => ({
      action: name,
      args: [],
    }));
    const distinct = new Map<string, CandidateCall>();
    for (const { action, args, isEnabled = false } of [...calls, ...withoutArgs]) {
      const names = this.#model.data.parameterNames[action];
      if (names === undefined) continue;
      const call = { action, args: args.filter(({ name }) => names.includes(name)) };
      const key = JSON.stringify(call);
      if (call.args.length === names.length && !distinct.get(key)?.isEnabled)
        distinct.set(key, { ...call, isEnabled });
    }
    return [...distinct.values()];
  }

  async #compare(node: TreeNode): Promise<ComparisonResult> {
    try {
      const { actualAction, initial = [], ...code } = await this.#code.runTo(node);
      const { parent, step } = node;
      const { state } = code;
      if (state === undefined) return { code };
      const call = this.#allowedSteps.callOf(step);
      const action = parent && (actualAction || step.action);
      const codeStep = { ...call, action, state: this.#presenter.parseState(state) };
      const modelState = this.#referenceState(node, codeStep, state);
      const differences = this.#presenter.differences(state, modelState ?? step.state);
      const comparison = { code, differences, ...(modelState && { modelState }) };
      if (this.#allowedSteps.allowsDivergence(node, actualAction, codeStep.state)) {
        const divergence = actualAction === false ? 'refuses this step' : 'takes another step';
        return { code: { state, note: `the code ${divergence}, which the spec allows` } };
      }
      if (actualAction === false) {
        if (modelState && this.#forbids(parent, call))
          return { code: { state, note: 'the code refuses this step too' }, modelState };
        return { ...comparison, code: { state, error: this.#diagnosis('refused', parent, call) } };
      }
      const tookAnotherAction = actualAction !== undefined;
      if ((tookAnotherAction || modelState) && this.#forbids(parent, codeStep))
        return { ...comparison, diagnosis: this.#diagnosis('forbidden', parent, codeStep) };
      if (tookAnotherAction && !step.problem)
        return { ...comparison, diagnosis: this.#diagnosis('missing', parent, call) };
      if (initial.length <= initialStatesMax)
        return {
          ...comparison,
          diagnosis: step.problem ? undefined : this.#describeExtraInitialState(initial),
        };
      const note = 'the code has too many initial states to check here; bisim replay checks them';
      return { ...comparison, code: { state, note } };
    } catch (error) {
      return { code: { error: messageOf(error) } };
    }
  }

  /** Whether the spec forbids the step. False if a limit or an error prevents a decision. */
  #forbids(from: TreeNode | undefined, pattern: Pattern): boolean {
    const { steps, incompleteReason } = this.#allowedSteps.stepsMatching(from, pattern);
    return steps.length === 0 && incompleteReason === undefined;
  }

  /**
   * Describes, as `bisim replay` does, a step that only the code takes (`forbidden`), a step of the
   * spec that the code lacks (`missing`), or a call that the code wrongly refuses (`refused`).
   */
  #diagnosis(
    kind: 'forbidden' | 'missing' | 'refused',
    from: TreeNode | undefined,
    step: Pattern,
  ): string {
    if (from === undefined) return kind === 'forbidden' ? extraInitialState : missingInitialState;
    const values = new ValueTable();
    const ids = new ValueIds(values);
    const args = step.args.map(({ value }) => values.value(ids.idOf(value)));
    const label = { action: step.action!, args };
    const row = Int32Array.from(step.state, (value) =>
      value === undefined ? -1 : ids.idOf(value),
    );
    if (kind !== 'forbidden')
      return missingStep({ values }, label, kind === 'missing' ? [row] : []).summary;
    const isEnabled = !this.#forbids(from, { ...step, state: [] });
    const isStateUnchanged =
      this.#code.running !== undefined &&
      step.state.every(
        (value, i) => value === undefined || isSameValue(value, from.step.state[i]!),
      );
    return forbiddenStep({ values }, label, {
      choice: undefined,
      row,
      isEnabled,
      isStateUnchanged,
    }).summary;
  }

  #describeExtraInitialState(states: readonly StateText[]): string | undefined {
    const extra = states.find((state) =>
      this.#forbids(undefined, patternOf(this.#presenter, { state })),
    );
    const values = Object.entries(extra ?? {}).map(([name, value]) => `${name} = ${value}`);
    return extra && `${extraInitialState}: ${values.join(', ')}`;
  }

  /**
   * Returns the model state with which to compare the code at a step that the spec rejects. The
   * step's own state is not a model state, so this is the model's nearest result, or else its state
   * before the step. Returns undefined for any other step.
   */
  #referenceState(
    { parent, step, label }: TreeNode,
    codeStep: Pattern,
    state: StateText,
  ): State | undefined {
    if (!step.problem || (label && !parent)) return undefined;
    const exact = this.#allowedSteps.stepsMatching(parent, codeStep);
    if (exact.incompleteReason !== undefined) return undefined;
    const { steps } =
      exact.steps.length > 0
        ? exact
        : this.#allowedSteps.stepsMatching(parent, this.#allowedSteps.callOf(step));
    const distance = (each: MatchedStep): number =>
      this.#presenter.differences(state, each.state)?.parts.length ?? 0;
    return (steps.toSorted((a, b) => distance(a) - distance(b))[0] ?? parent?.step)?.state;
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => undefined);
    return result;
  }
}
