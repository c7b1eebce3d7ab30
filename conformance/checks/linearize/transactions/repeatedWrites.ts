/**
 * Dependencies cannot be inferred if a value is written twice. Strict serializability can then still
 * be checked as linearizability of the whole store, unless a read is eventually consistent.
 */
import type { Columns } from '../columns.ts';
import type { IsolationLevel } from '../consistency.ts';
import { RepeatedWrite } from './transactionEdges.ts';

export const wholeStoreLimitMs = 10_000;

/** `error` is what the search by dependencies has thrown. */
export function needsWholeStore(error: unknown, columns: Columns, level: IsolationLevel): boolean {
  const canSearch = level === 'strict-serializable' && !columns.eventual.includes(1);
  return error instanceof RepeatedWrite && canSearch;
}
