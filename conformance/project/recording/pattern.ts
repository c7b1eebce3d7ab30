// Patterns describe values that a recorded program observed only in part. In a decoded value, a
// pattern is a record whose only field is its marker: `#partial` (some of the entries), `#size`
// (only the size) or `#has` (some of the elements). The kind `is` matches exactly one value.

import { entriesOf, isModelValue, type TlaValue } from '../../tla/value/value.ts';

export type Pattern =
  | { readonly kind: 'is'; readonly value: TlaValue }
  /** A record, sequence or function with these entries, and with no others if `isWhole`. */
  | {
      readonly kind: 'entries';
      readonly entries: readonly (readonly [TlaValue, Pattern])[];
      readonly isWhole: boolean;
    }
  | { readonly kind: 'size'; readonly size: number }
  /** Each pattern matches some element of a set or sequence, or some key of any other function. */
  | { readonly kind: 'has'; readonly elements: readonly Pattern[] };

export function hasPattern(value: TlaValue): boolean {
  if (typeof value !== 'object' || isModelValue(value) || value instanceof Set) return false;
  if (Array.isArray(value)) return (value as readonly TlaValue[]).some(hasPattern);
  if ('#partial' in value || '#size' in value || '#has' in value) return true;
  return entriesOf(value)!.some(([, each]) => hasPattern(each));
}

export const entriesPattern = (value: TlaValue, isWhole: boolean): Pattern => ({
  kind: 'entries',
  entries: (entriesOf(value) ?? []).map(([key, each]) => [key, patternOf(each)]),
  isWhole,
});

export function patternOf(value: TlaValue): Pattern {
  if (!hasPattern(value)) return { kind: 'is', value };
  const marked = value as { '#partial'?: TlaValue; '#size'?: number; '#has'?: TlaValue[] };
  const { '#partial': partial, '#size': size, '#has': has } = marked;
  if (size !== undefined) return { kind: 'size', size };
  if (has !== undefined) return { kind: 'has', elements: has.map(patternOf) };
  return entriesPattern(partial ?? value, partial === undefined);
}
