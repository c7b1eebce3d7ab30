/**
 * Measures the cost of a request on the node that serves it, from the stored texts of its items.
 * For a write whose caller does not need the old item, the leader returns `=` and the write's units
 * in place of that item.
 *
 * Invariant: No stored item has the same form as such a report.
 */
import {
  bytesOf,
  bytesPerReadUnit,
  bytesPerWriteUnit,
  hasIndexes,
  readUnits,
  unitsOfWrite,
} from '../../item/capacityUnits.ts';
import type { Units } from '../../item/capacityUnits.ts';
import type { Indexing } from '../../item/indexes.ts';
import { decodeStoredItem } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';

const prefix = '=';
/** No character of a stored text stands for more bytes of its item, so short texts need no parsing. */
const bytesPerCharacterMax = 3;

/** A client that bypasses the endpoint may have stored a value that is no item. It costs nothing. */
function itemOf(text: string | null): Attributes | undefined {
  try {
    return text === null ? undefined : decodeStoredItem(text);
  } catch {
    return undefined;
  }
}

/** The units of one read that returns these items. */
export function measureRead(texts: readonly (string | null)[], isConsistent: boolean): number {
  const length = texts.reduce((sum, text) => sum + (text?.length ?? 0), 0);
  if (length * bytesPerCharacterMax <= bytesPerReadUnit) return readUnits(0, isConsistent);
  const bytes = texts.reduce((sum, text) => sum + bytesOf(itemOf(text)), 0);
  return readUnits(bytes, isConsistent);
}

export function measureWrite(
  indexing: Indexing | undefined,
  before: string | null,
  after: string | null,
): Units {
  const length = Math.max(before?.length ?? 0, after?.length ?? 0);
  if (length * bytesPerCharacterMax <= bytesPerWriteUnit && !hasIndexes(indexing)) return 1;
  return unitsOfWrite(indexing, itemOf(before), itemOf(after));
}

export const encodeWrittenUnits = (units: number): string => `${prefix}${units}`;

/** Returns undefined if the text is not a report of write units. */
export const decodeWrittenUnits = (text: string): number | undefined =>
  text.startsWith(prefix) ? Number(text.slice(prefix.length)) : undefined;
