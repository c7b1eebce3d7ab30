/**
 * Whether what is asked of a group is its own, as groups split: see src/protocol/split.ts. What must hold: what
 * is another group's is neither read nor written here.
 */
import { serve } from '../../../protocol/routing.ts';
import type { Range } from '../../../protocol/split.ts';
import { hasPlace, placeOfKey, tablePrefixOf } from '../../../storage/placement.ts';

/** `range`: undefined where the group has all that its table's record gives to it. */
export const hasKey = (range: Range | undefined, key: string): boolean =>
  range === undefined || !hasPlace(key) || serve(range, { place: placeOfKey(key) });

/** Of a read of many: whoever believes in other ends than there are would miss some. */
export function hasKeys(range: Range | undefined, from: string, until: string): boolean {
  if (range === undefined || !hasPlace(from)) return true;
  if (placeOfKey(from) < range.from) return false;
  const table = tablePrefixOf(from);
  return range.until === null || until <= table + range.until;
}
