// Builds the report of a replay, as JSON and as text. A replay makes code take the steps of a
// model, and compares the two after each step. The report says what ran, what failed, how to
// reproduce each failure, and which edges of the model's state graph were not covered.
//
// Terms:
// - A tour is a planned path through the graph, and a walk is a random one. Guided walks evaluate
//   the model on demand instead of using a stored graph.
// - A shard is the part of the work that one machine or thread does.

import { randomUUID } from 'node:crypto';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { capabilitiesOf } from './driver.ts';
import type { BoundCode, BoundModel } from '../../project/config/bindingFiles.ts';
import { formatColumns, formatInteger, formatSeconds } from '../../report/text/columns.ts';
import { conclusionText } from '../../report/text/conclusionText.ts';
import { guidedLines } from '../../report/text/guidedText.ts';
import { scheduleCoverageLine } from '../../report/text/scheduleText.ts';
import type { ReplayFailure, ReplayReport } from '../../report/schemas/replayReport.ts';
import { warningText } from '../../report/text/tlcOutputText.ts';
import { hashParts } from '../../base/cache/contentHash.ts';
import { makeFolder } from '../../base/io/makeFolder.ts';
import { shellWord } from '../../base/text/shellWord.ts';
import type { Conclusion } from '../../base/verdict/conclude.ts';
import { groupByCause, type Cause } from './causes.ts';
import { unnamedAction } from './coverage.ts';
import { adapterOf } from './adapter/adapterDriver.ts';
import { specFreeSubject, warningsOf } from './findings.ts';
import { scheduleExtension } from './schedules/savedSchedule.ts';
import { type ReplayRun, replayVerdict } from './replay.ts';
import {
  replaySettings,
  type ReplaySettings,
  type Shard,
  type ShardFailure,
} from './shards/shard.ts';

interface ReportOptions extends Pick<ReplayReport, 'source' | 'cached' | 'seconds'> {
  /** The binding and the model's files. */
  readonly bound: BoundModel | BoundCode;
  readonly settings: ReplaySettings;
  /** The verdict on the model and the replay together, under the project's policy. */
  readonly conclusion: Conclusion;
  readonly code?: ReplayReport['code'];
  /** The shard that the user requested with `--shard`, before it was split between threads. */
  readonly shard: Shard;
  /** The command-line flags that selected the trace files or the simulated behaviours. */
  readonly traceFlags?: readonly string[];
  /** The directory in which to save failing traces. */
  readonly save?: string | undefined;
}

const uncoveredLabelsMax = 100;

export function buildReplayReport(run: ReplayRun, options: ReportOptions): ReplayReport {
  const { bound, settings, shard, conclusion } = options;
  const { claims, gaps, strict } = conclusion;
  const { coverage, phases, guided, schedules, refusalsSkipped } = run;
  const { graph, facts } = run.target;
  return {
    schema: 'bisim.replay.1',
    verdict: replayVerdict(conclusion),
    reason: run.reason ?? null,
    claims,
    gaps,
    strict,
    ...(options.code && { code: options.code }),
    binding: bound.binding.name,
    subject: capabilitiesOf(bound.binding).hasImmutableStates ? 'pure' : 'running',
    model: bound.files?.name ?? specFreeSubject,
    ...(bound.files === undefined && { specFree: true }),
    // Released reports spell this mode differently.
    mode: settings.mode === 'simulate' ? 'simulation' : settings.mode,
    seed: settings.seed,
    shard: shard.count > 1 ? `${shard.index + 1}/${shard.count}` : null,
    source: options.source,
    cached: options.cached,
    states: graph?.nodeCount ?? 0,
    edges: graph?.edgeCount ?? 0,
    replayed: coverage?.replayed ?? 0,
    ignored: coverage?.ignoredEdges ?? 0,
    paths: run.paths,
    steps: run.steps,
    ...(phases && { phases: [...phases] }),
    ...(guided && { guided }),
    ...(schedules && { schedules }),
    ...(run.goals && { goals: [...run.goals] }),
    ...(refusalsSkipped !== undefined && { refusalsSkipped }),
    diverged: run.diverged,
    actions: run.actions.map((each) => ({ ...each, ignored: each.ignored === true })),
    uncovered: coverage?.uncoveredLabels(uncoveredLabelsMax) ?? [],
    failures: run.failures.map((failure) => toReportedFailure(failure, run, options)),
    failureCount: run.failureCount,
    failureCounts: [...run.counts],
    knownBad: [...run.knownBad],
    warnings: [...(facts.warnings ?? []), ...warningsOf(run)],
    seconds: options.seconds,
  };
}

/**
 * Converts a failure for the report, saves its trace if requested, and adds the command that
 * reproduces it.
 */
function toReportedFailure(
  shardFailure: ShardFailure,
  run: ReplayRun,
  options: ReportOptions,
): ReplayFailure {
  const { failure, trace, steps, foundSteps } = shardFailure;
  // Drops the fields that are not part of the report's schema.
  const {
    failing: _failing,
    node: _node,
    step: _step,
    alike: _alike,
    isSelfCompared: _isSelfCompared,
    hasWrongReply: _hasWrongReply,
    error: _error,
    ...reportedFields
  } = failure;
  const extension = failure.schedule ? scheduleExtension : '.itf.json';
  const savedPath =
    options.save === undefined
      ? undefined
      : trace && saveTrace(options.save, options.bound.binding.name, trace, extension);
  const flags = savedPath
    ? flagsToReplaySavedTrace(savedPath, options)
    : flagsToRepeatRun(shardFailure, run, options);
  const repeatCommand = [...baseCommandWords(options.bound), ...flags].map(shellWord).join(' ');
  // The round trip through JSON removes undefined fields.
  return JSON.parse(
    JSON.stringify({
      ...reportedFields,
      steps,
      foundSteps,
      repeat: repeatCommand,
      saved: savedPath,
    }),
  ) as ReplayFailure;
}

/**
 * The start of the command that reproduces a failure. An adapter is an external program under test.
 */
function baseCommandWords({ binding, path, files }: BoundModel | BoundCode): string[] {
  const adapter = adapterOf(binding);
  const execFlags = adapter === undefined ? [] : ['--exec', adapter.command];
  return [
    'bisim',
    'replay',
    relativeToCwd(path),
    ...execFlags,
    ...(files === undefined ? [] : ['--config', relativeToCwd(files.cfg)]),
  ];
}

function flagsToReplaySavedTrace(
  path: string,
  { bound: { binding }, settings }: ReportOptions,
): string[] {
  const { isSeeded } = capabilitiesOf(binding);
  return ['--trace', relativeToCwd(path), ...(isSeeded ? ['--seed', String(settings.seed)] : [])];
}

/** Returns the flags that repeat the run up to a failure that has no saved trace. */
function flagsToRepeatRun(
  { failure, resultIndex: threadIndex = 0 }: ShardFailure,
  { shards: threadResults }: ReplayRun,
  { settings, shard: requestedShard, traceFlags = [] }: ReportOptions,
): string[] {
  const defaults = replaySettings();
  const {
    depth,
    coverage,
    inRow: consecutiveEdges,
    offers: callsDisabledActions,
    allPhases: runsDefaultStrategies,
  } = settings;
  // A failure of overlapping calls is reproduced with `--mode overlap`, which skips the earlier
  // strategies.
  const mode = failure.schedule ? 'overlap' : runsDefaultStrategies ? undefined : settings.mode;
  // Guided walks depend on the shard, so only the thread that failed is repeated: its shard is its
  // part of the shard that the user requested. A fixed number of steps replaces the time budget.
  // `--steps` is divided among the shards, so it is scaled up by their number.
  const isGuided = mode === 'guided';
  const shard = isGuided
    ? {
        index: requestedShard.index + threadIndex * requestedShard.count,
        count: requestedShard.count * threadResults.length,
      }
    : requestedShard;
  const steps = isGuided ? (threadResults[threadIndex]!.steps + 1) * shard.count : settings.steps;
  const runsWalks = isGuided || mode === undefined || mode === 'walk' || mode === 'overlap';
  const flags = [...(mode ? ['--mode', mode] : []), ...traceFlags, '--seed', String(settings.seed)];
  if (isGuided || (runsWalks && steps !== defaults.steps)) flags.push('--steps', String(steps));
  if (runsWalks && depth !== defaults.depth) flags.push('--depth', String(depth));
  if (!callsDisabledActions) flags.push('--no-offers');
  if (coverage !== 'edge') flags.push('--coverage', coverage);
  if (coverage === 'path') flags.push('--in-row', String(consecutiveEdges));
  for (const name of settings.goals?.names ?? []) flags.push('--reach', name);
  if (shard.count > 1) flags.push('--shard', `${shard.index + 1}/${shard.count}`);
  return flags;
}

/** Makes a path relative to the working directory, in a form that cannot be mistaken for a flag. */
export function relativeToCwd(path: string): string {
  const relativePath = relative(process.cwd(), path);
  return relativePath.startsWith('-') ? `./${relativePath}` : relativePath;
}

/**
 * Saves a failing trace atomically as `BINDING-HASH.itf.json`, and returns its path. The same trace
 * always gets the same file name, whichever process saves it.
 */
export function saveTrace(
  folder: string,
  bindingName: string,
  trace: string,
  extension: string,
): string {
  const name = bindingName.replaceAll(/[^\w.-]+/g, '-').replace(/^[-.]+/, '');
  const path = join(folder, `${name}-${hashParts([trace]).slice(0, 12)}${extension}`);
  const temporaryPath = `${path}.${process.pid}.${randomUUID()}.part`;
  makeFolder(folder);
  try {
    writeFileSync(temporaryPath, trace, { flag: 'wx' });
    renameSync(temporaryPath, path);
  } catch (error) {
    rmSync(temporaryPath, { force: true });
    throw error;
  }
  return path;
}

const uncoveredPrintedMax = 10;

/** Formats the JSON report as text. */
export function formatReplayReport(report: ReplayReport): string {
  const lines = [
    ...groupByCause(report.failures).flatMap((cause, i) => causeLines(cause, i + 1, report)),
    ...footerLines(report),
    ...actionLines(report),
    ...uncoveredLines(report),
    ...(report.guided === undefined ? [] : guidedLines(report.guided)),
    ...(report.schedules === undefined ? [] : [scheduleCoverageLine(report.schedules)]),
    ...problemsOf(report),
  ];
  const details = lines.map((line) => `${line}\n`).join('');
  return `${details}${conclusionText(report)}${summaryLine(report)}\n${warningText(report.warnings, report.gaps)}`;
}

/** The reason for a violation that has no failure. That for any other verdict is a gap. */
export function problemsOf({ verdict, reason }: ReplayReport): string[] {
  return verdict === 'violation' && reason !== null ? [reason] : [];
}

/**
 * Formats one failure of a cause in full; the JSON report has the others. A cause is a group of
 * failures that probably come from the same bug.
 */
function causeLines(
  { first: shortestFailure, failures }: Cause<ReplayFailure>,
  number: number,
  { failureCounts = [] }: ReplayReport,
): string[] {
  const isSimilar = (failure: { kind: string; action?: string | undefined }): boolean =>
    failures.some(({ kind, action }) => kind === failure.kind && action === failure.action);
  const totalOfSameKind = failureCounts
    .filter(isSimilar)
    .reduce((sum, { count }) => sum + count, 0);
  const count = Math.max(totalOfSameKind, failures.length);
  const title = `failure ${number}${count > 1 ? `, the shortest of ${formatInteger(count)} similar failures` : ''}`;
  const otherSavedFailures = failures.filter(
    (each) => each !== shortestFailure && each.saved !== undefined,
  );
  return failureLines(shortestFailure, title, otherSavedFailures.length);
}

function failureLines(failure: ReplayFailure, title: string, otherSavedCount: number): string[] {
  const { steps, foundSteps: stepsBeforeShrinking, saved: savedPath } = failure;
  const shrinkNote =
    steps !== undefined && stepsBeforeShrinking !== undefined && steps < stepsBeforeShrinking
      ? [`shrunk from ${stepsBeforeShrinking} actions to ${steps}`]
      : [];
  return [
    title,
    failure.text,
    ...shrinkNote,
    ...(savedPath === undefined
      ? []
      : [`saved to ${savedPath}${otherSavedCount > 0 ? `, with ${otherSavedCount} others` : ''}`]),
    `again: ${failure.repeat}`,
    '',
  ];
}

function footerLines({ failures, failureCounts = [], mode, savedTest }: ReplayReport): string[] {
  const lines = unlistedFailureLines(failures, failureCounts);
  const replayable = failures.filter(({ steps, kind }) => steps !== undefined && kind !== 'model');
  if (savedTest !== undefined) lines.push(`saved a regression test to ${savedTest}`);
  else if (replayable.length > 0)
    lines.push(
      'use --save-test FILE.test.ts to save the first failure as a Vitest regression test',
    );
  if (replayable.some(({ saved }) => saved === undefined) && mode !== 'trace')
    lines.push('use --save FOLDER to save each failure as a replayable trace');
  return lines.length === 0 ? [] : [...lines, ''];
}

/** Summarizes the failures that were only counted, for the actions that have no listed failure. */
function unlistedFailureLines(
  failures: ReplayReport['failures'],
  counts: NonNullable<ReplayReport['failureCounts']>,
): string[] {
  const listedActions = new Set(failures.map(({ action }) => action));
  const unlistedCounts = counts.filter(({ action }) => !listedActions.has(action));
  const count = unlistedCounts.reduce((sum, each) => sum + each.count, 0);
  if (count === 0) return [];
  const actionNames = [...new Set(unlistedCounts.flatMap(({ action }) => action ?? []))].join(', ');
  return [
    `and ${formatInteger(count)} more failures${actionNames === '' ? '' : ` of ${actionNames}`}`,
  ];
}

const hasTraces = ({ mode }: ReplayReport): boolean => mode === 'simulation' || mode === 'trace';

/** The actions that the code never took. A step that names no action may be a step of any. */
function neverTaken({ actions }: ReplayReport): string[] {
  if (actions.some(({ action }) => action === unnamedAction)) return [];
  return actions.filter((each) => each.replayed === 0 && !each.ignored).map(({ action }) => action);
}

function actionLines(report: ReplayReport): string[] {
  const { actions } = report;
  if (actions.length === 0) return [];
  const untaken = neverTaken(report);
  const rows = actions.map(({ action, edges, replayed, ignored }) => [
    action,
    formatInteger(replayed),
    `of ${formatInteger(edges)}`,
    ignored
      ? 'ignored: not implemented by the code'
      : untaken.includes(action)
        ? 'never taken'
        : '',
  ]);
  return [
    report.specFree === true
      ? 'sequential calls that returned'
      : `${hasTraces(report) ? 'steps' : 'edges'} by action`,
    ...formatColumns(rows, { rightAligned: [1, 2] }),
    '',
  ];
}

function uncoveredLines({ uncovered, edges, replayed, ignored }: ReplayReport): string[] {
  const untakenCount = edges - replayed;
  if (untakenCount === 0) return [];
  const listed = uncovered.slice(0, uncoveredPrintedMax).join(', ');
  const ellipsis = uncovered.length > uncoveredPrintedMax ? ', …' : '';
  const ignoredNote = ignored > 0 ? `, ${formatInteger(ignored)} of them for ignored actions` : '';
  const countPhrase =
    untakenCount === 1 ? '1 edge was' : `${formatInteger(untakenCount)} edges were`;
  return [`${countPhrase} not taken${ignoredNote}: ${listed}${ellipsis}`, ''];
}

function summaryLine(report: ReplayReport): string {
  const { verdict, binding, model, mode, edges, replayed, steps, cached } = report;
  const coverageText =
    mode === 'edges'
      ? `${formatInteger(replayed)} of ${formatInteger(edges)} edges`
      : `${pathsText(report)}, ${formatInteger(steps)} ${steps === 1 ? 'step' : 'steps'}` +
        (edges > 0 ? `, ${formatInteger(replayed)} of ${formatInteger(edges)} edges` : '');
  const untaken = verdict === 'ok' && mode === 'simulation' ? neverTaken(report) : [];
  const remarks = [
    untaken.length === 0 ? '' : `never took ${untaken.join(' or ')}`,
    report.refusalsSkipped === undefined ? '' : 'disabled actions not tried',
    report.shard === null ? '' : `shard ${report.shard}`,
    // The paths from which the code legitimately departed, which hidden variables allow.
    report.diverged > 0 ? `${report.diverged} diverged` : '',
    // The graph was loaded from the file that an earlier run saved, not computed by TLC.
    report.source === 'recording' ? 'on the recorded graph' : '',
    cached ? 'cached' : `${formatSeconds(report.seconds)} s`,
  ];
  const passText = report.specFree === true ? 'no race found' : 'conforms';
  const successText = mode === 'guided' ? 'no mismatch found (not exhaustive)' : passText;
  const verdictText =
    verdict === 'ok' ? successText : verdict === 'violation' ? 'VIOLATION' : 'INCONCLUSIVE';
  return `${verdictText}: ${binding} on ${model}: ${[coverageText, ...remarks.filter((part) => part !== '')].join(', ')}`;
}

/** For example, "3 tours, 120 walks". */
function pathsText(report: ReplayReport): string {
  const { mode } = report;
  const pathNoun =
    mode === 'tours' ? 'tour' : mode === 'walk' || mode === 'guided' ? 'walk' : 'trace';
  const { phases = [{ name: pathNoun, paths: report.paths }] } = report;
  return phases
    .map(({ name, paths }) => `${formatInteger(paths)} ${name}${paths === 1 ? '' : 's'}`)
    .join(', ');
}
