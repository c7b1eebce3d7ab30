/**
 * Reads the results that say whether an operation took effect. Recorders write them as booleans,
 * digits or words. Others record a value in that place, and let the status tell the outcome.
 */
import { isObject } from '../../../base/collections/isObject.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { OK, type Columns } from '../columns.ts';
import type { CompiledModel } from '../model.ts';
import { isSuccessWord } from './resultUse.ts';
import type { HistoryForm } from '../file/form.ts';

const trueWord = /^(?:1|true|t|yes|y|swapped|applied)$/i;
const falseWord = /^(?:0|false|f|no|n|fail(?:ed|ure)?|mismatch|conflict|rejected)$/i;
const troubleWord = /^-\d|^no|^un|err|fail|time|exist|match|conflict|reject|abort|denied/i;

function flagOf(result: unknown): boolean | undefined {
  if (typeof result === 'object') return undefined;
  const word = String(result);
  if (falseWord.test(word)) return false;
  return trueWord.test(word) || isSuccessWord(result) ? true : undefined;
}

/** Whether a result that is no flag may still mean that the operation had no effect. */
function suggestsFailure(result: unknown): boolean {
  if (isObject(result) || Array.isArray(result)) return Object.values(result).includes(false);
  return troubleWord.test(String(result));
}

export function completedRows(columns: Columns, wanted: readonly string[]): number[] {
  const { count, names, op, status } = columns;
  const isWanted = names.map((name) => wanted.includes(name));
  const rows: number[] = [];
  for (let row = 0; row < count; row += 1)
    if (isWanted[op[row]!] === true && status[row] === OK) rows.push(row);
  return rows;
}

/**
 * Replaces the result of each completed `cas` by a boolean. One that returns a value, such as the
 * old one or a version, has swapped. Returns the gap of such values, which nothing compares.
 */
export function convertCasResults(columns: Columns, refuse: (row: number) => never): Gap[] {
  const { table, result, value, to } = columns;
  const rows = completedRows(columns, ['cas']);
  const hasValues = rows.some((row) => flagOf(table.value(result[row]!)) === undefined);
  const written = new Set(hasValues ? [...value, ...to] : []);
  let mayBeOtherValue = false;
  for (const row of rows) {
    const recorded = table.value(result[row]!);
    if (typeof recorded === 'boolean') continue;
    // Among values, the 0 that a cas from 0 returns is the old value.
    const isArgument = hasValues && (result[row] === value[row] || result[row] === to[row]);
    const flag = isArgument ? true : flagOf(recorded);
    if (flag === undefined && suggestsFailure(recorded)) refuse(row);
    mayBeOtherValue ||= flag === undefined && recorded !== null && written.has(result[row]!);
    result[row] = table.intern(flag ?? true);
  }
  if (!hasValues) return [];
  const text = 'cas has a result that is not compared, and is taken to have swapped';
  if (!mayBeOtherValue) return [gap('unread-reply', text, { name: 'cas' })];
  const next =
    'Record whether each cas swapped, or pass --form replies=ignored if all of these did.';
  return [
    gap('ignored-result', `${text}, although it may be the value that it found`, {
      name: 'cas',
      next,
    }),
  ];
}

const flagOperations: Readonly<Record<string, readonly string[]>> = {
  mutex: ['acquire', 'release'],
  bank: ['transfer'],
};

const isDigit = (result: unknown): boolean => [0, 1, '0', '1'].includes(result as string | number);

/**
 * Replaces the flags of locks and transfers by booleans. A 0 is also the success of a C function,
 * and the first fencing token. It is therefore false only if all results are flags, and there is a
 * 1, or another call of its operation returned true. Returns the columns with that guess named.
 */
export function withFlagResults(
  columns: Columns,
  model: CompiledModel,
  declared: HistoryForm['digits'],
): Columns {
  const { conventions = '' } = model;
  if (!Object.hasOwn(flagOperations, conventions)) return columns;
  const { table, op } = columns;
  const result = columns.result.slice();
  const recorded = completedRows(columns, flagOperations[conventions]!)
    .map((row) => ({ row, value: table.value(result[row]!) }))
    .filter(({ value }) => value !== null)
    .map((each) => ({ ...each, flag: flagOf(each.value) }));
  const areAllFlags = recorded.every(({ flag }) => flag !== undefined);
  const successes = recorded.filter(({ flag }) => flag === true);
  const hasOne = successes.some(({ value }) => isDigit(value));
  const succeededOps = new Set(successes.map(({ row }) => op[row]));
  let digits: HistoryForm['digits'];
  for (const { row, value, flag } of recorded) {
    const seemsFlag = areAllFlags && (hasOne || succeededOps.has(op[row]));
    const isFlag = declared === undefined ? seemsFlag : declared === 'flags';
    if (isDigit(value) && digits !== 'flags') digits = isFlag ? 'flags' : 'values';
    if (flag !== undefined && (isFlag || !isDigit(value))) result[row] = table.intern(flag);
  }
  if (digits === undefined || declared !== undefined) return { ...columns, result };
  const named = { ...columns, result, inferredForm: { ...columns.inferredForm, digits } };
  if (hasOne || !areAllFlags) return named;
  const other = digits === 'flags' ? 'values' : 'flags';
  const evidence = 'the result 0 may mean false, or success';
  const doubt = {
    name: 'digits',
    chosen: { digits },
    other: { digits: other },
    evidence,
    columns: withFlagResults(columns, model, other),
  } as const;
  return { ...named, doubts: [...(columns.doubts ?? []), doubt] };
}
