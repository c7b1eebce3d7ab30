/**
 * Shrinks a failing case of replay to a smaller one that still fails. Each caller defines what a
 * case is (a path, a walk or a set of overlapping calls), how it is run and how it is made smaller.
 *
 * Invariant: `best` is either the original case or one that has failed in a run.
 */
import { performance } from 'node:perf_hooks';
import type { Awaitable } from './callTimeLimit.ts';

const shrinkBudgetMs = 10_000;

export class Shrinker<Case> {
  readonly #deadline = performance.now() + shrinkBudgetMs;
  #runs = 0;
  readonly #limits: {
    readonly runsMax: number;
    readonly signal?: AbortSignal | undefined;
  };
  readonly #check: (candidate: Case) => Awaitable<Case | undefined>;

  /**
   * `check` runs a case. If the case fails like the original, `check` returns the part of it that
   * was needed to fail.
   */
  constructor(
    public best: Case,
    limits: {
      readonly runsMax: number;
      readonly signal?: AbortSignal | undefined;
    },
    check: (candidate: Case) => Awaitable<Case | undefined>,
  ) {
    this.#limits = limits;
    this.#check = check;
  }

  get isExhausted(): boolean {
    const { runsMax, signal } = this.#limits;
    return this.#runs >= runsMax || performance.now() > this.#deadline || signal?.aborted === true;
  }

  /** Runs one case regardless of the budget, and makes it the best if it fails. */
  async adoptIfFailing(candidate: Case): Promise<boolean> {
    this.#runs += 1;
    const failing = await this.#check(candidate);
    this.best = failing ?? this.best;
    return failing !== undefined;
  }

  async adoptFirstFailing(candidates: Iterable<Case>): Promise<boolean> {
    for (const candidate of candidates) {
      if (this.isExhausted) break;
      if (await this.adoptIfFailing(candidate)) return true;
    }
    return false;
  }

  /** Delta debugging: drops runs of steps, from half of the case down to single ones. */
  async dropSteps(
    countSteps: (candidate: Case) => number,
    withoutSteps: (candidate: Case, from: number, count: number) => Case | undefined,
  ): Promise<void> {
    for (let previousLength = Infinity; countSteps(this.best) < previousLength;) {
      previousLength = countSteps(this.best);
      for (
        let size = (previousLength + 1) >> 1;
        size >= 1;
        size = size > 4 ? size >> 1 : size - 1
      ) {
        for (let from = 0; from < countSteps(this.best);) {
          if (this.isExhausted) return;
          const shorter = withoutSteps(this.best, from, size);
          if (shorter === undefined || !(await this.adoptIfFailing(shorter)))
            from += size > 4 ? size : 1;
        }
      }
    }
  }
}
