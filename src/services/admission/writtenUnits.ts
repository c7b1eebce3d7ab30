/**
 * Reports the capacity of a write whose caller does not need the old item. In place of that item,
 * the leader returns the write units of the larger of the old and the new item.
 *
 * Invariant: No stored item has the same form as such a report.
 */
import { attributesBytes } from '../../item/size.ts';
import { readStored } from '../../item/storedText.ts';

const mark = '=';
const unitBytes = 1_024;
/** A text of at most this length never exceeds one unit, whatever characters it contains. */
const shortLength = 340;

const bytesOf = (text: string | null): number =>
  text === null || text.length <= shortLength ? 0 : attributesBytes(readStored(text));

export function writtenUnitsText(before: string | null, after: string | null): string {
  const bytes = Math.max(bytesOf(before), bytesOf(after));
  return `${mark}${Math.max(1, Math.ceil(bytes / unitBytes))}`;
}

/** Returns undefined if the text is not a report of write units. */
export const writtenUnitsIn = (text: string): number | undefined =>
  text.startsWith(mark) ? Number(text.slice(mark.length)) : undefined;
