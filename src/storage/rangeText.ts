/**
 * Serializes a group's key range (see src/protocol/split.ts), which is stored as an item.
 *
 * Invariant: Earlier versions read what later ones write, so a field never changes its meaning.
 */
import type { Range } from '../protocol/split.ts';

export const rangeText = (range: Range): string => JSON.stringify(range);

export const readRange = (text: string): Range => JSON.parse(text) as Range;
