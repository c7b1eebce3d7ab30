// Compares the code with the model along the tree, calling the code once per node and never concurrently.

import type { ShownStep } from '../../report/reportPage.ts';
import { messageOf } from '../api.ts';
import type { OfferedCall, CodeResult, CodeSide } from './codeSide.ts';
import { foreignStep, patternOf, type MatchedStep } from './matchPath.ts';
import type { AllowedSteps } from './allowedSteps.ts';
import type { State, Model } from './model.ts';
import type { Presenter } from './presenter.ts';
import { treeKey, type TreeNode } from './tree.ts';

export interface Compared {
  readonly code: CodeResult;
  readonly apart?: ShownStep['apart'];
  /** At a step that the spec rejects: the model's nearest result, or its state before the step. */
  readonly modelState?: State;
  readonly takesForbidden?: boolean;
}

const initialStatesMax = 1_000;

export class Comparison {
  readonly #results = new Map<TreeNode, Compared>();
  readonly #forbidden = new Map<TreeNode, readonly MatchedStep[]>();
  #queue: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly code: CodeSide,
    private readonly model: Model,
    private readonly presenter: Presenter,
    private readonly allowed: AllowedSteps,
  ) {}

  at(node: TreeNode): Promise<Compared> {
    return this.#inTurn(async () => {
      const missing: TreeNode[] = [];
      for (let at: TreeNode | undefined = node; at && !this.#results.has(at); at = at.parent)
        missing.push(at);
      for (const each of missing.reverse()) this.#results.set(each, await this.#compare(each));
      return this.#results.get(node)!;
    });
  }

  /** The steps that only the code takes. Once it differs from the model, these would say nothing new. */
  async forbiddenSteps(
    node: TreeNode,
    calls: readonly OfferedCall[],
  ): Promise<readonly MatchedStep[]> {
    const { code, apart } = await this.at(node);
    if (code.error !== undefined || apart !== undefined) return [];
    return this.#inTurn(async () => {
      if (!this.#forbidden.has(node))
        this.#forbidden.set(node, await this.#findForbidden(node, calls));
      return this.#forbidden.get(node)!;
    });
  }

  async #findForbidden(node: TreeNode, calls: readonly OfferedCall[]): Promise<MatchedStep[]> {
    const from = node.step.state;
    const forbidden = new Map<string, MatchedStep>();
    for (const taken of (await this.code.steps?.(node, this.#boundCalls(calls))) ?? []) {
      const pattern = patternOf(this.presenter, taken);
      const { steps, doubt } = this.allowed.matching(node, pattern);
      if (taken.error === undefined && (steps.length > 0 || doubt !== undefined)) continue;
      const step = foreignStep(
        from,
        pattern,
        taken.error ?? 'The code takes this step, but the spec does not allow it.',
      );
      forbidden.set(treeKey(step), step);
    }
    return [...forbidden.values()];
  }

  /** The distinct calls, with only the arguments that a binding receives. */
  #boundCalls(calls: readonly OfferedCall[]): OfferedCall[] {
    const bare = this.model.actions.map(({ name }): OfferedCall => ({ action: name, args: [] }));
    const distinct = new Map<string, OfferedCall>();
    for (const { action, args, isEnabled = false } of [...calls, ...bare]) {
      const names = this.model.data.parameterNames[action];
      if (names === undefined) continue;
      const call = { action, args: args.filter(({ name }) => names.includes(name)) };
      const key = JSON.stringify(call);
      if (call.args.length === names.length && !distinct.get(key)?.isEnabled)
        distinct.set(key, { ...call, isEnabled });
    }
    return [...distinct.values()];
  }

  async #compare(node: TreeNode): Promise<Compared> {
    try {
      const { instead, initial, ...code } = await this.code.at(node);
      const rejected = this.#compareRejected(node, code, instead);
      if (rejected !== undefined) return rejected;
      const note = node.parent ? undefined : this.#extraInitial(initial);
      const { state = {} } = code;
      if (
        instead !== undefined &&
        this.allowed.allowsLeaving(node, instead, this.presenter.parseState(state))
      ) {
        const what = instead === false ? 'refuses this step' : 'takes another step';
        return { code: { state, note: `the code ${what}, which the spec allows` } };
      }
      return {
        code: { ...code, ...(note && { note }) },
        apart: code.state && this.presenter.apart(code.state, node.step.state),
      };
    } catch (error) {
      return { code: { error: messageOf(error) } };
    }
  }

  #extraInitial(states: CodeResult['initial'] = []): string | undefined {
    if (states.length > initialStatesMax)
      return 'the code has too many initial states to check here; bisim replay checks them';
    const extra = states.find((state) => {
      const { steps, doubt } = this.allowed.matching(
        undefined,
        patternOf(this.presenter, { state }),
      );
      return steps.length === 0 && doubt === undefined;
    });
    if (extra === undefined) return undefined;
    const values = Object.entries(extra).map(([name, value]) => `${name} = ${value}`);
    return `the code has an initial state that the spec forbids: ${values.join(', ')}`;
  }

  /** The state of a rejected step is not the model's, so agreeing with it is the failure. */
  #compareRejected(
    { parent, step, label }: TreeNode,
    code: CodeResult,
    instead: CodeResult['instead'],
  ): Compared | undefined {
    const { state } = code;
    if (!step.problem || state === undefined || (label && !parent)) return undefined;
    const call = this.allowed.callOf(step);
    const exact = this.allowed.matching(parent, {
      ...call,
      state: this.presenter.parseState(state),
    });
    const { steps } = exact.steps.length > 0 ? exact : this.allowed.matching(parent, call);
    const distance = (each: MatchedStep): number =>
      this.presenter.apart(state, each.state)?.parts.length ?? 0;
    const modelState = (steps.toSorted((a, b) => distance(a) - distance(b))[0] ?? parent?.step)
      ?.state;
    if (modelState === undefined || exact.doubt !== undefined) return undefined;
    if (instead === false && steps.length === 0)
      return { code: { state, note: 'the code refuses this step too' }, modelState };
    const takesForbidden = instead !== false && exact.steps.length === 0;
    return { code, modelState, takesForbidden, apart: this.presenter.apart(state, modelState) };
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => undefined);
    return result;
  }
}
