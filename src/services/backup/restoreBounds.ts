/** Finds the completeness marks on either side of a restore's time. */
import { missing, precedes } from '../../protocol/regionRestore.ts';
import type { Slots } from '../../protocol/regionRestore.ts';
import { sameSlots } from '../../storage/archive/completeMarks.ts';
import type { CompleteMarks, StoredMark } from '../../storage/archive/completeMarks.ts';

export interface Bounds {
  /** The requested time, or the earlier one through which the archive is complete. */
  readonly atMs: number;
  /** Undefined: the time is before the first mark has ended. */
  readonly lower: StoredMark | undefined;
  readonly upper: StoredMark;
}

/** So many marks are searched for one that a damaged archive still holds. */
const searchedMax = 1_000;

async function first(
  marks: AsyncIterable<StoredMark>,
  isWanted: (mark: StoredMark) => boolean = () => true,
): Promise<StoredMark | undefined> {
  for await (const mark of marks) if (isWanted(mark)) return mark;
  return undefined;
}

/** Undefined: the archive has no marks. */
export async function boundsOf(marks: CompleteMarks, atMs: number): Promise<Bounds | undefined> {
  // Read first: a region that still runs may move it past the marks that are listed below.
  const head = await marks.head();
  const lower = await first(marks.upTo(atMs), ({ reachMs }) => reachMs <= atMs);
  const upper = await first(marks.from(atMs), (mark) => !lower || precedes(lower, mark));
  if (upper !== undefined) return { atMs, lower, upper };
  const newest = await first(marks.upTo(atMs));
  if (newest === undefined) return undefined;
  const throughMs = head?.mark === newest.name ? head.throughMs : newest.atMs;
  const before = sameSlots(newest.slots, newest.reach)
    ? newest
    : await first(marks.upTo(newest.atMs), (mark) => precedes(mark, newest));
  return { atMs: Math.min(atMs, throughMs), lower: before, upper: newest };
}

/** The last time up to `atMs` whose mark the archive still holds; undefined: none was found. */
export async function lastHeldMs(
  marks: CompleteMarks,
  atMs: number,
  archived: Slots,
): Promise<number | undefined> {
  let searched = 0;
  for await (const mark of marks.upTo(atMs)) {
    if (missing(mark, archived).every((group) => !archived.has(group))) return mark.atMs;
    if ((searched += 1) === searchedMax) break;
  }
  return undefined;
}
