/**
 * The two readings of a history that records values in two ways: a read of `"7"` after a write of
 * 7, or `"NotFound"` for null. Values are compared exactly, unless that gives a violation which a
 * conversion of all reads removes.
 */
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import type { Columns } from '../columns.ts';
import { withGaps } from '../evidence.ts';
import type { HistoryForm } from '../file/form.ts';
import {
  numbersToStrings,
  placeholdersToNull,
  readsUnwrittenStrings,
} from '../models/normalizeReads.ts';
import type { Check, Searched, Searching } from './reading.ts';

const convertibleModels = ['kv', 'register', 'queue', 'stack'];
const placeholdersText = 'reads returned a placeholder for a missing value';
const stringsText = 'reads returned strings where numbers were written';

/** Searches the history, and again with converted values if it finds a violation. */
export function* searchConverted<Result extends Searched>(
  check: Check,
  { types }: HistoryForm,
  isShown: boolean,
): Searching<Result, { readonly result: Result; readonly check: Check }> {
  const { columns } = check;
  const { conventions = '' } = check.model;
  const result = yield { check, isShown };
  const conversionGaps = ({ verdict }: Result, evidence: string): Gap[] =>
    verdict === 'ok' && types !== 'converted' ? [conversionGap(evidence)] : [];
  // This model parses strings itself, so no violation shows that it had to.
  if (conventions === 'numbers' && columns.isEdn && readsUnwrittenStrings(columns))
    return { result: withGaps(result, conversionGaps(result, stringsText)), check };
  const mayConvert = types !== 'exact' && convertibleModels.includes(conventions);
  if (result.verdict !== 'violation' || !mayConvert) return { result, check };
  const withNulls = placeholdersToNull(columns);
  const withStrings = numbersToStrings(withNulls ?? columns);
  const normalized = withStrings ?? withNulls;
  if (normalized === undefined) return { result, check };
  const converted = { ...check, columns: normalized };
  const excused = yield { check: converted, isShown };
  const evidence = [withNulls && placeholdersText, withStrings && stringsText].filter(Boolean);
  const gaps = conversionGaps(excused, evidence.join(', and '));
  return { result: withGaps(excused, gaps), check: converted };
}

function conversionGap(evidence: string): Gap {
  const text = `${evidence}: the history passes with types=converted, and fails with types=exact`;
  const next = 'Declare --form types=converted or --form types=exact, whichever the file means.';
  return gap('ambiguous-form', text, { name: 'types', next });
}

/**
 * Gives one type to each value that occurs both as a number and as a string. Otherwise a failed
 * comparison, or a missing element, may be legal for the wrong reason.
 */
export function withOneType(columns: Columns): Columns | undefined {
  const numbers = new Map<string, number>();
  mapScalars(columns, (scalar) => {
    if (typeof scalar === 'string' && String(Number(scalar)) === scalar)
      numbers.set(scalar, Number(scalar));
    return scalar;
  });
  if (numbers.size === 0) return undefined;
  const mixed = new Set<unknown>();
  mapScalars(columns, (scalar) => {
    if (typeof scalar === 'number' && numbers.has(String(scalar)))
      mixed.add(scalar).add(String(scalar));
    return scalar;
  });
  if (mixed.size === 0) return undefined;
  const convert = columns.names.includes('append') ? String : Number;
  return mapScalars(columns, (scalar) => (mixed.has(scalar) ? convert(scalar) : scalar));
}

type Convert = (value: unknown) => unknown;

/** Converts the arguments and results, and the members of their lists, but no key. */
function mapScalars(columns: Columns, convert: Convert): Columns {
  const { table, op, names } = columns;
  const transaction = names.indexOf('txn');
  const convertAll: Convert = (value) =>
    Array.isArray(value) ? mapList(value, convertAll) : convert(value);
  const convertStep: Convert = (step) =>
    Array.isArray(step) ? mapList(step, (part, at) => (at === 2 ? convertAll(part) : part)) : step;
  const convertSteps: Convert = (steps) =>
    Array.isArray(steps) ? mapList(steps, convertStep) : steps;
  const mapColumn = (name: 'value' | 'to' | 'result'): Int32Array => {
    let mapped = columns[name];
    for (let row = 0; row < columns.count; row += 1) {
      if (mapped[row] === 0) continue;
      const value = table.value(mapped[row]!);
      const hasSteps = name === 'value' && op[row] === transaction;
      const converted = hasSteps ? convertSteps(value) : convertAll(value);
      if (Object.is(converted, value)) continue;
      if (mapped === columns[name]) mapped = mapped.slice();
      mapped[row] = table.intern(converted);
    }
    return mapped;
  };
  return {
    ...columns,
    value: mapColumn('value'),
    to: mapColumn('to'),
    result: mapColumn('result'),
  };
}

/** Returns the list itself if no member changes, so that a long history is not copied. */
function mapList(list: unknown[], convert: (member: unknown, at: number) => unknown): unknown[] {
  let mapped = list;
  for (let at = 0; at < list.length; at += 1) {
    const converted = convert(list[at], at);
    if (Object.is(converted, list[at])) continue;
    if (mapped === list) mapped = [...list];
    mapped[at] = converted;
  }
  return mapped;
}
