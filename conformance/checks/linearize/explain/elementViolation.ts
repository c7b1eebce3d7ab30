/** Reports the violation that a monitor has found in a queue or a set, by naming its element. */
import { FAIL, locatedAt, type Columns } from '../columns.ts';
import { showValue } from '../../../base/text/showValue.ts';
import type { HistoryResult } from '../linearizability.ts';
import type { Model, Partition } from '../model.ts';
import { nameAt, noRow, type ElementViolation } from '../monitors/decision.ts';
import { describerFor } from './explainViolation.ts';

/**
 * Only a key of up to this many operations is also searched for its longest legal prefix, because
 * that search takes exponential time on a queue.
 */
export const prefixSearchRowsMax = 32;

export function describeElementViolation(
  columns: Columns,
  model: Model,
  partition: Partition,
  found: ElementViolation,
): Omit<HistoryResult, 'verdict' | 'operations' | 'steps'> {
  const { table, invoke } = columns;
  const describe = describerFor(model);
  const operation = (row: number): string => describe(locatedAt(columns, row));
  const element = (id: number): string => showValue(table.value(id));
  const failed = findFailedCause(columns, partition, found);
  const rows = [...new Set([...found.rows, failed])].filter((row) => row !== noRow);
  const operationsInvolved = rows
    .sort((a, b) => invoke[a]! - invoke[b]! || a - b)
    .map((row) => locatedAt(columns, row));
  const hint =
    failed === noRow
      ? ''
      : `. Possibly ${operation(failed)} took effect, although it is recorded as failed; ` +
        'record "info" only if its outcome was really unknown, as after a timeout';
  const name = found.anomaly === 'phantom' ? 'a phantom' : found.anomaly;
  return {
    key: table.value(partition.key),
    anomaly: `${found.anomaly}-element`,
    element: table.value(found.element),
    reason: `element ${element(found.element)} is ${name}: ${found.evidence({ operation, element })}${hint}`,
    operationsInvolved,
    ...(model.describe && { told: operationsInvolved.map(describe) }),
  };
}

/** Finds a failed call on the element that may explain the anomaly, as timeouts are often so marked. */
function findFailedCause(
  columns: Columns,
  partition: Partition,
  { anomaly, element, rows }: ElementViolation,
): number {
  if (anomaly === 'reordered' || anomaly === 'stale') return noRow;
  const { status, key, value, invoke, end } = columns;
  const returns = rows.filter((row) => row !== noRow && end[row] !== Infinity);
  const lastReturn = returns.reduce((last, row) => Math.max(last, end[row]!), -Infinity);
  const causes = anomaly === 'lost' ? ['remove'] : ['enqueue', 'add', 'write'];
  return value.findIndex(
    (id, row) =>
      id === element &&
      status[row] === FAIL &&
      key[row] === key[partition.rows[0]!] &&
      invoke[row]! <= lastReturn &&
      causes.includes(nameAt(columns, row)),
  );
}
