/**
 * The model that validates a history of transactions: each operation is a `txn` with a list of
 * reads and writes, and one result per read. It is used only to read the history. Its `step` is
 * never searched, because transactions.ts checks a dependency graph instead.
 */
import type { Model, Shape } from '../model.ts';
import { hasLogParts, logWorkloadError } from './logWorkload.ts';

export const transactionModel: Model = {
  name: 'transactions',
  operations: ['txn'],
  init: null,
  step: (state) => state,
  requires: () => ['value', 'result'],
  refuses: validate,
};

function validate({ value, result, status }: Shape): string | undefined {
  if (hasLogParts(value)) return logWorkloadError;
  if (!Array.isArray(value) || !value.every(isPart)) {
    return 'field "value": expected a list of ["r", key, null] and ["w", key, value], or "append"';
  }
  if (status !== 'ok') return undefined;
  const reads = value.filter((part: unknown[]) => part[0] === 'r').length;
  if (Array.isArray(result) && result.length === reads) return undefined;
  return `field "result": expected a list with the results of the ${reads} reads`;
}

function isPart(part: unknown): part is unknown[] {
  return Array.isArray(part) && part.length === 3 && kinds.includes(part[0]);
}

const kinds: readonly unknown[] = ['r', 'w', 'append'];
