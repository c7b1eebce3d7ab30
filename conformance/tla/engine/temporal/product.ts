// The product of a graph and an automaton. A node pairs a state of each. Nodes are numbered breadth
// first, so a lower number means a shorter path from an initial node.
//
// All reachable nodes are found, but a step is stored only if it may lie on a fair, accepted cycle:
// it stays in a fair component of the graph, and in states of the automaton that are not transient.

import { Automaton } from './automaton.ts';
import { ChunkedList } from './chunkedList.ts';
import { statesPerYield } from './componentSearch.ts';
import type { FairComponents } from './fairComponents.ts';
import { LabelledGraph } from './labelledGraph.ts';
import type { Formula } from './tableau.ts';

/** Most states of a large automaton pair with few states of the graph, so the index has pages. */
const pageBits = 10;
const pageMask = (1 << pageBits) - 1;

export interface ProductSource {
  readonly graph: LabelledGraph;
  readonly initial: readonly number[];
  readonly components: FairComponents;
}

export class Product {
  /** The steps between nodes. */
  readonly steps: LabelledGraph;
  readonly #source: ProductSource;
  readonly #automaton: Automaton;
  readonly #followsMerged: boolean;
  readonly #states: ChunkedList;
  readonly #automatonStates: ChunkedList;
  readonly #parents: ChunkedList;
  /** By the automaton's state and a page of the graph's states: the node plus 1, or 0. */
  readonly #pages: (Int32Array | undefined)[][] = [];

  private constructor(source: ProductSource, formula: Formula, followsMerged: boolean) {
    const { alphabet, memory } = source.graph;
    this.steps = new LabelledGraph(alphabet, memory);
    this.#source = source;
    this.#automaton = new Automaton(formula, alphabet, memory);
    this.#followsMerged = followsMerged;
    this.#states = new ChunkedList(memory);
    this.#automatonStates = new ChunkedList(memory);
    this.#parents = new ChunkedList(memory);
  }

  static *of(
    source: ProductSource,
    formula: Formula,
    followsMerged: boolean,
  ): Generator<void, Product> {
    const product = new Product(source, formula, followsMerged);
    for (const state of source.initial)
      if (state < source.graph.stateCount) product.#nodeOf(state, Automaton.initial, -1);
    for (let node = 0; node < product.#states.length; node = product.#expandSome(node)) yield;
    for (const page of product.#pages.splice(0).flat())
      if (page !== undefined) source.graph.memory.release(page);
    return product;
  }

  /** The bits of the <> subformulas. Each must be fulfilled in some node of an accepted cycle. */
  get eventualities(): readonly bigint[] {
    return this.#automaton.tableau.eventualities;
  }

  fulfils(node: number, eventuality: bigint): boolean {
    return (this.#automaton.obligations[this.#automatonStates.get(node)]! & eventuality) === 0n;
  }

  stateOf(node: number): number {
    return this.#states.get(node);
  }

  /** Returns -1 for an initial node. */
  parentOf(node: number): number {
    return this.#parents.get(node);
  }

  release(): void {
    const parts = [this.steps, this.#automaton, this.#states, this.#automatonStates, this.#parents];
    for (const part of parts) part.release();
  }

  /** Returns the first node that is not yet expanded. */
  #expandSome(first: number): number {
    const end = first + statesPerYield;
    let node = first;
    while (node < end && node < this.#states.length) this.#expand(node++);
    return node;
  }

  #expand(node: number): void {
    const { graph, components } = this.#source;
    const automaton = this.#automaton;
    const state = this.#states.get(node);
    const automatonState = this.#automatonStates.get(node);
    const component = automaton.isTransient[automatonState]! ? -1 : components.componentOf(state);
    if (component >= 0) this.steps.startSteps(node);
    for (let step = graph.firstStep(state), end = graph.firstStep(state + 1); step < end; step++) {
      if (!this.#followsMerged && graph.isMerged(step)) continue;
      const letter = graph.letter(step);
      const choices = automaton.next(automatonState, letter);
      if (choices.length === 0) continue;
      const target = graph.target(step);
      const isInside = component >= 0 && components.componentOf(target) === component;
      for (let i = 0; i < choices.length; i++) {
        const to = this.#nodeOf(target, choices[i]!, node);
        if (isInside) this.steps.addStep(to, letter, false);
      }
    }
  }

  #nodeOf(state: number, automatonState: number, parent: number): number {
    const page =
      this.#pages[automatonState]?.[state >> pageBits] ?? this.#addPage(state, automatonState);
    const known = page[state & pageMask]!;
    if (known !== 0) return known - 1;
    this.#states.push(state);
    this.#automatonStates.push(automatonState);
    this.#parents.push(parent);
    return (page[state & pageMask] = this.#states.length) - 1;
  }

  #addPage(state: number, automatonState: number): Int32Array {
    const { memory, stateCount } = this.#source.graph;
    while (this.#pages.length <= automatonState)
      this.#pages.push(Array.from({ length: (stateCount >> pageBits) + 1 }, () => undefined));
    const page = memory.integers(Math.min(stateCount, 1 << pageBits));
    return (this.#pages[automatonState]![state >> pageBits] = page);
  }
}
