// The type of an open constant that no assumption gives one, taken from its value in the cfg.

import { isStringSort, type Atoms } from './symbolic/atoms.ts';
import { union, wholeSort } from './symbolic/sets.ts';
import { powerSet } from './symbolic/typeSets.ts';
import { maxListSize, type SetValue, type Value } from './symbolic/value.ts';

export const atomText = (value: Value): string | undefined =>
  value.kind === 'scalar' && typeof value.expr.literal === 'string'
    ? value.expr.literal
    : undefined;

const elementsOf = (samples: readonly Value[]): readonly Value[] =>
  samples.flatMap((each) =>
    each.kind === 'set' ? each.parts(maxListSize).map(({ value }) => value) : [],
  );

/** Undefined for empty sets, and for functions, whose domain may or may not be meant to vary. */
export function generalize(samples: readonly Value[], atoms: Atoms): SetValue | undefined {
  if (samples.length === 0) return undefined;
  if (samples.every(({ kind }) => kind === 'set')) {
    const elements = generalize(elementsOf(samples), atoms);
    return elements && powerSet(elements);
  }
  const types = new Map<string, () => SetValue>();
  for (const sample of samples) {
    if (sample.kind !== 'scalar') return undefined;
    const [text, { sort }] = [atomText(sample), sample.expr];
    if (text !== undefined) types.set(atoms.named(text).sort, () => atoms.universe(text));
    else if (sort === 'Int' || sort === 'Bool') types.set(sort, () => wholeSort(sort));
    else return undefined;
  }
  return union([...types.values()].map((create) => create()));
}

export function describeType(samples: readonly Value[], plural = ''): string {
  const nouns = samples.map((sample) => {
    if (sample.kind !== 'scalar') return 'set';
    const { sort } = sample.expr;
    if (sort === 'Int') return 'integer';
    if (sort === 'Bool') return 'Boolean';
    return isStringSort(sort) ? 'string' : 'model value';
  });
  const text = [...new Set(nouns)].map((noun) => noun + plural).join(' or ');
  return nouns.includes('set') ? `${text} of ${describeType(elementsOf(samples), 's')}` : text;
}
