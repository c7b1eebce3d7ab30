/** Formats the report of a replay as text. */
import type { ReplayReport, ReportedFailure } from '../../results/schemas/replayReport.ts';
import { formatColumns } from '../text/columns.ts';
import { counted, formatInteger, formatSeconds } from '../../base/text/quantities.ts';
import { caveatFor } from '../text/conclusionText.ts';
import type { Ending } from '../outcomes/outcome.ts';
import { actionRemark, guidedLines } from '../text/guidedText.ts';
import { scheduleCoverageLine } from '../text/scheduleText.ts';
import { warningText } from '../text/tlcOutputText.ts';
import { sum } from '../../base/collections/sum.ts';
import { groupByCause } from '../../results/replay/causes.ts';
import { leftToModelsLines } from '../../results/replay/neverEnabled.ts';
import { unnamedAction } from '../../results/replay/failure.ts';
import type { Problem } from '../../results/problem.ts';
import { modelWarningText } from '../../results/model/modelWarning.ts';
import { selfTestAdvice } from '../../results/replay/concludedReplay.ts';
import { historyCoverageLines } from '../../results/history/coverageText.ts';
import { stateSearchLines } from '../../results/replay/stateSearchText.ts';

const uncoveredPrintedMax = 10;

/** `warnings` are those of the report as data, which says whether a gap restates one. */
export function replayText(
  report: ReplayReport,
  verbose = false,
  warnings?: readonly Problem[],
): string {
  const { verdict, reason, guided, schedules, savedTest } = report;
  const lines = [
    ...causeLines(report),
    ...unlistedFailureLines(report),
    ...(savedTest === undefined ? [] : [`saved a regression test to ${savedTest}`]),
    ...(verbose ? [...actionLines(report), ...uncoveredLines(report)] : []),
    ...(guided === undefined ? [] : guidedLines(guided, verbose)),
    ...stateSearchLines(report.stateSearch),
    ...(schedules === undefined ? [] : [scheduleCoverageLine(schedules, verbose)]),
    ...historyCoverageLines(report.historyCoverage),
    ...leftToModelsLines(report.gaps),
    // The reason for any other verdict is a gap.
    ...(verdict === 'violation' && reason !== null ? [reason] : []),
    ...(verbose && verdict !== 'ok' ? [`checked: ${workText(report)}`] : []),
  ];
  const shown = warnings
    ?.filter(({ kind, restatesGap }) => !restatesGap && (verbose || kind !== 'graph-counted'))
    .map(modelWarningText);
  return [...lines, warningText(shown ?? report.warnings)].join('\n');
}

export function replayEnding(report: ReplayReport): Ending {
  const { binding, model, verdict, savedTest } = report;
  const subject = report.specFree === true ? `${binding} without a spec` : `${binding} on ${model}`;
  const [failure, ...others] = groupByCause(report.failures).map(({ first }) => first);
  const problem = (failure?.summary ?? report.reason)?.split('\n')[0];
  if (verdict !== 'violation')
    return { summary: `${caveatFor(report)}${subject}: ${problem ?? workText(report)}` };
  const more = others.length === 0 ? '' : `, and ${counted(others.length, 'other failure')}`;
  const canSave = failure?.steps !== undefined && failure.kind !== 'model' && !savedTest;
  const saving =
    '\n  To keep the failure, add --save-test FILE.test.ts (Vitest) or --save FOLDER (a trace).' +
    (failure?.kind === 'history' || failure?.kind === 'restless'
      ? ''
      : "\n  To carry it as a known bug, list the saved trace in a binding's `waivers`.");
  return {
    summary: `${subject}: ${problem}${more}`,
    next: (failure?.next?.[0] ?? selfTestAdvice) + (canSave ? saving : ''),
    repeat: failure?.repeat,
  };
}

/** Formats one failure of each likely cause in full. The JSON report has the others. */
function causeLines({ failures: all, failureCounts = [] }: ReplayReport): string[] {
  return groupByCause(all).flatMap(({ first, failures }, i, causes) => {
    const { text, saved, repeat, occurrences } = first;
    const similar = failureCounts.filter(({ kind, action }) =>
      failures.some((each) => each.kind === kind && each.action === action),
    );
    const count = occurrences ?? Math.max(totalOf(similar), failures.length);
    const others = new Set(
      failures.flatMap((each) => (each.saved === saved ? [] : (each.saved ?? []))),
    );
    return [
      causes.length > 1 ? `failure ${i + 1} of ${causes.length}\n${text}` : text,
      ...(count > 1 ? [`this is the shortest of ${formatInteger(count)} similar failures`] : []),
      ...shrinkLines(first),
      ...(saved ? [`saved to ${saved}`] : []),
      ...Array.from(others, (path) => `saved a similar one to ${path}`),
      // The ending has the command of the first cause, which often repeats the others too.
      repeat === causes[0]!.first.repeat && (occurrences === undefined || causes.length === 1)
        ? ''
        : `repeat: ${repeat}\n`,
    ];
  });
}

/** Counts steps as the path numbers them: with the initial state, and a call that the model lacks. */
function shrinkLines(failure: ReportedFailure): string[] {
  const { steps = Infinity, foundSteps = 0, path = [], action, overlap } = failure;
  if (steps >= foundSteps) return [];
  const pathSteps = action === undefined ? path.length : path.length + 1;
  const shown = 1 + (overlap === undefined ? pathSteps : steps);
  return [`shrunk from ${shown + foundSteps - steps} steps to ${shown}`];
}

const totalOf = (counts: readonly { count: number }[]): number => sum(counts, ({ count }) => count);

/** Summarizes the failures that were only counted, for the actions that have no listed failure. */
function unlistedFailureLines({ failures, failureCounts = [] }: ReplayReport): string[] {
  if (failures.some(({ occurrences }) => occurrences !== undefined)) return [];
  const listedActions = new Set(failures.map(({ action }) => action));
  const unlisted = failureCounts.filter(({ action }) => !listedActions.has(action));
  if (unlisted.length === 0) return [];
  const names = [...new Set(unlisted.flatMap(({ action }) => action ?? []))].join(', ');
  const count = counted(totalOf(unlisted), 'more failure');
  return [`and ${count}${names && ` of ${names}`}; --continue lists and saves each distinct one`];
}

/** The actions that the code never took. A step that names no action may be a step of any. */
function neverTaken({ actions }: ReplayReport): string[] {
  if (actions.some(({ action }) => action === unnamedAction)) return [];
  return actions.filter((each) => each.replayed === 0 && !each.ignored).map(({ action }) => action);
}

function actionLines(report: ReplayReport): string[] {
  const { actions, mode, specFree } = report;
  if (actions.length === 0) return [];
  const untaken = neverTaken(report);
  const rows = actions.map(({ action, edges, replayed, ignored }) => [
    action,
    formatInteger(replayed),
    `of ${formatInteger(edges)}`,
    actionRemark(ignored, untaken.includes(action)),
  ]);
  const unit = mode === 'simulation' || mode === 'trace' ? 'steps' : 'transitions';
  const title = specFree === true ? 'sequential calls that returned' : `${unit} taken, by action`;
  return [title, ...formatColumns(rows, { rightAligned: [1, 2] }), ''];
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

/** For a replay of every edge. Only a constraint bounds both the model's check and that replay. */
function extentText(claims: NonNullable<ReplayReport['claims']>): string {
  const scopeOf = (kind: string): string | undefined =>
    claims.find((each) => each.kind === kind)?.scope;
  if (scopeOf('binding') === 'exhaustive') return 'exhaustive';
  const isConstrained = scopeOf('binding') === 'bounded' && scopeOf('property') === 'bounded';
  return isConstrained ? 'all within the constraint' : 'not exhaustive';
}

/** What ran, and how much of the model it covers. */
function workText(report: ReplayReport): string {
  const { verdict, mode, edges, replayed, steps, claims = [] } = report;
  const untaken = verdict === 'ok' && mode === 'simulation' ? neverTaken(report) : [];
  // The total includes steps that the limit on schedules does not count, and would seem to exceed it.
  const total = report.schedules ? '' : ` (${counted(steps, 'step')})`;
  const sample = `a sample of ${pathsText(report)}${total}`;
  const remarks = [
    edges === 0
      ? ''
      : `the code took ${formatInteger(replayed)} of ${counted(edges, 'transition')}`,
    mode === 'edges' ? '' : `${edges === 0 ? 'ran' : 'in'} ${sample}`,
    mode === 'edges' && verdict === 'ok' ? extentText(claims) : '',
    untaken.length === 0 ? '' : `never took ${untaken.join(' or ')}`,
    report.refusalsSkipped === undefined ? '' : 'disabled actions not tried',
    report.shard === null ? '' : `shard ${report.shard}`,
    // The paths from which the code legitimately departed, which hidden variables allow.
    report.diverged > 0
      ? `${counted(report.diverged, 'run')} left the path early by another allowed step`
      : '',
    // The graph was loaded from the file that an earlier run saved, not computed by TLC.
    report.source === 'recording' ? 'on the recorded state graph' : '',
    `${formatSeconds(report.seconds)} s`,
  ];
  return remarks.filter((part) => part !== '').join(', ');
}

/** A path or a schedule may be run several times, so these nouns name the effort. */
function phaseNoun(name: string): string {
  if (name === 'overlap') return 'scheduled run';
  return ['search run', 'tour', 'tours', 'walk', 'guided', 'simulation'].includes(name)
    ? 'run'
    : name;
}

/** For example, "33 runs and 120 scheduled runs". */
function pathsText(report: ReplayReport): string {
  const { schedules, phases = [{ name: report.mode, paths: report.paths }] } = report;
  // The number of schedules must agree with the line that describes their search.
  const countOf = ({ name, paths }: { name: string; paths: number }): number =>
    name === 'overlap' && schedules ? schedules.systematic + schedules.sampled : paths;
  const phasesByNoun = Map.groupBy(
    phases.filter((phase) => countOf(phase) > 0),
    ({ name }) => phaseNoun(name),
  );
  const counts = Array.from(phasesByNoun, ([noun, group]) => counted(sum(group, countOf), noun));
  return counts.join(' and ') || '0 runs';
}
