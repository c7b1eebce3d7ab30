/**
 * Divides one budget of states among many models whose sizes are unknown in advance. Each round
 * searches the unfinished models again with four times the limit, so repeated work adds at most a
 * third, and a large model never delays a small one. Within a round, the model that got deepest
 * goes first, because it has the fewest states per level. Budgets count states rather than time, so
 * a run is repeatable.
 */

export interface Attempt {
  readonly distinct: number;
  readonly depth: number;
  /** The search stopped at its state limit, so a higher limit would get further. */
  readonly isAtLimit: boolean;
  /** The model failed, so no further model should be searched. */
  readonly isFailure: boolean;
}

const firstStateLimit = 4_000;
const limitGrowthFactor = 4;
/**
 * The least that a search is charged, because compiling a model takes about as long as finding this
 * many states.
 */
const compileCostInStates = 1_000;

/**
 * Returns the last attempt for each model, or undefined for a model that the budget did not reach.
 */
export async function searchInRounds<T extends Attempt>(
  modelCount: number,
  budget: number,
  search: (model: number, limit: number) => Promise<T>,
): Promise<(T | undefined)[]> {
  const attempts = Array<T | undefined>(modelCount).fill(undefined);
  let pending = [...attempts.keys()];
  let remainingBudget = budget;
  for (let limit = firstStateLimit; pending.length > 0; limit *= limitGrowthFactor) {
    for (const model of pending) {
      if (remainingBudget <= (attempts[model]?.distinct ?? 0)) return attempts;
      const attempt = await search(model, Math.min(limit, remainingBudget));
      attempts[model] = attempt;
      if (attempt.isFailure) return attempts;
      remainingBudget -= Math.max(attempt.distinct, compileCostInStates);
    }
    pending = pending
      .filter((model) => attempts[model]!.isAtLimit)
      .sort((a, b) => attempts[b]!.depth - attempts[a]!.depth);
  }
  return attempts;
}
