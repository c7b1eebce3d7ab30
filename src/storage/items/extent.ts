/**
 * Which items of the store are a group's. A group that split from another one has its items where they
 * were: in the other's space, as far as they have places of its own. What has no place, such as fences,
 * stands under each group's own number. What must hold: no item is two groups'.
 */
import { owns } from '../../protocol/split.ts';
import { hasPlace, placeOfKey, tablePrefixOf } from '../placement.ts';
import { itemKey, itemsFrom, itemsUntil, keyOf, latin1Of } from './itemCodec.ts';
import type { Engine } from './itemStore.ts';

/** Undefined, of a group that never had to do with a split: all that stands under its number. */
export interface Extent {
  /** Under this number stand the items that have places. */
  readonly space: number;
  readonly from: string;
  /** null: to the end. */
  readonly until: string | null;
}

export const wholeOf = (space: number): Extent => ({ space, from: '', until: null });

/** No group has a greater number. */
export const sparesAfter = 0x8000_0000;

/** Those of a store; most groups have none. */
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

  /** A number that no group has, and no items stand under. */
  get spare(): number {
    const used = [...this.#all].flatMap(([group, { space }]) => [group, space]);
    return used.reduce((most, each) => Math.max(most, each), sparesAfter) + 1;
  }

  /**
   * A group that begins where another one has its items still, which split from it before, has its own
   * elsewhere. `there`: the groups that have begun.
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

/** `key`: as latin1. */
export const isWithin = (places: Pick<Extent, 'from' | 'until'>, key: string): boolean =>
  !hasPlace(key) || owns(places, placeOfKey(key));

const numberOf = (group: number, extent: Extent | undefined, key: string): number =>
  extent !== undefined && extent.space !== group && hasPlace(key) ? extent.space : group;

/** The key under which the store has an item of a group. `key`: as latin1. */
export const storedKey = (group: number, extent: Extent | undefined, key: string): Buffer =>
  itemKey(numberOf(group, extent, key), key);

/** Of stored keys. */
export interface Segment {
  readonly gte: Buffer;
  readonly lt: Buffer;
}

export interface SegmentsAsk {
  readonly group: number;
  readonly extent: Extent | undefined;
  readonly snapshot?: ReturnType<Engine['snapshot']>;
  /** Keys that are not stored yet. */
  readonly written?: Iterable<string>;
  readonly from?: Uint8Array | undefined;
  readonly until?: Uint8Array | undefined;
}

/** After all keys that begin alike. */
const last = '\u00ff';

/** Where the items of a group lie that are wanted, in the order of their keys. */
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
 * Throws where a block of a segment cannot be read. The store passes over such a block, and tells of it only
 * to whoever gets to the end of his range.
 */
export async function readThrough(
  engine: Engine,
  { gte, lt }: Segment,
  snapshot: SegmentsAsk['snapshot'],
): Promise<void> {
  await engine.keys({ gte, lt, ...(snapshot && { snapshot }) }).all();
}

/** Of all tables and indexes of which the group may have something: they are few. */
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
      // Under either number there may be what is another group's.
      if (number === (hasPlace(prefix) ? space : group)) found.add(prefix);
      gte = itemKey(number, prefix + last);
    }
  }
  return [...found].sort();
}
