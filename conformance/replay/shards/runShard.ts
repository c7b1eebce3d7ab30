/** One shard of a replay, from plain data to plain data: runs its strategies and shrinks what fails. */
import { setMaxListeners } from 'node:events';
import { unknownFields } from '../../binding/fields.ts';
import { isRunning } from '../../binding/loadBinding.ts';
import { ValueTable } from '../../value/table.ts';
import { causesFirst } from '../causes.ts';
import { EdgeCoverage } from '../coverage.ts';
import { type CodeBinding, modelOptions } from '../driver.ts';
import { shrinkFailure } from '../failingCase.ts';
import { lineOf } from '../pure/behaviours.ts';
import type { RunnerOptions } from '../runner.ts';
import { type ReplayContext, runStrategies, type Strategy } from '../strategies.ts';
import { unpackProbe, unpackTraces } from './packedTraces.ts';
import { shardOf, type ShardFailure, type ShardJob, type ShardResult } from './shard.ts';
import type { UncaughtErrors } from './uncaughtErrors.ts';

/** One strategy of a replay that the caller runs piece by piece, in its own thread. */
export interface ReplayPart
  extends Pick<ReplayContext, 'paths' | 'coverage'>, Pick<RunnerOptions, 'offered' | 'onPath'> {
  readonly strategy: Strategy;
}

interface ShardTools {
  readonly signal: AbortSignal;
  readonly onProgress?: (done: number, total?: number) => void;
  readonly part?: ReplayPart | undefined;
  /** Present if the shard has a thread to itself. */
  readonly uncaught?: UncaughtErrors;
}

const shrunkMax = 3;

export async function runShard(
  job: ShardJob,
  binding: CodeBinding,
  tools: ShardTools,
): Promise<ShardResult> {
  const begun = performance.now();
  const { signal, part, uncaught } = tools;
  // Every path under way listens for the end of the run.
  setMaxListeners(0, signal);
  const context = contextOf(job, binding, tools);
  const run = async (until: AbortSignal): Promise<ShardResult> =>
    (part?.strategy.run ?? runStrategies)({
      ...context,
      options: { ...context.options, signal: until },
    });
  const result = await run(signal);
  const isShrinkable = job.graph !== undefined && job.settings.firstFailureOnly !== true;
  const failures = isShrinkable ? await shrinkFirst(context, result.failures) : result.failures;
  const located = isRunning(binding)
    ? await uncaught?.locate({
        signal,
        rerun: run,
        shrink: (failure, watched) => shrinkFailure(context, failure, watched),
      })
    : [];
  const whole = {
    ...result,
    failures,
    failureCount: result.failureCount ?? result.failures.length,
    warning: [...unknownFields(binding), result.warning ?? []].flat(),
    ignored: binding.ignored,
    seconds: (performance.now() - begun) / 1000,
  };
  return withFailures(whole, located);
}

function contextOf(job: ShardJob, binding: CodeBinding, tools: ShardTools): ReplayContext {
  const { facts, settings, shard, guided, subjects } = job;
  const { signal, onProgress, part } = tools;
  const unpacked = job.traces && unpackTraces(job.traces);
  const { variables = [], values = new ValueTable() } = unpacked ?? {};
  const graph =
    job.graph ?? lineOf({ variables, values, length: 0, states: new Int32Array(0), labels: [] });
  const traces = unpacked?.traces.map((trace, i) => {
    const probe = job.probes?.[i];
    return { trace, probe: probe && unpackProbe(graph, probe) };
  });
  const { seed, offers, maxFailures } = settings;
  const options = {
    ...modelOptions(graph, facts),
    labels: (unpacked ?? graph).labels,
    seed,
    offers,
    maxFailures,
    signal,
    ...(subjects !== undefined && { lanes: subjects }),
    ...(onProgress && { onProgress: (done: number) => onProgress(done, traces?.length) }),
    ...(part?.offered && { offered: part.offered }),
    ...(part?.onPath && { onPath: part.onPath }),
  };
  return {
    graph,
    binding,
    options,
    settings,
    shard,
    coverage: part?.coverage ?? new EdgeCoverage(graph, binding.ignored),
    ...(traces && { traces: [...shardOf(traces, shard)] }),
    ...(guided && { guided }),
    ...(part?.paths && { paths: part.paths }),
    ...(onProgress && { onProgress }),
  };
}

async function shrinkFirst(
  context: ReplayContext,
  found: readonly ShardFailure[],
): Promise<ShardFailure[]> {
  const failures: ShardFailure[] = [];
  for (const [i, failure] of causesFirst(found.map((each) => each.failure)).entries()) {
    const shrunk = i < shrunkMax ? await shrinkFailure(context, failure) : { failure };
    // Several failures may shrink to the same one. All of them are still counted.
    if (!failures.some((other) => other.failure.text === shrunk.failure.text))
      failures.push(shrunk);
  }
  return failures;
}

export function withFailures(result: ShardResult, more: readonly ShardFailure[] = []): ShardResult {
  if (more.length === 0) return result;
  const failureCount = (result.failureCount ?? 0) + more.length;
  return { ...result, verdict: 'violation', failures: [...result.failures, ...more], failureCount };
}
