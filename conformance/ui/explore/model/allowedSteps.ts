// Decides which steps the spec allows the code to take, by the same rules as replay. Running code
// (a live instance) may have hidden variables, which the binding does not observe. It then need not
// be in the path's own state: it may be in any state that the same calls reach and that has the
// same visible variables.

import {
  type CodeResult,
  type ModelSignature,
  type RunningTraits,
  stepsAfter,
} from './codeUnderTest.ts';
import type { PartialState, State, Model, ExplorerStep } from './model.ts';
import { matchingSteps, type Pattern } from './matchPath.ts';
import { resultHash } from './stepKey.ts';
import type { TreeNode } from './tree.ts';

const possibleStatesMax = 1_000;

export class AllowedSteps {
  readonly parameterNames: ModelSignature['parameterNames'];
  readonly #possibleStatesByNode = new Map<TreeNode, readonly State[]>();
  readonly #model: Model;
  readonly #running: RunningTraits | undefined;

  constructor(model: Model, running: RunningTraits | undefined) {
    this.#model = model;
    this.#running = running;
    this.parameterNames = (running ?? model.data).parameterNames;
  }

  /** Returns a pattern for the call that the code receives for a step, with any resulting state. */
  callOf({ action, args, picked }: ExplorerStep): Pattern {
    const names = this.#model.hasAction(action) ? (this.parameterNames[action!] ?? []) : [];
    const all = [...args, ...picked];
    return {
      action,
      args: names.flatMap((name) => all.find((each) => each.name === name) ?? []),
      state: this.#model.data.variables.map(() => undefined),
    };
  }

  /** Returns the steps that match the pattern, from every state in which the code may be. */
  stepsMatching(node: TreeNode | undefined, pattern: Pattern): ReturnType<typeof matchingSteps> {
    const all = this.#possibleStates(node).map((from) => matchingSteps(this.#model, from, pattern));
    return {
      steps: all.flatMap(({ steps }) => steps),
      incompleteReason: all.find(({ incompleteReason }) => incompleteReason)?.incompleteReason,
    };
  }

  /**
   * Whether the spec lets running code leave the path at this node, by refusing the step
   * (`actualAction` is false) or by taking another one.
   */
  allowsDivergence(
    { parent, step }: TreeNode,
    actualAction: CodeResult['actualAction'],
    state: PartialState,
  ): boolean {
    if (this.#running === undefined || actualAction === undefined || step.isOutsideSpec)
      return false;
    const call = this.callOf(step);
    const expected = actualAction === false ? call : this.#visiblePattern(step);
    const lacksStep = (from: State | undefined): boolean => {
      const { steps, incompleteReason } = matchingSteps(this.#model, from, expected);
      return steps.length === 0 && incompleteReason === undefined;
    };
    if (!this.#running.refines && !this.#possibleStates(parent).some(lacksStep)) return false;
    if (actualAction === false) return true;
    return (
      this.stepsMatching(parent, { ...call, action: parent && actualAction, state }).steps.length >
      0
    );
  }

  #visiblePattern(step: ExplorerStep): Pattern {
    const state = this.#model.data.variables.map((name, i) =>
      this.#running!.hidden.includes(name) ? undefined : step.state[i],
    );
    return { ...this.callOf(step), state };
  }

  #possibleStates(node: TreeNode | undefined): readonly (State | undefined)[] {
    if (node === undefined || !this.#running?.hidden.length) return [node?.step.state];
    for (const each of stepsAfter((at) => this.#possibleStatesByNode.has(at), node)) {
      const steps = [
        each.step,
        ...this.stepsMatching(each.parent, this.#visiblePattern(each.step)).steps,
      ];
      const distinct = new Map(steps.map((step) => [resultHash(step), step.state]));
      this.#possibleStatesByNode.set(each, [...distinct.values()].slice(0, possibleStatesMax));
    }
    return this.#possibleStatesByNode.get(node)!;
  }
}
