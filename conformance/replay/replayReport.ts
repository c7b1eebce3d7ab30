// Builds the report of a replay, as JSON and as text: what ran, what failed, the command that
// reproduces each failure, the file in which it is saved, and what was not covered.

import { randomUUID } from 'node:crypto';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { capabilitiesOf } from './driver.ts';
import type { BoundModel } from '../model/bindingFiles.ts';
import { formatColumns, formatInteger, formatSeconds } from '../report/columns.ts';
import { guidedLines } from '../report/guidedText.ts';
import type { ReplayFailure, ReplayReport } from '../report/schemas/replayReport.ts';
import { hashParts } from '../sources/contentHash.ts';
import { makeFolder } from '../sources/makeFolder.ts';
import { shellWord } from '../sources/shellWord.ts';
import { groupByCause, type Cause } from './causes.ts';
import { adapterOf } from './exec/adapterDriver.ts';
import type { ReplayRun } from './replay.ts';
import {
  replaySettings,
  type ReplaySettings,
  type Shard,
  type ShardFailure,
} from './shards/shard.ts';

interface ReportOptions extends Pick<ReplayReport, 'source' | 'cached' | 'seconds'> {
  readonly bound: BoundModel;
  readonly settings: ReplaySettings;
  readonly shard: Shard;
  /** The flags that select the traces or the simulated behaviours. */
  readonly traceFlags?: readonly string[];
  /** The directory in which to save failing traces. */
  readonly save?: string | undefined;
}

const uncoveredMax = 100;

export function replayReport(run: ReplayRun, options: ReportOptions): ReplayReport {
  const { bound, settings, shard } = options;
  const { coverage, phases, guided } = run;
  const { graph, facts } = run.target;
  const untested = run.gaps.filter(({ kind }) => kind === 'never-enabled').map(({ text }) => text);
  return {
    schema: 'bisim.replay.1',
    verdict: run.verdict,
    reason: run.reason ?? null,
    binding: bound.binding.name,
    subject: capabilitiesOf(bound.binding).hasImmutableStates ? 'pure' : 'running',
    model: bound.files.name,
    mode: settings.mode,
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
    diverged: run.diverged,
    actions: run.actions.map((each) => ({ ...each, ignored: each.ignored === true })),
    uncovered: coverage?.uncoveredLabels(uncoveredMax) ?? [],
    failures: run.failures.map((failure) => toReportedFailure(failure, run, options)),
    failureCount: run.failureCount,
    failureCounts: [...run.counts],
    knownBad: [...run.knownBad],
    warnings: [...(facts.warnings ?? []), ...run.warning, ...untested],
    seconds: options.seconds,
  };
}

function toReportedFailure(
  found: ShardFailure,
  run: ReplayRun,
  options: ReportOptions,
): ReplayFailure {
  const { failure, trace, steps, foundSteps } = found;
  const { failing: _, node: __, step: ___, alike: ____, error: _____, ...rest } = failure;
  const saved =
    options.save === undefined
      ? undefined
      : trace && save(options.save, options.bound.binding.name, trace);
  const flags = saved ? savedFlags(saved, options) : repeatFlags(found, run, options);
  const repeat = [...replayWords(options.bound), ...flags].map(shellWord).join(' ');
  return JSON.parse(JSON.stringify({ ...rest, steps, foundSteps, repeat, saved })) as ReplayFailure;
}

function replayWords({ binding, path, files }: BoundModel): string[] {
  const adapter = adapterOf(binding);
  const exec = adapter === undefined ? [] : ['--exec', adapter.command];
  return ['bisim', 'replay', relativeTo(path), ...exec, '--config', relativeTo(files.cfg)];
}

function savedFlags(path: string, { bound: { binding }, settings }: ReportOptions): string[] {
  const { isSeeded } = capabilitiesOf(binding);
  return ['--trace', relativeTo(path), ...(isSeeded ? ['--seed', String(settings.seed)] : [])];
}

function repeatFlags(
  { failure, source = 0 }: ShardFailure,
  { shards }: ReplayRun,
  { settings, shard: requestedShard, traceFlags = [] }: ReportOptions,
): string[] {
  const defaults = replaySettings();
  const { depth, coverage, inRow } = settings;
  // A failure of overlapping calls is reproduced with `--mode overlap`, which skips the earlier
  // strategies.
  const mode = failure.overlap ? 'overlap' : settings.allPhases ? undefined : settings.mode;
  // Guided walks are repeated by the shard that failed, with enough steps instead of a time budget.
  const isGuided = mode === 'guided';
  const shard = isGuided
    ? {
        index: requestedShard.index + source * requestedShard.count,
        count: requestedShard.count * shards.length,
      }
    : requestedShard;
  const steps = isGuided ? (shards[source]!.steps + 1) * shard.count : settings.steps;
  const walks = isGuided || mode === undefined || mode === 'walk' || mode === 'overlap';
  const words = [...(mode ? ['--mode', mode] : []), ...traceFlags, '--seed', String(settings.seed)];
  if (isGuided || (walks && steps !== defaults.steps)) words.push('--steps', String(steps));
  if (walks && depth !== defaults.depth) words.push('--depth', String(depth));
  if (!settings.offers) words.push('--no-offers');
  if (coverage !== 'edge') words.push('--coverage', coverage);
  if (coverage === 'path') words.push('--in-row', String(inRow));
  if (shard.count > 1) words.push('--shard', `${shard.index + 1}/${shard.count}`);
  return words;
}

export function relativeTo(path: string): string {
  const relativePath = relative(process.cwd(), path);
  return relativePath.startsWith('-') ? `./${relativePath}` : relativePath;
}

/**
 * Writes `BINDING-HASH.itf.json` atomically. The same case always gets the same file name,
 * whichever process saves it.
 */
function save(folder: string, binding: string, trace: string): string {
  const name = binding.replaceAll(/[^\w.-]+/g, '-').replace(/^[-.]+/, '');
  const path = join(folder, `${name}-${hashParts([trace]).slice(0, 12)}.itf.json`);
  const partial = `${path}.${process.pid}.${randomUUID()}.part`;
  makeFolder(folder);
  try {
    writeFileSync(partial, trace, { flag: 'wx' });
    renameSync(partial, path);
  } catch (error) {
    rmSync(partial, { force: true });
    throw error;
  }
  return path;
}

const uncoveredPrintedMax = 10;

export function replayText(report: ReplayReport): string {
  const lines = [
    ...groupByCause(report.failures).flatMap((cause, i) => causeLines(cause, i + 1, report)),
    ...footerLines(report),
    ...actionLines(report),
    ...uncoveredLines(report),
    ...(report.guided === undefined ? [] : guidedLines(report.guided)),
    ...knownBadLines(report),
    ...(report.reason === null ? [] : [report.reason]),
    summaryLine(report),
  ];
  return `${lines.join('\n')}\n`;
}

/** Prints one failure of each cause in full; the JSON report has the others. */
function causeLines(
  { first, failures }: Cause<ReplayFailure>,
  number: number,
  { failureCounts = [] }: ReplayReport,
): string[] {
  const isSimilar = (failure: { kind: string; action?: string | undefined }): boolean =>
    failures.some(({ kind, action }) => kind === failure.kind && action === failure.action);
  const counted = failureCounts.filter(isSimilar).reduce((sum, { count }) => sum + count, 0);
  const count = Math.max(counted, failures.length);
  const title = `failure ${number}${count > 1 ? `, the shortest of ${formatInteger(count)} similar failures` : ''}`;
  const saved = failures.filter((each) => each !== first && each.saved !== undefined);
  return failureLines(first, title, saved.length);
}

function failureLines(failure: ReplayFailure, title: string, otherSavedCount: number): string[] {
  const { steps, foundSteps, saved } = failure;
  const shrunk =
    steps !== undefined && foundSteps !== undefined && steps < foundSteps
      ? [`shrunk from ${foundSteps} steps to ${steps}`]
      : [];
  return [
    title,
    failure.text,
    ...shrunk,
    ...(saved === undefined
      ? []
      : [`saved to ${saved}${otherSavedCount > 0 ? `, with ${otherSavedCount} others` : ''}`]),
    `again: ${failure.repeat}`,
    '',
  ];
}

function footerLines({ failures, failureCounts = [], mode }: ReplayReport): string[] {
  const lines = unlistedFailureLines(failures, failureCounts);
  const canBeSaved = failures.some(
    ({ saved, steps, kind }) => saved === undefined && steps !== undefined && kind !== 'model',
  );
  if (canBeSaved && mode !== 'trace')
    lines.push('use --save FOLDER to save each failure as a replayable trace');
  return lines.length === 0 ? [] : [...lines, ''];
}

/** Summarizes the failures whose cause has no retained example. */
function unlistedFailureLines(
  failures: ReplayReport['failures'],
  counts: NonNullable<ReplayReport['failureCounts']>,
): string[] {
  const seen = new Set(failures.map(({ action }) => action));
  const others = counts.filter(({ action }) => !seen.has(action));
  const count = others.reduce((sum, each) => sum + each.count, 0);
  if (count === 0) return [];
  const actionNames = [...new Set(others.flatMap(({ action }) => action ?? []))].join(', ');
  return [
    `and ${formatInteger(count)} more failures${actionNames === '' ? '' : ` of ${actionNames}`}`,
  ];
}

function actionLines({ actions }: ReplayReport): string[] {
  if (actions.length === 0) return [];
  const rows = actions.map(({ action, edges, replayed, ignored }) => [
    action,
    formatInteger(replayed),
    `of ${formatInteger(edges)}`,
    ignored ? 'ignored: not implemented by the code' : replayed === 0 ? 'never taken' : '',
  ]);
  return ['edges by action', ...formatColumns(rows, { rightAligned: [1, 2] }), ''];
}

function uncoveredLines({ uncovered, edges, replayed, ignored }: ReplayReport): string[] {
  const untakenCount = edges - replayed;
  if (untakenCount === 0) return [];
  const listed = uncovered.slice(0, uncoveredPrintedMax).join(', ');
  const more = uncovered.length > uncoveredPrintedMax ? ', …' : '';
  const part = ignored > 0 ? `, ${formatInteger(ignored)} of them for ignored actions` : '';
  const subject = untakenCount === 1 ? '1 edge was' : `${formatInteger(untakenCount)} edges were`;
  return [`${subject} not taken${part}: ${listed}${more}`, ''];
}

function knownBadLines({ knownBad, verdict }: ReplayReport): string[] {
  if (verdict !== 'ok' && knownBad.length === 0) return [];
  const rejected = knownBad.filter((each) => each.rejected).length;
  const lines = knownBad
    .filter((each) => !each.rejected)
    .map(({ what }) => `not rejected: ${what}`);
  return [...lines, `known-bad cases: ${rejected} of ${knownBad.length} rejected`];
}

function summaryLine(report: ReplayReport): string {
  const { verdict, binding, model, mode, edges, replayed, steps, cached } = report;
  const workText =
    mode === 'edges'
      ? `${formatInteger(replayed)} of ${formatInteger(edges)} edges`
      : `${pathsText(report)}, ${formatInteger(steps)} ${steps === 1 ? 'step' : 'steps'}` +
        (edges > 0 ? `, ${formatInteger(replayed)} of ${formatInteger(edges)} edges` : '');
  const parts = [
    report.shard === null ? '' : `shard ${report.shard}`,
    report.diverged > 0 ? `${report.diverged} diverged` : '',
    report.source === 'recording' ? 'on the recorded graph' : '',
    cached ? 'cached' : `${formatSeconds(report.seconds)} s`,
  ];
  const passed = mode === 'guided' ? 'no mismatch found (not exhaustive)' : 'conforms';
  const verdictText =
    verdict === 'ok' ? passed : verdict === 'violation' ? 'VIOLATION' : 'INCONCLUSIVE';
  return `${verdictText}: ${binding} on ${model}: ${[workText, ...parts.filter((part) => part !== '')].join(', ')}`;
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
