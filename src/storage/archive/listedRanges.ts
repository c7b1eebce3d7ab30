/** Helpers for the ordered slot ranges that an archive manifest lists. */
import type { ListedRange, Mark } from './archiveManifest.ts';

export const lastSlotOf = (segments: readonly ListedRange[]): number => segments.at(-1)?.last ?? 0;

export const firstSlotOf = (segments: readonly ListedRange[]): number => segments[0]?.first ?? 1;

/** Returns the ranges up to the first hole. Each one continues or overlaps its predecessor. */
export function contiguousPrefix(listed: readonly ListedRange[]): ListedRange[] {
  const hole = listed.findIndex(({ first, last }, index) => {
    const previousLast = listed[index - 1]?.last ?? first - 1;
    return first > previousLast + 1 || last <= previousLast;
  });
  return listed.slice(0, hole < 0 ? undefined : hole);
}

/**
 * Attaches the marks (times by which slots were known to be chosen) that fall within a range. The
 * range's last slot gets the time of the first mark at or after that slot, by when it was certainly
 * chosen.
 */
export function withMarks(range: ListedRange, allMarks: readonly Mark[]): ListedRange {
  const marks = allMarks.filter(({ slot }) => slot >= range.first && slot < range.last);
  const covering = allMarks.find(({ slot }) => slot >= range.last);
  if (covering !== undefined) marks.push({ slot: range.last, atMs: covering.atMs });
  return marks.length === 0 ? range : { ...range, marks };
}
