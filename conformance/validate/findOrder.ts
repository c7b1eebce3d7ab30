/**
 * Recordings of one run say in which order each process acted, not in which order they all did: that
 * is known only where messages went between them. Where the order of their clocks is no behaviour of
 * the spec, TLC looks for one that is. What must hold: that there is none is said only where every
 * order was looked at.
 */
import { causesOf } from '../recording/causes.ts';
import { groupLanes } from '../recording/lanes.ts';
import { reachAll, runGenerated } from './batch.ts';
import {
  searchOrder,
  type Numbered,
  type OrderQuestion,
  type Recordings,
  type Searched,
  type SearchRules,
  type Strange,
  type Stuck,
} from './searchOrder.ts';
import { traceModule } from './traceModule.ts';
import type { PlannedEvent, PlannedTrace } from './tracePlan.ts';

/** `open`: not every order was tried, and none of those tried fits. */
export type FoundOrder =
  | { readonly kind: 'fits' | 'none'; readonly events: readonly PlannedEvent[] }
  | { readonly kind: 'open'; readonly why: string };

/**
 * Orders near that of the clocks are tried first where there are many: no event then stands more than
 * so many places from where its clock has it. Without a bound, all are tried.
 */
const nearness = [8, 64];
/** With fewer ways to divide the events, looking at all of them at once is quicker. */
const fewCuts = 20_000;

/** Undefined where one recording is all there is: its order is known. */
export function recordingsOf({ events }: PlannedTrace): Recordings | undefined {
  const numbered = events.map((planned, at) => ({ planned, at }));
  const recordings = groupLanes(numbered, ({ planned }) => planned.event);
  return recordings.length > 1 ? recordings : undefined;
}

type Rules = Pick<SearchRules, 'causes' | 'isShort'>;

export async function findOrder(o: OrderQuestion, recordings: Recordings): Promise<FoundOrder> {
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
 * The event of which TLC cannot compare what was recorded. It is no step, in this order as in any
 * other: what comes after it in its recording needs no order.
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
    // One that no order passes tells more than one that others pass.
    return event && isReady(i) ? [{ event, passes: most[i]! > at[i]! }] : [];
  });
  next.sort((a, b) => Number(a.passes) - Number(b.passes) || a.event.at - b.event.at);
  const blamed = next[0]?.event;
  const later = rest.filter((each) => each !== blamed).sort((a, b) => a.at - b.at);
  return [...again.order, ...[...(blamed ? [blamed] : []), ...later].map((each) => each.planned)];
}
