/**
 * The environment of the streams spec: groups that take writes and split, and a client that reads
 * shards in the order that AWS prescribes.
 */
import { shards } from '../../../src/protocol/streams.ts';
import type { Group, ShardName } from '../../../src/protocol/streams.ts';

type StreamRecord = {
  readonly group: number;
  readonly slot: number;
  readonly place: number;
  readonly nth: number; // The number of this write among the writes to its key hash.
};

export interface World {
  readonly writesMax: number;
  /** Each group's number is its first key hash (a "place" in the spec). */
  readonly groups: readonly (Group & { readonly slot: number })[];
  readonly records: readonly StreamRecord[];
  readonly cursors: readonly (ShardName & { readonly slot: number })[];
  readonly closed: readonly ShardName[];
  readonly seen: readonly (readonly number[])[]; // Per key hash: the `nth` of each record read.
}

function advanceOwner({ groups }: World, p: number) {
  const at = groups.findLastIndex(({ group }) => group <= p);
  const owner = { ...groups[at]!, slot: groups[at]!.slot + 1 };
  return { at, owner, groups: groups.with(at, owner) };
}

export function write(world: World, { p }: { readonly p: number }): World | undefined {
  if (world.records.length >= world.writesMax) return undefined;
  const { owner, groups } = advanceOwner(world, p);
  const nth = world.records.filter(({ place }) => place === p).length + 1;
  const record = { group: owner.group, slot: owner.slot, place: p, nth };
  return { ...world, groups, records: [...world.records, record] };
}

export function split(world: World, { p }: { readonly p: number }): World | undefined {
  const { at, owner, groups } = advanceOwner(world, p);
  const child = { group: p, base: owner.slot, slot: owner.slot };
  return owner.group === p ? undefined : { ...world, groups: groups.toSpliced(at + 1, 0, child) };
}

const isNamed =
  (name: ShardName) =>
  ({ group, after }: ShardName): boolean =>
    group === name.group && after === name.after;

export function read(
  world: World,
  { from, after }: { readonly from: number; readonly after: number },
): World | undefined {
  const { closed, cursors, records, seen } = world;
  const name = { group: from, after };
  const shard = shards(world.groups).find(isNamed(name));
  if (shard === undefined || closed.some(isNamed(name))) return undefined;
  if (shard.parent !== undefined && !closed.some(isNamed(shard.parent))) return undefined;
  const [cursorSlot, last] = [cursors.find(isNamed(name))?.slot ?? after, shard.last ?? Infinity];
  const next = records.find(
    ({ group, slot }) => group === from && slot > cursorSlot && slot <= last,
  );
  if (next === undefined)
    return last === Infinity ? undefined : { ...world, closed: [...closed, name] };
  return {
    ...world,
    cursors: [...cursors.filter((each) => !isNamed(name)(each)), { ...name, slot: next.slot }],
    seen: seen.with(next.place - 1, [...seen[next.place - 1]!, next.nth]),
  };
}
