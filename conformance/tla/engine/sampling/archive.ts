// Keeps the shortest path to each combination of branches of an action.

import type { Step } from './types.ts';

export class Archive {
  readonly #cells = new Map<number, { step: Step; hits: number }>();

  get size(): number {
    return this.#cells.size;
  }

  add(step: Step): void {
    const cell = this.#cells.get(step.branches) ?? { step, hits: 0 };
    this.#cells.set(step.branches, cell);
    cell.hits++;
    if (step.depth < cell.step.depth) cell.step = step;
  }

  rarest(count: number): Step[] {
    const cells = [...this.#cells.values()].sort((a, b) => a.hits - b.hits);
    return cells.slice(0, count).map(({ step }) => step);
  }
}
