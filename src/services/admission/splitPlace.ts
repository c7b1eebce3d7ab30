/**
 * Chooses where to split a hot partition, from the key hashes of its recent requests.
 *
 * Invariant: A partition is split only if that spreads its load. It does not for a single hot item,
 * or for a sequential scan, which is at only one key at a time.
 */
import type { Tokens } from '../../protocol/partitionAdmission.ts';
import { partitionMax } from './limits.ts';

/**
 * A partition is hot above half of its limit, because an on-demand table may double its traffic at
 * once.
 */
export const isHot = ({ read, write }: Tokens): boolean =>
  read > partitionMax.read / 2 || write > partitionMax.write / 2;

/** Fewer samples than this are not significant. */
const placesMin = 32;
/** Each half must receive at least this fraction of the requests. */
const halfMin = 0.25;
/**
 * The access pattern is sequential if more than this fraction of consecutive requests are in key
 * order.
 */
const inOrderMax = 0.9;

const partOf = (count: number, all: number): number => count / all;

function isInOrder(places: readonly string[]): boolean {
  let [up, down] = [0, 0];
  for (const [i, place] of places.entries()) {
    if (i === 0) continue;
    if (place >= places[i - 1]!) up += 1;
    if (place <= places[i - 1]!) down += 1;
  }
  return partOf(Math.max(up, down), places.length - 1) > inOrderMax;
}

/**
 * Returns the first key hash of the upper half, or undefined if a split would not help. The
 * argument lists the key hashes of the most recent requests, oldest first.
 */
export function splitPlace(places: readonly string[]): string | undefined {
  if (places.length < placesMin || isInOrder(places)) return undefined;
  const sorted = [...places].sort();
  let best: string | undefined;
  let bestPart = halfMin;
  for (const [i, place] of sorted.entries()) {
    if (i === 0 || place === sorted[i - 1]) continue;
    const lesser = Math.min(partOf(i, sorted.length), partOf(sorted.length - i, sorted.length));
    if (lesser < bestPart || (best !== undefined && lesser === bestPart)) continue;
    [best, bestPart] = [place, lesser];
  }
  return best;
}
