/**
 * The readings of what a write returned, if the model does not compare that. A reply is usually a
 * receipt. But `false` may say that the write was refused, and a written value may be the one that
 * the write replaced.
 */
import { completedRows } from '../models/flags.ts';
import type { Gap } from '../../../base/verdict/findings.ts';
import { FAIL, operationAt, type Columns } from '../columns.ts';
import { readOperations, type HistoryFindings } from '../evidence.ts';
import type { HistoryForm } from '../file/form.ts';
import { toModelOperation } from '../models/bigInts.ts';
import { isHttpError, mayBeRefusal, plainWrites } from '../models/refusals.ts';
import { wasSeenToChangeState } from '../models/resultProbe.ts';
import type { Check } from './reading.ts';

export const isOfRefusal = ({ id, name }: Gap): boolean =>
  id === 'ignored-result' && name === 'replies';

/** Drops the gap that a second reading replaces, and accepts those that the user has declared. */
export function withRepliesSettled<Result extends HistoryFindings>(
  result: Result,
  check: Check,
  { replies }: HistoryForm,
): Result {
  const isOfReply = ({ id, name }: Gap): boolean =>
    (id === 'unread-reply' || id === 'ignored-result') &&
    name !== undefined &&
    isUpdate(check, name);
  const settle = (found: Gap): Gap =>
    replies === 'ignored' && isOfReply(found)
      ? { ...found, accepted: 'declared by --form replies=ignored' }
      : found;
  const gaps = result.gaps.filter((each) => !isOfRefusal(each));
  return { ...result, gaps: gaps.map(settle) };
}

/** Only an update has a receipt. A `dequeue` changes the state too, but returns what it read. */
function isUpdate({ columns, model }: Check, name: string): boolean {
  if (readOperations.has(name)) return false;
  // A model that is not probed states what its operations do.
  const isStatedUpdate = (row: number): boolean => {
    const operation = toModelOperation(operationAt(columns, row));
    return model.pure?.(operation) !== true && model.resultUse?.(operation).role !== 'none';
  };
  return wasSeenToChangeState(model, name) ?? completedRows(columns, [name]).some(isStatedUpdate);
}

/** The writes whose replies the check did not compare. */
export function unreadWrites({ gaps }: HistoryFindings): string[] {
  return gaps.flatMap(({ id, name = '' }) =>
    id === 'unread-reply' && plainWrites.has(name) ? [name] : [],
  );
}

/** Reads each write whose reply may be a refusal as one that failed. */
export function withRefusedWrites(
  columns: Columns,
  operations: Iterable<string>,
): Columns | undefined {
  const refused = [...operations].flatMap((name) => refusedRows(columns, name));
  if (refused.length === 0) return undefined;
  const status = columns.status.slice();
  const result = columns.result.slice();
  for (const row of refused) {
    status[row] = FAIL;
    result[row] = 0;
  }
  return { ...columns, status, result };
}

const isNumeral = (reply: unknown): boolean =>
  typeof reply === 'number' || (typeof reply === 'string' && /^-?\d+$/.test(reply));

function refusedRows(columns: Columns, name: string): number[] {
  const { table, result, value } = columns;
  const rows = completedRows(columns, [name]).filter((row) => result[row] !== 0);
  if (rows.length === 0) return [];
  const replies = [...new Set(rows.map((row) => table.value(result[row]!)))];
  const numbers = replies.filter(isNumeral).map(Number).filter(Number.isInteger);
  // Among other numbers, 0 and 409 are versions. A 0 that every write returns is a success.
  const areFlags =
    (numbers.includes(1) || replies.includes(true)) && numbers.every((each) => each <= 1);
  const areHttpCodes = numbers.every((each) => (each >= 200 && each <= 204) || isHttpError(each));
  const written = new Set(value);
  const isRefusal = (row: number): boolean => {
    const reply = table.value(result[row]!);
    if (!mayBeRefusal(reply)) return false;
    if (reply === false) return result[row] !== value[row];
    if (reply === 0 || reply === '0') return areFlags && result[row] !== value[row];
    return !written.has(result[row]!) && (areHttpCodes || !isHttpError(Number(reply)));
  };
  return rows.filter(isRefusal);
}

/** Reads `put(k, 2)` that returned 1 as `cas(k, 1, 2)`, as for a map that returns the old value. */
export function withPreviousValues({ columns, model }: Check): Columns | undefined {
  if (model.shortcuts.registers === undefined) return undefined;
  const rows = [...completedRows(columns, ['put']), ...completedRows(columns, ['write'])];
  const names = columns.names.includes('cas') ? columns.names : [...columns.names, 'cas'];
  const swaps = {
    op: columns.op.slice(),
    value: columns.value.slice(),
    to: columns.to.slice(),
    result: columns.result.slice(),
  };
  for (const row of rows) {
    // A store whose keys start with a value may still return null for the first write.
    if (columns.result[row] === 0 && model.init !== null) continue;
    swaps.op[row] = names.indexOf('cas');
    swaps.value[row] = columns.result[row]!;
    swaps.to[row] = columns.value[row]!;
    swaps.result[row] = columns.table.intern(true);
  }
  return { ...columns, ...swaps, names };
}

/**
 * Whether every reply of a write is null or a value of its key. Versions that coincide with values
 * differ in that the first write of a key has one too.
 */
export function repliesSeemPrevious(columns: Columns): boolean {
  const { key, value, to, result } = columns;
  const rows = [...completedRows(columns, ['put']), ...completedRows(columns, ['write'])];
  const replying = rows.filter((row) => result[row] !== 0);
  if (replying.length === rows.length || replying.every((row) => result[row] === value[row]))
    return false;
  const written = new Set<string>();
  key.forEach((id, row) => written.add(`${id} ${value[row]}`).add(`${id} ${to[row]}`));
  return replying.every((row) => written.has(`${key[row]} ${result[row]}`));
}
