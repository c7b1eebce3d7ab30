/** A model in guided mode for `verify`: walks that the engine generates, in a worker thread of their own. */
import { loadAnyBinding } from '../binding/loadBinding.ts';
import type { Model } from '../model/project.ts';
import type { RunContext, TaskTools } from '../model/runContext.ts';
import { guidedModel } from '../replay/guided/guidedModel.ts';
import { timeoutBeyond, walkLimits } from '../replay/guided/walkLimits.ts';
import { failuresOf, type Replayed } from '../replay/replayModel.ts';
import { runningDefaults, type ShardResult, type ShardJob } from '../replay/shards/shard.ts';
import { runShards, ShardsEnded, unfinished } from '../replay/shards/shardPool.ts';
import { guidedSummary, untakenActions } from '../report/guidedText.ts';
import type { GuidedCoverage } from '../report/schemas/guidedCoverage.ts';
import type { ModelReport } from '../report/schemas/verifyReport.ts';
import { emptyReport } from './emptyReport.ts';
import { noPictures, nothing, type TaskResult } from './task.ts';

interface Work {
  readonly model: Model;
  readonly context: RunContext;
  readonly tools: TaskTools;
}

/** Plain data, for the cache. */
export interface Walked extends Replayed {
  readonly walks: number;
  readonly steps: number;
  readonly coverage?: GuidedCoverage;
}

async function answerOf({ model, context, tools }: Work): Promise<ShardResult> {
  const { path } = model.binding!;
  const { libraries: libraryPaths, transpiled, seed, cache, limits, tlc } = context;
  const guided = await guidedModel(
    { ...model, libraryPaths },
    { ...limits, cache, jar: tlc?.jar, signal: tools.signal, onWarning: tools.warn },
  );
  const { offers, maxFailures, coverage, inRow } = runningDefaults;
  const budget = walkLimits(model.row.guided ?? {});
  const job: ShardJob = {
    path,
    transpiled,
    settings: { mode: 'guided', seed, offers, maxFailures, coverage, inRow, ...budget },
    shard: { index: 0, count: 1 },
    facts: guided.facts,
    guided,
  };
  const timeoutMs = timeoutBeyond(budget, limits.timeoutMs);
  const onProgress = (_share: number, steps: number): void => tools.detail(`${steps} steps`);
  const binding = await loadAnyBinding(path, transpiled);
  try {
    const [answer] = await runShards([job], { ...tools, timeoutMs, onProgress, binding });
    return answer!;
  } catch (error) {
    if (!(error instanceof ShardsEnded)) throw error;
    return unfinished(`the time limit of ${timeoutMs / 1000} s was exceeded, and ${error.message}`);
  }
}

export async function walkModel(work: Work): Promise<Walked> {
  const answer = await answerOf(work);
  const { verdict, guided: coverage, paths: walks, steps, seconds, knownBad } = answer;
  const failures = answer.failures.map(({ failure }) => failure);
  const { problems, shown } = failuresOf(work.model.name, failures, answer.failureCount);
  if (verdict === 'unknown') problems.push(`replay is inconclusive: ${answer.reason ?? ''}`);
  const isUnproved = verdict === 'ok' && knownBad.length === 0;
  if (isUnproved)
    problems.push('no known-bad case can be built: no step changed what the binding exposes');
  const untaken = verdict === 'ok' && coverage !== undefined ? untakenActions(coverage) : [];
  return {
    verdict: isUnproved ? 'violation' : verdict,
    // Edges are counted only where there is a whole graph to compare them with.
    edges: 0,
    replayed: 0,
    actions: [],
    walks,
    steps,
    seconds,
    problems,
    shown,
    knownBad,
    warnings: untaken.length === 0 ? [] : [`no guided walk took ${untaken.join(', ')}`],
    ...(coverage && { coverage }),
  };
}

export function walkedAnswer(model: Model, walked: Walked, cached: boolean): TaskResult {
  const { verdict, walks, steps, coverage, warnings = [] } = walked;
  const report: ModelReport = {
    ...emptyReport(model),
    verdict,
    cached,
    replaySeconds: walked.seconds,
    behaviours: walks,
    problems: [...walked.problems],
    warnings: [...warnings],
    ...(coverage && { guided: { ...coverage, steps } }),
  };
  const line = [verdict, coverage && guidedSummary(coverage), cached && 'cached']
    .filter(Boolean)
    .join(', ');
  const pictures = { ...noPictures, counterexamples: walked.shown };
  return { ...nothing, models: [report], knownBad: walked.knownBad, pictures, line };
}
