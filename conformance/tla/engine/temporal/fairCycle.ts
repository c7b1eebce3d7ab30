// Builds a short cycle in a fair component of a product. From the component's first node, it takes a
// shortest path to each goal that it has not yet met, and finally back.

import { statesPerYield } from './componentSearch.ts';
import type { FairComponents } from './fairComponents.ts';
import type { Product } from './product.ts';
import type { Fairness } from './tableau.ts';

/** A kind of step that the cycle must contain. */
type Goal = (step: number) => boolean;

class PathSearch {
  readonly #product: Product;
  readonly #components: FairComponents;
  readonly #queue: Int32Array;
  /** For each node in the queue, the node before it plus 1, and the step from that. Otherwise 0. */
  readonly #parents: Int32Array;
  readonly #incomingSteps: Int32Array;

  constructor(product: Product, components: FairComponents) {
    const { memory, stateCount } = product.steps;
    this.#product = product;
    this.#components = components;
    this.#queue = memory.integers(stateCount);
    this.#parents = memory.integers(stateCount);
    this.#incomingSteps = memory.integers(stateCount);
  }

  /** The steps of a shortest path within the component whose last step meets the goal, if any. */
  *shortestPath(from: number, goal: Goal): Generator<void, number[] | undefined> {
    const { steps } = this.#product;
    const component = this.#components.componentOf(from);
    const queue = this.#queue;
    let length = 0;
    let path: number[] | undefined;
    queue[length++] = from;
    this.#parents[from] = from + 1;
    for (let head = 0; head < length && path === undefined; head++) {
      const node = queue[head]!;
      for (let step = steps.firstStep(node), end = steps.firstStep(node + 1); step < end; step++) {
        if (!this.#components.hasStep(component, step)) continue;
        if (goal(step)) {
          path = [...this.#stepsBetween(from, node), step];
          break;
        }
        const target = steps.target(step);
        if (this.#parents[target] !== 0) continue;
        this.#parents[target] = node + 1;
        this.#incomingSteps[target] = step;
        queue[length++] = target;
      }
      if (head % statesPerYield === 0) yield;
    }
    for (let i = 0; i < length; i++) this.#parents[queue[i]!] = 0;
    return path;
  }

  release(): void {
    for (const array of [this.#queue, this.#parents, this.#incomingSteps])
      this.#product.steps.memory.release(array);
  }

  #stepsBetween(from: number, to: number): number[] {
    const path: number[] = [];
    for (let at = to; at !== from; at = this.#parents[at]! - 1) path.push(this.#incomingSteps[at]!);
    return path.reverse();
  }
}

/** Returns the nodes of the cycle, beginning with `start`, which must be in a fair component. */
export function* fairCycle(
  product: Product,
  components: FairComponents,
  conditions: readonly Fairness[],
  start: number,
): Generator<void, number[]> {
  const { steps } = product;
  const search = new PathSearch(product, components);
  const holds = (step: number, atom: number): boolean =>
    steps.alphabet.holds(steps.letter(step), atom);
  const goals = product.eventualities.map(
    (eventuality): Goal =>
      (step) =>
        product.fulfils(steps.target(step), eventuality),
  );
  // Strong fairness implies weak fairness.
  for (const { enabled, taken } of conditions)
    goals.push((step) => !holds(step, enabled) || holds(step, taken));
  for (const { kind, enabled, taken } of conditions)
    if (kind === 'strong' && (yield* search.shortestPath(start, (step) => holds(step, enabled))))
      goals.push((step) => holds(step, taken));
  const cycle: number[] = [];
  const nodes = [start];
  function* extend(goal: Goal): Generator<void, void> {
    for (const step of (yield* search.shortestPath(nodes.at(-1)!, goal))!) {
      cycle.push(step);
      nodes.push(steps.target(step));
    }
  }
  for (const goal of goals) if (!cycle.some(goal)) yield* extend(goal);
  if (cycle.length === 0 || nodes.at(-1) !== start)
    yield* extend((step) => steps.target(step) === start);
  search.release();
  return nodes.slice(0, -1);
}
