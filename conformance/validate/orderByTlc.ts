// Recordings of one run order the events of each process, and other events only through messages and
// times. If the order of the clocks is not a behaviour of the spec, TLC searches for one that is. It
// reports that none exists only after trying all, and an order that it finds is checked again like any
// other trace, so this search never decides a verdict.

import { causesOf, type Cause, type Place } from '../recording/causes.ts';
import { groupLanes } from '../recording/lanes.ts';
import { featuresOf } from '../tlc/features.ts';
import { getJar } from '../tlc/jar.ts';
import type { TlcResult } from '../tlc/result.ts';
import { runGenerated, reachAll, type TlcContext } from './batch.ts';
import { openName, traceModule } from './traceModule.ts';
import type { PlannedEvent, PlannedTrace } from './tracePlan.ts';

export interface OrderQuestion extends TlcContext {
  readonly trace: PlannedTrace;
  /** How many events were matched in the order of the clocks. */
  readonly matched: number;
  /** No more steps are looked at by one search. */
  readonly stepsMax: number;
}

/** An event, and its place in the order of the clocks. */
export interface Numbered {
  readonly planned: PlannedEvent;
  readonly at: number;
}

export type Recordings = readonly (readonly Numbered[])[];

export interface SearchRules {
  readonly causes: readonly (readonly (readonly Cause[])[])[];
  readonly near: number;
  readonly isShort: boolean;
}

/** No order of those that were to be tried comes to its end. */
export interface Stuck {
  readonly kind: 'stuck';
  /** By recording: how many of its events the order that came furthest has. */
  readonly at: readonly number[];
  /** By recording: how many any order has. */
  readonly most: readonly number[];
}

export interface Strange {
  readonly kind: 'strange';
  /** After these events TLC cannot evaluate what another one recorded. */
  readonly order: readonly PlannedEvent[];
  readonly why: string;
}

export type Searched =
  | { readonly kind: 'fits'; readonly order: readonly PlannedEvent[] }
  /** Not every order was looked at, and none of the others fits. */
  | { readonly kind: 'open'; readonly why: string }
  | Stuck
  | Strange;

async function searchOrder(
  { plan, model, trace, limits, stepsMax }: OrderQuestion,
  recordings: Recordings,
  rules: SearchRules,
): Promise<Searched> {
  const needs = needsOf(recordings, rules);
  const traces = recordings.map((each, i) => ({
    start: i === 0 ? trace.start : [],
    events: each.map(({ planned }) => planned),
    needs: needs[i]!,
  }));

  const anyOrder = { ...featuresOf(await getJar(limits.jar)), stepsMax };
  const made = traceModule(plan, traces, { ...model, run: trace, anyOrder });
  const tlc = await runGenerated(limits, made, { tiny: rules.isShort });
  if (tlc.property === openName) return { kind: 'fits', order: orderIn(tlc, recordings) };
  if (tlc.verdict !== 'ok') {
    const why = tlc.message ?? `TLC ended early: ${tlc.kind ?? 'no reason given'}`;
    const isStrange = tlc.kind === 'evaluation' || tlc.kind === 'assert';
    return isStrange
      ? { kind: 'strange', order: orderIn(tlc, recordings), why }
      : { kind: 'open', why };
  }
  if (tlc.prints.includes('"@bisim spent"')) {
    return { kind: 'open', why: `none was found in ${stepsMax} steps, and more are possible` };
  }
  return stuckIn(tlc, recordings.length);
}

/** By recording and event, as TLA+ text: of each set one place must have been reached. */
function needsOf(recordings: Recordings, { causes, near }: SearchRules): string[][] {
  return recordings.map((events, own) => {
    const passed = recordings.map(() => 0);
    return events.map(({ at }, i) => {
      const needed = causes[own]![i]!.map(setText);
      for (const [recording, others] of recordings.entries()) {
        const before = passed[recording]!;
        let count = before;
        while (count < others.length && others[count]!.at < at - near) count += 1;
        passed[recording] = count;
        if (recording !== own && count > before) needed.push(setText([{ recording, count }]));
      }
      return `{${needed.join(', ')}}`;
    });
  });
}

const setText = (places: readonly Place[]): string =>
  `{${places.map(({ recording, count }) => `<<${recording + 1}, ${count}>>`).join(', ')}}`;

const tupleIn = (text: string): number[] => (text.match(/\d+/g) ?? []).map(Number);

/** TLC's counterexample as the order it is: at each step one recording is an event further. */
function orderIn({ trace = [] }: TlcResult, recordings: Recordings): PlannedEvent[] {
  const order: PlannedEvent[] = [];
  const taken = recordings.map(() => 0);
  for (const { state } of trace) {
    for (const [i, count] of tupleIn(state['bisimAt'] ?? '').entries()) {
      if (count > taken[i]!) order.push(recordings[i]![taken[i]!]!.planned);
      taken[i] = count;
    }
  }
  return order;
}

function stuckIn({ prints }: TlcResult, count: number): Stuck {
  const most = new Array<number>(count).fill(0);
  let at: readonly number[] = most;
  for (const line of prints) {
    const [, furthest] = /^"@bisim at (.*)"$/.exec(line) ?? [];
    if (furthest !== undefined) at = tupleIn(furthest);
    const [, recording, events] = /^<<"@bisim", (\d+), (\d+)>>$/.exec(line) ?? [];
    if (recording !== undefined) most[Number(recording) - 1] = Number(events);
  }
  return { kind: 'stuck', at, most: [...most] };
}

/** `open`: none of the orders that were tried fits, but there are more. */
export type FoundOrder =
  | { readonly kind: 'fits' | 'none'; readonly events: readonly PlannedEvent[] }
  | { readonly kind: 'open'; readonly why: string };

/**
 * If there are many orders, those are tried first in which no event is more than this many positions
 * away from the order of the clocks.
 */
const nearness = [8, 64];
/** With fewer ways to divide the events, looking at all of them at once is quicker. */
const fewCuts = 20_000;

/** Undefined for a single recording, whose order is known. */
export function recordingsOf({ events }: PlannedTrace): Recordings | undefined {
  const numbered = events.map((planned, at) => ({ planned, at }));
  const recordings = groupLanes(numbered, ({ planned }) => planned.event);
  return recordings.length > 1 ? recordings : undefined;
}

type Rules = Pick<SearchRules, 'causes' | 'isShort'>;

async function findOrder(o: OrderQuestion, recordings: Recordings): Promise<FoundOrder> {
  const events = recordings.map((each) => each.map(({ planned }) => planned.event));
  const causes = causesOf(events.map((each) => ({ events: each })));
  const cuts = recordings.reduce((product, { length }) => product * (length + 1), 1);
  const rules = { causes, isShort: cuts <= fewCuts };
  let left = recordings;
  for (;;) {
    const found = await searchAll(o, left, rules);
    if (found.kind === 'open') return found;
    if (found.kind === 'fits' && left === recordings) return { kind: 'fits', events: found.order };
    if (found.kind !== 'strange') {
      const all = left.map(({ length }) => length);
      const { at, most } = found.kind === 'stuck' ? found : { at: all, most: all };
      return { kind: 'none', events: await furthest(o, recordings, { ...rules, at, most }) };
    }
    const strange = await strangeAfter(o, left, found);
    if (strange === undefined) return { kind: 'open', why: found.why };
    left = left.map((each) =>
      each.includes(strange) ? each.slice(0, each.indexOf(strange)) : each,
    );
  }
}

async function searchAll(
  o: OrderQuestion,
  recordings: Recordings,
  rules: Rules,
): Promise<Searched> {
  for (const near of rules.isShort ? [] : nearness) {
    const found = await searchOrder(o, recordings, { ...rules, near });
    if (found.kind !== 'stuck') return found;
  }
  return searchOrder(o, recordings, { ...rules, near: Infinity });
}

/**
 * The event whose recorded values TLC cannot compare. It fails in every order, so the events after it
 * in its recording need none.
 */
async function strangeAfter(
  { plan, model, trace, limits }: OrderQuestion,
  recordings: Recordings,
  { order }: Strange,
): Promise<Numbered | undefined> {
  const taken = new Set(order);
  const next = recordings.flatMap(
    (events) => events.find(({ planned }) => !taken.has(planned)) ?? [],
  );
  const traces = next.map(({ planned }) => ({ start: trace.start, events: [...order, planned] }));

  const { failures } = await reachAll(traces.length, (numbers) => {
    const asked = numbers.map((i) => traces[i]!);
    return runGenerated(limits, traceModule(plan, asked, { ...model, run: trace }));
  });
  const [first] = failures.keys();
  return first === undefined ? undefined : next[first];
}

/** The order that came furthest, then the event to blame, then the others as their clocks have them. */
async function furthest(
  o: OrderQuestion,
  recordings: Recordings,
  { at, most, ...rules }: Rules & Omit<Stuck, 'kind'>,
): Promise<readonly PlannedEvent[]> {
  const reached = at.reduce((sum, count) => sum + count, 0);
  if (reached <= o.matched) return o.trace.events;
  const beginnings = recordings.map((events, i) => events.slice(0, at[i]));
  const again = await searchOrder(o, beginnings, { ...rules, near: Infinity });
  if (again.kind !== 'fits') return o.trace.events;
  const isReady = (i: number): boolean =>
    rules.causes[i]![at[i]!]!.every((cause) =>
      cause.some(({ recording, count }) => at[recording]! >= count),
    );
  const rest = recordings.flatMap((events, i) => events.slice(at[i]));
  const next = recordings.flatMap((events, i) => {
    const event = events[at[i]!];
    // An event that no order passes says more than one that others pass.
    return event && isReady(i) ? [{ event, passes: most[i]! > at[i]! }] : [];
  });
  next.sort((a, b) => Number(a.passes) - Number(b.passes) || a.event.at - b.event.at);
  const blamed = next[0]?.event;
  const later = rest.filter((each) => each !== blamed).sort((a, b) => a.at - b.at);
  return [...again.order, ...[...(blamed ? [blamed] : []), ...later].map((each) => each.planned)];
}

interface SettleOptions extends TlcContext {
  readonly stepsMax: number;
  readonly onProgress?: (text: string) => void;
  /** How far a trace came in the order of its clocks; undefined where no other order is needed. */
  readonly rejectedAt: (trace: PlannedTrace) => number | undefined;
}

export interface SettledTrace {
  readonly trace: PlannedTrace;
  /** Its order has changed, so it must be checked again. */
  readonly isMoved: boolean;
  /** A remark about its order, for the report. */
  readonly note?: string;
  /** Why it has no verdict. */
  readonly open?: string;
}

export async function settleOrders(
  given: readonly PlannedTrace[],
  { rejectedAt, onProgress, ...o }: SettleOptions,
): Promise<SettledTrace[]> {
  const settled: SettledTrace[] = [];
  for (const trace of given) {
    const matched = rejectedAt(trace);
    const recordings = matched === undefined ? undefined : recordingsOf(trace);
    if (matched === undefined || recordings === undefined) {
      settled.push({ trace, isMoved: false });
      continue;
    }
    onProgress?.(`${trace.trace.name}: other orders of its ${recordings.length} recordings`);
    const found = await findOrder({ ...o, matched, trace }, recordings);
    settled.push(settledTrace(trace, found, matched));
  }
  return settled;
}

const notes = {
  fits: 'its events fit in another order than that of their clocks, which no message or time forbids',
  none: 'no order of its events fits that keeps each process’s own and that of messages and times; none goes further than this one',
};

function settledTrace(given: PlannedTrace, found: FoundOrder, matched: number): SettledTrace {
  const { trace, events } = given;
  if (found.kind === 'open') {
    const { file, line } = events[matched]!.event;
    const open = `${trace.name}: in the order of its clocks ${file}:${line} is no step of the spec; another order may fit, but not all were tried: ${found.why}`;
    return { trace: given, isMoved: false, open };
  }
  const note = notes[found.kind];
  if (found.events === events) return { trace: given, isMoved: false, note };
  return { trace: inOrder(given, found.events), isMoved: true, note };
}

const inOrder = (given: PlannedTrace, events: readonly PlannedEvent[]): PlannedTrace => ({
  ...given,
  events,
  trace: { ...given.trace, events: events.map(({ event }) => event) },
});

/** A trace whose events are known to fit in this order. */
export function fitting(trace: PlannedTrace, events: readonly PlannedEvent[]): SettledTrace {
  const isMoved = events.some((each, i) => each !== trace.events[i]);
  return isMoved
    ? { trace: inOrder(trace, events), isMoved, note: notes.fits }
    : { trace, isMoved };
}

/** A trace whose events fit in no order; this one gets furthest. */
export const unfitting = (trace: PlannedTrace, events: readonly PlannedEvent[]): SettledTrace => ({
  ...fitting(trace, events),
  note: notes.none,
});
