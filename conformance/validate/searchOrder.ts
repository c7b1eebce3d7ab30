/**
 * One search of TLC for an order of several recordings. What must hold: each order it looks at keeps
 * every recording's own and comes after its causes, and it says where it did not look at all of them.
 */
import type { Cause, Place } from '../recording/causes.ts';
import { featuresOf } from '../tlc/features.ts';
import { getJar } from '../tlc/jar.ts';
import type { TlcResult } from '../tlc/result.ts';
import { runGenerated, type TlcLimits } from './batch.ts';
import type { LoadedModel } from './loadModel.ts';
import { openName } from './stepLines.ts';
import { traceModule } from './traceModule.ts';
import type { PlannedEvent, PlannedTrace, TracePlan } from './tracePlan.ts';

export interface OrderQuestion {
  readonly trace: PlannedTrace;
  /** How many events were matched in the order of the clocks. */
  readonly matched: number;
  readonly plan: TracePlan;
  readonly model: LoadedModel;
  readonly limits: TlcLimits;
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

export async function searchOrder(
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
