/**
 * Notices when a violation may only show that the store did not start empty: it involves a read of a
 * value that no write of its key can have supplied, because none had completed yet.
 */
import { shellWord } from '../../base/text/shellWord.ts';
import type { Operation } from '../../project/binding/operation.ts';
import { FAIL, OK, operationAt, type Columns } from './columns.ts';
import { valueReturningOps } from './file/lineReader.ts';
import { sameValue } from './interner.ts';
import type { HistoryResult } from './linearizability.ts';
import type { CompiledModel } from './model.ts';
import { keyText } from './models/initByKey.ts';

/** A read or a write of one key. A transaction or a `cas` has several. */
interface Access {
  readonly isRead: boolean;
  readonly key: unknown;
  readonly value: unknown;
}

/** Each candidate costs one pass over the history. */
const candidatesMax = 4;

/** Returns the advice to pass `--init`, if that could explain the violation. */
export function initAdvice(
  columns: Columns,
  { init, shortcuts, builtInStep }: CompiledModel,
  { operationsInvolved = [] }: HistoryResult,
): string | undefined {
  if (builtInStep === undefined || builtInStep === 'etcd') return undefined;
  const first = operationsInvolved
    .filter(({ status }) => status === 'ok')
    .flatMap((operation) => accessesOf(operation).map((access) => ({ ...access, operation })))
    .filter(({ isRead, value }) => isRead && value !== null && !sameValue(value, init))
    .slice(0, candidatesMax)
    .find((read) => precedesWrites(columns, read, read.operation));
  if (first === undefined) return undefined;
  const problem = 'A value was read before any write of it. If the system did not start empty,';
  if (builtInStep === 'transactions' && Array.isArray(first.value)) return undefined;
  if (shortcuts.registers === undefined && builtInStep !== 'transactions')
    return `${problem} give its initial state with --init.`;
  const json = keyText(first.value);
  const value = typeof first.value === 'string' ? JSON.stringify(json) : json;
  const forAll = `${problem} pass --init ${shellWord(value)}`;
  if (first.key === null) return `${forAll}.`;
  return `${forAll}, or --init ${shellWord(`${keyText(first.key)}=${value}`)} for that key alone.`;
}

function precedesWrites(columns: Columns, read: Access, reader: Operation): boolean {
  const [key, transaction] = [columns.table.intern(read.key), columns.names.indexOf('txn')];
  for (let row = 0; row < columns.count; row += 1) {
    if (columns.status[row] === FAIL || columns.invoke[row]! > reader.return!) continue;
    if (columns.key[row] !== key && columns.op[row] !== transaction) continue;
    const isEarlier = columns.status[row] === OK && columns.end[row]! < reader.invoke;
    for (const access of accessesOf(operationAt(columns, row))) {
      if (!sameValue(access.key, read.key)) continue;
      const isEqual = sameValue(access.value, read.value);
      // An earlier read of another value has shown the initial state already.
      if (access.isRead ? isEarlier && !isEqual : isEarlier || isEqual) return false;
    }
  }
  return true;
}

export function accessesOf({ op, key = null, value = null, result = null }: Operation): Access[] {
  if (valueReturningOps.includes(op)) return [{ isRead: true, key, value: result }];
  if (op === 'cas') {
    if (result === false) return [];
    return (value as unknown[]).map((each, at) => ({ isRead: at === 0, key, value: each }));
  }
  if (op !== 'txn') return [{ isRead: false, key, value }];
  const results = Array.isArray(result) ? [...(result as unknown[])] : [];
  return (value as unknown[][]).map(([kind, stepKey, written]) => {
    const isRead = kind === 'r';
    return { isRead, key: stepKey, value: isRead ? (results.shift() ?? null) : written };
  });
}
