/** What the shares of a replay add up to: one report, and which edges were taken by any of them. */
import { relative } from 'node:path';
import type { BoundModel } from '../model/bindingFiles.ts';
import { isRunning } from '../binding/loadBinding.ts';
import { EdgeCoverage } from './coverage.ts';
import type { FailureCount } from './failure.ts';
import { mergeCoverage } from './guided/walkCoverage.ts';
import { onlyIgnored } from './pure/replayGraph.ts';
import { remoteOf } from './running/remote.ts';
import { emptyFailure } from './running/replayRunning.ts';
import type { ReplayFailure, ReplayReport } from '../report/schemas/replayReport.ts';
import type { ModelFacts, ModelGraph } from '../check/modelGraph.ts';
import { shellWord } from '../sources/shellWord.ts';
import type {
  PhaseCount,
  ShardResult,
  ShardFailure,
  Shard,
  ReplaySettings,
} from './shards/shard.ts';
import { runningDefaults } from './shards/shard.ts';

interface Setting {
  readonly bound: BoundModel;
  readonly settings: ReplaySettings;
  readonly shard: Shard;
  readonly facts: ModelFacts;
  readonly model?: ModelGraph;
  /** The traces are kept failures. */
  readonly kept: boolean;
  /** The flags that select the traces or the simulated behaviours. */
  readonly traceFlags?: readonly string[];
  readonly cached: boolean;
  readonly seconds: number;
}

const uncoveredMax = 100;
const unproved =
  'self-test skipped: no known-bad case can be built from the variables that the binding exposes';

export function mergeResults(
  answers: readonly ShardResult[],
  o: Setting,
): { report: ReplayReport; taken?: Uint8Array } {
  const { bound, settings, shard, model } = o;
  const failures = answers.flatMap((answer) => answer.failures);
  const undecided = answers.some(({ verdict }) => verdict === 'unknown');
  const coverage = coverageOf(answers, o);
  const nothing = nothingRun(answers, o) ?? nothingTaken(coverage, o);
  if (failures.length === 0 && !undecided && nothing !== undefined)
    failures.push({ failure: emptyFailure(nothing) });
  const knownBad = onceEach(answers.flatMap((answer) => answer.knownBad));
  const sum = (of: (answer: ShardResult) => number): number =>
    answers.reduce((total, answer) => total + of(answer), 0);
  const failureCount = sum((answer) => answer.failureCount);
  const accepted = knownBad.filter(({ rejected }) => !rejected);
  const reason = answers.find((answer) => answer.reason !== undefined)?.reason;
  // What failed may have been counted only; it is a failure all the same.
  const failed = failures.length > 0 || answers.some(({ verdict }) => verdict === 'violation');
  const isUnproved = !failed && !undecided && knownBad.length === 0;
  const violated = failed || isUnproved || accepted.length > 0;
  const guided = answers.flatMap((answer) => answer.guided ?? []);
  const report: ReplayReport = {
    schema: 'bisim.replay.1',
    verdict: violated ? 'violation' : undecided ? 'unknown' : 'ok',
    reason: accepted.length > 0 ? notRejected(accepted) : isUnproved ? unproved : (reason ?? null),
    binding: bound.binding.name,
    subject: isRunning(bound.binding) ? 'running' : 'pure',
    model: bound.files.name,
    mode: settings.mode,
    seed: settings.seed,
    shard: shard.count > 1 ? `${shard.index + 1}/${shard.count}` : null,
    source: model?.source ?? null,
    cached: o.cached,
    states: model?.graph.nodeCount ?? 0,
    edges: model?.graph.edgeCount ?? 0,
    replayed: coverage?.replayed ?? 0,
    ignored: coverage?.ignoredEdges ?? 0,
    paths: sum((answer) => answer.paths),
    steps: sum((answer) => answer.steps),
    ...(answers.some(({ phases }) => phases) && { phases: phasesOf(answers) }),
    ...(guided.length > 0 && { guided: guided.reduce(mergeCoverage) }),
    diverged: sum((answer) => answer.diverged),
    actions: actionsOf(coverage, o),
    uncovered: coverage?.uncoveredLabels(uncoveredMax) ?? [],
    failures: failures.map((failure) => reported(failure, repeatOf(upTo(failure, answers, o)))),
    failureCount: Math.max(failureCount, failures.length),
    failureCounts: answers.flatMap(({ counts, failures: own }) => [...(counts ?? counted(own))]),
    knownBad: [...knownBad],
    warnings: [...(o.facts.warnings ?? []), ...warningsOf(answers)],
    seconds: o.seconds,
  };
  return { report, ...(coverage && { taken: coverage.taken }) };
}

/** Why this run shows nothing; a kept failure of the initial state has no steps, and shows something. */
function nothingRun(answers: readonly ShardResult[], o: Setting): string | undefined {
  const { mode } = o.settings;
  const what = mode === 'trace' || mode === 'simulation' ? 'trace' : 'tour';
  const where = o.shard.count > 1 ? ` for shard ${o.shard.index + 1} of ${o.shard.count}` : '';
  if (answers.every(({ paths }) => paths === 0))
    return `there is no ${mode === 'overlap' ? mode : what} to run${where}`;
  if (what === 'tour' || answers.some(({ steps }) => steps > 0)) return undefined;
  if (droppedOf(answers) > 0) return 'no trace has a step before its first ignored action';
  return o.kept ? undefined : 'no trace has a step';
}

/** A shard may hold only states without edges; it is empty where every shard is. */
function nothingTaken(coverage: EdgeCoverage | undefined, o: Setting): string | undefined {
  if (coverage === undefined || coverage.replayed > 0) return undefined;
  const isAllIgnored = coverage.ignoredEdges === coverage.taken.length;
  if (isAllIgnored) return onlyIgnored;
  if (o.shard.count > 1) return undefined;
  return o.settings.mode === 'edges' ? onlyIgnored : 'the code took no step of the model';
}

function phasesOf(answers: readonly ShardResult[]): PhaseCount[] {
  const sums = new Map<string, PhaseCount>();
  for (const { name, paths, steps } of answers.flatMap(({ phases = [] }) => phases)) {
    const sum = sums.get(name) ?? { paths: 0, steps: 0 };
    sums.set(name, { name, paths: sum.paths + paths, steps: sum.steps + steps });
  }
  return [...sums.values()];
}

const droppedOf = (answers: readonly ShardResult[]): number =>
  answers.reduce((sum, { dropped = 0 }) => sum + dropped, 0);

function warningsOf(answers: readonly ShardResult[]): string[] {
  const warnings = new Set(answers.flatMap(({ warning }) => warning ?? []));
  const dropped = droppedOf(answers);
  if (dropped > 0)
    warnings.add(`a trace ends at its first ignored action; steps not run: ${dropped}`);
  return [...warnings];
}

const counted = (failures: readonly ShardFailure[]): FailureCount[] =>
  failures.map(({ failure: { kind, action } }) => ({ kind, ...(action && { action }), count: 1 }));

function notRejected(accepted: readonly { readonly what: string }[]): string {
  return `self-test failed: the checker accepted ${accepted.map(({ what }) => what).join(', ')}`;
}

function onceEach(cases: ShardResult['knownBad']): ShardResult['knownBad'] {
  const byWhat = new Map<string, ShardResult['knownBad'][number]>();
  for (const each of cases) {
    const known = byWhat.get(each.what);
    if (known === undefined || known.rejected) byWhat.set(each.what, each);
  }
  return [...byWhat.values()];
}

function coverageOf(answers: readonly ShardResult[], o: Setting): EdgeCoverage | undefined {
  const { model, bound } = o;
  if (model === undefined) return undefined;
  const coverage = new EdgeCoverage(model.graph, bound.binding.ignored);
  for (const { taken } of answers) if (taken !== undefined) coverage.merge(taken);
  return coverage;
}

function actionsOf(coverage: EdgeCoverage | undefined, o: Setting): ReplayReport['actions'] {
  const names = Object.keys(o.facts.parameterNames);
  return (coverage?.actions(names) ?? []).map(({ action, edges, replayed, ignored }) => ({
    action,
    edges,
    replayed,
    ignored: ignored === true,
  }));
}

/**
 * Overlapping calls are repeated without the phases before them. Guided walks are repeated by the
 * share that failed, with enough steps in place of a time budget.
 */
function upTo(failure: ShardFailure, answers: readonly ShardResult[], o: Setting): Setting {
  if (failure.failure.overlap !== undefined)
    return { ...o, settings: { ...o.settings, mode: 'overlap', allPhases: false } };
  if (o.settings.mode !== 'guided') return o;
  const share = Math.max(
    0,
    answers.findIndex(({ failures }) => failures.includes(failure)),
  );
  const { index, count } = o.shard;
  const shard = { index: index + share * count, count: count * answers.length };
  const steps = (answers[share]!.steps + 1) * shard.count;
  return { ...o, shard, settings: { ...o.settings, steps } };
}

/** The run again, as the user would type it. */
function repeatOf({ bound, settings, shard, traceFlags = [] }: Setting): string {
  const words = replayWords(bound);
  if (settings.allPhases !== true) words.push('--mode', settings.mode);
  words.push(...traceFlags, '--seed', String(settings.seed));
  const { steps, depth, coverage, inRow } = settings;
  const isGuided = settings.mode === 'guided';
  const walks =
    isGuided ||
    settings.mode === 'walk' ||
    settings.mode === 'overlap' ||
    settings.allPhases === true;
  if (isGuided || (walks && steps !== runningDefaults.steps)) words.push('--steps', String(steps));
  if (walks && depth !== runningDefaults.depth) words.push('--depth', String(depth));
  if (!settings.offers) words.push('--no-offers');
  if (coverage !== 'edge') words.push('--coverage', coverage);
  if (coverage === 'path') words.push('--in-row', String(inRow));
  if (shard.count > 1) words.push('--shard', `${shard.index + 1}/${shard.count}`);
  return words.map(shellWord).join(' ');
}

/** The start of a command that replays this binding on this model. */
export function replayWords({ binding, path, files }: BoundModel): string[] {
  const remote = remoteOf(binding);
  const exec = remote === undefined ? [] : ['--exec', remote.command];
  return ['bisim', 'replay', relativeTo(path), ...exec, '--config', relativeTo(files.cfg)];
}

export function relativeTo(path: string): string {
  const way = relative(process.cwd(), path);
  return way.startsWith('-') ? `./${way}` : way;
}

function reported({ failure, steps, foundSteps }: ShardFailure, repeat: string): ReplayFailure {
  const { failing: _, node: __, step: ___, alike: ____, error: _____, ...rest } = failure;
  const plain = JSON.parse(JSON.stringify(rest)) as Omit<ReplayFailure, 'repeat'>;
  return {
    ...plain,
    ...(steps !== undefined && { steps }),
    ...(foundSteps !== undefined && { foundSteps }),
    repeat,
  };
}
