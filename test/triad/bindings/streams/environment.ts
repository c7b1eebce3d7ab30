/**
 * Simulates the actions of specs/streams/Streams.tla: groups that take writes and split, and a
 * client that reads each shard of the stream only after its parent, as AWS prescribes. Each action
 * returns the next state, or undefined if it is disabled.
 *
 * A `place` (`p`) is a key hash. A shard is identified by its group and the slot `after` which it
 * starts.
 */
import { shards } from '../../../../src/protocol/streams.ts';
import type { Group, ShardName } from '../../../../src/protocol/streams.ts';

type StreamRecord = {
  readonly group: number;
  readonly slot: number;
  readonly place: number;
  readonly nth: number; // The number of this write among the writes to its key hash.
};

export interface World {
  readonly writesMax: number;
  /**
   * The groups in key order, with their latest slots. Each group's number is its first key hash.
   */
  readonly groups: readonly (Group & { readonly slot: number })[];
  readonly records: readonly StreamRecord[];
  /** The last slot that the client has read in each shard. */
  readonly cursors: readonly (ShardName & { readonly slot: number })[];
  /** The shards that the client has finished. */
  readonly closed: readonly ShardName[];
  readonly seen: readonly (readonly number[])[]; // Per key hash: the `nth` of each record read.
}

/** Uses up one slot of the group that owns key hash `p`. */
function advanceOwner({ groups }: World, p: number) {
  const index = groups.findLastIndex(({ group }) => group <= p);
  const owner = { ...groups[index]!, slot: groups[index]!.slot + 1 };
  return { index, owner, groups: groups.with(index, owner) };
}

export function write(world: World, { p }: { readonly p: number }): World | undefined {
  if (world.records.length >= world.writesMax) return undefined;
  const { owner, groups } = advanceOwner(world, p);
  const nth = world.records.filter(({ place }) => place === p).length + 1;
  const record = { group: owner.group, slot: owner.slot, place: p, nth };
  return { ...world, groups, records: [...world.records, record] };
}

export function split(world: World, { p }: { readonly p: number }): World | undefined {
  const { index, owner, groups } = advanceOwner(world, p);
  const child = { group: p, base: owner.slot, slot: owner.slot };
  return owner.group === p
    ? undefined
    : { ...world, groups: groups.toSpliced(index + 1, 0, child) };
}

const isShard =
  (name: ShardName) =>
  ({ group, after }: ShardName): boolean =>
    group === name.group && after === name.after;

/** Reads the next record of a shard of group `from`, or finishes the shard if it has ended. */
export function read(
  world: World,
  { from, after }: { readonly from: number; readonly after: number },
): World | undefined {
  const { closed, cursors, records, seen } = world;
  const name = { group: from, after };
  const shard = shards(world.groups).find(isShard(name));
  if (shard === undefined || closed.some(isShard(name))) return undefined;
  if (shard.parent !== undefined && !closed.some(isShard(shard.parent))) return undefined;
  const [cursorSlot, last] = [cursors.find(isShard(name))?.slot ?? after, shard.last ?? Infinity];
  const next = records.find(
    ({ group, slot }) => group === from && slot > cursorSlot && slot <= last,
  );
  if (next === undefined)
    return last === Infinity ? undefined : { ...world, closed: [...closed, name] };
  return {
    ...world,
    cursors: [...cursors.filter((each) => !isShard(name)(each)), { ...name, slot: next.slot }],
    seen: seen.with(next.place - 1, [...seen[next.place - 1]!, next.nth]),
  };
}
