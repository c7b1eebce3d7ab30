// Stores the cheapest known path to each cell, as in Go-Explore, and picks the cells from which the
// search restarts. coverage.ts says what a cell is. The cells that answer one question, such as "how
// long is the log?", form a group, and the groups of one kind a family. Picks are shared out by family
// and then by group, so that a question with thousands of answers cannot crowd out the others.

import type { Random } from '../../../base/runtime/random.ts';
import { retainedBy } from './retained.ts';
import { pathTo } from './stepper.ts';
import type { Step } from './types.ts';

export interface Cell {
  step: Step;
  /** Copies `step.cost`, to save a cache miss on each visit. */
  cost: number;
  /** The number of rounds that have reached the cell or started from it. */
  visits: number;
  lastRound: number;
  picks: number;
  /** The depth of the path when it was last trimmed, or 0. */
  trimmedDepth: number;
}

export interface Group {
  readonly cells: Map<number, Cell>;
  /** How much the properties depend on the group's subject. The average is about 1. */
  readonly relevance: number;
  /** For an event, the number of steps that had it. Otherwise 0. */
  occurrences: number;
}

const shares = { event: 1.5, value: 0.7, reason: 0.8, view: 1 };
type Family = keyof typeof shares;

const groupSizeMax = 2_000;
const cellBytes = 150;

export class Archive {
  size = 0;
  round = 0;
  /** The greatest rarity among the cells reached since the caller reset it. */
  surprise = 0;
  readonly groups: Record<Family, Map<number, Group>> = {
    event: new Map(),
    value: new Map(),
    reason: new Map(),
    view: new Map(),
  };
  #queue: Cell[] = [];
  #nextMeasurement = 0;
  readonly #random: Random;
  readonly #bytesMax: number;

  constructor(random: Random, bytesMax: number) {
    this.#random = random;
    this.#bytesMax = bytesMax;
  }

  group(family: Family, id: number, relevance = 1): Group {
    let group = this.groups[family].get(id);
    if (!group)
      this.groups[family].set(id, (group = { cells: new Map(), relevance, occurrences: 0 }));
    return group;
  }

  forget(family: Family, id: number): void {
    this.size -= this.group(family, id).cells.size;
    this.groups[family].delete(id);
  }

  add({ cells, occurrences }: Group, key: number, step: Step): void {
    let cell = cells.get(key);
    if (cell === undefined) {
      if (cells.size >= groupSizeMax) return;
      cell = { step, cost: step.cost, visits: 0, lastRound: -1, picks: 0, trimmedDepth: 0 };
      cells.set(key, cell);
      this.size++;
    } else if (step.cost <= cell.cost) {
      cell.step = step;
      cell.cost = step.cost;
    }
    if (cell.lastRound === this.round) return;
    cell.lastRound = this.round;
    const rivals = occurrences > 0 ? 40 : cells.size + 20;
    this.surprise = Math.max(this.surprise, 1 / (++cell.visits + 1) / rivals);
  }

  pick(): Cell | undefined {
    if (this.#queue.length === 0) this.#refill();
    const cell = this.#queue.pop();
    if (cell === undefined) return undefined;
    cell.visits++;
    cell.picks++;
    cell.lastRound = this.round;
    return cell;
  }

  /** Takes the rarest cell of every group before the second of any, and skips prefixes of earlier paths. */
  rarest(count: number): Step[] {
    const ranked = this.#allGroups().flatMap(({ cells }) =>
      [...cells.values()].sort((a, b) => a.visits - b.visits).map((cell, rank) => ({ cell, rank })),
    );
    const chosen: Step[] = [];
    const covered = new Set<Step>();
    for (const { cell } of ranked.sort(
      (a, b) => a.rank - b.rank || a.cell.visits - b.cell.visits,
    )) {
      if (chosen.length >= count || covered.has(cell.step)) continue;
      chosen.push(cell.step);
      for (const step of pathTo(cell.step)) covered.add(step);
    }
    return chosen;
  }

  /** Drops the deepest cells while too much is stored. `stepCount` counts all steps of the search. */
  limitMemory(stepCount: number): void {
    while (stepCount >= this.#nextMeasurement && this.size > 0) {
      const groups = this.#allGroups();
      const ends = groups.flatMap(({ cells }) => Array.from(cells.values(), ({ step }) => step));
      const { steps, bytesPerStep } = retainedBy(ends);
      if (steps * bytesPerStep + this.size * cellBytes <= this.#bytesMax) {
        this.#nextMeasurement = stepCount + Math.min(stepCount + 1, this.#bytesMax / bytesPerStep);
        return;
      }
      const costMax = ends.sort((a, b) => b.cost - a.cost)[ends.length >> 3]!.cost;
      for (const { cells } of groups)
        for (const [key, { cost }] of cells) if (cost >= costMax) cells.delete(key);
      this.size = groups.reduce((sum, { cells }) => sum + cells.size, 0);
      this.#queue = [];
    }
  }

  #allGroups(): Group[] {
    return Object.values(this.groups).flatMap((family) => [...family.values()]);
  }

  /** Weighing reads every cell, so a larger archive draws more picks at a time. */
  #refill(): void {
    const random = this.#random;
    for (const family of Object.keys(shares) as Family[]) {
      const depthPower = 1 + random.below(3);
      const weightOf = ({ visits, step }: Cell): number =>
        1 / ((visits + 4) * Math.sqrt(visits + 4) * (step.depth + 10) ** depthPower);
      const candidates = [...this.groups[family].values()].flatMap((group) => {
        const cells = [...group.cells.values()];
        if (cells.length === 0) return [];
        const leastVisits = cells.reduce((least, { visits }) => Math.min(least, visits), Infinity);
        const commonness =
          group.occurrences > 0
            ? Math.sqrt(group.occurrences + 30)
            : (leastVisits + 30) * Math.sqrt(cells.length + 20);
        const { depth } = random.weighted(cells, weightOf).step;
        return { cells, weight: group.relevance / commonness / (depth + 10) ** depthPower };
      });
      const count = candidates.length === 0 ? 0 : shares[family] * (4 + this.size / 512);
      for (let i = 0; i < count; i++)
        this.#queue.push(
          random.weighted(random.weighted(candidates, ({ weight }) => weight).cells, weightOf),
        );
    }
    this.#queue = random.shuffled(this.#queue);
  }
}
