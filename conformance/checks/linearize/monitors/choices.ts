/**
 * Searches for a combination of choices without a conflict, by Ginsberg's dynamic backtracking. A
 * conflict advances the last choice that it depends on, and unrelated choices keep their options.
 * One pass over a history can thus correct many choices, and their costs do not multiply.
 *
 * Invariant: a conflict holds for every combination in which its causes have their current options.
 */
import type { ElementViolation } from './decision.ts';

export interface Conflict {
  readonly causes: readonly MonitorChoice[];
  readonly proof: readonly ElementViolation[];
}

export interface MonitorChoice {
  readonly row: number;
  readonly optionCount: number;
  /** One conflict for each rejected option, so the length is the index of the current option. */
  readonly rejected: Conflict[];
}

/** Moves on to the next combination. If none is left, returns violations that refute them all. */
export function backtrack(
  choices: readonly MonitorChoice[],
  conflicts: readonly Conflict[],
): Conflict['proof'] | undefined {
  const changed = new Set<MonitorChoice>();
  const isOutdated = ({ causes }: Conflict): boolean => causes.some((each) => changed.has(each));
  for (let conflict of conflicts.toSorted((a, b) => a.causes.length - b.causes.length)) {
    while (!isOutdated(conflict)) {
      const [last, ...causes] = [...new Set(conflict.causes)].sort((a, b) => b.row - a.row);
      if (last === undefined) return conflict.proof;
      changed.add(last);
      if (last.rejected.push({ causes, proof: conflict.proof }) < last.optionCount) break;
      const all = last.rejected.splice(0);
      conflict = { causes: all.flatMap((c) => c.causes), proof: all.flatMap((c) => c.proof) };
    }
  }
  for (const choice of choices.toSorted((a, b) => a.row - b.row)) {
    const reopened = choice.rejected.findIndex(isOutdated);
    if (reopened === -1) continue;
    choice.rejected.length = reopened;
    changed.add(choice);
  }
  return undefined;
}
