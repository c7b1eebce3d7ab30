/** Formats a failing schedule, with a lane per call, and the coverage of a search of schedules. */
import { shorten } from '../../base/text/shorten.ts';
import { columnCount, scheduleLayout } from '../viewer/diagramLayout.ts';
import { counted, formatInteger } from '../../base/text/quantities.ts';
import type { ScheduleCoverage, ScheduleReport } from '../../results/schemas/schedule.ts';
import {
  commonBounds,
  groupsText,
  leftAt,
  scheduleBoundsText,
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
function scheduleSummary(coverage: ScheduleCoverage): string {
  const { systematic, sampled } = coverage;
  const runs = `${counted(systematic + sampled, 'schedule')} run, ${formatInteger(sampled)} of them random`;
  return [`${boundClaim(coverage)} (${runs})`, ...groupClaims(coverage)].join('; ');
}

function boundClaim(coverage: ScheduleCoverage): string {
  const { completed, notExhaustive, states, groups = [] } = coverage;
  if (completed.length > 0)
    return `exhaustive from ${counted(states, 'state')} ${scheduleBoundsText(coverage)}`;
  if (notExhaustive !== undefined) return `not exhaustive: ${notExhaustive}`;
  const inGroups = { completed: commonBounds(groups) };
  if (inGroups.completed.length === 0) return 'not exhaustive: the budget ended first';
  return `exhaustive only within each group of calls, ${scheduleBoundsText(inGroups)}`;
}

function groupClaims(coverage: ScheduleCoverage): string[] {
  const { groups = [], unrelatedRacesLeft = 0, notExhaustive } = coverage;
  const finished = groups.filter(({ isFinished }) => isFinished);
  const left = groups.filter(({ isFinished }) => !isFinished);
  const claims: string[] = [];
  // Code that does not repeat, or has unpaused store calls, was not interrupted everywhere.
  if (finished.length > 0 && notExhaustive === undefined) {
    const pairs = reachText(leftAt(finished, 'pairsLeftAt'));
    const triples = reachText(leftAt(finished, 'triplesLeftAt'));
    const scope =
      groups.length > 1 ? `in ${finished.length} of ${groups.length} groups of calls, ` : '';
    claims.push(
      `${scope}each call was interrupted after each store call, by each call that shares its data and may overlap it ${pairs}, and by each two of them ${triples}`,
    );
    if (groups.length > 1 && coverage.completed.length === 0)
      claims.push('states that combine groups were only sampled');
  }
  if (left.length > 0)
    claims.push(`races of two or three calls are unfinished among ${groupsText(left)}`);
  if (unrelatedRacesLeft > 0) claims.push('calls that share no data were raced only in part');
  return claims;
}

function reachText(leftAtDepth: number): string {
  if (leftAtDepth === Infinity) return 'in every visited state';
  return leftAtDepth > 1
    ? `within ${counted(leftAtDepth - 1, 'call')} of the start`
    : 'at the start';
}

export const scheduleCoverageLine = (coverage: ScheduleCoverage): string =>
  `schedules: ${scheduleSummary(coverage)}`;

/** The coverage as a pair of a label and a value, for the summary of a report. */
export function scheduleFacts(
  coverage: ScheduleCoverage | undefined,
  label: string,
): [label: string, value: string][] {
  return coverage === undefined ? [] : [[label, scheduleSummary(coverage)]];
}
