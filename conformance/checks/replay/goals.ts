/**
 * The goals of a replay. The code reaches a goal only in a state or step that was compared with the
 * model's, and negative controls never count.
 * Nor do ignored actions or overlapping calls. Each shard must reach the goal itself.
 */
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import { unreachedGoalsText } from '../../results/model/goalText.ts';
import type { GoalResult } from '../../tla/transitions/goalSchema.ts';
import type { Goals, GoalSpec } from '../../tla/transitions/goals.ts';
import { gap } from '../../base/verdict/findings.ts';
import type { PathResult } from './driver.ts';
import { longerRunAdvice, type Advice } from './longerRunAdvice.ts';
import type { ReplaySettings, Shard } from './shards/shard.ts';
import { takenEdges, type ShardResult } from './shards/shardResult.ts';
import type { ReplayContext } from './strategies.ts';
import { isClean } from './strategyResult.ts';

const goalsModule = () => import('../../tla/transitions/goals.ts');

/**
 * Like the function of tla/transitions/goals.ts, but a replay without goals does not load the
 * compiler.
 */
export const prepareGoals: Awaited<ReturnType<typeof goalsModule>>['prepareGoals'] = async (
  files,
  names = [],
  jar,
) => (names.length === 0 ? undefined : (await goalsModule()).prepareGoals(files, names, jar));

export async function loadGoals(spec: GoalSpec): Promise<Goals> {
  return (await goalsModule()).Goals.load(spec);
}

/** Records the part of a trace that the code followed, and passes its result on. */
export function recordTrace(
  goals: Goals | undefined,
  trace: Trace,
  result: PathResult,
): PathResult {
  const { verdict, steps } = result;
  // Code that left the trace before its first step may have started in another state.
  if (verdict === 'ok' || (verdict === 'diverged' && steps > 0))
    goals?.visitTrace(trace, Math.min(steps + 1, trace.length));
  return result;
}

/** Adds the goals to a shard's result. Traces and guided walks have recorded their steps already. */
export function withGoals(
  result: ShardResult,
  { goals, graph, binding }: ReplayContext,
): ShardResult {
  if (goals === undefined || !result.strategies.every(isClean)) return result;
  const taken = takenEdges(result.strategies);
  if (taken !== undefined) goals.visitEdges(graph, taken);
  const hiddenGaps = goals.namesReading(binding.hidden ?? []).map((name) => {
    const text = `the goal ${name} reads a hidden variable, which was not compared with the code`;
    const next = "Rewrite the goal in the spec without the variables in the binding's `hidden`.";
    return gap('property-unchecked-for-code', text, { name, next });
  });
  const reachedGoals = goals.results.filter(({ reached }) => reached).map(({ name }) => name);
  return { ...result, reachedGoals, gaps: [...result.gaps, ...hiddenGaps] };
}

const graphAdvice: Advice = { next: 'See which actions the code never took.', nextIn: {} };

export function unreachedGoalAdvice({ mode }: ReplaySettings, shard?: Shard): Advice {
  if (shard !== undefined && shard.count > 1)
    return { next: 'Another shard may reach it: use --workers instead of --shard.', nextIn: {} };
  const { next, nextIn } = longerRunAdvice[mode] ?? graphAdvice;
  const withCheck = (step = next): string =>
    `${step} bisim check --reach shows whether the model reaches the goal at all.`;
  return {
    next: withCheck(),
    nextIn: { verify: withCheck(nextIn.verify), vitest: withCheck(nextIn.vitest) },
  };
}

/** Names the goals that were not reached. Undefined if there are none. */
export function unreachedGoalsReason(
  goals: readonly GoalResult[] | undefined,
  shard?: Shard,
): string | undefined {
  const isPartial = shard !== undefined && shard.count > 1;
  return unreachedGoalsText(isPartial ? 'this shard' : 'the code', goals);
}
