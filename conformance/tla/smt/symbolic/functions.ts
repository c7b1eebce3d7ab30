// Constructs symbolic functions and sequences. One with a small, constant domain is represented as
// a table, which lists its entries.

import { and, atMost, eq, ite, minus, plus } from '../logic/operators.ts';
import { FALSE, integer, integerOf, TRUE, booleanLiteral, type Expr } from '../logic/expr.ts';
import { Untranslatable } from '../translation.ts';
import { conditional, mapCases, merge, testCases } from './conditional.ts';
import { apply, equal } from './equality.ts';
import { every, memoized, range, some, wholeSort } from './sets.ts';
import {
  asSort,
  constantElements,
  hasSort,
  isTuple,
  mapTable,
  maxTableSize,
  scalar,
  table,
  tuple,
  undefinedValue,
  type Sequence,
  type SetValue,
  type NonVariant,
  type Value,
} from './value.ts';

export const sizeOfRange = (low: Expr, high: Expr): Expr =>
  ite(atMost(low, high), minus(high, minus(low, integer(1))), integer(0));

export function makeSequence(length: Expr, at: (index: Expr) => Value): Value {
  const size = integerOf(length);
  if (size !== undefined && size <= maxTableSize)
    return tuple(Array.from({ length: Number(size) }, (_, i) => at(integer(i + 1))));
  const cached = memoized((index) => at(asSort(index, 'Int')));
  return { kind: 'sequence', length, at: (index) => cached(scalar(index)) };
}

export function makeFunction(domain: SetValue, at: (key: Value) => Value): Value {
  const keys = constantElements(domain, maxTableSize);
  if (keys !== undefined) return table(keys.map((key) => ({ key, value: at(key) })));
  return { kind: 'function', domain, at: memoized(at) };
}

/** `[f EXCEPT ![key] = value]`, which equals `f` if the key is outside its domain. */
export function update(f: Value, key: Value, value: Value): Value {
  return mapCases(f, (old) => {
    const at = (each: Value): Value => merge(equal(key, each), value, apply(old, each));
    if (old.kind === 'table') return mapTable(old, (each) => at(each.key));
    if (old.kind === 'sequence') return makeSequence(old.length, (index) => at(scalar(index)));
    return old.kind === 'function' ? { ...old, at: memoized(at) } : undefinedValue;
  });
}

export function isSequence(value: Value): Expr {
  return testCases(value, (each) => {
    if (each.kind === 'table') return booleanLiteral(isTuple(each));
    // The length of an unknown sequence is any integer. This condition is how `s \in Seq(S)` rules
    // out a negative length.
    if (each.kind === 'sequence') return atMost(integer(0), each.length);
    if (each.kind !== 'function') return FALSE;
    const { domain } = each;
    if (domain.range && eq(domain.range.low, integer(1)) === TRUE) return TRUE;
    return and(
      every(domain, (key) => hasSort(key, 'Int')),
      () => some(wholeSort('Int'), (n) => equal(domain, range(integer(1), asSort(n, 'Int')))),
    );
  });
}

function lengthOf(value: NonVariant): Value {
  if (value.kind === 'sequence') return scalar(value.length);
  if (value.kind === 'table') return scalar(integer(value.entries.size));
  if (value.kind !== 'function') return undefinedValue;
  const bounds = value.domain.range;
  if (bounds !== undefined) return scalar(sizeOfRange(bounds.low, bounds.high));
  throw new Untranslatable(
    'a function is used as a sequence, but its domain is not written as 1..n',
  );
}

export const asSequence = (value: Value): Sequence => ({
  kind: 'sequence',
  length: asSort(mapCases(value, lengthOf), 'Int'),
  at: (index) => apply(value, scalar(index)),
});

export function concatenate(a: Sequence, b: Sequence): Value {
  return makeSequence(plus(a.length, b.length), (index) =>
    conditional(
      atMost(index, a.length),
      () => a.at(index),
      () => b.at(minus(index, a.length)),
    ),
  );
}

export const append = (sequence: Sequence, element: Value): Value =>
  concatenate(sequence, { kind: 'sequence', length: integer(1), at: () => element });

export function subSequence({ at }: Sequence, from: Expr, to: Expr): Value {
  const offset = minus(from, integer(1));
  return makeSequence(sizeOfRange(from, to), (index) => at(plus(index, offset)));
}
