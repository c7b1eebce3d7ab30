/**
 * The simulated state for specs/global/GlobalTable.tla: regions that each hold a copy of one item,
 * and a network that never discards a message.
 */
import type { Copy } from '../../../../src/protocol/globalTable.ts';

export interface Message {
  readonly from: number;
  readonly to: number;
  readonly copy: Copy;
}

export interface World {
  readonly writesMax: number;
  /** Each region's version of the item. Region `r` is at index `r - 1`. */
  readonly copies: readonly Copy[];
  /** For each region, the other regions that may lack its latest write (the spec's `marks`). */
  readonly pendingRegions: readonly (readonly number[])[];
  readonly sent: readonly Message[];
  /** The messages that have been received and acknowledged (the spec's `taken`). */
  readonly acknowledged: readonly Message[];
  readonly writes: number;
}

/** Adds an element to an array that represents a set, and so is sorted and free of duplicates. */
export function addToSet<T>(elements: readonly T[], element: T): readonly T[] {
  const texts = new Set([...elements, element].map((each) => JSON.stringify(each)));
  return [...texts].sort().map((text) => JSON.parse(text) as T);
}

/** Region `r` sends its copy to region `to`, if that region may lack it. */
export function send(
  world: World,
  { r, to }: { readonly r: number; readonly to: number },
): World | undefined {
  if (!world.pendingRegions[r - 1]!.includes(to)) return undefined;
  return { ...world, sent: addToSet(world.sent, { from: r, to, copy: world.copies[r - 1]! }) };
}
