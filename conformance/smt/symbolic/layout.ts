// Layouts describe values that consist of a fixed number of scalars. Such values can be arguments
// of SMT functions.

import { allOf, and } from '../logic/operators.ts';
import { countStep, FALSE, truth, type Expr, type Sort } from '../logic/expr.ts';
import { testCases } from './conditional.ts';
import { apply, domainOf, equal, listedSet } from './equality.ts';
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

/** A scalar, or a table of layouts. */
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
    const options = layoutsOf([value]);
    if (options === undefined || options.length * layouts.length > maxLayouts) return undefined;
    layouts = layouts.flatMap((start) => options.map((each) => [...start, { key, value: each }]));
  }
  return layouts;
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
  return [...distinct.values()];
}

const knownLayouts = new WeakMap<SetValue, readonly Layout[] | undefined>();

/** Undefined if an element may contain a set, or a function of variable size. */
export function elementLayouts(set: SetValue): readonly Layout[] | undefined {
  if (!knownLayouts.has(set))
    knownLayouts.set(set, layoutsOf(set.parts(0).map(({ value }) => value)));
  return knownLayouts.get(set);
}

export function hasLayout(value: Value, layout: Layout): Expr {
  if (typeof layout === 'string') return hasSort(value, layout);
  const keys = listedSet(layout.map(({ key }) => key));
  return testCases(value, (each) => {
    if (each.kind === 'table' && each.entries.size !== layout.length) return FALSE;
    return and(
      truth(isFunction(each)),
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
