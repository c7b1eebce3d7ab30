/** The model `etcd` starts empty. A report of etcd must show that its store did, as etcd itself demands. */
import { isObject } from '../../../base/collections/isObject.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';
import { operationAt, type Columns } from '../columns.ts';

export function requireEmptyStart(columns: Columns, name: string): void {
  let hasRevision = false;
  for (let row = 0; row < columns.count; row += 1) {
    const { op, result } = operationAt(columns, row);
    const revision = isObject(result) ? result['revision'] : undefined;
    // Older reports begin with a write, which creates revision 2.
    if (revision === 1 || (revision === 2 && (op === 'put' || op === 'commit'))) return;
    hasRevision ||= revision !== undefined;
  }
  if (!hasRevision) return;
  throw new HistoryError(
    `${name}: no read at revision 1 shows that the store started empty: ` +
      'pass the directory with the reports of all clients, from a run that begins with such a read',
  );
}
