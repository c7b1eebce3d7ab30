/**
 * The readings of a history without statuses in which an unread field, such as a flag, marks the
 * operations that failed. Either value of a flag may do so, whatever its name.
 */
import { showValue } from '../../../base/text/showValue.ts';
import { FAIL, INFO, type Columns, type MarkedRows } from '../columns.ts';
import { readOperations } from '../evidence.ts';
import { isZero } from '../file/foreign/adapter.ts';
import { statusAdvice, wordsOf } from '../file/foreign/statuses.ts';
import { isReceiptWord } from '../models/refusals.ts';
import type { Check, Reading, Searched } from './reading.ts';

export function* outcomeReadings(check: Check, { verdict }: Searched): Iterable<Reading> {
  for (const marked of check.columns.markedRows ?? []) {
    const { name, sample, isOutcomeWord } = marked;
    // The reader's own gap already prevents this pass.
    if (isOutcomeWord && verdict === 'ok') continue;
    const { rows, mayHaveLanded } = failedRows(check.columns, marked);
    if (rows.length === 0) continue;
    // A call that timed out may still have its effect, which can explain a violation.
    const status = mayHaveLanded && verdict !== 'ok' ? INFO : FAIL;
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

interface Failures {
  readonly rows: readonly number[];
  readonly mayHaveLanded: boolean;
}

const none: Failures = { rows: [], mayHaveLanded: false };

/** There are none if the rest of the history shows that the mark has another meaning. */
function failedRows(columns: Columns, marked: MarkedRows): Failures {
  const { count, names, op } = columns;
  const { rows, mark, name, isOutcomeWord } = marked;
  if (rows.length === count) return none;
  if (mark === 'trouble') return { rows, mayHaveLanded: true };
  const areReads = names.map((each) => readOperations.has(each));
  const readCount = op.reduce((sum, id) => sum + Number(areReads[id]), 0);
  const reads = rows.filter((row) => areReads[op[row]!]);
  const writes = rows.filter((row) => !areReads[op[row]!]);
  const isNamed = isOutcomeWord || (mark === 'unset' && wordsOf(name).some(isReceiptWord));
  // A field such as `is_write` follows from the operation.
  if (writes.length === count - readCount && !isNamed) return none;
  // A field that is the same for all reads may be about writes alone.
  const onlyWrites: Failures = { rows: writes, mayHaveLanded: false };
  if (reads.length === readCount) return onlyWrites;
  if (!haveResults(columns, reads)) return { rows, mayHaveLanded: true };
  // Marked reads have succeeded. Only the field's name can still suggest that marked writes have not.
  return isNamed ? onlyWrites : none;
}

/** A read that failed returns nothing, or a placeholder such as -1, which nobody has written. */
function haveResults({ result, value, to, table }: Columns, reads: readonly number[]): boolean {
  const results = new Set(reads.map((row) => result[row]!));
  const [first, second] = [...results].filter((id) => id !== 0 && !isZero(table.value(id)));
  return (
    second !== undefined || (first !== undefined && (value.includes(first) || to.includes(first)))
  );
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
