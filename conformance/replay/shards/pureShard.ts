/** A shard of a replay of pure code: edges, tours, or walks of a graph. */
import type { Path } from '../../graph/tour.ts';
import { BehaviourRunner, traceOf } from '../pure/behaviours.ts';
import { unknownFields } from '../../binding/fields.ts';
import type { AnyBinding } from '../../binding/loadBinding.ts';
import { EdgeCoverage } from '../coverage.ts';
import { replayGraph } from '../pure/replayGraph.ts';
import type { Failure } from '../failure.ts';
import { walkGraph } from '../pure/walkGraph.ts';
import { UsageError } from '../../sources/usageError.ts';
import { knownBadCases } from '../replayModel.ts';
import type { NegativeControl } from '../negativeControls.ts';
import { shardOf, toursOf } from './paths.ts';
import type { ReplayContext, RawAnswer, ShardTools } from './runShard.ts';
import type { ShardJob } from './shard.ts';
import { spoiltTrace } from '../spoiltTrace.ts';

type PureContext = ReplayContext & { readonly binding: AnyBinding };

const progressEvery = 256;

export function runPure(context: PureContext, job: ShardJob, tools: ShardTools): RawAnswer {
  if (job.settings.mode === 'edges') return edges(context, job, tools);
  if (job.settings.mode === 'walk') return walks(context, job, tools);
  return tours(context, job, tools);
}

function edges(context: PureContext, job: ShardJob, { onProgress }: ShardTools): RawAnswer {
  const { graph, binding, options } = context;
  const { shard, settings } = job;
  if (shard.count > 1 && binding.decode === undefined) {
    throw new UsageError(
      'no-shards',
      `${binding.name} has no decode: its edges are explored from the initial states and cannot be sharded`,
      'Remove --shard, or use --mode tours or --mode walk.',
    );
  }
  const taken = new Uint8Array(graph.edgeCount);
  const given = { ...options, maxFailures: settings.maxFailures };
  const result = replayGraph(graph, binding, { ...given, taken, onProgress, ...sharded(shard) });
  return {
    verdict: result.verdict,
    ...(result.reason !== undefined && { reason: result.reason }),
    warning: [...unknownFields(context.binding), result.warning ?? []].flat(),
    taken,
    paths: result.pairs,
    steps: result.calls,
    diverged: 0,
    failures: result.failures,
    failureCount: result.failureCount,
    counts: result.failureCounts,
    knownBad: result.verdict === 'ok' ? knownBadCases(binding.name, context, options) : [],
  };
}

function sharded(shard: ShardJob['shard']): { shard?: ShardJob['shard'] } {
  return shard.count > 1 ? { shard } : {};
}

function walks(context: PureContext, job: ShardJob, { onProgress }: ShardTools): RawAnswer {
  const { graph, binding, options } = context;
  const { settings, shard } = job;
  const { seed, depth, maxFailures } = settings;
  const steps = Math.ceil(settings.steps / shard.count);
  const taken = new Uint8Array(graph.edgeCount);
  const given = { ...options, seed, steps, depth, maxFailures, taken, onProgress, shard };
  const result = walkGraph(graph, binding, given);
  return {
    verdict: result.verdict,
    taken,
    paths: result.walks,
    steps: result.steps,
    diverged: 0,
    failures: result.failures,
    failureCount: result.failureCount,
    knownBad: result.verdict === 'ok' ? knownBadCases(binding.name, context, options) : [],
  };
}

function tours(context: PureContext, job: ShardJob, tools: ShardTools): RawAnswer {
  const { graph, binding, options } = context;
  const { settings, shard } = job;
  const coverage = new EdgeCoverage(graph);
  const runner = new BehaviourRunner(graph, binding, options);
  const failures: Failure[] = [];
  let [paths, steps] = [0, 0];
  let first: Path | undefined;
  for (const path of shardOf(toursOf(graph, binding.ignored, settings), shard)) {
    const result = runner.run(traceOf(graph, path));
    first ??= path;
    for (const edge of path.edges.subarray(0, result.steps)) coverage.cover(edge);
    paths += 1;
    steps += result.steps;
    const { failure } = result;
    if (failure !== undefined) {
      const { start } = path;
      const failing = { start, edges: [...path.edges.subarray(0, result.steps + 1)] };
      failures.push({ ...failure, failing });
    }
    if (paths % progressEvery === 0) tools.onProgress(paths, undefined);
    if (failures.length >= settings.maxFailures) break;
  }
  return {
    verdict: failures.length > 0 ? 'violation' : 'ok',
    taken: coverage.taken,
    paths,
    steps,
    diverged: 0,
    failures,
    failureCount: failures.length,
    knownBad:
      failures.length === 0 && first !== undefined ? spoiltTour(context, runner, first) : [],
  };
}

function spoiltTour(
  { graph, binding }: PureContext,
  runner: BehaviourRunner<unknown>,
  path: Path,
): NegativeControl[] {
  const spoilt = spoiltTrace(traceOf(graph, path), binding.hidden);
  if (spoilt === undefined) return [];
  const rejected = runner.run(spoilt).verdict === 'violation';
  return [{ check: 'replay', what: `a tour of ${binding.name} with a corrupted state`, rejected }];
}
