// Looks for a behaviour of the spec that recordings describe: their events in any order that keeps each one's own and the
// causes, with every state that hidden variables may be in. What must hold: that there is none is said only where all
// were looked at.

import type { State } from '../engine/actionProgram.ts';
import { LimitReached } from '../engine/refused.ts';
import { StateTable } from '../engine/stateTable.ts';
import type { Value } from '../engine/value/value.ts';
import type { Cause } from '../recording/causes.ts';
import type { RecordedStart } from '../recording/recording.ts';
import { Int32List } from '../value/int32List.ts';
import { FailedAssertion, type RecordedSteps } from './recordedSteps.ts';
import type { Numbered, Recordings } from './searchOrder.ts';
import type { PlannedEvent } from './tracePlan.ts';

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

export interface SearchResult {
  /** All events: those that matched, then the one to blame, then the rest. */
  readonly order: readonly PlannedEvent[];
  /** -1 if no initial state fits. */
  readonly matched: number;
  /** The states after the matched events; all of them if an event is to blame. */
  readonly states: readonly State[];
  /** Set if this ended the search. */
  readonly assertion?: FailedAssertion;
  /** Walks back from a state after the matched events, as far as the search remembers. */
  readonly pathBack: (isEnd: (state: State) => boolean) => Iterable<PathState>;
}

interface PathState {
  readonly state: State;
  readonly matched: number;
  /** False after a silent step, and within a composed event. */
  readonly endsEvent: boolean;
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

interface Furthest {
  readonly number: number;
  readonly place: Place;
  readonly matched: number;
  readonly states: State[];
  /** The tables that hold its path, which the search may have dropped while backtracking. */
  readonly seen: StateTable;
  readonly parents: Int32List;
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
  #parents = new Int32List();
  /** Places under way, and how many of the ways on from each were taken. */
  readonly #open: { readonly number: number; way: number }[] = [];
  readonly #row: Value[] = [];
  #furthest: Furthest | undefined;
  /** By recording: the most events that any order has matched. */
  readonly #most: number[] = [];

  constructor(o: OrderSearchOptions, width: number) {
    this.#o = o;
    this.#width = width;
    this.#seen = new StateTable(width + facts + o.recordings.length);
    this.#bases = new StateTable(width);
  }

  *run(starts: readonly RecordedStart[]): Generator<void, SearchResult> {
    const { recordings, silentMax, stepsMax } = this.#o;
    const at = recordings.map(() => 0);
    for (const state of this.#o.steps.starts(starts))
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
      let ways: readonly Place[];
      try {
        ways = way < lanes.length ? this.#taken(place, lanes[way]!) : this.#silently(place);
      } catch (error) {
        // With several recordings, the order that led here is only a guess.
        if (!(error instanceof FailedAssertion) || recordings.length > 1) throw error;
        return {
          ...this.#result(),
          matched: place.at[0]!,
          states: [place.state],
          assertion: error,
        };
      }
      const isOnly = recordings.length === 1 && this.#open.length === 0;
      const forgets = isOnly && this.#seen.size > seenMax;
      if (forgets) this.#forget();
      for (const next of ways) {
        const number = this.#reach(next, forgets ? -1 : last.number);
        if (number >= 0 && this.#isEnd(next)) return this.#result();
      }
    }
    return this.#result();
  }

  #result(): SearchResult {
    const { recordings } = this.#o;
    const { number = -1, place, matched = -1, states = [] } = this.#furthest ?? {};
    const pathBack: SearchResult['pathBack'] = (isEnd) => this.#pathBack(isEnd);
    // The order of one recording is known, and the path that led here may have been forgotten.
    if (place === undefined || recordings.length === 1)
      return { order: recordings.flat().map(({ planned }) => planned), matched, states, pathBack };
    // An event that no order passes says more than one that others pass.
    const ready = this.#lanes(place);
    const lane = ready.find((each) => this.#most[each] === place.at[each]) ?? ready[0];
    const blamed = lane === undefined ? undefined : this.#next(lane, place);
    const rest = recordings
      .flatMap((events, i) => events.slice(place.at[i]))
      .sort((a, b) => Number(b === blamed) - Number(a === blamed) || a.at - b.at);
    return {
      order: [...this.#order(number), ...rest.map(({ planned }) => planned)],
      matched,
      states,
      pathBack,
    };
  }

  *#pathBack(isEnd: (state: State) => boolean): Generator<PathState> {
    if (this.#furthest === undefined) return;
    const { place: end, seen, parents } = this.#furthest;
    const fits = ({ at, state }: Place): boolean =>
      at.every((count, lane) => count === end.at[lane]) && isEnd(state);
    let { number } = this.#furthest;
    while (number < seen.size && !fits(this.#place(number, seen))) number++;
    if (number === seen.size) return;
    for (; number >= 0; number = parents.items[number]!) {
      const { state, at, part, silent } = this.#place(number, seen);
      const matched = at.reduce((sum, count) => sum + count, 0);
      yield { state, matched, endsEvent: part === 0 && silent === 0 };
    }
  }

  #noteProgress(place: Place, number: number): void {
    const { at, state } = place;
    let matched = 0;
    for (let lane = 0; lane < at.length; lane++) {
      matched += at[lane]!;
      this.#most[lane] = Math.max(this.#most[lane] ?? 0, at[lane]!);
    }
    const furthest = this.#furthest;
    if (furthest === undefined || matched > furthest.matched)
      this.#furthest = {
        number,
        place,
        matched,
        states: [state],
        seen: this.#seen,
        parents: this.#parents,
      };
    else if (at.every((count, lane) => count === furthest.place.at[lane]))
      furthest.states.push(state);
  }

  /** Its number; -1: it was reached before. */
  #reach(place: Place, from: number): number {
    const { state, part, lane, base, silent, at } = place;
    const number = this.#seen.add([...state, part, lane, base, silent, ...at]);
    if (number < 0) return -1;
    if (part === 0 && silent === 0) this.#noteProgress(place, number);
    this.#parents.push(from);
    this.#open.push({ number, way: 0 });
    return number;
  }

  #forget(): void {
    this.#seen = new StateTable(this.#width + facts + this.#o.recordings.length);
    this.#parents = new Int32List();
  }

  #place(number: number, seen = this.#seen): Place {
    const row = this.#row;
    seen.read(number, row);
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
    const after = steps.after(event.steps[part]!, state);
    if (part + 1 < event.steps.length) {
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
    return steps
      .silentlyAfter(place.state)
      .filter((state) => steps.isSafe(place.state, state))
      .map((state) => ({ ...place, state, silent }));
  }

  #order(end: number): readonly PlannedEvent[] {
    const order: PlannedEvent[] = [];
    const { recordings } = this.#o;
    let { at } = this.#place(end);
    for (let number = end; number >= 0; number = this.#parents.items[number]!) {
      const before = this.#place(number).at;
      const lane = before.findIndex((count, i) => count < at[i]!);
      if (lane >= 0) order.push(recordings[lane]![before[lane]!]!.planned);
      at = before;
    }
    return order.reverse();
  }
}
