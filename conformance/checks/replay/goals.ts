/**
 * The goals of a replay. The code reaches a goal only in a state or step that was compared with the
 * model's, and negative controls never count.
 */
import type { Trace } from '../../tla/graph/traces/simulation.ts';
import { unreachedGoalsText } from '../../results/model/goalText.ts';
import type { GoalResult } from '../../tla/transitions/goalSchema.ts';
import type { Goals, GoalSpec } from '../../tla/transitions/goals.ts';
import { gap } from '../../base/verdict/findings.ts';
import type { PathResult } from './driver.ts';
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
    return gap('goal-on-hidden-variable', text, { name });
  });
  const reachedGoals = goals.results.filter(({ reached }) => reached).map(({ name }) => name);
  return { ...result, reachedGoals, gaps: [...result.gaps, ...hiddenGaps] };
}

const graphAdvice = 'If the model reaches it, see which actions the code never took.';
const adviceByMode: Readonly<Record<ReplaySettings['mode'], string>> = {
  default: graphAdvice,
  edges: graphAdvice,
  tours: graphAdvice,
  walk: 'If the model reaches it, raise --steps or --depth, or use --mode tours.',
  overlap: 'Only calls that did not overlap count: raise --steps, or omit --mode.',
  trace: 'If the model reaches it, add a trace that does.',
  simulate:
    'If the model reaches it, simulate more or longer behaviours (`simulate` in models.json, or bisim replay --num or --depth), or use the mode guided.',
  guided:
    'If the model reaches it, walk for longer (`guided` in models.json or the suite, or bisim replay --budget, --steps or --depth).',
};

export function unreachedGoalAdvice({ mode }: ReplaySettings, shard?: Shard): string {
  return shard !== undefined && shard.count > 1
    ? 'Another shard may reach it: compare `goals` in their JSON reports, or use --parallel instead of --shard.'
    : `Test each goal on the model with bisim check --reach. ${adviceByMode[mode]}`;
}

/** Names the goals that were not reached. Undefined if there are none. */
export function unreachedGoalsReason(
  goals: readonly GoalResult[] | undefined,
  shard?: Shard,
): string | undefined {
  const isPartial = shard !== undefined && shard.count > 1;
  return unreachedGoalsText(isPartial ? 'this shard' : 'the code', goals);
}
