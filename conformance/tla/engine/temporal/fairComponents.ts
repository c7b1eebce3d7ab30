// Finds the parts of a graph in which a fair behaviour can stay for ever.
//
// A behaviour can take every step of a strongly connected component infinitely often. So WF(A) can
// be met there if some step takes A or does not enable it. SF(A) can be met if some step takes A.
// Otherwise the behaviour must avoid the steps that enable A, so those are removed, and what remains
// of the component is searched again (Emerson and Lei's algorithm).

import { hasBit, setBit } from './alphabet.ts';
import { ComponentSearch, statesPerYield } from './componentSearch.ts';
import type { LabelledGraph } from './labelledGraph.ts';
import type { Fairness } from './tableau.ts';

/** A further condition on the states of a component. If a set fails it, so must its subsets. */
export type Acceptance = (states: Int32Array) => boolean;

const none = -1;
const undecided = -2;

export class FairComponents {
  /** The least state of any fair component, or undefined if there is none. */
  first: number | undefined;
  readonly #graph: LabelledGraph;
  readonly #conditions: readonly Fairness[];
  readonly #accepts: Acceptance | undefined;
  /** For each state, the least state of its fair component, or `none`. */
  readonly #components: Int32Array;
  #removedSteps: Uint8Array | undefined;
  /** The `enabled` atoms of the strongly fair actions that the current component never takes. */
  readonly #starved: Int32Array;

  private constructor(graph: LabelledGraph, conditions: readonly Fairness[], accepts?: Acceptance) {
    this.#graph = graph;
    this.#conditions = conditions;
    this.#accepts = accepts;
    this.#components = graph.memory.integers(graph.stateCount).fill(none);
    this.#starved = graph.alphabet.newBits();
  }

  static *of(
    graph: LabelledGraph,
    conditions: readonly Fairness[],
    accepts?: Acceptance,
  ): Generator<void, FairComponents> {
    const result = new FairComponents(graph, conditions, accepts);
    const search = new ComponentSearch(graph);
    do yield* result.#judgeAll(search);
    while (result.#reopenUndecided(search));
    search.release();
    return result;
  }

  /** A number that identifies the state's fair component. It is negative if there is none. */
  componentOf(state: number): number {
    return this.#components[state]!;
  }

  /** Whether a step from a state of the component belongs to it. */
  hasStep(component: number, step: number): boolean {
    return (
      this.#components[this.#graph.target(step)] === component && this.#removedSteps?.[step] !== 1
    );
  }

  release(): void {
    this.#graph.memory.release(this.#components);
    if (this.#removedSteps !== undefined) this.#graph.memory.release(this.#removedSteps);
  }

  *#judgeAll(search: ComponentSearch): Generator<void, void> {
    for (let event = search.advance(); event !== 'done'; event = search.advance()) {
      if (event === 'paused') {
        yield;
        continue;
      }
      const verdict = this.#judge(search);
      if (verdict === 'unfair') continue;
      const states = search.stack.subarray(search.start, search.end);
      if (this.#accepts?.(states) === false) continue;
      if (verdict === 'fair') this.#addComponent(states);
      else yield* this.#removeStarvingSteps(states, search);
    }
  }

  #judge({ hasStep, inSomeStep, inEveryStep }: ComponentSearch): 'fair' | 'unfair' | 'starving' {
    if (!hasStep) return 'unfair';
    let isStarving = false;
    for (let i = 0; i < this.#conditions.length; i++) {
      const { kind, enabled, taken } = this.#conditions[i]!;
      if (hasBit(inSomeStep, taken)) continue;
      if (hasBit(inEveryStep, enabled)) return 'unfair';
      if (kind === 'weak' || !hasBit(inSomeStep, enabled)) continue;
      if (!isStarving) this.#starved.fill(0);
      setBit(this.#starved, enabled, true);
      isStarving = true;
    }
    return isStarving ? 'starving' : 'fair';
  }

  #addComponent(states: Int32Array): void {
    let least = states[0]!;
    for (let i = 1; i < states.length; i++) least = Math.min(least, states[i]!);
    for (let i = 0; i < states.length; i++) this.#components[states[i]!] = least;
    this.first = Math.min(this.first ?? least, least);
  }

  *#removeStarvingSteps(states: Int32Array, search: ComponentSearch): Generator<void, void> {
    const graph = this.#graph;
    const removedSteps = (this.#removedSteps ??= graph.memory.bytes(graph.stepCount));
    search.removedSteps = removedSteps;
    for (let i = 0; i < states.length; i++) {
      const state = states[i]!;
      this.#components[state] = undecided;
      for (let step = graph.firstStep(state), end = graph.firstStep(state + 1); step < end; step++)
        if (graph.alphabet.holdsAny(graph.letter(step), this.#starved)) removedSteps[step] = 1;
      if ((i + 1) % statesPerYield === 0) yield;
    }
  }

  /** Returns whether there was an undecided state. */
  #reopenUndecided(search: ComponentSearch): boolean {
    const components = this.#components;
    const first = components.indexOf(undecided);
    if (first < 0) return false;
    for (let state = first; state < components.length; state++) {
      if (components[state] !== undecided) continue;
      components[state] = none;
      search.reopen(state);
    }
    return true;
  }
}
