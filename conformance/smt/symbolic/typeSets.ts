// The sets that serve as types: products, functions, sequences and subsets.

import { allOf, and } from '../logic/operators.ts';
import { FALSE, truth, type Expr } from '../logic/expr.ts';
import { arbitrary, BoundUnknowns, Slot } from './arbitrary.ts';
import { testCases } from './conditional.ts';
import { apply, domainOf, equal, listedSet } from './equality.ts';
import { isSequence } from './functions.ts';
import { every, isSubset, listedPart, makeSet, nestParts } from './sets.ts';
import {
  constantElements,
  isFunction,
  isListed,
  maxTableSize,
  table,
  type Entry,
  type Part,
  type SetValue,
  type Superset,
  type Table,
  type Uniform,
} from './value.ts';

/**
 * `list` enumerates the elements, or returns undefined if there are too many. The set is then
 * described by one part with quantified variables.
 */
function typeSet(
  superset: Superset,
  has: (value: Uniform) => Expr,
  list: (limit: number) => readonly Part[] | undefined = () => undefined,
): SetValue {
  const quantified = (): Part => {
    const unknowns = new BoundUnknowns();
    const value = arbitrary(set, new Slot(unknowns, 'element'));
    // The membership test visits every component, and so creates its variables.
    const guard = set.has(value);
    return { guard, value, variables: unknowns.close() };
  };
  const set = makeSet({
    superset,
    has: (value) => testCases(value, has),
    parts: (limit) => list(limit) ?? [quantified()],
  });
  return set;
}

const hasDomain = (value: Uniform, domain: SetValue): Expr =>
  and(truth(isFunction(value)), () => equal(domainOf(value), domain));

/** A set of records or tuples. */
export function product(fields: readonly Entry<SetValue>[]): SetValue {
  const keys = listedSet(fields.map(({ key }) => key));
  const has = (element: Uniform): Expr =>
    and(hasDomain(element, keys), () =>
      allOf(fields.map((field) => () => field.value.has(apply(element, field.key)))),
    );
  const combine = (limit: number, maxCount: number): readonly Part[] | undefined => {
    const options = fields.map(({ value }) => value.parts(limit));
    if (options.reduce((count, each) => count * each.length, 1) > maxCount) return undefined;
    return fields.reduce<readonly Part[]>(
      (parts, { key }, i) =>
        nestParts(parts, (start) =>
          options[i]!.map((part) => ({
            ...part,
            value: table([...(start as Table).entries.values(), { key, value: part.value }]),
          })),
        ),
      [listedPart(table([]))],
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
    if (!isListed(parts) || 2 ** parts.length > limit) return undefined;
    return Array.from({ length: 2 ** parts.length }, (_, bits) => {
      const chosen = parts.filter((_part, i) => (bits >> i) & 1);
      const guard = allOf(chosen.map((each) => each.guard));
      return listedPart(listedSet(chosen.map(({ value }) => value)), guard);
    });
  };
  const has = (value: Uniform): Expr =>
    value.kind === 'set' ? isSubset(value, elementSet) : FALSE;
  return typeSet({ kind: 'subsets', of: elementSet }, has, list);
}
