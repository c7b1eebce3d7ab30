/**
 * Searches a model for its goals, breadth first, until all are reached. The engine does this, since
 * TLC would need a separate run for each goal.
 *
 * `verify` does not search `guided` and `simulate` models for their goals. Goals need Java; without
 * it, `verify` and Vitest report them as skipped.
 */
import { UnsupportedError } from '../../tla/engine/entry/values.ts';
import { exploreYielding } from '../../tla/engine/entry/searches.ts';
import { loadProgram } from '../../tla/engine/entry/programs.ts';
import type { GoalResult } from '../../tla/transitions/goalSchema.ts';
import { formatCfg, parseCfg } from '../../tla/spec/cfg.ts';
import { Goals, type GoalSpec, unsupportedGoalsError } from '../../tla/transitions/goals.ts';
import type { ModelCheckOptions } from './checkTypes.ts';

const allReachedSignal = new Error('all goals were reached');

/** Throws `LimitReached` if a limit ends the search. */
export async function searchGoals(
  spec: GoalSpec,
  { timeoutMs, memoryMb, signal = new AbortController().signal }: ModelCheckOptions,
): Promise<GoalResult[]> {
  const goals = await Goals.load(spec);
  // The model has passed, so its properties need not be evaluated again.
  const { postcondition: _postcondition, ...cfg } = parseCfg(spec.cfgText);
  const cfgText = formatCfg({ ...cfg, invariants: [], properties: [] });
  try {
    await exploreYielding(await loadProgram({ ...spec.source, cfgText, isSingleUse: true }), {
      timeoutMs,
      memoryMb,
      signal,
      checkDeadlock: false,
      onStep: (previous, state, depth) => {
        goals.visit(previous, state, depth);
        if (goals.areAllReached) throw allReachedSignal;
      },
    });
  } catch (error) {
    if (error instanceof UnsupportedError) throw unsupportedGoalsError(error);
    if (error !== allReachedSignal) throw error;
  }
  return goals.results;
}
