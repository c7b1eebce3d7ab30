// Partial-order reduction of the search for an order of a run's lanes, by stubborn sets (Valmari).
//
// Two events conflict if one writes a part of the state that the other reads or writes. A set of
// lanes is stubborn at a point of the search if, while those lanes stand still, the others cannot
// come to an event that conflicts with the next event of one of them. In any matching order, the
// first event from these lanes can then be moved to the front. So only these lanes need to be tried.
//
// For example, a node is about to send a message that only one later event receives. The two
// conflict, but the receiver needs the message, and nobody else adds it. The sender alone is stubborn.
//
// The reduction keeps the events and their results, but not the states between them. It is therefore
// valid only without invariants and silent steps.

import { cached } from '../../../base/collections/cached.ts';
import { partitionPoint } from '../../../base/collections/partitionPoint.ts';
import {
  front,
  isKnown,
  mayHavePath,
  mayOverlap,
  unknown,
  type Part,
  type Write,
} from '../../../tla/engine/entry/footprints.ts';
import { spend } from '../../../tla/engine/entry/values.ts';
import type { State } from '../../../tla/transitions/transitionSystem.ts';
import type { Interleaving } from '../matchTrace.ts';
import {
  maySupply,
  textOfPart,
  wholeQueue,
  type Footprint,
  type RunFootprints,
} from './runFootprints.ts';

/** For each lane, the ascending positions of some of its events. */
type Positions = readonly (readonly number[])[];

/** A class, because every access is compared with every other, which is slow if their shapes differ. */
class Access implements Write {
  readonly variable: number;
  readonly path: Write['path'];
  readonly membership: Write['membership'];
  readonly key: string;
  /** The events that make this access. */
  readonly positions: number[][] = [];

  constructor(
    part: Write,
    readonly isWrite: boolean,
  ) {
    this.variable = part.variable;
    this.path = part.path;
    this.membership = part.membership;
    this.key = `${isWrite} ${part.membership} ${textOfPart(part)}`;
  }
}

const firstFrom = (positions: readonly number[], from: number): number =>
  positions[partitionPoint(positions, (each) => each < from)] ?? Infinity;

export class StubbornSets {
  readonly #accessesByKey = new Map<string, Access>();
  /** The distinct accesses to each variable. */
  readonly #reads: Access[][];
  readonly #writes: Access[][];
  readonly #run: RunFootprints;
  readonly #causes: Interleaving['causes'];

  constructor(run: RunFootprints, causes: Interleaving['causes']) {
    this.#run = run;
    this.#causes = causes;
    this.#reads = run.start.map(() => []);
    this.#writes = run.start.map(() => []);
    for (const [lane, events] of run.lanes.entries())
      for (const [position, event] of events.entries())
        for (const access of this.#accessesOf(event)) {
          if (access.positions.length === 0)
            (access.isWrite ? this.#writes : this.#reads)[access.variable]!.push(access);
          (access.positions[lane] ??= []).push(position);
        }
  }

  /** Returns those of the `ready` lanes that are in the smallest stubborn set that it finds. */
  select(state: State, counts: readonly number[], ready: readonly number[]): readonly number[] {
    let best = ready;
    for (const seed of ready) {
      if (best.length === 1) break;
      const lanes = this.#closure(seed, state, counts);
      const chosen = ready.filter((lane) => lanes.has(lane));
      if (chosen.length < best.length) best = chosen;
    }
    return best;
  }

  #closure(seed: number, state: State, counts: readonly number[]): ReadonlySet<number> {
    const lanes = new Set([seed]);
    // The loop also visits the lanes that it adds.
    for (const lane of lanes) {
      const event = this.#run.lanes[lane]![counts[lane]!];
      if (event === undefined) continue;
      for (const cause of this.#causes[lane]![counts[lane]!]!)
        if (!cause.some(({ recording, count }) => counts[recording]! >= count))
          for (const { recording } of cause) lanes.add(recording);
      const conflicts = this.#conflictsOfEvent(event).map((each) => each(state));
      for (const [other, count] of counts.entries()) {
        if (lanes.has(other)) continue;
        const first = conflicts.reduce(
          (min, each) => Math.min(min, firstFrom(each[other]!, count)),
          Infinity,
        );
        if (first === Infinity) continue;
        const mayHappen = (suppliers: readonly number[], by: number): boolean =>
          !lanes.has(by) && firstFrom(suppliers, counts[by]!) < (by === other ? first : Infinity);
        const mayBeMet = (need: Part): boolean =>
          this.#suppliersOf(need).some(mayHappen) || mayHavePath(state[need.variable]!, need.path);
        const { outcomes } = this.#run.lanes[other]![first]!;
        if (outcomes.some(({ needs }) => needs.every(mayBeMet))) lanes.add(other);
      }
    }
    return lanes;
  }

  #intern(part: Write, isWrite: boolean): Access {
    const access = new Access(part, isWrite);
    if (!this.#accessesByKey.has(access.key)) this.#accessesByKey.set(access.key, access);
    return this.#accessesByKey.get(access.key)!;
  }

  readonly #accessesOf = cached(({ reads, writes }: Footprint): readonly Access[] => {
    const { relevant } = this.#run;
    const accesses = [
      ...reads
        .filter(({ flowsInto }) => flowsInto === undefined || relevant.has(flowsInto))
        .map((each) => this.#intern(each, false)),
      ...writes
        .filter(({ variable }) => relevant.has(variable))
        .map((each) => this.#intern(each, true)),
    ];
    return [...new Set(accesses)];
  });

  /** For each access of the event, the events that conflict with it in a given state. */
  readonly #conflictsOfEvent = cached((event: Footprint) =>
    this.#accessesOf(event).map((access): ((state: State) => Positions) => {
      const conflicts = this.#conflictsOf(access);
      if (!access.path.includes(front)) return () => conflicts;
      // An append changes the front of a queue only if that is empty.
      const queue = this.#intern(wholeQueue(access), access.isWrite);
      const ifEmpty = this.#conflictsOf(queue);
      if (!queue.path.every(isKnown)) return () => ifEmpty;
      const anyElement = [...queue.path, unknown];
      return (state) => (mayHavePath(state[queue.variable]!, anyElement) ? conflicts : ifEmpty);
    }),
  );

  readonly #conflictsOf = cached((access: Access) => {
    const reads = access.isWrite ? overlapping(this.#reads[access.variable]!, access) : [];
    return this.#positionsOf([...reads, ...overlapping(this.#writes[access.variable]!, access)]);
  });

  readonly #suppliersOf = cached((need: Part) =>
    this.#positionsOf(
      overlapping(this.#writes[need.variable]!, need).filter((each) => maySupply(each, need)),
    ),
  );

  #positionsOf(accesses: readonly Access[]): Positions {
    return this.#run.lanes.map((_, lane) =>
      accesses.flatMap(({ positions }) => positions[lane] ?? []).sort((a, b) => a - b),
    );
  }
}

function overlapping(accesses: readonly Access[], { path }: Part): Access[] {
  spend(accesses.length);
  return accesses.filter((each) => mayOverlap(each.path, path));
}
