// Uses TLC to search for a valid interleaving of the recordings of one run.
//
// The recordings order the events within each process, but order events of different processes only
// through messages and timestamps. These dependencies are an event's causes, and clock order is the
// order in which the recordings were merged. If the clock order is not a behaviour of the spec, TLC
// searches for an order that is. It reports that none exists only after trying all of them. An
// order that it finds is checked again like any other trace, so this search never decides a verdict
// by itself.

import { causesOf, type Cause, type RecordingPrefix } from '../../project/recording/causes.ts';
import { groupLanes } from '../../project/recording/lanes.ts';
import { featuresOf } from '../../tla/tlc/features.ts';
import { getJar } from '../../tla/tlc/jar.ts';
import type { TlcResult } from '../../tla/tlc/result.ts';
import { runGeneratedModule, checkBatchWithRetries, type TlcContext } from './batch.ts';
import type { Interleaving } from './matchTrace.ts';
import { unfinishedInvariantName, traceModule } from './traceModule.ts';
import type { PlannedEvent, PlannedTrace } from './tracePlan.ts';
import { stepLimitText, withLimitFlag } from './verdict.ts';

export interface OrderSearchRequest extends TlcContext {
  readonly trace: PlannedTrace;
  /** The number of events that matched in clock order. */
  readonly matched: number;
}

/** An event, and its position in clock order. */
export interface NumberedEvent {
  readonly planned: PlannedEvent;
  readonly clockPosition: number;
}

export type Recordings = readonly (readonly NumberedEvent[])[];

export interface SearchRules {
  readonly causes: readonly (readonly (readonly Cause[])[])[];
  /** How many positions an event may be away from clock order. */
  readonly reorderWindow: number;
  /** Whether there are few enough orders to search them all at once. */
  readonly isShort: boolean;
}

/** The search tried every permitted order, and none matched all events. */
export interface ExhaustedSearch {
  readonly kind: 'exhausted';
  /** For each recording, the number of its events in the order that got furthest. */
  readonly furthestCounts: readonly number[];
  /** For each recording, the highest number of its events that any order matched. */
  readonly maxMatched: readonly number[];
}

export interface FailedEvaluation {
  readonly kind: 'evaluation-error';
  /** The events that were matched before TLC failed to evaluate the next one. */
  readonly order: readonly PlannedEvent[];
  readonly reason: string;
}

export type SearchOutcome =
  | { readonly kind: 'matched'; readonly order: readonly PlannedEvent[] }
  /** The search is inconclusive: no order that it tried matches, but it did not try all. */
  | { readonly kind: 'inconclusive'; readonly reason: string }
  | ExhaustedSearch
  | FailedEvaluation;

async function searchOrder(
  { plan, model, trace, limits, stepsMax }: OrderSearchRequest,
  recordings: Recordings,
  rules: SearchRules,
): Promise<SearchOutcome> {
  const preconditions = eventPreconditions(recordings, rules);
  const traces = recordings.map((each, i) => ({
    start: i === 0 ? trace.start : [],
    events: each.map(({ planned }) => planned),
    preconditions: preconditions[i]!,
  }));

  const anyOrder = featuresOf(await getJar(limits.jar));
  const generated = traceModule(plan, traces, { ...model, run: trace, anyOrder, stepsMax });
  const tlc = await runGeneratedModule(limits, generated, { tiny: rules.isShort });
  if (tlc.property === unfinishedInvariantName)
    return { kind: 'matched', order: extractOrder(tlc, recordings) };
  if (tlc.verdict !== 'ok') {
    const reason = tlc.message ?? `TLC ended early: ${tlc.kind ?? 'no reason given'}`;
    const isEvaluationError = tlc.kind === 'evaluation' || tlc.kind === 'assert';
    return isEvaluationError
      ? { kind: 'evaluation-error', order: extractOrder(tlc, recordings), reason }
      : { kind: 'inconclusive', reason: withLimitFlag(reason, tlc.kind) };
  }
  if (tlc.prints.includes('"@bisim spent"')) {
    return {
      kind: 'inconclusive',
      reason: `${stepLimitText(stepsMax)}.`,
    };
  }
  return parseSearchProgress(tlc, recordings.length);
}

/**
 * Returns the preconditions of each event as TLA+ text, indexed by recording and event. A
 * precondition is a set of pairs <<recording, count>>, and is met once one of those recordings has
 * matched that many events. All preconditions of an event must be met.
 */
function eventPreconditions(
  recordings: Recordings,
  { causes, reorderWindow }: SearchRules,
): string[][] {
  return recordings.map((events, ownRecording) => {
    const requiredCounts = recordings.map(() => 0);
    return events.map(({ clockPosition }, i) => {
      const preconditions = causes[ownRecording]![i]!.map(formatPositions);
      for (const [recording, others] of recordings.entries()) {
        const before = requiredCounts[recording]!;
        let count = before;
        while (
          count < others.length &&
          others[count]!.clockPosition < clockPosition - reorderWindow
        )
          count += 1;
        requiredCounts[recording] = count;
        if (recording !== ownRecording && count > before)
          preconditions.push(formatPositions([{ recording, count }]));
      }
      return `{${preconditions.join(', ')}}`;
    });
  });
}

const formatPositions = (prefixes: readonly RecordingPrefix[]): string =>
  `{${prefixes.map(({ recording, count }) => `<<${recording + 1}, ${count}>>`).join(', ')}}`;

const parseNumberTuple = (text: string): number[] => (text.match(/\d+/g) ?? []).map(Number);

/**
 * Extracts the order of events from TLC's counterexample, in which each step advances one recording
 * by one event.
 */
function extractOrder({ trace = [] }: TlcResult, recordings: Recordings): PlannedEvent[] {
  const order: PlannedEvent[] = [];
  const matchedCounts = recordings.map(() => 0);
  for (const { state } of trace) {
    for (const [i, count] of parseNumberTuple(state['bisimAt'] ?? '').entries()) {
      if (count > matchedCounts[i]!) order.push(recordings[i]![matchedCounts[i]!]!.planned);
      matchedCounts[i] = count;
    }
  }
  return order;
}

function parseSearchProgress({ prints }: TlcResult, count: number): ExhaustedSearch {
  const maxMatched = new Array<number>(count).fill(0);
  let furthestCounts: readonly number[] = maxMatched;
  for (const line of prints) {
    const [, furthestTuple] = /^"@bisim at (.*)"$/.exec(line) ?? [];
    if (furthestTuple !== undefined) furthestCounts = parseNumberTuple(furthestTuple);
    const [, recording, events] = /^<<"@bisim", (\d+), (\d+)>>$/.exec(line) ?? [];
    if (recording !== undefined) maxMatched[Number(recording) - 1] = Number(events);
  }
  return { kind: 'exhausted', furthestCounts, maxMatched: [...maxMatched] };
}

/**
 * The result of the search: a matching order (`matched`), the order that got furthest if none
 * matches (`unmatched`), or no conclusion because not every order was tried (`inconclusive`).
 */
export type FoundOrder =
  | { readonly kind: 'matched' | 'unmatched'; readonly events: readonly PlannedEvent[] }
  | { readonly kind: 'inconclusive'; readonly reason: string };

/**
 * If there are many orders, the search first tries those in which no event is more than this many
 * positions away from clock order.
 */
const reorderWindows = [8, 64];
/**
 * With at most this many cuts (combinations of one prefix per recording), it is faster to search
 * all orders at once.
 */
const shortSearchCutsMax = 20_000;

/**
 * Splits a trace into its recordings. Returns undefined for a single recording, whose order is
 * known.
 */
export function splitRecordings({ events }: PlannedTrace): Recordings | undefined {
  const numbered = events.map((planned, clockPosition) => ({ planned, clockPosition }));
  const recordings = groupLanes(numbered, ({ planned }) => planned.event);
  return recordings.length > 1 ? recordings : undefined;
}

export function interleavingOf(recordings: Recordings): Interleaving {
  // A lane is a recording as indexes into the trace's events, which are in clock order.
  const lanes = recordings.map((events) => events.map(({ clockPosition }) => clockPosition));
  const recorded = recordings.map((each) => ({ events: each.map(({ planned }) => planned.event) }));
  return { lanes, causes: causesOf(recorded) };
}

type Rules = Pick<SearchRules, 'causes' | 'isShort'>;

async function findOrder(options: OrderSearchRequest, recordings: Recordings): Promise<FoundOrder> {
  const { causes } = interleavingOf(recordings);
  const cuts = recordings.reduce((product, { length }) => product * (length + 1), 1);
  const rules = { causes, isShort: cuts <= shortSearchCutsMax };
  let remainingRecordings = recordings;
  for (;;) {
    const found = await searchWithWideningWindow(options, remainingRecordings, rules);
    if (found.kind === 'inconclusive') return found;
    if (found.kind === 'matched' && remainingRecordings === recordings)
      return { kind: 'matched', events: found.order };
    if (found.kind !== 'evaluation-error') {
      const eventCounts = remainingRecordings.map(({ length }) => length);
      const { furthestCounts, maxMatched } =
        found.kind === 'exhausted'
          ? found
          : { furthestCounts: eventCounts, maxMatched: eventCounts };
      return {
        kind: 'unmatched',
        events: await furthestOrder(options, recordings, { ...rules, furthestCounts, maxMatched }),
      };
    }
    const failingEvent = await findFailingEvent(options, remainingRecordings, found);
    if (failingEvent === undefined) return { kind: 'inconclusive', reason: found.reason };
    remainingRecordings = remainingRecordings.map((each) =>
      each.includes(failingEvent) ? each.slice(0, each.indexOf(failingEvent)) : each,
    );
  }
}

async function searchWithWideningWindow(
  options: OrderSearchRequest,
  recordings: Recordings,
  rules: Rules,
): Promise<SearchOutcome> {
  for (const reorderWindow of rules.isShort ? [] : reorderWindows) {
    const found = await searchOrder(options, recordings, { ...rules, reorderWindow });
    if (found.kind !== 'exhausted') return found;
  }
  return searchOrder(options, recordings, { ...rules, reorderWindow: Infinity });
}

/**
 * Finds the event whose recorded values TLC cannot compare. That event fails in every order, so the
 * later events of its recording need not be ordered.
 */
async function findFailingEvent(
  { plan, model, trace, limits, stepsMax }: OrderSearchRequest,
  recordings: Recordings,
  { order }: FailedEvaluation,
): Promise<NumberedEvent | undefined> {
  const matchedEvents = new Set(order);
  const next = recordings.flatMap(
    (events) => events.find(({ planned }) => !matchedEvents.has(planned)) ?? [],
  );
  const traces = next.map(({ planned }) => ({ start: trace.start, events: [...order, planned] }));

  const { failures } = await checkBatchWithRetries(traces.length, (traceIndexes) => {
    const batch = traceIndexes.map((i) => traces[i]!);
    return runGeneratedModule(limits, traceModule(plan, batch, { ...model, run: trace, stepsMax }));
  });
  const [first] = failures.keys();
  return first === undefined ? undefined : next[first];
}

/**
 * Returns the order that got furthest, followed by the event to blame, and then the other events in
 * clock order.
 */
async function furthestOrder(
  options: OrderSearchRequest,
  recordings: Recordings,
  { furthestCounts, maxMatched, ...rules }: Rules & Omit<ExhaustedSearch, 'kind'>,
): Promise<readonly PlannedEvent[]> {
  const matchedCount = furthestCounts.reduce((sum, count) => sum + count, 0);
  if (matchedCount <= options.matched) return options.trace.events;
  const prefixes = recordings.map((events, i) => events.slice(0, furthestCounts[i]));
  const rerun = await searchOrder(options, prefixes, { ...rules, reorderWindow: Infinity });
  if (rerun.kind !== 'matched') return options.trace.events;
  const isReady = (i: number): boolean =>
    rules.causes[i]![furthestCounts[i]!]!.every((cause) =>
      cause.some(({ recording, count }) => furthestCounts[recording]! >= count),
    );
  const rest = recordings.flatMap((events, i) => events.slice(furthestCounts[i]));
  const next = recordings.flatMap((events, i) => {
    const event = events[furthestCounts[i]!];
    // Prefer to blame an event that no order matches over one that some other order matches.
    return event && isReady(i)
      ? [{ event, matchesInSomeOrder: maxMatched[i]! > furthestCounts[i]! }]
      : [];
  });
  next.sort(
    (a, b) =>
      Number(a.matchesInSomeOrder) - Number(b.matchesInSomeOrder) ||
      a.event.clockPosition - b.event.clockPosition,
  );
  const blamedEvent = next[0]?.event;
  const laterEvents = rest
    .filter((each) => each !== blamedEvent)
    .sort((a, b) => a.clockPosition - b.clockPosition);
  return [
    ...rerun.order,
    ...[...(blamedEvent ? [blamedEvent] : []), ...laterEvents].map((each) => each.planned),
  ];
}

interface ResolveOrderOptions extends TlcContext {
  readonly onProgress?: (text: string) => void;
  /**
   * Returns the number of events that matched in clock order, or undefined if the trace needs no
   * other order.
   */
  readonly rejectedAt: (trace: PlannedTrace) => number | undefined;
}

export interface OrderedTrace {
  readonly trace: PlannedTrace;
  /** True if the events were reordered, so that the trace must be checked again. */
  readonly isReordered: boolean;
  /** A remark about the order, for the report. */
  readonly note?: string;
  /** Why the trace has no verdict. */
  readonly undecidedReason?: string;
}

export async function resolveOrders(
  traces: readonly PlannedTrace[],
  { rejectedAt, onProgress, ...options }: ResolveOrderOptions,
): Promise<OrderedTrace[]> {
  const ordered: OrderedTrace[] = [];
  for (const trace of traces) {
    const matched = rejectedAt(trace);
    const recordings = matched === undefined ? undefined : splitRecordings(trace);
    if (matched === undefined || recordings === undefined) {
      ordered.push({ trace, isReordered: false });
      continue;
    }
    onProgress?.(`${trace.trace.name}: trying other orders of its ${recordings.length} recordings`);
    const found = await findOrder({ ...options, matched, trace }, recordings);
    ordered.push(toOrderedTrace(trace, found, matched));
  }
  return ordered;
}

const orderNotes = {
  matched: 'concurrent events were reordered to match the spec, as their times and messages allow',
  unmatched:
    'no order of its events that respects process order, messages and timestamps matches the spec; this order gets furthest',
};

function toOrderedTrace(original: PlannedTrace, found: FoundOrder, matched: number): OrderedTrace {
  const { trace, events } = original;
  if (found.kind === 'inconclusive') {
    const { file, line } = events[matched]!.event;
    const undecidedReason = `${trace.name}: in clock order, ${file}:${line} is not a step of the spec; another order may match, but not all were tried: ${found.reason}`;
    return { trace: original, isReordered: false, undecidedReason };
  }
  const note = orderNotes[found.kind];
  if (found.events === events) return { trace: original, isReordered: false, note };
  return { trace: reorderEvents(original, found.events), isReordered: true, note };
}

const reorderEvents = (original: PlannedTrace, events: readonly PlannedEvent[]): PlannedTrace => ({
  ...original,
  events,
  trace: { ...original.trace, events: events.map(({ event }) => event) },
});

/** Reorders a trace into an order that is known to match the spec. */
export function withMatchingOrder(
  trace: PlannedTrace,
  events: readonly PlannedEvent[],
): OrderedTrace {
  const isReordered = events.some((each, i) => each !== trace.events[i]);
  return isReordered
    ? { trace: reorderEvents(trace, events), isReordered, note: orderNotes.matched }
    : { trace, isReordered };
}

/** Reorders a trace that matches in no order into the order that got furthest. */
export const withFurthestOrder = (
  trace: PlannedTrace,
  events: readonly PlannedEvent[],
): OrderedTrace => ({
  ...withMatchingOrder(trace, events),
  note: orderNotes.unmatched,
});
