/** Formats a failing schedule, with a lane per call, and the coverage of a search of schedules. */
import { shorten } from '../../base/text/shorten.ts';
import { columnCount, scheduleLayout } from '../viewer/diagramLayout.ts';
import { counted, formatInteger } from '../../base/text/quantities.ts';
import type { ScheduleCoverage, ScheduleReport } from '../../results/schemas/schedule.ts';
import {
  commonBounds,
  groupsText,
  highestBoundTexts,
  leftAt,
  limitText,
} from '../../results/replay/scheduleCoverage.ts';

type ScheduleEvent = ScheduleReport['events'][number];

const textLengthMax = 110;
const resultLengthMax = 200;
const eventsShownMax = 120;
const marks: Readonly<Record<string, string>> = { begin: '┌', return: '└', fault: '✗', crash: '✗' };

/** Draws the lanes side by side, like branches in `git log --graph`. A free column is reused. */
export function scheduleLines(
  { lanes, events, wrongAt }: ScheduleReport,
  resultLength = resultLengthMax,
  mark = '',
): string[] {
  const { spans, events: drawn } = scheduleLayout(events);
  const rows = events.map((event, i) => {
    const cells = Array<string>(columnCount(spans)).fill(' ');
    for (const [lane, { column, first, last }] of spans) {
      if (i < first || last < i) continue;
      if (event.shared === true) cells[column] = '┼';
      else cells[column] = lane === event.lane ? (marks[drawn[i]!.kind] ?? '├') : '│';
    }
    return cells.join(' ');
  });
  const lines = events.map((event, i) => {
    const number = event.step === events[i - 1]?.step ? '' : `${event.step}.`;
    const text = eventText(event, lanes[event.lane]!.label, resultLength);
    return `  ${number.padStart(3)} ${rows[i]!}  ${text}${i === wrongAt ? mark : ''}`;
  });
  if (lines.length <= eventsShownMax) return lines;
  const omitted = `      … ${formatInteger(lines.length - eventsShownMax)} more events`;
  return lines.toSpliced(eventsShownMax / 2, lines.length - eventsShownMax, omitted);
}

function eventText(
  { kind, text, result, source, shared }: ScheduleEvent,
  label: string,
  resultLength: number,
): string {
  if (shared === true) return text;
  if (kind === 'begin') return `${label} ${text}`;
  const outcome = result === undefined ? '' : ` -> ${shorten(result, resultLength)}`;
  const shown = ['store', 'stale', 'fault'].includes(kind) ? text : shorten(text, textLengthMax);
  return `${label}: ${shown}${outcome}${source === undefined ? '' : `  (${source})`}`;
}

/** States only what was completed. What completing the rest would take is among the gaps. */
function summaryParts(coverage: ScheduleCoverage, verbose: boolean): string[] {
  const { systematic, sampled, completed } = coverage;
  const random = verbose ? `, ${formatInteger(sampled)} of them at random` : '';
  const hasRacedAll = completed.some(({ calls }) => calls > 1);
  return [
    `${formatInteger(systematic + sampled)} tried${random} (a schedule is one order of the steps of concurrent calls)`,
    ...boundLines(coverage),
    ...(verbose || !hasRacedAll ? finishedGroupLines(coverage) : []),
    ...omissionLines(coverage),
  ];
}

function boundLines(coverage: ScheduleCoverage): string[] {
  const { completed, notExhaustive, states, groups = [] } = coverage;
  if (completed.length > 0) {
    const starts = counted(states, 'starting state');
    return highestBoundTexts(coverage).map((bound) => `all tried: ${bound}, from ${starts}`);
  }
  if (notExhaustive !== undefined) return [`not exhaustive: ${notExhaustive}`];
  const inGroups = highestBoundTexts({ completed: commonBounds(groups) });
  if (inGroups.length === 0) return [`not exhaustive: ${limitText(coverage)}`];
  return inGroups.map((bound) => `all tried, but only among calls that share data: ${bound}`);
}

function finishedGroupLines({ groups = [], notExhaustive }: ScheduleCoverage): string[] {
  const finished = groups.filter(({ isFinished }) => isFinished);
  // Code that does not repeat, or has unpaused store calls, was not interrupted everywhere.
  if (finished.length === 0 || notExhaustive !== undefined) return [];
  const calls = finished.length < groups.length ? 'each call not named below' : 'each call';
  const lines = [
    `${calls} was interrupted, after each of its store calls,`,
    `by each call that shares its data and may run concurrently, ${reachText(leftAt(finished, 'pairsLeftAt'))},`,
    `and by each two such calls in a row, ${reachText(leftAt(finished, 'triplesLeftAt'))}`,
  ];
  return [lines.join('\n    ')];
}

function omissionLines({
  groups = [],
  unrelatedRacesLeft = 0,
  completed,
}: ScheduleCoverage): string[] {
  const left = groups.filter(({ isFinished }) => !isFinished);
  const omitted: string[] = [];
  if (left.length > 0) omitted.push(`races of two or three calls among ${groupsText(left)}`);
  if (unrelatedRacesLeft > 0) omitted.push('races between calls that share no data');
  if (groups.length > 1 && completed.length === 0)
    omitted.push(
      'starting states, because calls that seem to share no data were searched separately',
    );
  return omitted.map((each) => `only some tried: ${each}`);
}

function reachText(leftAtDepth: number): string {
  if (leftAtDepth === Infinity) return 'in every state that was reached';
  return leftAtDepth > 1
    ? `after up to ${counted(leftAtDepth - 1, 'earlier call')}`
    : 'in the initial state';
}

export const scheduleCoverageLine = (coverage: ScheduleCoverage, verbose = false): string =>
  `schedules: ${summaryParts(coverage, verbose).join('\n  ')}`;

/** The coverage as a pair of a label and a value, for the summary of a report. */
export function scheduleFacts(
  coverage: ScheduleCoverage | undefined,
  label: string,
): [label: string, value: string][] {
  return coverage === undefined ? [] : [[label, summaryParts(coverage, false).join(';\n  ')]];
}
