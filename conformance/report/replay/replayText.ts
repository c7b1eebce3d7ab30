/** Formats the report of a replay as text. */
import type { ReplayFailure, ReplayReport } from '../schemas/replayReport.ts';
import { counted, formatColumns, formatInteger, formatSeconds } from '../text/columns.ts';
import type { Ending } from '../outcomes/outcome.ts';
import { guidedLines } from '../text/guidedText.ts';
import { scheduleCoverageLine } from '../text/scheduleText.ts';
import { warningText } from '../text/tlcOutputText.ts';
import { nextStepFor } from './advice.ts';
import { groupByCause, type Cause } from './causes.ts';
import { unnamedAction } from './failure.ts';

const uncoveredPrintedMax = 10;

export function replayText(report: ReplayReport, verbose = false): string {
  const { failures, failureCounts = [], guided, schedules, savedTest } = report;
  const lines = [
    ...groupByCause(failures).flatMap((cause, i) => causeLines(cause, i + 1, report)),
    ...unlistedFailureLines(failures, failureCounts),
    ...(savedTest === undefined ? [] : [`saved a regression test to ${savedTest}`]),
    ...(verbose ? [...actionLines(report), ...uncoveredLines(report)] : []),
    ...(guided === undefined ? [] : guidedLines(guided, verbose)),
    ...(schedules === undefined ? [] : [scheduleCoverageLine(schedules)]),
    ...problemsOf(report),
    ...(verbose && failures.length > 0 ? [`checked: ${workText(report)}`] : []),
  ];
  return [...lines, warningText(report.warnings, report.gaps)].join('\n');
}

export function replayEnding(report: ReplayReport): Ending {
  const { binding, model, verdict, savedTest } = report;
  const subject = report.specFree === true ? `${binding} without a spec` : `${binding} on ${model}`;
  const [failure, ...others] = groupByCause(report.failures).map(({ first }) => first);
  const problem = (failure?.summary ?? report.reason)?.split('\n')[0];
  if (verdict !== 'violation') return { summary: `${subject}: ${problem ?? workText(report)}` };
  const more = others.length === 0 ? '' : `, and ${counted(others.length, 'other failure')}`;
  const canSave = failure?.steps !== undefined && failure.kind !== 'model' && !savedTest;
  const saving =
    '\n  To keep the failure, add --save-test FILE.test.ts (Vitest) or --save FOLDER (a trace).';
  return {
    summary: `${subject}: ${problem}${more}`,
    next: nextStepFor(failure, report.specFree) + (canSave ? saving : ''),
    repeat: failure?.repeat,
  };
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
  { failureCounts = [], failures: allFailures }: ReplayReport,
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
  // The ending has the command of the first cause, which often repeats the others too.
  const { repeat } = shortestFailure;
  const isRepeatedByEnding = repeat === groupByCause(allFailures)[0]!.first.repeat;
  const lines = failureLines(shortestFailure, title, otherSavedFailures.length);
  return [...lines, ...(isRepeatedByEnding ? [] : [`repeat: ${repeat}`]), ''];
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
  ];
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
      : `${hasTraces(report) ? 'steps' : 'transitions'} by action`,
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
  const countPhrase = counted(untakenCount, 'transition was', 'transitions were');
  return [`${countPhrase} not taken${ignoredNote}: ${listed}${ellipsis}`, ''];
}

/** What ran, and how much of the model it covers. */
function workText(report: ReplayReport): string {
  const { verdict, mode, edges, replayed, steps, cached, claims = [] } = report;
  const untaken = verdict === 'ok' && mode === 'simulation' ? neverTaken(report) : [];
  const remarks = [
    mode === 'edges' ? '' : `${pathsText(report)}, ${counted(steps, 'step')}`,
    edges === 0 ? '' : `${formatInteger(replayed)} of ${counted(edges, 'transition')}`,
    verdict === 'ok' ? (claims.find(({ kind }) => kind === 'binding')?.scope ?? '') : '',
    untaken.length === 0 ? '' : `never took ${untaken.join(' or ')}`,
    report.refusalsSkipped === undefined ? '' : 'disabled actions not tried',
    report.shard === null ? '' : `shard ${report.shard}`,
    // The paths from which the code legitimately departed, which hidden variables allow.
    report.diverged > 0 ? `${report.diverged} diverged` : '',
    // The graph was loaded from the file that an earlier run saved, not computed by TLC.
    report.source === 'recording' ? 'on the recorded graph' : '',
    cached ? 'cached' : `${formatSeconds(report.seconds)} s`,
  ];
  return remarks.filter((part) => part !== '').join(', ');
}

/** For example, "3 paths, 120 walks". */
function pathsText(report: ReplayReport): string {
  const { mode } = report;
  const pathNoun =
    mode === 'tours' ? 'path' : mode === 'walk' || mode === 'guided' ? 'walk' : 'trace';
  const { phases = [{ name: pathNoun, paths: report.paths }] } = report;
  return phases
    .map(({ name, paths }) => counted(paths, name === 'tour' ? 'path' : name))
    .join(', ');
}
