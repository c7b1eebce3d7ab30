/** Formats the report of a replay as text. */
import type { ReplayFailure, ReplayReport } from '../schemas/replayReport.ts';
import { formatColumns, formatInteger, formatSeconds } from '../text/columns.ts';
import { conclusionText } from '../text/conclusionText.ts';
import { guidedLines } from '../text/guidedText.ts';
import { scheduleCoverageLine } from '../text/scheduleText.ts';
import { warningText } from '../text/tlcOutputText.ts';
import { groupByCause, type Cause } from './causes.ts';
import { unnamedAction } from './failure.ts';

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
