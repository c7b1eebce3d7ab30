/**
 * Who owns which places of a table while its groups split; spec: specs/split/Split.tla. What a group owns
 * is written in its own log, so that each write is decided on it. What must hold: each place has one
 * owner in each generation, and whoever hears of owners late, or in another order, ends with the same.
 *
 * Range reads state the boundary they expect and are rejected if it has moved. Index marks stay
 * with the parent (specs/indexes/IndexSplit.tla).
 */
import type { Configuration, State } from './membership/state.ts';

/** A group holds the places from `from` on, up to `until`; null: all that come after. */
export interface Owner {
  readonly group: number;
  readonly from: string;
  readonly until: string | null;
  /** Of each place: the owner with the greatest one has it. */
  readonly generation: number;
}

/** `members`: the disks on which it is forked. */
export interface Child extends Owner {
  readonly members: readonly string[];
}

/**
 * What a group says of itself. `child`: the group that begins where this one ends, as it began; null: none
 * does. Whoever looks for a place further on is sent from one to the next, until one owns it.
 */
export interface Range extends Owner {
  readonly table: string;
  readonly child: Child | null;
  /** The slot of its parent after which its log begins; undefined: it did not split from another one. */
  readonly base?: number;
}

/** What anybody knows of a table: owners in the order of their places, of which none has two. */
export type Owners = readonly Owner[];

/** `place`: of an item's partition key, or as much of it as tells places apart. */
export function owns({ from, until }: Pick<Owner, 'from' | 'until'>, place: string): boolean {
  return from <= place && (until === null || place < until);
}

/** What a group says of itself that is made for a part of a table. */
export function init(part: Omit<Owner, 'generation'> & Pick<Range, 'table'>): Range {
  return { ...part, generation: 1, child: null };
}

export interface SplitAsk {
  /** Of the range that the split is made for. */
  readonly generation: number;
  /** Where the child begins. */
  readonly at: string;
  /** The child's number, which no group ever had. */
  readonly group: number;
  /** Of the epoch that chooses the split. */
  readonly members: readonly string[];
}

/** What a group and its child say of themselves from then on. */
export interface Halves {
  readonly parent: Range;
  readonly child: Range;
}

type Members = Pick<Configuration, 'members' | 'storage'>;

/** Whether these are all members of a group, and each holds items: another one would never fork a child. */
function canFork({ members, storage }: Members, some: readonly string[]): boolean {
  return some.length === members.length && some.every((member) => storage.includes(member));
}

/**
 * Undefined: the range is no longer the one that this was made for, or it has no places on both sides; or the
 * members are others than when the leader was asked. `now`: those of the epoch in which it takes this into its log.
 */
export function split(
  range: Range,
  { generation, at, group, members }: SplitAsk,
  now: Members = { members, storage: members },
): Halves | undefined {
  if (generation !== range.generation || at === range.from || !owns(range, at)) return undefined;
  if (!canFork(now, members)) return undefined;
  const own = { group, from: at, until: range.until, generation: generation + 1 };
  return {
    parent: { ...range, until: at, generation: own.generation, child: { ...own, members } },
    child: { table: range.table, ...own, child: range.child },
  };
}

/**
 * Whether a member of a child knows that most have forked it: they have chosen something. Until then its parent
 * keeps its members, since a new one never applies an earlier split.
 */
export function hasForked(child: Pick<State, 'epoch' | 'opened' | 'commit'>): boolean {
  return child.epoch !== 1 || child.commit > child.opened;
}

/**
 * What the child says of itself that was split off by a write of `after` over `before`, in a slot of its parent.
 * Its own slots go on from that one, so that no item has a position twice.
 */
export function born(before: Range, after: Range, slot: number): Required<Range> | undefined {
  const { from: at, group, members } = after.child ?? { from: '', group: 0, members: [] };
  const halves = split(before, { generation: after.generation - 1, at, group, members });
  return halves && { ...halves.child, base: slot };
}

export function ownerOf(owners: Owners, place: string): Owner | undefined {
  return owners.find((owner) => owns(owner, place));
}

/** What is left of an owner's places without those of another. */
function without(owner: Owner, other: Owner): readonly Owner[] {
  const { from, until } = other;
  if (until !== null && until <= owner.from) return [owner];
  if (owner.until !== null && owner.until <= from) return [owner];
  const before = owner.from < from ? [{ ...owner, until: from }] : [];
  const isMore = until !== null && (owner.until === null || until < owner.until);
  return isMore ? [...before, { ...owner, from: until }] : before;
}

/** Of each place the owner with the greater generation stays, whichever is heard of first. */
function learnOne(owners: Owners, { group, from, until, generation }: Owner): Owners {
  const told = { group, from, until, generation };
  const newer = owners.filter((owner) => owner.generation >= generation);
  const older = owners.filter((owner) => owner.generation < generation);
  const news = newer.reduce<readonly Owner[]>(
    (places, owner) => places.flatMap((each) => without(each, owner)),
    [told],
  );
  return [...newer, ...older.flatMap((owner) => without(owner, told)), ...news].sort((a, b) =>
    a.from < b.from ? -1 : 1,
  );
}

/** What is known once a group has said this of itself, and of the one after it. */
export function learn(owners: Owners, range: Range): Owners {
  return (range.child === null ? [range] : [range, range.child]).reduce(learnOne, owners);
}

export const invariants = {
  /** Of all groups of a table: no place is lost, and none has two owners. */
  OneOwnerInv: (owners: Owners): boolean =>
    owners.every(({ from }, i) => from === (i === 0 ? '' : owners[i - 1]!.until)) &&
    owners.at(-1)?.until === null,
};
