/**
 * The model that validates a history of transactions: each operation is a `txn` with a list of
 * reads and writes, and one result per read. It is used only to read the history. Its `step` is
 * never called, because transactions.ts checks a dependency graph instead of searching.
 */
import type { Model, ResultUse, Shape } from '../model.ts';
import { isLogTransaction, logWorkloadError } from './logWorkload.ts';
import { compared, comparedWithoutResult, write, writeUse } from './resultUse.ts';
import { builtIn } from './builtIn.ts';

export const transactionModel: Model = builtIn<unknown>({
  name: 'transactions',
  operations: ['txn'],
  init: null,
  step: (state) => state,
  requires: () => ['value', 'result'],
  refuses: validate,
});

/** A transaction's reads take their results from `result`, and never from the micro-operations. */
export function transactionUse(operation: Shape): ResultUse {
  const { value, result } = operation;
  const reads = (value as unknown[][]).filter(([kind]) => kind === 'r');
  if (reads.length === 0)
    return Array.isArray(result) && result.length === 0 ? write : writeUse(operation);
  const fitsReads = Array.isArray(result) && result.length === reads.length;
  return fitsReads ? compared : comparedWithoutResult;
}

function validate({ value, result, status }: Shape): string | undefined {
  if (isLogTransaction(value)) return logWorkloadError;
  if (!Array.isArray(value) || !value.every(isMicroOperation)) {
    return 'field "value": expected a list of ["r", key, null] and ["w", key, value], or "append"';
  }
  if (status !== 'ok') return undefined;
  const readCount = value.filter((microOperation: unknown[]) => microOperation[0] === 'r').length;
  if (Array.isArray(result) && result.length === readCount) return undefined;
  return `field "result": expected a list with the results of the ${readCount} reads`;
}

function isMicroOperation(microOperation: unknown): microOperation is unknown[] {
  return (
    Array.isArray(microOperation) &&
    microOperation.length === 3 &&
    microOperationKinds.includes(microOperation[0])
  );
}

const microOperationKinds: readonly unknown[] = ['r', 'w', 'append'];
