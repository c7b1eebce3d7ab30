/**
 * The readings of a history without statuses in which an unread field, such as a flag, marks the
 * operations that failed. Either value of a flag may do so, whatever its name.
 */
import { showValue } from '../../../base/text/showValue.ts';
import { FAIL, INFO, type Columns, type MarkedRows } from '../columns.ts';
import { readOperations } from '../evidence.ts';
import { isZero } from '../file/foreign/adapter.ts';
import { statusAdvice } from '../file/foreign/statuses.ts';
import type { Check, Reading, Searched } from './reading.ts';

export function* outcomeReadings(check: Check, { verdict }: Searched): Iterable<Reading> {
  for (const marked of check.columns.markedRows ?? []) {
    const { name, sample, mark, isOutcomeWord } = marked;
    // The reader's own gap already prevents this pass.
    if (isOutcomeWord && verdict === 'ok') continue;
    const rows = failedRows(check.columns, marked);
    if (rows.length === 0) continue;
    // An error may have come after the effect, which can explain a violation.
    const status = mark === 'trouble' && verdict !== 'ok' ? INFO : FAIL;
    yield {
      id: 'ignored-field',
      name,
      evidence: `no status is given, and the field ${showValue(name)} is not read`,
      chosen: 'if every operation succeeded',
      other: `if ${sample} marks those that did not`,
      next: `${statusAdvice}.`,
      check: { ...check, columns: withStatus(check.columns, rows, status) },
    };
  }
}

/** Empty if the rest of the history shows that the mark has another meaning. */
function failedRows(columns: Columns, { rows, isOutcomeWord }: MarkedRows): number[] {
  const { count, names, op, result, table } = columns;
  const marked = new Set(rows);
  if (marked.size === count) return [];
  const isRead = (row: number): boolean => readOperations.has(names[op[row]!]!);
  const reads = [...op.keys()].filter(isRead);
  const writes = [...op.keys()].filter((row) => !isRead(row));
  const failedWrites = writes.filter((row) => marked.has(row));
  // A field such as `is_write` follows from the operation.
  if (failedWrites.length === writes.length && !isOutcomeWord) return [];
  // A field that is the same for all reads may be about writes alone.
  if (reads.every((row) => marked.has(row))) return failedWrites;
  const hasResult = (row: number): boolean =>
    result[row] !== 0 && !isZero(table.value(result[row]!));
  return rows.some((row) => isRead(row) && hasResult(row)) ? [] : [...marked];
}

function withStatus(columns: Columns, rows: readonly number[], code: number): Columns {
  const status = columns.status.slice();
  const result = columns.result.slice();
  const end = columns.end.slice();
  for (const row of rows.filter((each) => status[each] !== INFO)) {
    status[row] = code;
    result[row] = 0;
    if (code === INFO) end[row] = Infinity;
  }
  return { ...columns, status, result, end };
}
