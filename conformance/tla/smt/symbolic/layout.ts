// Layouts describe values that consist of a fixed number of scalars. Such values can be arguments
// of SMT functions.

import { allOf, and } from '../logic/operators.ts';
import { countStep, FALSE, booleanLiteral, type Expr, type Sort } from '../logic/expr.ts';
import { noteComparison } from './comparisons.ts';
import { testCases } from './conditional.ts';
import { apply, domainOf, equal, enumeratedSet } from './equality.ts';
import {
  asSort,
  casesOf,
  constantText,
  hasSort,
  isFunction,
  scalar,
  table,
  type Entry,
  type SetValue,
  type Value,
} from './value.ts';

/** The SMT sort of a scalar, or the layout of each field of a record or tuple. */
export type Layout = Sort | readonly Entry<Layout>[];

const maxLayouts = 64;

export function layoutText(layout: Layout): string {
  countStep();
  return typeof layout === 'string'
    ? layout
    : `[${layout.map(({ key, value }) => `${constantText(key)}:${layoutText(value)}`).join()}]`;
}

function tableLayouts(entries: Iterable<Entry>): readonly Layout[] | undefined {
  let layouts: (readonly Entry<Layout>[])[] = [[]];
  for (const { key, value } of entries) {
    const fieldLayouts = layoutsOf([value]);
    if (fieldLayouts === undefined || fieldLayouts.length * layouts.length > maxLayouts)
      return undefined;
    layouts = layouts.flatMap((prefix) =>
      fieldLayouts.map((each) => [...prefix, { key, value: each }]),
    );
  }
  return layouts;
}

/** Callers take values of different layouts to be different values. */
function noteDistinct(a: Layout, b: Layout): void {
  const representation = (layout: Layout): string =>
    typeof layout === 'string' ? layout : 'function';
  if (typeof a === 'string' || typeof b === 'string')
    return noteComparison(representation(a), representation(b));
  const hasSameKeys =
    a.length === b.length && a.every(({ key }, i) => constantText(key) === constantText(b[i]!.key));
  if (hasSameKeys) for (const [i, { value }] of a.entries()) noteDistinct(value, b[i]!.value);
}

function layoutsOf(values: readonly Value[]): readonly Layout[] | undefined {
  const distinct = new Map<string, Layout>();
  for (const { value } of values.flatMap(casesOf)) {
    if (value.kind !== 'scalar' && value.kind !== 'table') return undefined;
    const found =
      value.kind === 'scalar' ? [value.expr.sort] : tableLayouts(value.entries.values());
    if (found === undefined) return undefined;
    for (const layout of found) distinct.set(layoutText(layout), layout);
  }
  const layouts = [...distinct.values()];
  for (const [i, a] of layouts.entries()) for (const b of layouts.slice(0, i)) noteDistinct(a, b);
  return layouts;
}

const layoutCache = new WeakMap<SetValue, readonly Layout[] | undefined>();

/**
 * The layouts that the set's elements may have. Undefined if an element may contain a set or a
 * function of variable size, or if there are too many layouts.
 */
export function elementLayouts(set: SetValue): readonly Layout[] | undefined {
  if (!layoutCache.has(set))
    layoutCache.set(set, layoutsOf(set.parts(0).map(({ value }) => value)));
  return layoutCache.get(set);
}

export function hasLayout(value: Value, layout: Layout): Expr {
  if (typeof layout === 'string') return hasSort(value, layout);
  const keys = enumeratedSet(layout.map(({ key }) => key));
  return testCases(value, (each) => {
    if (each.kind === 'table' && each.entries.size !== layout.length) return FALSE;
    return and(
      booleanLiteral(isFunction(each)),
      () => equal(domainOf(each), keys),
      () => allOf(layout.map((field) => hasLayout(apply(each, field.key), field.value))),
    );
  });
}

export const scalarsOf = (value: Value, layout: Layout): readonly Expr[] =>
  typeof layout === 'string'
    ? [asSort(value, layout)]
    : layout.flatMap((field) => scalarsOf(apply(value, field.key), field.value));

export function fromLayout(
  layout: Layout,
  name: string,
  leaf: (name: string, sort: Sort) => Expr,
): Value {
  if (typeof layout === 'string') return scalar(leaf(name, layout));
  return table(
    layout.map(({ key, value }) => ({
      key,
      value: fromLayout(value, `${name}.${constantText(key)}`, leaf),
    })),
  );
}
