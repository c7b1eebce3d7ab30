// Compares the values of a spec with those of a recording, and describes how they differ. A
// recording may give a pattern instead of a value: an exact value (`is`), a size, some members
// (`has`) or some entries. It may also give partial updates (`parts`) to apply to a variable's old
// value.

import type { ArgumentFilter } from '../../tla/engine/entry/programs.ts';
import {
  asFunction,
  Composite,
  concat,
  elements,
  exactly,
  FcnLike,
  fromPairs,
  fromTla,
  intersectOrSubtract,
  isSame,
  matching,
  mergeFunctions,
  subSequence,
  textOf,
  toTla,
  union,
  valueIfAny,
  withValueAt,
  type Value,
} from '../../tla/engine/entry/values.ts';
import type { PartChange } from '../../project/recording/change.ts';
import { patternOf, type Pattern } from '../../project/recording/pattern.ts';
import type { RecordedChange } from '../../project/recording/recording.ts';
import {
  rowDifferences,
  type Columns,
  type Ids,
  type PartDifference,
} from '../../tla/value/rowDifference.ts';
import { ValueTable } from '../../tla/value/table.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import type { Comparison } from './matchTrace.ts';
import type { VariableDiff } from './rejection.ts';
import { patternText, tlaText } from './tlaText.ts';

export type Matcher = (value: Value) => boolean;

function entryOf(value: Value, key: Value): Value | undefined {
  if (!(value instanceof FcnLike)) return undefined;
  const { domain, values } = value.materialize();
  return values[valueIfAny(() => domain.at(key)) ?? -1];
}

function membersOf(value: Value): readonly Value[] | undefined {
  if (!(value instanceof Composite)) return undefined;
  if (!(value instanceof FcnLike)) return elements(value);
  const { domain, values } = value.materialize();
  return domain.isSequence ? values : domain.keys;
}

export function matcherOf(pattern: Pattern): Matcher {
  switch (pattern.kind) {
    case 'is': {
      const recorded = fromTla(pattern.value);
      return (value) => isSame(value, recorded);
    }
    case 'size':
      return (value) => membersOf(value)?.length === pattern.size;
    case 'has': {
      const elementMatchers = pattern.elements.map(matcherOf);
      return (value) => elementMatchers.every((matches) => membersOf(value)?.some(matches));
    }
    case 'entries': {
      const entries = pattern.entries.map(
        ([key, each]) => [fromTla(key), matcherOf(each)] as const,
      );
      return (value) =>
        (!pattern.isWhole || membersOf(value)?.length === entries.length) &&
        entries.every(([key, matches]) => {
          const entry = entryOf(value, key);
          return entry !== undefined && matches(entry);
        });
    }
  }
}

export const filterOf = (pattern: Pattern): ArgumentFilter =>
  pattern.kind === 'is' ? exactly(fromTla(pattern.value)) : matching(matcherOf(pattern));

/**
 * Returns a test of whether a variable changed as recorded. Without a recorded change, the variable
 * must keep its value.
 */
export function comparisonOf(change: RecordedChange | undefined): Comparison {
  if (change === undefined) return (old, next) => isSame(next, old);
  if (change.kind === 'is') {
    const matches = matcherOf(patternOf(change.value));
    return (_, next) => matches(next);
  }
  const update = updaterOf(change.parts);
  return (old, next) => {
    const recorded = update(old);
    return recorded !== undefined && isSame(next, recorded);
  };
}

/** Applies partial updates. The result is undefined if one of them does not apply to the old value. */
export function updaterOf(parts: readonly PartChange[]): (old: Value) => Value | undefined {
  const updates = parts.map(({ path, kind, value }) => ({
    path: path.map((key) => fromTla(key)),
    kind,
    value: fromTla(value),
  }));
  return (old) =>
    valueIfAny(() => updates.reduce((updated, each) => applyUpdate(updated, each.path, each), old));
}

function applyUpdate(
  old: Value,
  [key, ...path]: readonly Value[],
  update: { readonly kind: PartChange['kind']; readonly value: Value },
): Value {
  if (key !== undefined) {
    const oldFunction = asFunction(old);
    const index = oldFunction.domain.at(key);
    if (index < 0 && path.length === 0 && update.kind === 'put')
      return mergeFunctions(fromPairs([[key, update.value]]), oldFunction);
    return withValueAt(oldFunction, index, applyUpdate(oldFunction.apply(key), path, update));
  }
  const { kind, value } = update;
  switch (kind) {
    case 'put':
      return value;
    case 'add':
      return union(old, value);
    case 'remove':
      return intersectOrSubtract(old, value, false);
    case 'append':
      return concat(old, value);
    case 'drop':
      return subSequence(old, (value as number) + 1, asFunction(old).values.length);
  }
}

const partsMax = 8;

function partText({ at: path, code: recorded, model: expected }: PartDifference): string {
  if (recorded === undefined) return `${path}: missing, expected ${expected}`;
  if (expected === undefined) return `${path}: ${recorded}, not expected`;
  return `${path}: ${recorded}, expected ${expected}`;
}

/** Returns the variables in which two rows of value IDs differ. */
export function variableDiffs(columns: Columns, recorded: Ids, expected: Ids): VariableDiff[] {
  return rowDifferences(columns, recorded, expected).map(
    ({ variable, code: recordedText, model: expectedText, parts }) => ({
      variable,
      recorded: recordedText,
      expected: expectedText,
      parts: parts.slice(0, partsMax).map(partText),
      ...(parts[0]?.at === variable && { isWhole: true }),
    }),
  );
}

function exactDifference(variable: string, recorded: TlaValue, value: Value): VariableDiff {
  const values = new ValueTable();
  const [recordedId, expectedId] = [values.intern(recorded), values.intern(toTla(value))];
  const columns = { values, variables: [variable], columns: Int32Array.of(0) };
  const [difference] = variableDiffs(columns, [recordedId], [expectedId]);
  return {
    ...difference,
    variable,
    recorded: values.format(recordedId),
    expected: values.format(expectedId),
    parts: difference?.parts ?? [],
  };
}

/** Returns the first item with the lowest cost. */
export function minBy<T>(items: Iterable<T>, costOf: (item: T) => number): T | undefined {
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
  minBy(candidates, (each) => distance(pattern, each));

function mismatches(path: string, pattern: Pattern, value: Value | undefined): readonly string[] {
  if (value === undefined) return [partText({ at: path, code: patternText(pattern) })];
  if (matcherOf(pattern)(value)) return [];
  const members = membersOf(value) ?? [];
  switch (pattern.kind) {
    case 'is':
      return exactDifference(path, pattern.value, value).parts;
    case 'size':
      return [`size of ${path}: ${pattern.size}, expected ${members.length}`];
    case 'has':
      return pattern.elements.flatMap((each) =>
        mismatches(`(element of ${path})`, each, nearestOf(each, members)),
      );
    case 'entries':
      return pattern.entries.flatMap(([key, each]) =>
        mismatches(`${path}[${tlaText(key)}]`, each, entryOf(value, fromTla(key))),
      );
  }
}

export function differenceOf(variable: string, pattern: Pattern, value: Value): VariableDiff {
  if (pattern.kind === 'is') return exactDifference(variable, pattern.value, value);
  const parts = mismatches(variable, pattern, value).slice(0, partsMax);
  return { variable, recorded: patternText(pattern), expected: textOf(value), parts };
}
