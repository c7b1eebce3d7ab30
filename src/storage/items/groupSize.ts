/**
 * Measures a group's size and finds the key hash that splits it in half. A large group is estimated
 * from LevelDB's table files, and a small one is scanned.
 */
import {
  hasPlace,
  placeLength,
  placeLetters as letters,
  placeOfKey,
  tablePrefixOf,
} from '../placement.ts';
import { isWithin, segmentsOf, storedKey, wholeOf } from './extent.ts';
import type { Extent, Segment } from './extent.ts';
import { keyOf } from './itemCodec.ts';
import type { Engine } from './itemStore.ts';

export interface GroupSize {
  readonly bytes: number;
  /**
   * The key hash that best halves the group's bytes. Undefined if there is no useful split point,
   * as when all items share one key hash.
   */
  readonly middle: string | undefined;
}

/**
 * Estimates miss recent writes, which are in no table file yet. For a group larger than this, the
 * error is small.
 */
const usualReadMax = 64 << 20;
const placesMax = 12;
/** A smaller share of the data does not justify a separate group. */
const shareMin = 0.1;

interface SizeAsk {
  readonly extent: Extent | undefined;
  /** The size below which the caller does not need a split point. */
  readonly enough: number;
  /** A group whose estimated size is at most this is scanned. */
  readonly readMax?: number;
}

export async function groupSize(
  engine: Engine,
  group: number,
  { extent = wholeOf(group), enough, readMax = usualReadMax }: SizeAsk,
): Promise<GroupSize> {
  // Keys without a key hash, such as stream records, would stay behind in any split.
  const segments = (await segmentsOf(engine, { group, extent })).filter(({ gte }) =>
    hasPlace(keyOf(gte).toString('latin1')),
  );
  const bytes = await bytesIn(engine, segments);
  if (bytes <= readMax && enough <= readMax) return sizeByItems(engine, segments, extent);
  const middle =
    bytes < enough ? undefined : await middleOf(engine, group, { extent, segments, bytes });
  return { bytes, middle };
}

/**
 * Returns the estimated size of the ranges, or 0 for the in-memory engine, which has no table
 * files.
 */
async function bytesIn(engine: Engine, segments: readonly Segment[]): Promise<number> {
  if (!('approximateSize' in engine)) return 0;
  const sizes = await Promise.all(segments.map(({ gte, lt }) => engine.approximateSize(gte, lt)));
  return sizes.reduce((sum, size) => sum + size, 0);
}

async function sizeByItems(
  engine: Engine,
  segments: readonly Segment[],
  extent: Extent,
): Promise<GroupSize> {
  const sizes = new Map<string, number>();
  let bytes = 0;
  for (const segment of segments) {
    for await (const [stored, value] of engine.iterator(segment)) {
      const key = keyOf(stored).toString('latin1');
      const size = stored.length + value.length;
      bytes += size;
      if (!isWithin(extent, key)) continue;
      const place = placeOfKey(key);
      sizes.set(place, (sizes.get(place) ?? 0) + size);
    }
  }
  const places = [...sizes].sort(([a], [b]) => (a < b ? -1 : 1));
  const all = places.reduce((sum, [, size]) => sum + size, 0);
  let before = 0;
  const cuts = places.map(([place, size]): Cut => {
    before += size;
    return { place, share: (before - size) / all };
  });
  return { bytes, middle: bestOf(cuts) };
}

/** A candidate split point, and the fraction of the data that sorts before it. */
interface Cut {
  readonly place: string;
  readonly share: number;
}

/**
 * Returns the most balanced split point, or undefined if even that leaves one side almost empty.
 */
function bestOf(cuts: readonly Cut[]): string | undefined {
  const apart = ({ share }: Cut): number => Math.abs(share - 1 / 2);
  const best = cuts.reduce<Cut | undefined>(
    (a, b) => (a === undefined || apart(b) < apart(a) ? b : a),
    undefined,
  );
  return best !== undefined && apart(best) <= 1 / 2 - shareMin ? best.place : undefined;
}

async function middleOf(
  engine: Engine,
  group: number,
  o: { readonly extent: Extent; readonly segments: readonly Segment[]; readonly bytes: number },
): Promise<string | undefined> {
  const { extent, segments, bytes } = o;
  const before = (place: string): Promise<number> =>
    bytesIn(
      engine,
      segments.map(({ gte }) => {
        const prefix = tablePrefixOf(keyOf(gte).toString('latin1'));
        return { gte, lt: storedKey(group, extent, prefix + place) };
      }),
    );
  let middle = '';
  for (let i = 0; i < placesMax; i += 1) {
    let [low, high] = [0, letters.length - 1];
    while (low < high) {
      const at = Math.ceil((low + high) / 2);
      const place = middle + letters[at]!;
      const isEarly = place <= extent.from || (await before(place)) <= bytes / 2;
      if (isEarly && (extent.until === null || place < extent.until)) low = at;
      else high = at - 1;
    }
    middle += letters[low]!;
  }
  // All items of one partition key share a key hash and cannot be separated, so try a cut on either
  // side of it.
  const places = [middle, middle.padEnd(placeLength, letters.at(-1))].filter((place) => {
    return place > extent.from && (extent.until === null || place < extent.until);
  });
  const cuts = places.map(async (place) => ({ place, share: (await before(place)) / bytes }));
  return bestOf(await Promise.all(cuts));
}
