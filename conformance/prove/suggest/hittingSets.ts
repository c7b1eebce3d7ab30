// The combinatorial core of lemma search, over bit sets.

import { spend } from '../../engine/value/budget.ts';

export type Bits = Int32Array;

export const hasBit = (bits: Bits, i: number): boolean => (bits[i >> 5]! & (1 << i)) !== 0;

function bitCount(word: number): number {
  const pairs = word - ((word >>> 1) & 0x55555555);
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

function members(bits: Bits): number[] {
  const found: number[] = [];
  for (let i = 0; i < bits.length; i++)
    for (let word = bits[i]!; word !== 0; word &= word - 1)
      found.push(i * 32 + 31 - Math.clz32(word & -word));
  return found;
}

function nearestFirst(target: Bits, rows: readonly Bits[]): readonly Bits[] {
  const buckets: Bits[][] = [];
  for (const row of rows) {
    let distance = 0;
    for (let i = 0; i < row.length; i++) distance += bitCount(row[i]! ^ target[i]!);
    if (distance === 0) return [row];
    (buckets[distance] ??= []).push(row);
  }
  return ([] as Bits[]).concat(...Object.values(buckets));
}

/**
 * Sets of at most `size` positions such that every row differs from `target` in one of them.
 * Includes all minimal sets, unless it stops at about `max` results.
 */
export function hittingSets(
  target: Bits,
  rows: readonly Bits[],
  size: number,
  max: number,
): number[][] {
  const found: number[][] = [];
  const extend = (chosen: number[], left: readonly Bits[], allowed: Bits): void => {
    spend(left.length);
    const [nearest] = left;
    if (nearest === undefined) return void found.push(chosen);
    // Some position must separate the nearest row, and the last one must separate all rows.
    const isLast = chosen.length === size - 1;
    const options = allowed.slice();
    for (const row of isLast ? left : [nearest]) {
      let any = 0;
      for (let i = 0; i < row.length; i++) any |= options[i]! &= row[i]! ^ target[i]!;
      if (any === 0) return;
    }
    const untried = allowed.slice();
    for (const i of members(options)) {
      if (found.length >= max) return;
      untried[i >> 5]! &= ~(1 << i);
      const bit = hasBit(target, i);
      extend([...chosen, i], isLast ? [] : left.filter((row) => hasBit(row, i) === bit), untried);
    }
  };
  extend([], nearestFirst(target, rows), new Int32Array(target.length).fill(-1));
  return found;
}
