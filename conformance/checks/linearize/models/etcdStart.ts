/** The model `etcd` starts empty. A report of etcd must show that its store did, as etcd itself demands. */
import { isObject } from '../../../base/collections/isObject.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';
import { operationAt, type Columns } from '../columns.ts';

const reads = ['get', 'range'];

export function requireEmptyStart(columns: Columns, name: string): void {
  let earliest = Infinity;
  for (let row = 0; row < columns.count; row += 1) {
    const { op, result } = operationAt(columns, row);
    const revision = isObject(result) ? result['revision'] : undefined;
    if (typeof revision !== 'number') continue;
    // A write returns the revision that it has created.
    earliest = Math.min(earliest, reads.includes(op) ? revision : revision - 1);
    if (earliest <= 1) return;
  }
  if (earliest === Infinity) return;
  throw new HistoryError(
    `${name}: the report begins at revision ${earliest}, but an empty store is at 1: ` +
      'pass the directory with the reports of all clients, from a run on an empty store',
  );
}
