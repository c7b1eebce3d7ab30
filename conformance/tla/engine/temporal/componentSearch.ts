// Tarjan's algorithm for strongly connected components, without recursion and in slices. A state's
// index is its position on the stack, so one number per state suffices.

import type { LabelledGraph } from './labelledGraph.ts';

const unvisited = 0;
/** Greater than every position, so that a step to a finished component lowers no link. */
const finished = 2 ** 30 - 1;

export const statesPerYield = 4_096;

export class ComponentSearch {
  /** After `advance` has returned `component`, its states are `stack[start..end)`. */
  readonly stack: Int32Array;
  start = 0;
  end = 0;
  /** 1 for each step that the search ignores. */
  removedSteps: Uint8Array | undefined;
  readonly #graph: LabelledGraph;
  /** For a state on the stack, the lowest position that it is known to reach, counted from 1. */
  readonly #lowLinks: Int32Array;
  /** The depth-first path: each state, followed by the step at which it continues. */
  readonly #path: Int32Array;
  #pathLength = 0;
  #nextRoot = 0;
  #hasComponent = false;
  #workLeft = statesPerYield;

  constructor(graph: LabelledGraph) {
    const { memory, stateCount } = graph;
    this.#graph = graph;
    this.stack = memory.integers(stateCount);
    this.#lowLinks = memory.integers(stateCount);
    this.#path = memory.integers(stateCount * 2);
  }

  /** Whether a step from the current component to this state stays inside it. */
  isInside(target: number): boolean {
    return this.#lowLinks[target] !== finished;
  }

  /** Once the search is `done`, makes it find the component of this state again. */
  reopen(state: number): void {
    this.#lowLinks[state] = unvisited;
    this.#nextRoot = 0;
  }

  /** Continues to the next component. It may skip states that have no steps. */
  advance(): 'component' | 'paused' | 'done' {
    const graph = this.#graph;
    const lowLinks = this.#lowLinks;
    if (this.#hasComponent) {
      while (this.end > this.start) lowLinks[this.stack[--this.end]!] = finished;
      this.#hasComponent = false;
    }
    while (this.#workLeft-- > 0) {
      if (this.#pathLength > 0) {
        if (this.#continuePath()) return 'component';
        continue;
      }
      if (this.#nextRoot === graph.stateCount) return 'done';
      const root = this.#nextRoot++;
      if (lowLinks[root] !== unvisited) continue;
      if (graph.firstStep(root) === graph.firstStep(root + 1)) lowLinks[root] = finished;
      else this.#enter(root);
    }
    this.#workLeft = statesPerYield;
    return 'paused';
  }

  release(): void {
    for (const array of [this.stack, this.#lowLinks, this.#path]) this.#graph.memory.release(array);
  }

  #enter(state: number): void {
    this.stack[this.end] = state;
    this.#lowLinks[state] = ++this.end;
    this.#path[this.#pathLength++] = state;
    this.#path[this.#pathLength++] = this.#graph.firstStep(state);
  }

  /** Extends or shortens the path by one state. Returns whether that completes a component. */
  #continuePath(): boolean {
    const graph = this.#graph;
    const lowLinks = this.#lowLinks;
    const { removedSteps } = this;
    const top = this.#pathLength - 2;
    const state = this.#path[top]!;
    let lowLink = lowLinks[state]!;
    for (let step = this.#path[top + 1]!, end = graph.firstStep(state + 1); step < end; step++) {
      if (removedSteps !== undefined && removedSteps[step] === 1) continue;
      const target = graph.target(step);
      const targetLink = lowLinks[target]!;
      if (targetLink === unvisited) {
        lowLinks[state] = lowLink;
        // The step is examined again on return, when the target's link is known.
        this.#path[top + 1] = step;
        this.#enter(target);
        return false;
      }
      if (targetLink < lowLink) lowLink = targetLink;
    }
    lowLinks[state] = lowLink;
    this.#pathLength = top;
    this.start = lowLink - 1;
    return (this.#hasComponent = this.stack[this.start] === state);
  }
}
