/**
 * Replays a model on a running binding for `verify`. It uses a worker thread of its own, as
 * `bisim replay` does, so a subject that hangs or throws in the background fails only its model.
 */
import type { AnyRunningBinding } from '../binding/loadBinding.ts';
import { encodeGraph } from '../graph/saved/savedGraph.ts';
import type { Model } from '../model/project.ts';
import type { RunContext, TaskTools } from '../model/runContext.ts';
import { EdgeCoverage } from '../replay/coverage.ts';
import { failuresOf, type Replayed, type Setting } from '../replay/replayModel.ts';
import { remoteOf } from '../replay/running/remote.ts';
import { emptyFailure } from '../replay/running/replayRunning.ts';
import { runningDefaults, type ShardResult, type ShardJob } from '../replay/shards/shard.ts';
import { runShards, ShardsEnded, unfinished } from '../replay/shards/shardPool.ts';

export interface RunningSetting extends Omit<Setting, 'binding'> {
  readonly binding: AnyRunningBinding;
  /** The binding's file, and the cache for its transpiled modules. */
  readonly path: string;
  readonly transpiled: string;
}

interface Work {
  readonly model: Model;
  readonly context: RunContext;
  readonly tools: TaskTools;
  readonly maxFailures?: number;
}

export async function runningAnswer(
  { graph, facts, binding, path, transpiled }: RunningSetting,
  { model, context, tools, maxFailures = runningDefaults.maxFailures }: Work,
): Promise<ShardResult> {
  const { constants, parameterNames, boundedLeaves } = facts;
  const { budgetMs, ...defaults } = runningDefaults;
  const { steps } = model.row;
  const length = steps === undefined ? { budgetMs } : { steps };
  const job: ShardJob = {
    path,
    transpiled,
    settings: { ...defaults, ...length, seed: context.seed, maxFailures },
    shard: { index: 0, count: 1 },
    facts: { constants, parameterNames, boundedLeaves },
    graph: encodeGraph(graph, { effort: 'fast' }),
  };
  const { timeoutMs } = context.limits;
  const onProgress = (_share: number, done: number): void => tools.detail(`${done} paths`);
  try {
    const [answer] = await runShards([job], { ...tools, timeoutMs, onProgress, binding });
    return answer!;
  } catch (error) {
    if (!(error instanceof ShardsEnded)) throw error;
    return unfinished(`the time limit of ${timeoutMs / 1000} s was exceeded, and ${error.message}`);
  }
}

export async function replayAdapterModel(
  model: string,
  { graph, facts, binding }: Pick<RunningSetting, 'graph' | 'facts' | 'binding'>,
  work: Work,
): Promise<Replayed> {
  const given = { graph, facts, key: '', source: 'tlc', cached: false } as const;
  const prepared = await remoteOf(binding)!.prepare({ ...given, model: given }, work.tools.signal);
  const setting = { graph: prepared.model!.graph, facts: { ...facts, ...prepared.facts }, binding };
  return replayRunningModel(model, { ...setting, path: '', transpiled: '' }, work);
}

export async function replayRunningModel(
  model: string,
  setting: RunningSetting,
  work: Work,
): Promise<Replayed> {
  const { graph, facts, binding } = setting;
  const answer = await runningAnswer(setting, work);
  const coverage = new EdgeCoverage(graph, binding.ignored);
  if (answer.taken !== undefined) coverage.merge(answer.taken);
  const isEmpty = answer.verdict === 'ok' && coverage.replayed === 0;
  const failures = isEmpty
    ? [emptyFailure('the code took no step of the model')]
    : answer.failures.map(({ failure }) => failure);
  const { problems, shown } = failuresOf(model, failures, answer.failureCount);
  if (answer.verdict === 'unknown') problems.push(`replay is inconclusive: ${answer.reason ?? ''}`);
  if (answer.verdict === 'ok' && !isEmpty && answer.knownBad.length === 0)
    problems.push('no known-bad case can be built from the variables that the binding exposes');
  const left = graph.edgeCount - coverage.replayed - coverage.ignoredEdges;
  const warnings = [answer.warning ?? []].flat();
  if (problems.length === 0 && left > 0) warnings.push(`${left} edges were not taken`);
  return {
    verdict: isEmpty ? 'violation' : answer.verdict,
    edges: graph.edgeCount,
    replayed: coverage.replayed,
    seconds: answer.seconds,
    actions: coverage
      .actions(Object.keys(facts.parameterNames))
      .map(({ action, edges, replayed }) => ({ action, edges, replayed })),
    problems,
    warnings,
    shown,
    knownBad: answer.knownBad,
  };
}
