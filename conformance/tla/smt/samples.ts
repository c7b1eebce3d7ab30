// Guesses the type of an open constant from its sample, which is its value in the cfg, and states
// what a proof assumes by that guess. Strings and model values are called atoms.

import { isAtomSort, isStringSort, type Atoms } from './symbolic/atoms.ts';
import type { Comparisons, Representation } from './symbolic/comparisons.ts';
import { union, wholeSort } from './symbolic/sets.ts';
import { powerSet } from './symbolic/typeSets.ts';
import { maxListSize, type SetValue, type Value } from './symbolic/value.ts';
import type { ConstantSample } from './translation.ts';

export const atomText = (value: Value): string | undefined =>
  value.kind === 'scalar' && typeof value.expr.literal === 'string'
    ? value.expr.literal
    : undefined;

const elementsOf = (samples: readonly Value[]): readonly Value[] =>
  samples.flatMap((each) =>
    each.kind === 'set' ? each.parts(maxListSize).map(({ value }) => value) : [],
  );

/**
 * Infers a type from sample values. Returns undefined for empty sets, and for functions, whose
 * domain may or may not be meant to vary.
 */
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
    if (text !== undefined) types.set(atoms.sortOf(text), () => atoms.universe(text));
    else if (sort === 'Int' || sort === 'Bool') types.set(sort, () => wholeSort(sort));
    else return undefined;
  }
  return union([...types.values()].map((create) => create()));
}

export function describeType(samples: readonly Value[], pluralSuffix = ''): string {
  const nouns = samples.map((sample) => {
    if (sample.kind !== 'scalar') return 'set';
    const { sort } = sample.expr;
    if (sort === 'Int') return 'integer';
    if (sort === 'Bool') return 'Boolean';
    return isStringSort(sort) ? 'string' : 'model value';
  });
  const text = [...new Set(nouns)].map((noun) => noun + pluralSuffix).join(' or ');
  return nouns.includes('set') ? `${text} of ${describeType(elementsOf(samples), 's')}` : text;
}

/** The values within nested sets, and the number of sets around them. */
function innermost(
  values: readonly Value[],
  depth = 0,
): { values: readonly Value[]; depth: number } {
  return values.length > 0 && values.every(({ kind }) => kind === 'set')
    ? innermost(elementsOf(values), depth + 1)
    : { values, depth };
}

export function describeSample(sample: Value): ConstantSample {
  const { values, depth } = innermost([sample]);
  return { atoms: values.flatMap((each) => atomText(each) ?? []), depth };
}

const kindNames: Readonly<Record<Representation, string>> = {
  Int: 'integers',
  Bool: 'Booleans',
  set: 'sets',
  function: 'records, tuples and functions',
};

const kindName = (kind: Representation): string | undefined =>
  isAtomSort(kind) ? (isStringSort(kind) ? 'strings' : 'model values') : kindNames[kind];

/**
 * What a proof assumes about a constant whose type was guessed. An atom stands for any value, except
 * for the kinds of values with which it was compared although they cannot share its sort.
 */
export function typeAssumptions(
  name: string,
  sample: Value,
  atoms: Atoms,
  comparisons: Comparisons,
): string[] {
  const { values, depth } = innermost([sample]);
  const sorts = describeSample(sample).atoms.map((text) => atoms.sortOf(text));
  const isPartOfAllStrings = atoms.usesAllStrings && sorts.some(isStringSort);
  if (sorts.length === 0 || isPartOfAllStrings) {
    const type = describeType([sample]);
    return [`${name} is ${type.startsWith('integer') ? 'an' : 'a'} ${type}`];
  }
  const ownKinds = values.map((each) => each.kind === 'scalar' && kindName(each.expr.sort));
  const excluded = sorts
    .flatMap((sort) => [...(comparisons.get(sort) ?? [])])
    .flatMap((kind) => kindName(kind) ?? [])
    .filter((kind) => !ownKinds.includes(kind));
  const subject =
    depth === 0 ? `${name} is` : `the elements of ${'UNION '.repeat(depth - 1)}${name} are`;
  const kinds = [...new Set(excluded)].sort().join(' and all ');
  return [
    ...(depth > 1 ? [`${name} is a set${' of sets'.repeat(depth - 1)}`] : []),
    ...(kinds === '' ? [] : [`${subject} distinct from all ${kinds}`]),
  ];
}
