// Searches a labelled graph for a fair behaviour that violates a temporal property.
//
// Take the property `\A p \in {1, 2} : Waits(p) ~> Runs(p)`, under the fairness WF(Next).
//
// 1. The graph's fair components are found, once for all properties. A behaviour that satisfies
//    WF(Next) ends up in one of them (fairComponents.ts).
// 2. The property is split into one part for each p, because the automaton of the whole would be
//    larger than those of the parts together (conjuncts.ts).
// 3. The negation of a part, <>(Waits(1) /\ []~Runs(1)), becomes an automaton (tableau.ts). It stays
//    in one state until it picks a step with Waits(1), and then in another while Runs(1) is false.
// 4. The product of the graph and the automaton has the behaviours that the automaton can follow.
//    Only the second state can be on an accepted cycle, so only its steps are kept (product.ts).
// 5. A fair component of the product is a violation: process 1 waits for ever, although Next keeps
//    being taken. A shortest path to it and a cycle in it form the lasso (fairCycle.ts).
//
// WF and SF are tested on components, because each would multiply the size of the automaton.

import { conjuncts, independentParts, negation } from './conjuncts.ts';
import { FairComponents } from './fairComponents.ts';
import { fairCycle } from './fairCycle.ts';
import type { LabelledGraph } from './labelledGraph.ts';
import { Product, type ProductSource } from './product.ts';
import type { Fairness, Formula } from './tableau.ts';

/** An infinite behaviour: the states of `prefix`, and then those of `cycle` repeated for ever. */
export interface StateLasso {
  readonly prefix: readonly number[];
  readonly cycle: readonly number[];
}

/** Returns the path from a root to `node`. `parentOf` returns a negative number for a root. */
export function pathTo(node: number, parentOf: (node: number) => number): number[] {
  const path: number[] = [];
  for (let at = node; at >= 0; at = parentOf(at)) path.push(at);
  return path.reverse();
}

/** Separates the WF and SF conjuncts of a specification from its further temporal assumptions. */
export function splitFairness(fairness: readonly Formula[]): {
  readonly conditions: readonly Fairness[];
  readonly assumptions: readonly Formula[];
} {
  const parts = fairness.flatMap(conjuncts);
  return {
    conditions: parts.filter((part) => 'taken' in part),
    assumptions: parts.filter((part) => !('taken' in part)),
  };
}

const isShorter = (a: StateLasso, b: StateLasso): boolean =>
  (a.prefix.length - b.prefix.length || a.cycle.length - b.cycle.length) < 0;

export class LassoSearch {
  readonly #source: ProductSource;
  readonly #conditions: readonly Fairness[];
  readonly #assumptions: readonly Formula[];

  private constructor(
    source: ProductSource,
    conditions: readonly Fairness[],
    assumptions: readonly Formula[],
  ) {
    this.#source = source;
    this.#conditions = conditions;
    this.#assumptions = assumptions;
  }

  /** The graph must be complete. `fairness` has the temporal conjuncts of the specification. */
  static *of(
    graph: LabelledGraph,
    initial: readonly number[],
    fairness: readonly Formula[],
  ): Generator<void, LassoSearch> {
    const { conditions, assumptions } = splitFairness(fairness);
    const components = yield* FairComponents.of(graph, conditions);
    return new LassoSearch({ graph, initial, components }, conditions, assumptions);
  }

  /** Every state of the graph must be reachable. */
  *hasFairBehaviour(): Generator<void, boolean> {
    if (this.#assumptions.length === 0) return this.#source.components.first !== undefined;
    return (yield* this.#findLasso([], true)) !== undefined;
  }

  *counterexample(
    property: Formula,
    { followsMerged = true } = {},
  ): Generator<void, StateLasso | undefined> {
    let shortest: StateLasso | undefined;
    for (const part of independentParts(property)) {
      const lasso = yield* this.#findLasso([negation(part)], followsMerged);
      if (lasso && (shortest === undefined || isShorter(lasso, shortest))) shortest = lasso;
    }
    return shortest;
  }

  /** Finds a fair behaviour that satisfies the formulas. */
  *#findLasso(
    formulas: readonly Formula[],
    followsMerged: boolean,
  ): Generator<void, StateLasso | undefined> {
    const source = this.#source;
    const conditions = this.#conditions;
    if (source.components.first === undefined) return undefined;
    const formula: Formula = { kind: 'and', parts: [...this.#assumptions, ...formulas] };
    const product = yield* Product.of(source, formula, followsMerged);
    const components = yield* FairComponents.of(product.steps, conditions, (nodes) =>
      product.eventualities.every((each) => nodes.some((node) => product.fulfils(node, each))),
    );
    const start = components.first;
    let lasso: StateLasso | undefined;
    if (start !== undefined) {
      const prefix = pathTo(start, (node) => product.parentOf(node)).slice(0, -1);
      const cycle = yield* fairCycle(product, components, conditions, start);
      const stateOf = (node: number): number => product.stateOf(node);
      lasso = { prefix: prefix.map(stateOf), cycle: cycle.map(stateOf) };
    }
    components.release();
    product.release();
    return lasso;
  }
}
