/**
 * Validates eventually consistent reads. They are excluded from the linearizability check, but must
 * still return a plausible value: null, the initial value, or the result of a write that had begun
 * by the time the read ended.
 */
import { FAIL, OK, operationAt } from '../columns.ts';
import type { Columns } from '../columns.ts';
import { printable } from '../printable.ts';
import { showValue } from '../interner.ts';
import type { Operation } from '../operation.ts';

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

/**
 * Returns a violation for the first eventual read of a value that no write could have produced yet.
 */
export function findInvalidEventualRead(
  columns: Columns,
  init: unknown = null,
  inRealTime = true,
): InvalidRead | undefined {
  if (!columns.eventual.includes(1)) return undefined;
  const keys = writesByKey(columns);
  const initialId = columns.table.intern(init);
  for (let row = 0; row < columns.count; row += 1) {
    if (columns.eventual[row] !== 1 || columns.status[row] !== OK) continue;
    const seen = columns.result[row];
    const end = inRealTime ? (columns.end[row] as number) : Number.MAX_VALUE;
    if (seen === 0 || seen === initialId || canHaveBeenWritten(columns, keys, row, end)) continue;
    const operation = operationAt(columns, row);
    return {
      verdict: 'violation',
      key: operation.key,
      reason:
        `eventual ${operation.op} ${showValue(operation.key)} = ${showValue(operation.result)} by ` +
        `${printable(String(operation.process))} [${operation.invoke},${operation.return}] returns a value that ` +
        'had not been written by then',
      operationsInvolved: [operation],
    };
  }
  return undefined;
}

function writesByKey(columns: Columns): Map<number, KeyWrites> {
  const keys = new Map<number, KeyWrites>();
  for (let row = 0; row < columns.count; row += 1) {
    const name = columns.names[columns.op[row] as number];
    if (columns.status[row] === FAIL || name === 'get' || name === 'read') continue;
    const key = columns.key[row] as number;
    const written = keys.get(key) ?? { firstWriteTime: new Map<number, number>(), appends: [] };
    keys.set(key, written);
    if (name === 'append') {
      written.appends.push(row);
      continue;
    }
    const swapped = columns.table.value(columns.result[row] as number) === true;
    if (name === 'cas' && columns.status[row] === OK && !swapped) continue;
    const value = (name === 'cas' ? columns.to[row] : columns.value[row]) as number;
    const earliest = written.firstWriteTime.get(value) ?? Infinity;
    written.firstWriteTime.set(value, Math.min(earliest, columns.invoke[row] as number));
  }
  return keys;
}

function canHaveBeenWritten(
  columns: Columns,
  keys: ReadonlyMap<number, KeyWrites>,
  read: number,
  end: number,
): boolean {
  const written = keys.get(columns.key[read] as number);
  if (written === undefined) return false;
  const seen = columns.result[read] as number;
  if ((written.firstWriteTime.get(seen) ?? Infinity) <= end) return true;
  return written.appends.some(
    (row) =>
      (columns.invoke[row] as number) <= end &&
      endsWith(columns, seen, columns.value[row] as number),
  );
}

/** Whether appending `piece` to some value could have produced `whole`. */
function endsWith(columns: Columns, whole: number, piece: number): boolean {
  const seen = columns.table.value(whole);
  const suffix = columns.table.value(piece);
  if (typeof seen === 'string') return typeof suffix === 'string' && seen.endsWith(suffix);
  return Array.isArray(seen) && columns.table.intern(seen.at(-1)) === piece;
}
