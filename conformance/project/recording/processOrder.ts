/**
 * Decides whether the lines of a process keep their order although their times overlap, and assigns
 * the events to lanes accordingly.
 *
 * Times overlap for one of two reasons. A sequential process may add a margin for clock skew, as in
 * `begin = t - 5, end = t + 5`. Or a process may run several calls at once, and record how long
 * each really took. Unless the user says which, equal durations are taken as a margin. That
 * is only a guess, so it never rejects a run (see checks/validate/secondAttempts.ts).
 */
import { UsageError } from '../../base/errors/usageError.ts';
import { canonicalText } from '../../tla/value/table.ts';
import { citation, type RecordedEvent } from './recording.ts';
import { compareTimes, endsBefore, haveEqualDurations, spanBetween, widened } from './times.ts';
import type { Span } from './times.ts';

interface OrderedEvents {
  readonly events: readonly RecordedEvent[];
  /** States the order that was assumed wherever times overlap. */
  readonly notes: readonly string[];
  /** States an order that was assumed although the times are too coarse to show it. */
  readonly rejectionNotes: readonly string[];
}

const assumptions = {
  declaredSequential: 'keep the order of their lines, as declared',
  concurrent: 'count as concurrent; if each process is sequential, pass --sequential',
  margin:
    'keep the order of their lines if that matches, because equal durations suggest a margin for clock skew; if they are concurrent calls, pass --no-sequential',
};

/** `events` are those of one file. `isSequential` is the user's claim about its processes. */
export function assignLanes(
  events: readonly RecordedEvent[],
  isSequential: boolean | undefined,
): OrderedEvents {
  if (events[0]?.span === undefined) return { events, notes: [], rejectionNotes: [] };
  const assigned = [...events];
  const assumed = new Set<keyof typeof assumptions>();
  let laneCount = 0;
  let ordersWithinTick = false;
  for (const indexes of Map.groupBy(events.keys(), (i) => events[i]!.process).values()) {
    const written = indexes.map((i) => events[i]!);
    const own = written.map((event) => ({
      ...event,
      span: widened(event.span!),
      ...(event.span!.precision && { writtenSpan: event.span! }),
    }));
    // Lines with the same rounded time keep their order, unless they are known to be concurrent calls.
    const lanes = lanesWithoutOverlap(isSequential === false ? own : written);
    const count = lanes.reduce((max, lane) => Math.max(max, lane + 1), 0);
    const keepsOrder = count > 1 && (isSequential ?? hasMargins(written));
    const spans = keepsOrder ? sequentialSpans(own) : undefined;
    if (keepsOrder) assumed.add(isSequential ? 'declaredSequential' : 'margin');
    else if (count > 1 && haveOverlap(own)) assumed.add('concurrent');
    else if (isSequential === undefined) ordersWithinTick ||= haveOverlap(own);
    // A process whose times contradict the order of its lines is not sequential.
    const isUndeclared = count > 1 && isSequential === undefined && !findInversion(own);
    for (const [k, event] of own.entries()) {
      const ifConcurrent = { span: event.span, lane: laneCount + lanes[k]! };
      assigned[indexes[k]!] = {
        ...event,
        ...(spans ? { span: spans[k]!, lane: laneCount } : ifConcurrent),
        ...(isUndeclared && { mayBeSequential: true, ...(spans && { ifConcurrent }) }),
      };
    }
    laneCount += count;
  }
  const { file } = events[0];
  const subject = `${file}: events of one process whose times overlap`;
  const withinTick = `${file}: events of one process within one tick keep the order of their lines; if they are concurrent, pass --no-sequential`;
  return {
    events: assigned,
    notes: [...assumed].map((each) => `${subject} ${assumptions[each]}`),
    rejectionNotes: ordersWithinTick ? [withinTick] : [],
  };
}

/** Keeps the order of the lines in each process that may be sequential. */
export function asSequential(events: readonly RecordedEvent[]): RecordedEvent[] {
  const processes = Map.groupBy(events, ({ file, process }) => `${file}\n${process}`);
  const lines = [...processes.values()].flatMap((own) => {
    if (!own[0]!.mayBeSequential) return own;
    const sorted = own.toSorted((a, b) => a.clock - b.clock);
    const spans = sequentialSpans(sorted);
    const lane = sorted[0]!.lane!;
    return sorted.map(({ ifConcurrent: _, ...event }, i) => ({ ...event, span: spans[i]!, lane }));
  });
  return lines.sort((a, b) => a.clock - b.clock);
}

/** Numbers the lanes of one process, so that no events in a lane overlap. */
function lanesWithoutOverlap(events: readonly RecordedEvent[]): number[] {
  const lastSpans: Span[] = [];
  return events.map(({ span }) => {
    const free = lastSpans.findIndex((last) => compareTimes(last, 'end', span!, 'begin') <= 0);
    const lane = free < 0 ? lastSpans.length : free;
    lastSpans[lane] = span!;
    return lane;
  });
}

/** Lines that are merely out of order need several lanes too. */
function haveOverlap(events: readonly RecordedEvent[]): boolean {
  const spans = events
    .map(({ span }) => span!)
    .sort((a, b) => compareTimes(a, 'begin', b, 'begin'));
  return spans.some((span, i) => i > 0 && compareTimes(spans[i - 1]!, 'end', span, 'begin') > 0);
}

function hasMargins(events: readonly RecordedEvent[]): boolean {
  const [first, second] = events as [RecordedEvent, RecordedEvent];
  // Just two calls on different arguments may well last equally long by chance.
  const mayBeChance = events.length === 2 && haveDifferentArguments(first, second);
  return (
    !mayBeChance &&
    events.every(({ span }) => haveEqualDurations(span!, first.span!)) &&
    findInversion(events) === undefined
  );
}

const haveDifferentArguments = (a: RecordedEvent, b: RecordedEvent): boolean =>
  [...(a.args[0] ?? [])].some(([name, value]) => {
    const other = b.args[0]?.get(name);
    return other !== undefined && canonicalText(other) !== canonicalText(value);
  });

/** Finds an event that ended before an earlier line began, and that line. */
function findInversion(events: readonly RecordedEvent[]): readonly RecordedEvent[] | undefined {
  let lastToBegin = events[0]!;
  for (const event of events) {
    if (endsBefore(event.span!, lastToBegin.span!)) return [event, lastToBegin];
    if (compareTimes(event.span!, 'begin', lastToBegin.span!, 'begin') > 0) lastToBegin = event;
  }
  return undefined;
}

/**
 * Narrows each span to what the order of the lines leaves of it: an event takes effect after all
 * earlier lines have begun, and before any later one has ended. Times then never decrease in the lane.
 */
function sequentialSpans(events: readonly RecordedEvent[]): Span[] {
  const [event, earlier] = findInversion(events) ?? [];
  if (event !== undefined)
    throw new UsageError(
      'circular',
      `${citation(event)}: this event ended before ${citation(earlier!)} began, but its process is declared sequential`,
      'Widen the margins of the times, or omit --sequential and the header field `sequential`.',
    );
  const spans = events.map(({ span }) => span!);
  for (let i = 1; i < spans.length; i++)
    if (compareTimes(spans[i]!, 'begin', spans[i - 1]!, 'begin') < 0)
      spans[i] = spanBetween(spans[i - 1]!, spans[i]!);
  for (let i = spans.length - 2; i >= 0; i--)
    if (compareTimes(spans[i]!, 'end', spans[i + 1]!, 'end') > 0)
      spans[i] = spanBetween(spans[i]!, spans[i + 1]!);
  return spans;
}
