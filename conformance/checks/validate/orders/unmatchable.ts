// Proofs that an event matches in no order of a run's lanes. Each relaxes the run in a way that
// allows at least every real order, and so needs no search of the orders. A proof that fails says
// nothing.
//
// A line is rejected early if it contradicts its own log, needs a message that no line sends, or
// fails for every value of a shared variable.

import {
  isKnown,
  mayEqual,
  mayHavePath,
  mayOverlap,
  meetAt,
  textOfPartial,
  unknown,
  valueAt,
  type Part,
  type PartialValue,
  type Write,
} from '../../../tla/engine/entry/footprints.ts';
import {
  changedPart,
  distinctParts,
  maySupply,
  type Footprint,
  type LanePosition,
  type RunFootprints,
} from './runFootprints.ts';

const overlaps = (a: Part, b: Part): boolean =>
  a.variable === b.variable && mayOverlap(a.path, b.path);

/** Finds an event that contradicts the earlier events of its own lane, whatever the others do. */
export function findContradiction({ lanes }: RunFootprints): LanePosition | undefined {
  const lane = lanes.findIndex((events) => events.at(-1)!.outcomes.length === 0);
  return lane < 0 ? undefined : { lane, position: lanes[lane]!.length - 1 };
}

/**
 * Finds an event that needs an element, such as a message, that no event can add in time. The lanes
 * advance as far as they could if nothing were ever removed.
 */
export function* findUnsupplied(run: RunFootprints): Generator<void, LanePosition | undefined> {
  const { lanes, silent, starts } = run;
  const isSupplied = ({ outcomes }: Footprint, writes: readonly Write[]): boolean =>
    outcomes.some(({ needs }) =>
      needs.every(
        (need) =>
          writes.findLast((each) => maySupply(each, need) && overlaps(each, need)) !== undefined ||
          starts.some((state) => mayHavePath(state[need.variable]!, need.path)),
      ),
    );
  const made = silent.flatMap(({ writes }) => writes);
  const counts = lanes.map(() => 0);
  for (let hasAdvanced = true; hasAdvanced;) {
    hasAdvanced = false;
    for (const [lane, events] of lanes.entries())
      for (let next; (next = events[counts[lane]!]) && isSupplied(next, made); counts[lane]!++) {
        made.push(...next.writes);
        hasAdvanced = true;
        yield;
      }
  }
  const stuck = counts.flatMap((position, lane) =>
    position < lanes[lane]!.length ? { lane, position } : [],
  );
  // The other lanes may only be waiting for the one whose element nobody adds.
  const all = [...made, ...lanes.flat().flatMap(({ writes }) => writes)];
  return stuck.find(({ lane, position }) => !isSupplied(lanes[lane]![position]!, all)) ?? stuck[0];
}

/** The evaluator does this much work in about two seconds. One part may use half of what is left. */
const workMaxDefault = 1_000_000;

/**
 * Finds an event that fails for every value which one shared part, such as the holder of a lock, can
 * have by then. One lane is followed in order, while the events of the others may change that part
 * in any order and any number of times. This is thread-modular model checking (Flanagan and Qadeer).
 * The parts that `suspect` reads are tried first.
 */
export function* findImpossibleValue(
  run: RunFootprints,
  suspect: LanePosition,
  workMax = workMaxDefault,
): Generator<void, LanePosition | undefined> {
  const written = run.lanes.flat().flatMap(({ writes }) => writes.map(changedPart));
  const suspectReads = run.lanes[suspect.lane]![suspect.position]?.reads ?? [];
  const rank = (part: Part): number => Number(!suspectReads.some((read) => overlaps(read, part)));
  const parts = distinctParts(written)
    .filter(({ variable, path }) => run.relevant.has(variable) && path.every(isKnown))
    .sort((a, b) => rank(a) - rank(b));
  let workLeft = workMax;
  for (const part of parts) {
    const shared = new SharedPart(run, part, workLeft / 2);
    for (const lane of new Set([suspect.lane, ...run.lanes.keys()])) {
      const position = yield* shared.follow(lane);
      if (position !== undefined) return { lane, position };
    }
    workLeft -= shared.work;
    if (workLeft <= 0) break;
  }
  return undefined;
}

/** The values of one part of the state, which are numbered as they are found. */
class SharedPart {
  readonly #values: PartialValue[] = [];
  readonly #numbers = new Map<string, number>();
  /** The values after an event, by the value before. Events that behave alike share a table. */
  readonly #results = new Map<Footprint, Map<number, readonly number[]>>();
  readonly #resultsByKey = new Map<string, Map<number, readonly number[]>>();
  readonly #writers: ReadonlySet<Footprint>;
  readonly #evaluatorWorkBefore: number;
  #ownWork = 0;
  readonly #run: RunFootprints;
  readonly #part: Part;
  readonly #workLimit: number;

  constructor(run: RunFootprints, part: Part, workLimit: number) {
    this.#run = run;
    this.#part = part;
    this.#workLimit = workLimit;
    const all = [...run.lanes.flat(), ...run.silent];
    this.#writers = new Set(
      all.filter(({ writes }) => writes.some((each) => overlaps(each, part))),
    );
    this.#evaluatorWorkBefore = run.work;
    this.#ownWork = all.length;
  }

  get work(): number {
    return this.#ownWork + this.#run.work - this.#evaluatorWorkBefore;
  }

  /** Returns the position of the lane's first event that no value allows. */
  *follow(lane: number): Generator<void, number | undefined> {
    const run = this.#run;
    const part = this.#part;
    const events = run.lanes[lane]!;
    const own = new Set(events);
    const others = [...this.#writers].filter((each) => !own.has(each));
    const reads = (event: Footprint): boolean => event.reads.some((each) => overlaps(each, part));
    if (others.length === 0 || !events.some(reads)) return undefined;
    const successors = new Map<number, ReadonlySet<number>>();
    let values = new Set([this.#numberOf(valueAt(run.start[part.variable]!, part.path))]);
    for (const [position, event] of events.entries()) {
      const isWriter = this.#writers.has(event);
      if (!isWriter && !reads(event)) continue;
      const next = new Set<number>();
      // The loop also visits the values that it adds.
      for (const value of values) {
        if (this.#values[value] === unknown || this.work > this.#workLimit) return undefined;
        const results = this.#after(event, value);
        // The other lanes can still lead from this value to all that follow it.
        if (!isWriter && results.length > 0) {
          next.add(value);
          continue;
        }
        for (const each of results) next.add(each);
        if (!successors.has(value))
          successors.set(value, new Set(others.flatMap((each) => this.#after(each, value))));
        for (const each of successors.get(value)!) values.add(each);
        this.#ownWork += successors.get(value)!.size >> 3;
        yield;
      }
      if (next.size === 0) return position;
      values = next;
    }
    return undefined;
  }

  #numberOf(value: PartialValue): number {
    const text = textOfPartial(value);
    this.#ownWork += text.length >> 4;
    if (!this.#numbers.has(text)) this.#numbers.set(text, this.#values.push(value) - 1);
    return this.#numbers.get(text)!;
  }

  #resultsOf(event: Footprint): Map<number, readonly number[]> {
    if (!this.#results.has(event)) {
      const { step, before, reads } = event;
      const sources = reads.filter(
        ({ flowsInto }) => flowsInto === undefined || this.#run.relevant.has(flowsInto),
      );
      const variables = new Set([this.#part, ...sources].map(({ variable }) => variable));
      const key = [
        step.key,
        ...[...variables].map((i) => `${i} ${textOfPartial(before[i]!)}`),
      ].join('\n');
      this.#ownWork += key.length >> 4;
      if (!this.#resultsByKey.has(key)) this.#resultsByKey.set(key, new Map());
      this.#results.set(event, this.#resultsByKey.get(key)!);
    }
    return this.#results.get(event)!;
  }

  #after(event: Footprint, number: number): readonly number[] {
    const { variable, path } = this.#part;
    const [value, known] = [this.#values[number]!, event.before[variable]!];
    this.#ownWork += 1;
    if (!mayEqual(valueAt(known, path), value)) return [];
    const results = this.#resultsOf(event);
    if (!results.has(number)) {
      const before = event.before.with(variable, meetAt(known, path, value));
      const { outcomes } = this.#run.footprintOf(event.step, before);
      results.set(
        number,
        outcomes.map(({ after }) => this.#numberOf(valueAt(after[variable]!, path))),
      );
    }
    return results.get(number)!;
  }
}
