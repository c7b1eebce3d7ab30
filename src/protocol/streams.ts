/**
 * Derives the shards of a table's stream. A shard is the stretch of one group's log between two
 * splits. Spec: specs/streams/Streams.tla.
 *
 * Invariant: A consumer that reads each shard after its parent sees every change of an item exactly
 * once and in order.
 */

export interface Group {
  readonly group: number;
  /** The parent's slot after which this group's log starts, or 0 if the group has no parent. */
  readonly base: number;
}

export interface ShardName {
  readonly group: number;
  /** The slot after which the shard starts. */
  readonly after: number;
}

export interface Shard extends ShardName {
  /** The shard's last slot. Undefined while it is open. */
  readonly last: number | undefined;
  readonly parent: ShardName | undefined;
}

/** A group that is created with its table. */
export const init = (group: number): Group => ({ group, base: 0 });

/**
 * `groups` must be sorted by key hash. Any group between a child and its parent was split off
 * later.
 */
export function parentOf<G extends Group>(groups: readonly G[], child: G): G | undefined {
  return groups.slice(0, groups.indexOf(child)).findLast(({ base }) => base < child.base);
}

/**
 * Lists the shards, parents first. `groups` must be all groups of the table, sorted by key hash.
 */
export function shards(groups: readonly Group[]): readonly Shard[] {
  const closed: Shard[] = [];
  const open = new Map<number, Shard>();
  for (const child of groups.toSorted((a, b) => a.base - b.base)) {
    const parentGroup = parentOf(groups, child);
    const parentShard = parentGroup && open.get(parentGroup.group);
    const parent = parentShard && { group: parentShard.group, after: parentShard.after };
    const next = { after: child.base, last: undefined, parent };
    open.set(child.group, { group: child.group, ...next });
    if (parentShard === undefined) continue;
    closed.push({ ...parentShard, last: child.base });
    open.set(parentShard.group, { group: parentShard.group, ...next });
  }
  return [...closed, ...open.values()];
}

export const invariants = {
  /**
   * `seen` holds the ordinal numbers of one item's changes, in the order in which they were read.
   */
  OrderInv: (seen: readonly number[]): boolean => seen.every((nth, i) => nth === i + 1),
};
