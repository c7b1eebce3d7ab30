// Tests whether a place is in a constant set, as a type invariant does. A set of functions, records
// or subsets gives each slot a set of its own, so each cell is tested once, and a state that has no
// doubtful cell passes at no cost.

import { EvaluationError, UnsupportedError } from '../errors.ts';
import type { Location } from '../flat/layout.ts';
import { partSetsOf } from '../value/sets.ts';
import type { SetLike, Value } from '../value/value.ts';
import type { Place, Projections } from './projections.ts';

/** Adds the set of each leaf's values and each set's keys. Returns false if there are no such sets. */
function addRanges(place: Place, set: SetLike, ranges: Map<Location, SetLike>): boolean {
  const { location, isDomain } = place;
  if (location.kind === 'leaf') return Boolean(ranges.set(location, set));
  const parts = partSetsOf(set);
  if (parts === undefined) return false;
  if (parts.domain === undefined)
    return (location.kind === 'set' || isDomain) && Boolean(ranges.set(location, parts.ranges[0]!));
  return (
    location.domain?.same(parts.domain) === true &&
    place.parts.every((part, i) => addRanges(part, parts.ranges[i]!, ranges))
  );
}

function isSurelyIn(value: Value, set: SetLike): boolean {
  try {
    return set.has(value);
  } catch (error) {
    if (error instanceof EvaluationError || error instanceof UnsupportedError) return false;
    throw error;
  }
}

/** Returns the function of a root without a tree, or undefined if the set cannot be divided. */
export function createTypeCheck(
  { step, layout }: Projections,
  place: Place,
  set: SetLike,
): (() => number) | undefined {
  const ranges = new Map<Location, SetLike>();
  if (!addRanges(place, set, ranges)) return undefined;
  const { location, time, isDomain } = place;
  /** By slot. Such a cell may belong only to states beyond the constraints. */
  const doubtfulCodes = new Map<number, Set<number>>();
  let testedCells = 0;
  const testCell = (cell: number): void => {
    const slot = layout.slotOfCell(cell);
    const range = ranges.get(layout.slotLocations[slot]!);
    if (range === undefined) return;
    const value = slot < layout.leafCount ? layout.valueOfCell(cell) : layout.slotKeys[slot]!;
    if (isSurelyIn(value, range)) return;
    doubtfulCodes.set(slot, (doubtfulCodes.get(slot) ?? new Set()).add(layout.codeOfCell(cell)));
  };
  return () => {
    for (; testedCells < layout.cellCount; testedCells++) testCell(testedCells);
    if (doubtfulCodes.size === 0) return 1;
    for (const [slot, codes] of doubtfulCodes)
      if (codes.has(step.codes[2 * slot + time]!))
        return Number(
          set.has(isDomain ? step.keysOf(location, time) : step.valueOf(location, time)),
        );
    return 1;
  };
}
