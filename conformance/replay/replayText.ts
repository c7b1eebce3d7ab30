/** A replay as a page of plain text: what ran, what failed and how to see it again, what was left out. */
import { columns, grouped, seconds } from '../report/columns.ts';
import { guidedLines } from '../report/guidedText.ts';
import { byCause, type Cause } from './causes.ts';
import type { ReplayFailure, ReplayReport } from '../report/schemas/replayReport.ts';

const uncoveredShown = 10;

export function replayText(report: ReplayReport): string {
  const lines = [
    ...byCause(report.failures).flatMap((cause, i) => causeLines(cause, i + 1, report)),
    ...moreLines(report),
    ...actionLines(report),
    ...uncoveredLines(report),
    ...(report.guided === undefined ? [] : guidedLines(report.guided)),
    ...knownBadLines(report),
    ...(report.reason === null ? [] : [report.reason]),
    closing(report),
  ];
  return `${lines.join('\n')}\n`;
}

/** In full once for each cause; the report in JSON has the others. */
function causeLines(
  { first, failures }: Cause<ReplayFailure>,
  number: number,
  { failureCounts = [] }: ReplayReport,
): string[] {
  const isAlike = (of: { kind: string; action?: string | undefined }): boolean =>
    failures.some(({ kind, action }) => kind === of.kind && action === of.action);
  const counted = failureCounts.filter(isAlike).reduce((sum, { count }) => sum + count, 0);
  const count = Math.max(counted, failures.length);
  const title = `failure ${number}${count > 1 ? `, the shortest of ${grouped(count)} similar failures` : ''}`;
  const saved = failures.filter((each) => each !== first && each.saved !== undefined);
  return failureLines(first, title, saved.length);
}

function failureLines(failure: ReplayFailure, title: string, others: number): string[] {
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
      : [`saved to ${saved}${others > 0 ? `, with ${others} others` : ''}`]),
    `again: ${failure.repeat}`,
    '',
  ];
}

function moreLines({ failures, failureCounts = [], mode }: ReplayReport): string[] {
  const lines = unseen(failures, failureCounts);
  const keepable = failures.some(
    ({ saved, steps, kind }) => saved === undefined && steps !== undefined && kind !== 'model',
  );
  if (keepable && mode !== 'trace')
    lines.push('use --save FOLDER to save each failure as a replayable trace');
  return lines.length === 0 ? [] : [...lines, ''];
}

/** Failures of causes of which none was kept. */
function unseen(
  failures: ReplayReport['failures'],
  counts: NonNullable<ReplayReport['failureCounts']>,
): string[] {
  const seen = new Set(failures.map(({ action }) => action));
  const others = counts.filter(({ action }) => !seen.has(action));
  const count = others.reduce((sum, each) => sum + each.count, 0);
  if (count === 0) return [];
  const of = [...new Set(others.flatMap(({ action }) => action ?? []))].join(', ');
  return [`and ${grouped(count)} more failures${of === '' ? '' : ` of ${of}`}`];
}

function actionLines({ actions }: ReplayReport): string[] {
  if (actions.length === 0) return [];
  const rows = actions.map(({ action, edges, replayed, ignored }) => [
    action,
    grouped(replayed),
    `of ${grouped(edges)}`,
    ignored ? 'ignored: not implemented by the code' : replayed === 0 ? 'never taken' : '',
  ]);
  return ['edges by action', ...columns(rows, { right: [1, 2] }), ''];
}

function uncoveredLines({ uncovered, edges, replayed, ignored }: ReplayReport): string[] {
  const left = edges - replayed;
  if (left === 0) return [];
  const shown = uncovered.slice(0, uncoveredShown).join(', ');
  const more = uncovered.length > uncoveredShown ? ', …' : '';
  const part = ignored > 0 ? `, ${grouped(ignored)} of them for ignored actions` : '';
  const subject = left === 1 ? '1 edge was' : `${grouped(left)} edges were`;
  return [`${subject} not taken${part}: ${shown}${more}`, ''];
}

function knownBadLines({ knownBad, verdict }: ReplayReport): string[] {
  if (verdict !== 'ok' && knownBad.length === 0) return [];
  const rejected = knownBad.filter((each) => each.rejected).length;
  const lines = knownBad
    .filter((each) => !each.rejected)
    .map(({ what }) => `not rejected: ${what}`);
  return [...lines, `known-bad cases: ${rejected} of ${knownBad.length} rejected`];
}

function closing(report: ReplayReport): string {
  const { verdict, binding, model, mode, edges, replayed, steps, cached } = report;
  const ran =
    mode === 'edges'
      ? `${grouped(replayed)} of ${grouped(edges)} edges`
      : `${pathsText(report)}, ${grouped(steps)} ${steps === 1 ? 'step' : 'steps'}` +
        (edges > 0 ? `, ${grouped(replayed)} of ${grouped(edges)} edges` : '');
  const parts = [
    report.shard === null ? '' : `shard ${report.shard}`,
    report.diverged > 0 ? `${report.diverged} diverged` : '',
    report.source === 'recording' ? 'on the recorded graph' : '',
    cached ? 'cached' : `${seconds(report.seconds)} s`,
  ];
  const passed = mode === 'guided' ? 'no mismatch found (not exhaustive)' : 'conforms';
  const said = verdict === 'ok' ? passed : verdict === 'violation' ? 'VIOLATION' : 'INCONCLUSIVE';
  return `${said}: ${binding} on ${model}: ${[ran, ...parts.filter((part) => part !== '')].join(', ')}`;
}

/** For example, "3 tours, 120 walks". */
function pathsText(report: ReplayReport): string {
  const { mode } = report;
  const only = mode === 'tours' ? 'tour' : mode === 'walk' || mode === 'guided' ? 'walk' : 'trace';
  const { phases = [{ name: only, paths: report.paths }] } = report;
  return phases
    .map(({ name, paths }) => `${grouped(paths)} ${name}${paths === 1 ? '' : 's'}`)
    .join(', ');
}
