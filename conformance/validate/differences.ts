// Describes how values of the spec differ from what a recording observed.

import { fromTla } from '../engine/fromTla.ts';
import { textOf, toTla } from '../engine/tlaValues.ts';
import type { Value } from '../engine/value/value.ts';
import type { Pattern } from '../recording/pattern.ts';
import { rowDifferences, type PartDifference } from '../value/rowDifference.ts';
import { ValueTable } from '../value/table.ts';
import type { TlaValue } from '../value/value.ts';
import { entryOf, matcherOf, membersOf } from './matching.ts';
import type { VariableDiff } from './rejection.ts';
import { patternText, tlaText } from './tlaText.ts';

const partsMax = 8;

export function partText({ at, code, model }: PartDifference): string {
  if (code === undefined) return `${at}: missing, expected ${model}`;
  if (model === undefined) return `${at}: ${code}, not expected`;
  return `${at}: ${code}, expected ${model}`;
}

function exactDifference(variable: string, recorded: TlaValue, value: Value): VariableDiff {
  const values = new ValueTable();
  const [code, model] = [values.intern(recorded), values.intern(toTla(value))];
  const columns = { values, variables: [variable], columns: Int32Array.of(0) };
  const parts = rowDifferences(columns, [code], [model]).flatMap((each) =>
    each.parts.map(partText),
  );
  return { variable, recorded: values.format(code), expected: values.format(model), parts };
}

/** The first of the items with the least cost. */
export function cheapest<T>(items: Iterable<T>, costOf: (item: T) => number): T | undefined {
  let best: { item: T; cost: number } | undefined;
  for (const item of items) {
    const cost = costOf(item);
    if (best === undefined || cost < best.cost) best = { item, cost };
  }
  return best?.item;
}

/** The number of mismatching parts, counted without formatting any value. */
export function distance(pattern: Pattern, value: Value | undefined): number {
  if (pattern.kind !== 'entries') return value !== undefined && matcherOf(pattern)(value) ? 0 : 1;
  return pattern.entries.reduce(
    (sum, [key, each]) => sum + distance(each, value && entryOf(value, fromTla(key))),
    0,
  );
}

export const nearestOf = (pattern: Pattern, candidates: readonly Value[]): Value | undefined =>
  cheapest(candidates, (each) => distance(pattern, each));

function mismatches(at: string, pattern: Pattern, value: Value | undefined): readonly string[] {
  if (value === undefined) return [partText({ at, code: patternText(pattern) })];
  if (matcherOf(pattern)(value)) return [];
  const members = membersOf(value) ?? [];
  switch (pattern.kind) {
    case 'is':
      return exactDifference(at, pattern.value, value).parts;
    case 'size':
      return [`size of ${at}: ${pattern.size}, expected ${members.length}`];
    case 'has':
      return pattern.elements.flatMap((each) =>
        mismatches(`(element of ${at})`, each, nearestOf(each, members)),
      );
    case 'entries':
      return pattern.entries.flatMap(([key, each]) =>
        mismatches(`${at}[${tlaText(key)}]`, each, entryOf(value, fromTla(key))),
      );
  }
}

export function differenceOf(variable: string, pattern: Pattern, value: Value): VariableDiff {
  const difference =
    pattern.kind === 'is'
      ? exactDifference(variable, pattern.value, value)
      : {
          variable,
          recorded: patternText(pattern),
          expected: textOf(value),
          parts: mismatches(variable, pattern, value),
        };
  return { ...difference, parts: difference.parts.slice(0, partsMax) };
}
