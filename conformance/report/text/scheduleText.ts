/** Formats a failing schedule, with a lane per call, and the coverage of a search of schedules. */
import { shorten } from '../../base/text/shorten.ts';
import { columnCount, scheduleLayout } from '../viewer/diagramLayout.ts';
import { counted, formatInteger } from '../../base/text/quantities.ts';
import type { ScheduleCoverage, ScheduleReport } from '../../results/schemas/schedule.ts';
import { scheduleBoundsText } from '../../results/replay/scheduleCoverage.ts';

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
  const { spans } = scheduleLayout(events);
  const rows = events.map((event, i) => {
    const cells = Array<string>(columnCount(spans)).fill(' ');
    for (const [lane, { column, first, last }] of spans) {
      if (i < first || last < i) continue;
      if (event.shared === true) cells[column] = '┼';
      else cells[column] = lane === event.lane ? (marks[event.kind] ?? '├') : '│';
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

/** States which bound was completed. What the search left out is among the gaps of the report. */
function scheduleSummary(coverage: ScheduleCoverage): string {
  const { completed, notExhaustive, states, systematic, sampled } = coverage;
  const runs = `(${formatInteger(systematic)} systematic, ${formatInteger(sampled)} sampled)`;
  const { shortRaces, stepsNeeded } = coverage;
  const advice = stepsNeeded === undefined ? 'allow more steps' : `try ${stepsNeeded} steps`;
  if (completed.length === 0 && notExhaustive === undefined && shortRaces?.isComplete === true)
    return `all ${shortRacesText(shortRaces)}; longer ones not exhaustive ${runs}`;
  const claim =
    completed.length > 0
      ? `exhaustive from ${counted(states, 'state')} ${scheduleBoundsText(coverage)}`
      : `not exhaustive: ${notExhaustive ?? `the budget ended before the first bound was completed; ${advice}`}`;
  return `${claim} ${runs}${shortRaces ? `; ${shortRacesText(shortRaces)}` : ''}`;
}

function shortRacesText(shortRaces: NonNullable<ScheduleCoverage['shortRaces']>): string {
  const { pairs, faults, states, depth, isComplete, unvisited } = shortRaces;
  const kinds = `${counted(pairs, 'kind')} of pair and, separately, ${formatInteger(faults)} of fault`;
  const starts = `${counted(states, 'state')} within ${counted(depth, 'call')} of the start`;
  const reach = isComplete && unvisited ? ` to depth ${unvisited.length - 1}, and some deeper` : '';
  return `short races within groups of calls${reach}: ${kinds}, from ${starts}${isComplete ? '' : ', and the budget ended before the rest'}`;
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
