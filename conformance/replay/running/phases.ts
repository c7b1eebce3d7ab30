/**
 * The phases of a running binding's replay, in order. `bisim replay`, `verify`, `mutate` and the
 * vitest suite all take them from `phases`, so a phase that is added here runs everywhere.
 */
import type { AnyRunningBinding } from '../../binding/loadBinding.ts';
import type { StateGraph } from '../../graph/graph.ts';
import { EdgeCoverage } from '../coverage.ts';
import type { Failure } from '../failure.ts';
import type { NegativeControl } from '../negativeControls.ts';
import { runOverlaps } from '../overlap/overlapPhase.ts';
import { shardOf, toursOf } from '../shards/paths.ts';
import type { PhaseCount, Shard, ReplaySettings } from '../shards/shard.ts';
import { followedTours } from './followedTours.ts';
import { type GraphRun, replayRunning, type ReplayRunningOptions } from './replayRunning.ts';
import { walkRunning } from './walkRunning.ts';

export interface PhaseContext {
  readonly graph: StateGraph;
  readonly binding: AnyRunningBinding;
  readonly options: ReplayRunningOptions;
  readonly settings: Omit<ReplaySettings, 'offers' | 'maxFailures'>;
  readonly shard: Shard;
}

export interface PhaseResult extends Pick<
  GraphRun,
  'verdict' | 'reason' | 'paths' | 'steps' | 'diverged' | 'failed'
> {
  readonly coverage?: EdgeCoverage;
  /** Negative controls that the phase ran itself. */
  readonly knownBad?: readonly NegativeControl[];
  readonly warning?: string | readonly string[];
  /** Why the phase declined to check this subject. */
  readonly skipped?: string;
}

export interface Phase {
  /** A singular noun for one of its paths, as in "12 walks". */
  readonly name: string;
  /** The `--mode` that runs this phase alone. */
  readonly mode?: ReplaySettings['mode'];
  /** The name of its test in vitest. */
  readonly title: string;
  /** Default: the phase runs for every binding. */
  appliesTo?(binding: AnyRunningBinding): boolean;
  run(context: PhaseContext): Promise<PhaseResult>;
}

export const tourPhase: Phase = {
  name: 'tour',
  mode: 'tours',
  title: 'tours of the state graph conform',
  run({ graph, binding, options, settings, shard }) {
    // Each shard runs all of these, since none can know what the others reach.
    if (binding.refines === true) return followedTours(graph, binding, options);
    const paths = shardOf(toursOf(graph, binding.ignored, settings), shard);
    return replayRunning(graph, binding, { ...options, paths });
  },
};

/** Tours take each edge once. Walks find the bugs that depend on how a state was reached. */
const walkPhase: Phase = {
  name: 'walk',
  mode: 'walk',
  title: 'random walks conform',
  async run({ graph, binding, options, settings, shard }) {
    const { seed, depth, budgetMs } = settings;
    const steps = Math.ceil(settings.steps / shard.count);
    const budget = budgetMs === undefined ? {} : { budgetMs };
    const walks = { ...options, ...budget, seed, depth, steps, shard };
    const run = await walkRunning(graph, binding, walks);
    const isCut = run.steps < steps && run.seconds * 1000 >= (budgetMs ?? Infinity);
    if (run.verdict !== 'ok' || !isCut) return run;
    const warning = `the walks stopped at their time budget of ${budgetMs! / 1000} s; use --steps, or steps in models.json, to run a fixed number`;
    return { ...run, warning };
  },
};

/** Tours and walks await each call, so they cannot find a race across an `await`. */
const overlapPhase: Phase = {
  name: 'overlap',
  mode: 'overlap',
  title: 'overlapping calls match an order that the model allows',
  appliesTo: ({ overlap }) => overlap !== false,
  run: runOverlaps,
};

export const phases: readonly Phase[] = [tourPhase, walkPhase, overlapPhase];

export interface PhasesResult {
  readonly verdict: GraphRun['verdict'];
  readonly reason?: string;
  readonly coverage: EdgeCoverage;
  readonly counts: readonly PhaseCount[];
  readonly diverged: number;
  readonly failures: readonly Failure[];
  readonly knownBad: readonly NegativeControl[];
  readonly warnings: readonly string[];
}

/** Runs the phases that the settings select, and stops after the first one that fails. */
export async function runPhases(context: PhaseContext): Promise<PhasesResult> {
  const { graph, binding, options, settings } = context;
  const coverage = new EdgeCoverage(graph, binding.ignored);
  const results: PhaseResult[] = [];
  const counts: PhaseCount[] = [];
  for (const phase of phases) {
    if (settings.allPhases !== true && phase.mode !== settings.mode) continue;
    if (phase.appliesTo?.(binding) === false) {
      // The summary shows what was not tried, too.
      counts.push({ name: phase.name, paths: 0, steps: 0 });
      continue;
    }
    const result = await phase.run(context);
    const { paths, steps, verdict } = result;
    counts.push({ name: phase.name, paths, steps });
    // A shard may have no path of its own. Callers reject a run that has none at all.
    if (paths === 0 && verdict === 'violation') continue;
    results.push(result);
    if (result.coverage !== undefined) coverage.merge(result.coverage.taken);
    if (verdict === 'violation' || options.signal?.aborted === true) break;
  }
  const failures = results.flatMap(({ failed }) => failed.map(({ failure }) => failure));
  const reason = results.find((result) => result.reason !== undefined)?.reason;
  const isOpen = results.some(({ verdict }) => verdict !== 'ok');
  return {
    verdict: failures.length > 0 ? 'violation' : isOpen ? 'unknown' : 'ok',
    ...(reason !== undefined && { reason }),
    coverage,
    counts,
    diverged: results.reduce((sum, { diverged }) => sum + diverged, 0),
    failures,
    knownBad: results.flatMap(({ knownBad = [] }) => knownBad),
    warnings: results.flatMap(({ warning, skipped }) => skipped ?? warning ?? []),
  };
}
