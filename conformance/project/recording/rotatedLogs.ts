/**
 * Reads several logs as the parts of one that was rotated. A merge may interleave the events that no
 * time orders in any way, and so can avoid a bug that spans two parts.
 */
import { writtenSpanOf, type RecordedEvent, type Recording } from './recording.ts';
import { hasMessages } from './runAudit.ts';
import { compareTimes } from './times.ts';

/**
 * The orders in which the parts may have been written, given that a shell has sorted their names.
 * Empty if messages order them, or if their times contradict each such order.
 */
export function rotationOrders(logs: readonly Recording[]): Recording[][] {
  if (logs.some(({ events }) => events.some(hasMessages))) return [];
  const [first, ...others] = logs;
  // app-1.log, app-2.log; or app.log, app.log.1, app.log.2.
  const orders = [[...logs], logs.toReversed()];
  // app.log, app.log.2027-01-01, app.log.2027-01-02.
  if (others.length > 1) orders.push([...others, first!]);
  return orders.filter(isInOrderOfTime);
}

function isInOrderOfTime(parts: readonly Recording[]): boolean {
  const spans = parts.flatMap(({ events }) => events.flatMap((each) => writtenSpanOf(each) ?? []));
  return spans.every(
    (span, i) => i === 0 || compareTimes(spans[i - 1]!, 'end', span, 'begin') <= 0,
  );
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
    const owner = part.isRenamed && process === part.process ? '' : process;
    return { event, laneName: `${lane - firstLanes.get(process)!} ${owner}` };
  });
}
