/**
 * Reads several logs as the parts of one that was rotated. A merge may interleave the events that no
 * time orders in any way, and so can avoid a bug that spans two parts.
 */
import { groupedBy } from '../../base/collections/groupBy.ts';
import { writtenSpanOf, type RecordedEvent, type Recording } from './recording.ts';
import { hasMessages } from './runAudit.ts';
import { compareTimes, type Side } from './times.ts';

const byName = new Intl.Collator('en', { numeric: true });

/**
 * The orders in which the parts may have been written: as given, or as their names suggest. Empty if
 * messages order them, or if their times contradict each such order.
 */
export function rotationOrders(logs: readonly Recording[]): Recording[][] {
  if (logs.some(({ events }) => events.some(hasMessages))) return [];
  const named = logs.toSorted((a, b) => byName.compare(a.file, b.file));
  // app-1.log, app-2.log; or app.log, app.log.1, app.log.2; or app.log, app.log.2027-01-01.
  const orders = [[...logs], named, named.toReversed(), [...named.slice(1), named[0]!]];
  const distinct = groupedBy(orders, (parts) => parts.map(({ file }) => file));
  return distinct.map(([parts]) => parts!).filter(isInOrderOfTime);
}

/** A line is written when its event begins or ends. Within a part, lines may overlap or be late. */
function isInOrderOfTime(parts: readonly Recording[]): boolean {
  const spans = parts
    .map(({ events }) => events.flatMap((each) => writtenSpanOf(each) ?? []))
    .filter((each) => each.length > 0);
  const isOrderedBy = (side: Side): boolean =>
    spans.slice(1).every(([first], i) => compareTimes(spans[i]!.at(-1)!, side, first!, side) <= 0);
  return isOrderedBy('begin') || isOrderedBy('end');
}

/**
 * One recording with the events of all `parts`, in which each process continues its lanes from
 * part to part. It cannot be cited.
 */
export function joinParts(parts: readonly Recording[]): Recording {
  const first = parts[0]!;
  const lanes = new Map<string, number>();
  const events = parts.flatMap(withLaneNames).map(({ event, laneName }, i) => {
    if (!lanes.has(laneName)) lanes.set(laneName, lanes.size);
    const lane = event.span && { lane: lanes.get(laneName)! };
    return { ...event, ...lane, file: first.file, clock: i + 1 };
  });
  return { ...first, events };
}

/** Names each lane by its process, and by its place among the lanes of that process. */
function withLaneNames(part: Recording): { event: RecordedEvent; laneName: string }[] {
  const firstLanes = new Map<string, number>();
  return part.events.map((event) => {
    const { process, lane = 0 } = event;
    if (!firstLanes.has(process)) firstLanes.set(process, lane);
    // A process that no line names has the name of its file.
    const owner = process === part.process ? '' : process;
    return { event, laneName: `${lane - firstLanes.get(process)!} ${owner}` };
  });
}
