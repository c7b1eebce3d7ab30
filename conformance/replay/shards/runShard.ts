/**
 * One shard of a replay, from plain data to plain data: the binding is loaded, the shard's paths run,
 * what fails is shrunk, and where nothing fails a spoilt case must.
 */
import { setMaxListeners } from 'node:events';
import { decodeGraph } from '../../graph/saved/savedGraph.ts';
import { writeItf } from '../../graph/traces/itf.ts';
import type { StateGraph } from '../../graph/graph.ts';
import type { AnyBinding, AnyRunningBinding } from '../../binding/loadBinding.ts';
import { isRunning, loadAnyBinding } from '../../binding/loadBinding.ts';
import type { ReplayOptions } from '../pure/replayGraph.ts';
import { causesFirst } from '../causes.ts';
import { unconfirmed } from '../exec/confirmed.ts';
import type { Failure } from '../failure.ts';
import { closing } from '../running/closing.ts';
import { remoteOf } from '../running/remote.ts';
import { constantsOf } from '../replayModel.ts';
import { caseRunner, type RunCase, traceOfCase } from './failingCase.ts';
import { failureFacts } from '../savedFailure.ts';
import { noting } from './lastBegun.ts';
import { runPure } from './pureShard.ts';
import { runRunning } from './runningShard.ts';
import { runTraces } from './traceShard.ts';
import type { ShardResult, ShardFailure, ShardJob } from './shard.ts';
import { shrink } from './shrink.ts';
import type { UncaughtErrors } from './uncaughtErrors.ts';

export interface ShardTools {
  readonly signal: AbortSignal;
  readonly onProgress: (done: number, total: number | undefined) => void;
  /** Where this shard, a thread of its own, notes which action it begins. */
  readonly noted?: { readonly cells: Int32Array; readonly shard: number };
  /** Collects the errors that nothing awaits, where the shard has a thread to itself. */
  readonly strays?: UncaughtErrors;
}

/** What a shard comes to before its failures are shrunk. */
export type RawAnswer = Omit<ShardResult, 'failures' | 'seconds'> & {
  readonly failures: readonly Failure[];
};

/** A graph and the code that is held to it. */
export interface ReplayContext {
  readonly graph: StateGraph;
  readonly binding: AnyBinding | AnyRunningBinding;
  readonly options: ReplayOptions & { readonly seed: number };
}

const shrunkMax = 3;
/** The kinds that a path run alone can show again. */
const repeatable: ReadonlySet<string> = new Set(['missing', 'forbidden', 'threw', 'no-answer']);

/** Loads the job's binding and closes it afterwards, unless the caller passes one that it owns. */
export async function runShard(
  job: ShardJob,
  tools: ShardTools,
  given?: AnyBinding | AnyRunningBinding,
): Promise<ShardResult> {
  if (given !== undefined) return runLoaded(job, tools, given);
  const loaded = await loadAnyBinding(job.path, job.transpiled);
  return closing(loaded, () => runLoaded(job, tools, loaded));
}

async function runLoaded(
  job: ShardJob,
  tools: ShardTools,
  loaded: AnyBinding | AnyRunningBinding,
): Promise<ShardResult> {
  const begun = performance.now();
  // Every trace under way listens for the end of the run.
  setMaxListeners(0, tools.signal);
  const { noted } = tools;
  const binding = noted === undefined ? loaded : noting(loaded, noted.cells, noted.shard);
  const answer = job.graph === undefined ? await runTraces(job, binding, tools) : undefined;
  const seconds = (): number => (performance.now() - begun) / 1000;
  const { signal } = tools;
  const strays = isRunning(binding) ? tools.strays : undefined;
  if (answer !== undefined) {
    const located = await strays?.locate({
      signal,
      rerun: (until) => runTraces(job, binding, { ...tools, signal: until }),
      shrink: (failure) => Promise.resolve({ failure }),
    });
    return withFailures({ ...answer, seconds: seconds() }, located);
  }
  const graph = decodeGraph(job.graph!);
  const { facts } = job;
  const options: ReplayContext['options'] = {
    seed: job.settings.seed,
    constants: constantsOf(graph, facts),
    parameterNames: facts.parameterNames,
    boundedLeaves: facts.boundedLeaves,
  };
  const context: ReplayContext = { graph, binding, options };
  const run = async (until: AbortSignal): Promise<RawAnswer> =>
    isRunning(binding)
      ? runRunning({ ...context, binding }, job, { ...tools, signal: until })
      : runPure({ ...context, binding }, job, tools);
  const raw = await run(signal);
  const failures: ShardFailure[] = [];
  for (const [i, failure] of causesFirst(raw.failures).entries()) {
    const made = i < shrunkMax ? await shrunk(context, failure, tools) : { failure };
    // Shrunk, several may be one; all of them are counted.
    if (!failures.some((other) => other.failure.text === made.failure.text)) failures.push(made);
  }
  const located = await strays?.locate({
    signal,
    rerun: run,
    shrink: (failure, watched) => shrunk(context, failure, tools, watched),
  });
  return withFailures({ ...raw, failures, seconds: seconds() }, located);
}

export function withFailures(answer: ShardResult, more: readonly ShardFailure[] = []): ShardResult {
  if (more.length === 0) return answer;
  return {
    ...answer,
    verdict: 'violation',
    failures: [...answer.failures, ...more],
    failureCount: answer.failureCount + more.length,
  };
}

/** What does not fail again on the same path hangs on more than the path. */
function byChance(failure: Failure): Failure {
  if (!repeatable.has(failure.kind)) return failure;
  const hint =
    'the failure did not reproduce in isolation: it depends on timing, randomness, other instances, or a state that only decode produces';
  return { ...failure, text: `${failure.text}\n${hint}` };
}

/** The failure of the shortest case found, with the trace that fails alone. */
async function shrunk(
  { graph, binding, options }: ReplayContext,
  failure: Failure,
  { signal }: ShardTools,
  watched = (run: RunCase): RunCase => run,
): Promise<ShardFailure> {
  const { failing } = failure;
  if (failing === undefined || signal.aborted) return { failure };
  const run = watched(caseRunner(graph, binding, options));
  const small = await shrink(graph, { failure, failing }, run);
  if (small === undefined) return { failure: byChance(failure) };
  const leaked = await unconfirmed(remoteOf(binding), run, { failure, failing: small.failing });
  if (leaked !== undefined) return { failure: leaked };
  const { parameterNames } = options;
  const facts = failureFacts({ graph, binding, ...small });
  return {
    failure: { ...small.failure, failing: small.failing },
    trace: writeItf(traceOfCase(graph, small.failing), { parameterNames, facts }),
    steps: small.failing.edges.length,
    foundSteps: failing.edges.length,
  };
}
