/**
 * The environment of specs/repair/Doubt.tla: power failures, and elections in which each ballot has
 * a single value instead of a log. A member is "in doubt" if a power failure may have cost it
 * durable state, so that its promises cannot be trusted.
 */
import { init } from '../../../src/protocol/doubt.ts';
import type { State } from '../../../src/protocol/doubt.ts';

/** The state of one member. `own` is the part that the production code maintains. */
export interface Member {
  readonly own: State;
  readonly promised: number;
  readonly accepted: number;
}

export interface Promise {
  readonly ballot: number;
  readonly from: string;
  readonly accepted: number;
  readonly sure: boolean; // The sender was not in doubt.
}

export interface World {
  readonly members: Readonly<Record<string, Member>>;
  readonly asking: readonly number[]; // The ballots whose owners are still collecting promises.
  readonly promises: readonly Promise[];
  /** The value of each ballot, starting with ballot 1. Zero means that it has no value yet. */
  readonly value: readonly number[];
  readonly joined: readonly (readonly string[])[]; // Per ballot: the members that accepted it.
  readonly lost: readonly string[]; // The members that an operator has declared lost for good.
  readonly holes: number; // The number of power failures that have left a hole in a log.
  readonly bounds: {
    readonly odd: string; // The owner of the odd ballots.
    readonly even: string; // The owner of the even ballots.
    readonly torn: readonly string[]; // The members that may lose power during an fsync.
    readonly frail: readonly string[]; // The `torn` members that may also lose durable data.
    readonly mortal: readonly string[]; // The members that may be lost for good.
    readonly holeMax: number;
  };
}

export const ownerOf = ({ bounds }: World, ballot: number): string =>
  ballot % 2 === 1 ? bounds.odd : bounds.even;

export const withMember = (world: World, r: string, member: Member): World => ({
  ...world,
  members: { ...world.members, [r]: member },
});

/**
 * Records that member `r` promises `ballot`. The caller has checked that src/protocol/doubt.ts
 * allows it.
 */
export function promise(world: World, r: string, ballot: number, own: State): World | undefined {
  const { promised, accepted } = world.members[r]!;
  if (promised >= ballot || world.lost.includes(r)) return undefined;
  const others = world.promises.filter(
    (existing) => existing.ballot !== ballot || existing.from !== r,
  );
  const promises = [...others, { ballot, from: r, accepted, sure: !own.doubt }];
  return { ...withMember(world, r, { own, promised: ballot, accepted }), promises };
}

/**
 * Returns the value of the highest ballot accepted in these promises, or else the new ballot's own.
 */
export function chooseValue(
  { value }: World,
  promises: readonly Promise[],
  ballot: number,
): number {
  const best = Math.max(...promises.map(({ accepted }) => accepted));
  return best === 0 ? ballot : value[best - 1]!;
}

/** Returns every state that a disk may be left in after a power failure during an fsync. */
export function tear(world: World, r: string): readonly World[] | undefined {
  const { bounds, holes, members, joined } = world;
  const { promised, accepted } = members[r]!;
  if (holes >= bounds.holeMax || !bounds.torn.includes(r) || world.lost.includes(r))
    return undefined;
  const diskStates = [{ promised, accepted }];
  if (bounds.frail.includes(r)) {
    const acceptedBallots = [
      0,
      ...joined.flatMap((replicas, i) => (replicas.includes(r) ? i + 1 : [])),
    ];
    for (const accepted of acceptedBallots) {
      for (let olderPromise = accepted; olderPromise <= promised; olderPromise += 1)
        diskStates.push({ promised: olderPromise, accepted });
    }
  }
  const asking = world.asking.filter((ballot) => ownerOf(world, ballot) !== r);
  return diskStates.map((diskState) => ({
    ...withMember(world, r, { own: init(true), ...diskState }),
    ...{ asking, holes: holes + 1 },
  }));
}
