// Tarjan's algorithm for strongly connected components, without recursion and in slices. A state's
// index is its position on the stack, so one number per state suffices.
//
// The same pass sums up the letters within each component. A step to a state that is still on the
// stack lies within its source's component, and so does a state that is left without being a root.

import type { LabelledGraph } from './labelledGraph.ts';

const unvisited = 0;
/** Greater than every position, so that a step to a finished component lowers no link. */
const finished = 2 ** 30 - 1;

const framesMin = 64;

export const statesPerYield = 4_096;

export class ComponentSearch {
  /** After `advance` has returned `component`, its states are `stack[start..end)`. */
  readonly stack: Int32Array;
  start = 0;
  end = 0;
  /** The atoms that hold in some step within that component, and those that hold in every one. */
  readonly inSomeStep: Int32Array;
  readonly inEveryStep: Int32Array;
  /** 1 for each step that the search ignores. */
  removedSteps: Uint8Array | undefined;
  readonly #graph: LabelledGraph;
  /** For a state on the stack, the lowest position that it is known to reach, counted from 1. */
  readonly #lowLinks: Int32Array;
  /**
   * The depth-first path. A frame has a state, the step at which it continues, and for each word of
   * a letter, the values of `inSomeStep` and `inEveryStep` so far.
   */
  #path: Int32Array;
  readonly #frameLength: number;
  #pathLength = 0;
  #nextRoot = 0;
  #hasComponent = false;
  #workLeft = statesPerYield;

  constructor(graph: LabelledGraph) {
    const { alphabet, memory, stateCount } = graph;
    this.#graph = graph;
    this.stack = memory.integers(stateCount);
    this.#lowLinks = memory.integers(stateCount);
    this.inSomeStep = alphabet.newBits();
    this.inEveryStep = alphabet.newBits();
    this.#frameLength = 2 + 2 * alphabet.width;
    this.#path = memory.integers(framesMin * this.#frameLength);
  }

  /** Whether the component has a step. Otherwise every atom holds in all steps, but in none. */
  get hasStep(): boolean {
    return (this.inEveryStep[0]! & ~this.inSomeStep[0]!) === 0;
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
    const frame = this.#pathLength;
    if (frame === this.#path.length) this.#path = this.#graph.memory.doubled(this.#path);
    const path = this.#path;
    this.#pathLength += this.#frameLength;
    path[frame] = state;
    path[frame + 1] = this.#graph.firstStep(state);
    for (let at = frame + 2; at < this.#pathLength; at += 2) {
      path[at] = 0;
      path[at + 1] = -1;
    }
  }

  /** Extends or shortens the path by one state. Returns whether that completes a component. */
  #continuePath(): boolean {
    const graph = this.#graph;
    const lowLinks = this.#lowLinks;
    const path = this.#path;
    const { removedSteps } = this;
    const { words, width } = graph.alphabet;
    const frame = this.#pathLength - this.#frameLength;
    const state = path[frame]!;
    let lowLink = lowLinks[state]!;
    for (let step = path[frame + 1]!, end = graph.firstStep(state + 1); step < end; step++) {
      if (removedSteps !== undefined && removedSteps[step] === 1) continue;
      const target = graph.target(step);
      const targetLink = lowLinks[target]!;
      if (targetLink === finished) continue;
      if (targetLink === unvisited) {
        lowLinks[state] = lowLink;
        // The step is examined again on return, when the target's link is known.
        path[frame + 1] = step;
        this.#enter(target);
        return false;
      }
      if (targetLink < lowLink) lowLink = targetLink;
      for (let i = 0, offset = graph.letter(step) * width; i < width; i++) {
        const word = words[offset + i]!;
        path[frame + 2 + 2 * i]! |= word;
        path[frame + 3 + 2 * i]! &= word;
      }
    }
    lowLinks[state] = lowLink;
    this.start = lowLink - 1;
    this.#hasComponent = this.stack[this.start] === state;
    this.#leave(frame);
    return this.#hasComponent;
  }

  /** Passes the letters of the last frame on: as the component's result, or else to its parent. */
  #leave(frame: number): void {
    const path = this.#path;
    const frameLength = this.#frameLength;
    for (let i = 0, at = frame + 2; at < this.#pathLength; i++, at += 2) {
      if (this.#hasComponent) {
        this.inSomeStep[i] = path[at]!;
        this.inEveryStep[i] = path[at + 1]!;
      } else {
        path[at - frameLength]! |= path[at]!;
        path[at - frameLength + 1]! &= path[at + 1]!;
      }
    }
    this.#pathLength = frame;
  }
}

/** For each state, a positive number that identifies its component, or 0 if it is alone in that. */
export function* findCycles(graph: LabelledGraph): Generator<void, Int32Array> {
  const components = graph.memory.integers(graph.stateCount);
  const search = new ComponentSearch(graph);
  for (let event = search.advance(); event !== 'done'; event = search.advance()) {
    const { stack, start, end } = search;
    if (event === 'paused') yield;
    else if (end - start > 1)
      for (let i = start; i < end; i++) components[stack[i]!] = stack[start]! + 1;
  }
  search.release();
  return components;
}
