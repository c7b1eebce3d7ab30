/**
 * Validates eventually consistent reads. They are excluded from the linearizability check, but must
 * still return a plausible value: null, the initial value, or the result of a write that had begun
 * by the time the read ended.
 */
import { FAIL, OK, locatedAt, type Columns } from '../columns.ts';
import { operationText } from '../../../results/history/operationText.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import { commonInitialValue, initialValue } from '../models/initByKey.ts';

interface InvalidRead {
  readonly verdict: 'violation';
  readonly key: unknown;
  readonly reason: string;
  readonly operationsInvolved: readonly Operation[];
}

/** The writes to one key: the earliest call time for each value, and the rows of the appends. */
interface KeyWrites {
  readonly firstWriteTime: Map<number, number>;
  readonly appends: number[];
}

export const unwrittenReadText = (read: Operation): string =>
  `eventual ${operationText(read)} returns a value that had not been written by then`;

/**
 * Returns a violation for the first eventual read of a value that no write could have produced yet.
 * If `respectsRealTime` is false, a write at any time counts.
 */
export function findInvalidEventualRead(
  columns: Columns,
  init: unknown = null,
  respectsRealTime = true,
): InvalidRead | undefined {
  if (!columns.eventual.includes(1)) return undefined;
  const keys = writesByKey(columns, columns.table.intern(commonInitialValue(init)));
  const { table } = columns;
  for (let row = 0; row < columns.count; row += 1) {
    if (columns.eventual[row] !== 1 || columns.status[row] !== OK) continue;
    const resultId = columns.result[row];
    const initialId = table.intern(initialValue(init, table.value(columns.key[row]!)));
    const end = respectsRealTime ? (columns.end[row] as number) : Number.MAX_VALUE;
    if (resultId === 0 || resultId === initialId || canHaveBeenWritten(columns, keys, row, end))
      continue;
    const operation = locatedAt(columns, row);
    return {
      verdict: 'violation',
      key: operation.key,
      reason: unwrittenReadText(operation),
      operationsInvolved: [operation],
    };
  }
  return undefined;
}

function writesByKey(columns: Columns, deletedId: number): Map<number, KeyWrites> {
  const keys = new Map<number, KeyWrites>();
  for (let row = 0; row < columns.count; row += 1) {
    const name = columns.names[columns.op[row] as number];
    if (columns.status[row] === FAIL || name === 'get' || name === 'read') continue;
    const key = columns.key[row] as number;
    const keyWrites = keys.get(key) ?? { firstWriteTime: new Map<number, number>(), appends: [] };
    keys.set(key, keyWrites);
    if (name === 'append') {
      keyWrites.appends.push(row);
      continue;
    }
    const hasSwapped = columns.table.value(columns.result[row] as number) === true;
    if (name === 'cas' && columns.status[row] === OK && !hasSwapped) continue;
    const argument = (name === 'cas' ? columns.to[row] : columns.value[row]) as number;
    const value = name === 'delete' ? deletedId : argument;
    const earliest = keyWrites.firstWriteTime.get(value) ?? Infinity;
    keyWrites.firstWriteTime.set(value, Math.min(earliest, columns.invoke[row] as number));
  }
  return keys;
}

function canHaveBeenWritten(
  columns: Columns,
  keys: ReadonlyMap<number, KeyWrites>,
  read: number,
  end: number,
): boolean {
  const keyWrites = keys.get(columns.key[read] as number);
  if (keyWrites === undefined) return false;
  const resultId = columns.result[read] as number;
  if ((keyWrites.firstWriteTime.get(resultId) ?? Infinity) <= end) return true;
  return keyWrites.appends.some(
    (row) =>
      (columns.invoke[row] as number) <= end &&
      endsWith(columns, resultId, columns.value[row] as number),
  );
}

/** Whether appending `suffixId` to some value could have produced `wholeId`. */
function endsWith(columns: Columns, wholeId: number, suffixId: number): boolean {
  const wholeValue = columns.table.value(wholeId);
  const suffix = columns.table.value(suffixId);
  if (typeof wholeValue === 'string')
    return typeof suffix === 'string' && wholeValue.endsWith(suffix);
  return Array.isArray(wholeValue) && columns.table.intern(wholeValue.at(-1)) === suffixId;
}
