// Looks for a behaviour of the spec that recordings describe: their events in any order that keeps each one's own and the
// causes, with every state that hidden variables may be in. What must hold: that there is none is said only where all
// were looked at.

import { LimitReached } from '../engine/refused.ts';
import { StateTable } from '../engine/stateTable.ts';
import type { Value } from '../engine/value/value.ts';
import type { Cause } from '../recording/causes.ts';
import { Int32List } from '../value/int32List.ts';
import type { RecordedSteps } from './recordedSteps.ts';
import type { Numbered, Recordings } from './searchOrder.ts';
import type { PlannedEvent } from './tracePlan.ts';

type State = readonly Value[];

export interface OrderSearchOptions {
  readonly steps: RecordedSteps;
  readonly recordings: Recordings;
  /** By recording and event. Undefined: of one recording, whose events have no others to wait for. */
  readonly causes?: readonly (readonly (readonly Cause[])[])[];
  /** 0 where no step is silent. */
  readonly silentMax: number;
  /** It ends with `LimitReached` after so many. */
  readonly stepsMax: number;
}

/** Beside the variables, what a place in the search is: numbers all. */
const facts = 4;
interface Place {
  readonly state: State;
  /** Steps of a composed event that were taken, and the recording it is of. */
  readonly part: number;
  readonly lane: number;
  /** The state before its first step, by number; -1: none was taken. */
  readonly base: number;
  /** Silent steps since the last event. */
  readonly silent: number;
  /** By recording: events that were taken. */
  readonly at: readonly number[];
}

/** Where no way leads back, what was seen before is forgotten from so many places on. */
const seenMax = 20_000;
/** Between looks at the clock. */
const placesATurn = 32;

export class OrderSearch {
  readonly #o: OrderSearchOptions;
  readonly #width: number;
  #seen: StateTable;
  readonly #bases: StateTable;
  readonly #parents = new Int32List();
  /** Places under way, and how many of the ways on from each were taken. */
  readonly #open: { readonly number: number; way: number }[] = [];
  readonly #row: Value[] = [];

  constructor(o: OrderSearchOptions, width: number) {
    this.#o = o;
    this.#width = width;
    this.#seen = new StateTable(width + facts + o.recordings.length);
    this.#bases = new StateTable(width);
  }

  /** The order that fits, if there is one. */
  *run(starts: readonly State[]): Generator<void, readonly PlannedEvent[] | undefined> {
    const { recordings, silentMax, stepsMax } = this.#o;
    const at = recordings.map(() => 0);
    for (const state of starts)
      this.#reach({ state, part: 0, lane: 0, base: -1, silent: 0, at }, -1);
    for (let turn = 0; this.#open.length > 0; turn++) {
      if (turn % placesATurn === 0) yield;
      if (turn > stepsMax) throw new LimitReached(`no order was found in ${stepsMax} steps`);
      const last = this.#open.at(-1)!;
      const place = this.#place(last.number);
      const lanes = this.#lanes(place);
      const way = last.way++;
      // Silent steps come last, where there are any.
      if (way + 1 >= lanes.length + Math.min(1, silentMax)) this.#open.pop();
      const ways = way < lanes.length ? this.#taken(place, lanes[way]!) : this.#silently(place);
      const isOnly = recordings.length === 1 && this.#open.length === 0;
      if (isOnly && this.#seen.size > seenMax) this.#forget();
      for (const next of ways) {
        const number = this.#reach(next, last.number);
        if (number >= 0 && this.#isEnd(next)) return this.#order(number);
      }
    }
    return undefined;
  }

  /** Its number; -1: it was reached before. */
  #reach({ state, part, lane, base, silent, at }: Place, from: number): number {
    const number = this.#seen.add([...state, part, lane, base, silent, ...at]);
    if (number < 0) return -1;
    this.#parents.push(from);
    this.#open.push({ number, way: 0 });
    return number;
  }

  #forget(): void {
    this.#seen = new StateTable(this.#width + facts + this.#o.recordings.length);
    this.#parents.length = 0;
  }

  #place(number: number): Place {
    const row = this.#row;
    this.#seen.read(number, row);
    const width = this.#width;
    const [part, lane, base, silent, ...at] = row.slice(width) as number[];
    return {
      state: row.slice(0, width),
      part: part!,
      lane: lane!,
      base: base!,
      silent: silent!,
      at,
    };
  }

  #isEnd({ at }: Place): boolean {
    return this.#o.recordings.every((events, i) => at[i] === events.length);
  }

  #next(lane: number, { at }: Place): Numbered | undefined {
    return this.#o.recordings[lane]![at[lane]!];
  }

  /** Recordings whose next event may come now, as their clocks have them. */
  #lanes(place: Place): readonly number[] {
    if (place.part > 0) return [place.lane];
    const { recordings, causes } = this.#o;
    if (causes === undefined) return [0];
    const isMet = (cause: Cause): boolean =>
      cause.some(({ recording, count }) => place.at[recording]! >= count);
    const ready = recordings.flatMap((events, lane) => {
      const done = place.at[lane]!;
      return done < events.length && causes[lane]![done]!.every(isMet) ? [lane] : [];
    });
    return ready.sort((a, b) => this.#next(a, place)!.at - this.#next(b, place)!.at);
  }

  #taken(place: Place, lane: number): readonly Place[] {
    const { steps } = this.#o;
    const event = this.#next(lane, place)?.planned;
    if (event === undefined) return [];
    const { state, part, base } = place;
    const after = steps.after(event, part, state);
    if (part + 1 < steps.partsOf(event)) {
      const first = base >= 0 ? base : this.#numberOf(state);
      return after
        .filter((next) => steps.isSafe(state, next))
        .map((next) => ({ ...place, state: next, part: part + 1, lane, base: first }));
    }
    const old: Value[] = [];
    if (base >= 0) this.#bases.read(base, old);
    const at = place.at.with(lane, place.at[lane]! + 1);
    return after
      .filter(
        (next) => steps.fits(event, base >= 0 ? old : state, next) && steps.isSafe(state, next),
      )
      .map((next) => ({ state: next, part: 0, lane: 0, base: -1, silent: 0, at }));
  }

  #numberOf(state: State): number {
    const number = this.#bases.add(state);
    return number < 0 ? -1 - number : number;
  }

  #silently(place: Place): readonly Place[] {
    const { steps, silentMax } = this.#o;
    if (place.silent >= silentMax) return [];
    const silent = place.silent + 1;
    return steps.silentlyAfter(place.state).map((state) => ({ ...place, state, silent }));
  }

  #order(end: number): readonly PlannedEvent[] {
    const order: PlannedEvent[] = [];
    const { recordings } = this.#o;
    // Of one recording it is known, and what led here may be forgotten.
    if (recordings.length === 1) return recordings[0]!.map(({ planned }) => planned);
    let { at } = this.#place(end);
    for (let number = end; number >= 0; number = this.#parents.items[number]!) {
      const before = this.#place(number).at;
      const lane = before.findIndex((count, i) => count < at[i]!);
      if (lane >= 0) order.unshift(recordings[lane]![before[lane]!]!.planned);
      at = before;
    }
    return order;
  }
}
