/**
 * The environment of the global table spec: regions that each hold a copy of one item, and a
 * network that never discards a message. A region's `marks` are the other regions that may lack its
 * latest write, and `taken` holds the messages that have been received and acknowledged.
 */
import type { Copy } from '../../../src/protocol/globalTable.ts';

export interface Message {
  readonly from: number;
  readonly to: number;
  readonly copy: Copy;
}

export interface World {
  readonly writesMax: number;
  /** In `copies` and `marks`, region `r` is at index `r - 1`. */
  readonly copies: readonly Copy[];
  readonly marks: readonly (readonly number[])[];
  readonly sent: readonly Message[];
  readonly taken: readonly Message[];
  readonly writes: number;
}

/** Adds an element to an array that represents a set, and so is sorted and free of duplicates. */
export function addToSet<T>(elements: readonly T[], element: T): readonly T[] {
  const texts = new Set([...elements, element].map((each) => JSON.stringify(each)));
  return [...texts].sort().map((text) => JSON.parse(text) as T);
}

export function send(
  world: World,
  { r, to }: { readonly r: number; readonly to: number },
): World | undefined {
  if (!world.marks[r - 1]!.includes(to)) return undefined;
  return { ...world, sent: addToSet(world.sent, { from: r, to, copy: world.copies[r - 1]! }) };
}
