/**
 * Finds the differences between two values or states, down to the smallest parts that differ, such
 * as `log["r1"][2]` rather than two whole functions. A row is a state, as one value ID per
 * variable. `code` is the implementation's side of a comparison, and `model` is the spec's.
 */
import type { ValueTable } from './table.ts';
import { findTypeMismatch, type TypeMismatch } from './typeMismatch.ts';
import { entriesOf, type Entries, type TlaValue } from './value.ts';

/**
 * A difference as TLA+ text, at the path `at`. If only one side has the part, the other side's
 * field is absent.
 */
export interface PartDifference {
  readonly at: string;
  readonly code?: string;
  readonly model?: string;
}

export interface VariableDifference {
  readonly variable: string;
  /** The whole values, as TLA+ text. */
  readonly code: string;
  readonly model: string;
  readonly parts: readonly PartDifference[];
  readonly types?: TypeMismatch;
}

export interface Columns {
  readonly values: ValueTable;
  readonly variables: readonly string[];
  /** The indexes of the variables to compare. */
  readonly columns: Int32Array;
}

export type Ids = ArrayLike<number>;

/** Returns the variables in which the rows differ. `code` and `model` are rows of value IDs. */
export function rowDifferences(layout: Columns, code: Ids, model: Ids): VariableDifference[] {
  const differences: VariableDifference[] = [];
  for (const column of layout.columns) {
    const a = code[column] as number;
    const b = model[column] as number;
    if (a === b) continue;
    const variable = layout.variables[column] as string;
    const [left, right] = [layout.values.value(a), layout.values.value(b)];
    const parts = partDifferences(layout.values, variable, left, right);
    const types = findTypeMismatch({ at: variable, left, right }, parts);
    const text = { code: layout.values.format(a), model: layout.values.format(b) };
    differences.push({
      variable,
      ...text,
      parts: formatParts(layout.values, parts),
      ...(types && { types }),
    });
  }
  return differences;
}

/**
 * Returns the index of the candidate that differs from `row` in the fewest variables, and among
 * those in the fewest parts. A difference only in quotes, as between "h1" and h1, counts least.
 * Returns -1 if there are no candidates.
 */
export function nearest(layout: Columns, row: Ids, candidates: readonly Ids[]): number {
  let best = -1;
  let bestDistance = Infinity;
  for (const [i, candidate] of candidates.entries()) {
    const allDifferences = rowDifferences(layout, row, candidate);
    const differences = allDifferences.filter(
      ({ code, model }) => code.replaceAll('"', '') !== model.replaceAll('"', ''),
    );
    const parts = differences.reduce((sum, { parts: { length } }) => sum + length, 0);
    const quotesOnly = allDifferences.length > differences.length ? 0.5 : 0;
    const distance = differences.length * 1000 + Math.min(parts, 999) + quotesOnly;
    if (distance < bestDistance) [best, bestDistance] = [i, distance];
  }
  return best;
}

function formatParts(values: ValueTable, parts: readonly ValueDifference[]): PartDifference[] {
  const text = (value: TlaValue | undefined) =>
    value === undefined ? undefined : values.format(values.intern(value));
  return parts.map((part): PartDifference => {
    const [left, right] = [text(part.left), text(part.right)];
    return {
      at: part.isElement ? `${part.at} has` : part.at,
      ...(left === undefined ? {} : { code: left }),
      ...(right === undefined ? {} : { model: right }),
    };
  });
}

/**
 * A part in which two values differ. If only one side has the part, the other side's field is
 * absent.
 */
export interface ValueDifference {
  /** The path to the part, such as `log["r1"][2]`. For an element, the path to its set. */
  readonly at: string;
  readonly left?: TlaValue;
  readonly right?: TlaValue;
  /** True if the part is an element of the set at `at` that only one side contains. */
  readonly isElement: boolean;
  /** If the part is an entry of a function, the argument that selects it. */
  readonly key?: TlaValue;
}

interface ValuePath {
  readonly at: string;
  readonly key?: TlaValue;
}

/**
 * Returns the parts in which two values differ, in the order of the left value. Each path starts
 * with `name`.
 */
export function partDifferences(
  values: ValueTable,
  name: string,
  left: TlaValue,
  right: TlaValue,
): ValueDifference[] {
  const differences: ValueDifference[] = [];
  compare({ values, found: differences }, { at: name }, left, right);
  return differences;
}

interface Comparison {
  readonly values: ValueTable;
  readonly found: ValueDifference[];
}

function compare(comparison: Comparison, path: ValuePath, left: TlaValue, right: TlaValue): void {
  const { values, found: differences } = comparison;
  if (values.intern(left) === values.intern(right)) return;
  if (left instanceof Set && right instanceof Set) {
    for (const each of setDifference(values, left, right)) {
      differences.push({ ...path, left: each, isElement: true });
    }
    for (const each of setDifference(values, right, left)) {
      differences.push({ ...path, right: each, isElement: true });
    }
    return;
  }
  const [leftEntries, rightEntries] = [byKeyId(values, left), byKeyId(values, right)];
  if (leftEntries === undefined || rightEntries === undefined) {
    differences.push({ ...path, left, right, isElement: false });
    return;
  }
  for (const [id, [key, value]] of leftEntries) {
    const other = rightEntries.get(id);
    const inner = { at: path.at + selector(values, left, key), key };
    if (other !== undefined) compare(comparison, inner, value, other[1]);
    else differences.push({ ...inner, left: value, isElement: false });
  }
  for (const [id, [key, value]] of rightEntries) {
    if (leftEntries.has(id)) continue;
    differences.push({
      at: path.at + selector(values, right, key),
      key,
      right: value,
      isElement: false,
    });
  }
}

function setDifference(
  values: ValueTable,
  set: Set<TlaValue>,
  excluded: Set<TlaValue>,
): TlaValue[] {
  const ids = new Set([...excluded].map((element) => values.intern(element)));
  return [...set].filter((element) => !ids.has(values.intern(element)));
}

function byKeyId(values: ValueTable, value: TlaValue): Map<number, Entries[number]> | undefined {
  const entries = entriesOf(value);
  return entries && new Map(entries.map((entry) => [values.intern(entry[0]), entry]));
}

/** Returns the path segment that selects `key` from `value`: `.field` or `[argument]`. */
function selector(values: ValueTable, value: TlaValue, key: TlaValue): string {
  if (Array.isArray(value)) return `[${key as number}]`;
  const isField = !(value instanceof Map) && /^[A-Za-z]\w*$/.test(key as string);
  return isField ? `.${key as string}` : `[${values.format(values.intern(key))}]`;
}
