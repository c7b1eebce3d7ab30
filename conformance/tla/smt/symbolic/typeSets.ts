// The symbolic sets that serve as types: products, functions, sequences and subsets. A symbolic set
// has a membership test and is a union of parts, each a value with a guard and possibly variables.

import { allOf, and } from '../logic/operators.ts';
import { FALSE, booleanLiteral, type Expr } from '../logic/expr.ts';
import { arbitrary, BoundUnknowns, Slot } from './arbitrary.ts';
import { noteComparison } from './comparisons.ts';
import { testCases } from './conditional.ts';
import { apply, domainOf, equal, enumeratedSet } from './equality.ts';
import { isSequence } from './functions.ts';
import { every, isSubset, singletonPart, makeSet, nestParts } from './sets.ts';
import {
  constantElements,
  isFunction,
  isEnumerated,
  maxTableSize,
  table,
  type Entry,
  type Part,
  type SetValue,
  type Superset,
  type Table,
  type NonVariant,
} from './value.ts';

/**
 * `list` enumerates the elements, or returns undefined if there are too many. The set is then
 * described by one part with quantified variables.
 */
function typeSet(
  superset: Superset,
  has: (value: NonVariant) => Expr,
  list: (limit: number) => readonly Part[] | undefined = () => undefined,
): SetValue {
  const quantifiedPart = (): Part => {
    const unknowns = new BoundUnknowns();
    const value = arbitrary(set, new Slot(unknowns, 'element'));
    // The membership test visits every component, and so creates its variables.
    const guard = set.has(value);
    return { guard, value, variables: unknowns.close() };
  };
  const set = makeSet({
    superset,
    has: (value) =>
      testCases(value, (each) => {
        noteComparison(each, superset.kind === 'subsets' ? 'set' : 'function');
        return has(each);
      }),
    parts: (limit) => list(limit) ?? [quantifiedPart()],
  });
  return set;
}

const hasDomain = (value: NonVariant, domain: SetValue): Expr =>
  and(booleanLiteral(isFunction(value)), () => equal(domainOf(value), domain));

/** A set of records or tuples. */
export function product(fields: readonly Entry<SetValue>[]): SetValue {
  const keys = enumeratedSet(fields.map(({ key }) => key));
  const has = (element: NonVariant): Expr =>
    and(hasDomain(element, keys), () =>
      allOf(fields.map((field) => () => field.value.has(apply(element, field.key)))),
    );
  const combine = (limit: number, maxCount: number): readonly Part[] | undefined => {
    const partsByField = fields.map(({ value }) => value.parts(limit));
    if (partsByField.reduce((count, each) => count * each.length, 1) > maxCount) return undefined;
    return fields.reduce<readonly Part[]>(
      (parts, { key }, i) =>
        nestParts(parts, (prefix) =>
          partsByField[i]!.map((part) => ({
            ...part,
            value: table([...(prefix as Table).entries.values(), { key, value: part.value }]),
          })),
        ),
      [singletonPart(table([]))],
    );
  };
  return typeSet(
    { kind: 'product', fields },
    has,
    (limit) => combine(limit, limit) ?? combine(0, maxTableSize),
  );
}

export function functionSet(domain: SetValue, range: SetValue): SetValue {
  const keys = constantElements(domain, maxTableSize);
  if (keys !== undefined) return product(keys.map((key) => ({ key, value: range })));
  return typeSet({ kind: 'functions', domain, range }, (f) =>
    and(hasDomain(f, domain), () => every(domain, (key) => range.has(apply(f, key)))),
  );
}

export function sequenceSet(elementSet: SetValue): SetValue {
  return typeSet({ kind: 'sequences', of: elementSet }, (sequence) =>
    and(isSequence(sequence), () =>
      every(domainOf(sequence), (index) => elementSet.has(apply(sequence, index))),
    ),
  );
}

export function powerSet(elementSet: SetValue): SetValue {
  const list = (limit: number): readonly Part[] | undefined => {
    const parts = elementSet.parts(limit);
    if (!isEnumerated(parts) || 2 ** parts.length > limit) return undefined;
    return Array.from({ length: 2 ** parts.length }, (_, bits) => {
      const chosen = parts.filter((_part, i) => (bits >> i) & 1);
      const guard = allOf(chosen.map((each) => each.guard));
      return singletonPart(enumeratedSet(chosen.map(({ value }) => value)), guard);
    });
  };
  const has = (value: NonVariant): Expr =>
    value.kind === 'set' ? isSubset(value, elementSet) : FALSE;
  return typeSet({ kind: 'subsets', of: elementSet }, has, list);
}
