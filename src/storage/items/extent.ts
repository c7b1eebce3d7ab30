/**
 * Determines which items in a node's item store belong to which replication group.
 *
 * Every stored key starts with a number that selects a key space, normally the group's own number.
 * Splitting a group copies nothing: the child's items stay in the parent's space, and the child's
 * "extent" records which range of key hashes it owns there. Keys without a key hash, such as a
 * group's per-table metadata, are always stored under the group's own number.
 *
 * Invariant: No item belongs to two groups.
 */
import { owns } from '../../protocol/split.ts';
import { hasKeyHash, keyHashOfKey, tablePrefixOf } from '../placement.ts';
import { itemKey, itemsFrom, itemsUntil, keyOf, latin1Of } from './itemCodec.ts';
import type { Engine } from './itemStore.ts';

/**
 * The range of key hashes that a group owns, and the space that stores them. A group that was never
 * involved in a split has no extent, and owns everything under its number.
 */
export interface Extent {
  /** The number under which the items with a key hash are stored. */
  readonly space: number;
  readonly from: string;
  /** The exclusive upper bound, or null if there is none. */
  readonly until: string | null;
}

export const fullExtent = (space: number): Extent => ({ space, from: '', until: null });

/** The highest group number. The numbers above it name spare key spaces. */
export const groupNumberMax = 0x8000_0000;

/** The extents of a store's groups. Most groups have none. */
export class Extents {
  readonly #byGroup = new Map<number, Extent>();

  get size(): number {
    return this.#byGroup.size;
  }

  get(group: number): Extent | undefined {
    return this.#byGroup.get(group);
  }

  set(group: number, extent: Extent): void {
    this.#byGroup.set(group, extent);
  }

  delete(group: number): void {
    this.#byGroup.delete(group);
  }

  /** A space number that no group uses and under which no items are stored. */
  get spareSpace(): number {
    const used = [...this.#byGroup].flatMap(([group, { space }]) => [group, space]);
    return used.reduce((highest, number) => Math.max(highest, number), groupNumberMax) + 1;
  }

  /**
   * Returns a group's extent, or undefined if it needs none. A group that is created again gets a
   * spare space if its own space still holds the items of a child that split from it earlier.
   * `existingGroups` contains the groups that already exist.
   */
  resolve(group: number, existingGroups: ReadonlyMap<number, unknown>): Extent | undefined {
    const extent = this.#byGroup.get(group);
    if (extent !== undefined || this.#byGroup.size === 0 || existingGroups.has(group))
      return extent;
    if ([...this.#byGroup.values()].every(({ space }) => space !== group)) return undefined;
    const allocated = fullExtent(this.spareSpace);
    this.#byGroup.set(group, allocated);
    return allocated;
  }
}

/**
 * Returns whether a key, given as a latin1 string, is within the range. A key without a key hash
 * always is.
 */
export const isWithin = (range: Pick<Extent, 'from' | 'until'>, key: string): boolean =>
  !hasKeyHash(key) || owns(range, keyHashOfKey(key));

const spaceOf = (group: number, extent: Extent | undefined, key: string): number =>
  extent !== undefined && extent.space !== group && hasKeyHash(key) ? extent.space : group;

/** Returns the key under which the store keeps a group's item. `key` is in latin1. */
export const storedKey = (group: number, extent: Extent | undefined, key: string): Buffer =>
  itemKey(spaceOf(group, extent, key), key);

export interface StoredKeyRange {
  readonly gte: Buffer;
  readonly lt: Buffer;
}

export interface RangeQuery {
  readonly group: number;
  readonly extent: Extent | undefined;
  readonly snapshot?: ReturnType<Engine['snapshot']>;
  /** The keys of writes that are applied but not stored in LevelDB yet. */
  readonly written?: Iterable<string>;
  readonly from?: Uint8Array | undefined;
  readonly until?: Uint8Array | undefined;
}

/** Appended to a prefix, this sorts after all keys with that prefix. */
const prefixEnd = '\u00ff';

/** Returns the ranges of stored keys that hold the requested items of a group, in key order. */
export async function storedRangesOf(
  engine: Engine,
  query: RangeQuery,
): Promise<readonly StoredKeyRange[]> {
  const { group, extent, from, until } = query;
  if (extent === undefined) {
    const gte = from === undefined ? itemsFrom(group) : itemKey(group, from);
    return [{ gte, lt: until === undefined ? itemsUntil(group) : itemKey(group, until) }];
  }
  const [low, high] = [from && latin1Of(from), until && latin1Of(until)];
  const isSingleTable =
    low !== undefined && high !== undefined && tablePrefixOf(low) === tablePrefixOf(high);
  const prefixes = isSingleTable
    ? [tablePrefixOf(low)]
    : await findTablePrefixes(engine, query, extent);
  return prefixes.flatMap((prefix): StoredKeyRange[] => {
    const first = hasKeyHash(prefix) ? prefix + extent.from : prefix;
    const end = prefix + ((hasKeyHash(prefix) ? extent.until : undefined) ?? prefixEnd);
    const lowerBound = low !== undefined && low > first ? low : first;
    const upperBound = high !== undefined && high < end ? high : end;
    if (lowerBound >= upperBound) return [];
    return [
      { gte: storedKey(group, extent, lowerBound), lt: storedKey(group, extent, upperBound) },
    ];
  });
}

/**
 * Throws if a block in the range is unreadable. LevelDB skips such a block, and reports the error
 * only to an iterator that reaches the end of its range.
 */
export async function verifyReadable(
  engine: Engine,
  { gte, lt }: StoredKeyRange,
  snapshot: RangeQuery['snapshot'],
): Promise<void> {
  await engine.keys({ gte, lt, ...(snapshot && { snapshot }) }).all();
}

/**
 * Returns the key prefixes of all tables and indexes in which the group may have items. There are
 * few of them.
 */
async function findTablePrefixes(
  engine: Engine,
  { group, snapshot, written: pendingKeys = [] }: RangeQuery,
  { space }: Extent,
): Promise<readonly string[]> {
  const prefixes = new Set<string>();
  for (const key of pendingKeys) prefixes.add(tablePrefixOf(key));
  for (const spaceNumber of new Set([group, space])) {
    const lt = itemsUntil(spaceNumber);
    for (let gte = itemsFrom(spaceNumber); ;) {
      const [next] = await engine.keys({ gte, lt, limit: 1, ...(snapshot && { snapshot }) }).all();
      if (next === undefined) break;
      await verifyReadable(engine, { gte, lt: next }, snapshot);
      const prefix = tablePrefixOf(latin1Of(keyOf(next)));
      // Either space may also contain keys of another group, so count only the kind of key that
      // this group keeps there.
      if (spaceNumber === (hasKeyHash(prefix) ? space : group)) prefixes.add(prefix);
      gte = itemKey(spaceNumber, prefix + prefixEnd);
    }
  }
  return [...prefixes].sort();
}
