/**
 * Determines which items in the store belong to which group.
 *
 * Stored keys start with a number that selects a key space, normally the group's own number. A
 * split copies nothing: the child's items stay in the parent's space, and an extent records which
 * range of key hashes the child owns there. Keys without a key hash, such as fences, are always
 * stored under the group's own number.
 *
 * Invariant: No item belongs to two groups.
 */
import { owns } from '../../protocol/split.ts';
import { hasPlace, placeOfKey, tablePrefixOf } from '../placement.ts';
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

export const wholeOf = (space: number): Extent => ({ space, from: '', until: null });

/** Numbers above this one are spare spaces, and never belong to a group. */
export const sparesAfter = 0x8000_0000;

/** The extents of a store's groups. Most groups have none. */
export class Extents {
  readonly #all = new Map<number, Extent>();

  get size(): number {
    return this.#all.size;
  }

  get(group: number): Extent | undefined {
    return this.#all.get(group);
  }

  set(group: number, extent: Extent): void {
    this.#all.set(group, extent);
  }

  delete(group: number): void {
    this.#all.delete(group);
  }

  /** A number that no group uses and under which no items are stored. */
  get spare(): number {
    const used = [...this.#all].flatMap(([group, { space }]) => [group, space]);
    return used.reduce((most, each) => Math.max(most, each), sparesAfter) + 1;
  }

  /**
   * Returns a group's extent. A new group gets a spare space if its own still holds the items of a
   * child that split from it earlier. `there` contains the groups that already exist.
   */
  of(group: number, there: ReadonlyMap<number, unknown>): Extent | undefined {
    const extent = this.#all.get(group);
    if (extent !== undefined || this.#all.size === 0 || there.has(group)) return extent;
    if ([...this.#all.values()].every(({ space }) => space !== group)) return undefined;
    const own = wholeOf(this.spare);
    this.#all.set(group, own);
    return own;
  }
}

/** Returns whether a latin1 `key` is within the range. A key without a key hash always is. */
export const isWithin = (places: Pick<Extent, 'from' | 'until'>, key: string): boolean =>
  !hasPlace(key) || owns(places, placeOfKey(key));

const numberOf = (group: number, extent: Extent | undefined, key: string): number =>
  extent !== undefined && extent.space !== group && hasPlace(key) ? extent.space : group;

/** Returns the key under which the store keeps a group's item. `key` is in latin1. */
export const storedKey = (group: number, extent: Extent | undefined, key: string): Buffer =>
  itemKey(numberOf(group, extent, key), key);

/** A range of stored keys. */
export interface Segment {
  readonly gte: Buffer;
  readonly lt: Buffer;
}

export interface SegmentsAsk {
  readonly group: number;
  readonly extent: Extent | undefined;
  readonly snapshot?: ReturnType<Engine['snapshot']>;
  /** Keys that were written but are not stored yet. */
  readonly written?: Iterable<string>;
  readonly from?: Uint8Array | undefined;
  readonly until?: Uint8Array | undefined;
}

/** Appended to a prefix, this sorts after all keys with that prefix. */
const last = '\u00ff';

/** Returns the ranges of stored keys that hold the requested items of a group, in key order. */
export async function segmentsOf(engine: Engine, o: SegmentsAsk): Promise<readonly Segment[]> {
  const { group, extent, from, until } = o;
  if (extent === undefined) {
    const gte = from === undefined ? itemsFrom(group) : itemKey(group, from);
    return [{ gte, lt: until === undefined ? itemsUntil(group) : itemKey(group, until) }];
  }
  const [low, high] = [from && latin1Of(from), until && latin1Of(until)];
  const isOne =
    low !== undefined && high !== undefined && tablePrefixOf(low) === tablePrefixOf(high);
  const prefixes = isOne ? [tablePrefixOf(low)] : await prefixesOf(engine, o, extent);
  return prefixes.flatMap((prefix): Segment[] => {
    const first = hasPlace(prefix) ? prefix + extent.from : prefix;
    const end = prefix + ((hasPlace(prefix) ? extent.until : undefined) ?? last);
    const begins = low !== undefined && low > first ? low : first;
    const ends = high !== undefined && high < end ? high : end;
    if (begins >= ends) return [];
    return [{ gte: storedKey(group, extent, begins), lt: storedKey(group, extent, ends) }];
  });
}

/**
 * Throws if a block in the range is unreadable. LevelDB skips such a block, and reports the error
 * only to an iterator that reaches the end of its range.
 */
export async function readThrough(
  engine: Engine,
  { gte, lt }: Segment,
  snapshot: SegmentsAsk['snapshot'],
): Promise<void> {
  await engine.keys({ gte, lt, ...(snapshot && { snapshot }) }).all();
}

/**
 * Returns the key prefixes of all tables and indexes in which the group may have items. There are
 * few of them.
 */
async function prefixesOf(
  engine: Engine,
  { group, snapshot, written = [] }: SegmentsAsk,
  { space }: Extent,
): Promise<readonly string[]> {
  const found = new Set<string>();
  for (const key of written) found.add(tablePrefixOf(key));
  for (const number of new Set([group, space])) {
    const lt = itemsUntil(number);
    for (let gte = itemsFrom(number); ;) {
      const [next] = await engine.keys({ gte, lt, limit: 1, ...(snapshot && { snapshot }) }).all();
      if (next === undefined) break;
      await readThrough(engine, { gte, lt: next }, snapshot);
      const prefix = tablePrefixOf(latin1Of(keyOf(next)));
      // Either space may also contain keys of another group.
      if (number === (hasPlace(prefix) ? space : group)) found.add(prefix);
      gte = itemKey(number, prefix + last);
    }
  }
  return [...found].sort();
}
