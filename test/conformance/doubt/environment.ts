/**
 * What surrounds doubts, as actions of specs/repair/Doubt.tla: elections in which a ballot has one value in
 * the place of a log, and power that fails.
 */
import { init } from '../../../src/protocol/doubt.ts';
import type { State } from '../../../src/protocol/doubt.ts';

/** Of one member. */
export interface Member {
  readonly own: State;
  readonly promised: number;
  readonly accepted: number;
}

export interface Promise {
  readonly ballot: number;
  readonly from: string;
  readonly accepted: number;
  readonly sure: boolean;
}

export interface World {
  readonly members: Readonly<Record<string, Member>>;
  readonly asking: readonly number[];
  readonly promises: readonly Promise[];
  /** By ballot, from 1 on; 0: none yet. */
  readonly value: readonly number[];
  readonly joined: readonly (readonly string[])[];
  readonly lost: readonly string[];
  readonly holes: number;
  readonly bounds: {
    readonly odd: string;
    readonly even: string;
    readonly torn: readonly string[];
    readonly frail: readonly string[];
    readonly mortal: readonly string[];
    readonly holeMax: number;
  };
}

export const ownerOf = ({ bounds }: World, ballot: number): string =>
  ballot % 2 === 1 ? bounds.odd : bounds.even;

export const withMember = (world: World, r: string, member: Member): World => ({
  ...world,
  members: { ...world.members, [r]: member },
});

/** A member whose rules allow it promises a ballot. */
export function promise(world: World, r: string, ballot: number, own: State): World | undefined {
  const { promised, accepted } = world.members[r]!;
  if (promised >= ballot || world.lost.includes(r)) return undefined;
  const before = world.promises.filter((one) => one.ballot !== ballot || one.from !== r);
  const promises = [...before, { ballot, from: r, accepted, sure: !own.doubt }];
  return { ...withMember(world, r, { own, promised: ballot, accepted }), promises };
}

/** The value of the best ballot among these, or one of its own. */
export function bestOf({ value }: World, heard: readonly Promise[], ballot: number): number {
  const best = Math.max(...heard.map(({ accepted }) => accepted));
  return best === 0 ? ballot : value[best - 1]!;
}

/** All that a disk may hold after its power failed during a sync. */
export function tear(world: World, r: string): readonly World[] | undefined {
  const { bounds, holes, members, joined } = world;
  const { promised, accepted } = members[r]!;
  if (holes >= bounds.holeMax || !bounds.torn.includes(r) || world.lost.includes(r))
    return undefined;
  const left = [{ promised, accepted }];
  if (bounds.frail.includes(r)) {
    const held = [0, ...joined.flatMap((all, i) => (all.includes(r) ? i + 1 : []))];
    for (const accepted of held) {
      for (let vow = accepted; vow <= promised; vow += 1) left.push({ promised: vow, accepted });
    }
  }
  const asking = world.asking.filter((ballot) => ownerOf(world, ballot) !== r);
  return left.map((each) => ({
    ...withMember(world, r, { own: init(true), ...each }),
    ...{ asking, holes: holes + 1 },
  }));
}
