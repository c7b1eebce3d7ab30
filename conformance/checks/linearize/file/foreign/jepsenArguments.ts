/**
 * What the reads of a Jepsen history reveal about the values that its clients chose themselves, and
 * so recorded only in completions. In the columns, the ID 0 stands for null.
 */
import { gap } from '../../../../base/verdict/findings.ts';
import { FAIL, INFO, OK, type Columns } from '../../columns.ts';
import { isAcknowledgement } from '../../models/resultUse.ts';
import { writeOperations } from './adapter.ts';
import { valueReturningOps } from '../lineReader.ts';

function rowsOf({ op, names, status }: Columns, ops: readonly string[], wanted: number): number[] {
  return [...op.keys()].filter((row) => status[row] === wanted && ops.includes(names[op[row]!]!));
}

/**
 * Whether reads return what the completions of writes have, and never what their calls have
 * instead. The columns must have been read with the values of the calls.
 */
export function readsReturnCompletions(columns: Columns): boolean {
  const { table, value, to, result } = columns;
  const returned = new Set(rowsOf(columns, valueReturningOps, OK).map((row) => result[row]));
  const called = new Set([...value, ...to]);
  const differing = rowsOf(columns, writeOperations, OK).filter((row) => {
    const write = { value: table.value(value[row]!), result: table.value(result[row]!) };
    return !isAcknowledgement({ op: 'write', status: 'ok', ...write });
  });
  return (
    differing.some((row) => returned.has(result[row]) && !called.has(result[row]!)) &&
    !differing.some((row) => value[row] !== 0 && returned.has(value[row]))
  );
}

/**
 * A write that never completed may have chosen any value. Each such write gets a value that was
 * read from its key, but that no other call wrote. If none is left, no read can have seen it.
 */
export function withUnknownValuesAssigned(columns: Columns): Columns {
  const { table, key, invoke, end, result } = columns;
  const unknown = rowsOf(columns, writeOperations, INFO).filter((row) => columns.value[row] === 0);
  if (unknown.length === 0) return columns;
  const [value, status] = [columns.value.slice(), columns.status.slice()];
  const waitingByKey = new Map<number, number[]>(unknown.map((row) => [key[row]!, []]));
  for (const row of unknown.sort((a, b) => invoke[b]! - invoke[a]!)) {
    waitingByKey.get(key[row]!)!.push(row);
    status[row] = FAIL;
  }
  const explained = new Set<string>();
  status.forEach((each, row) => {
    if (each === FAIL || !waitingByKey.has(key[row]!)) return;
    explained.add(`${key[row]} ${value[row]}`).add(`${key[row]} ${columns.to[row]}`);
  });
  const readsElements = columns.names.includes('add');
  for (const read of rowsOf(columns, valueReturningOps, OK).sort((a, b) => end[a]! - end[b]!)) {
    const waiting = waitingByKey.get(key[read]!) ?? [];
    const observed = table.value(result[read]!);
    for (const part of readsElements && Array.isArray(observed) ? observed : [observed]) {
      const [id, write] = [table.intern(part), waiting.at(-1)];
      if (id === 0 || write === undefined || explained.has(`${key[read]} ${id}`)) continue;
      explained.add(`${key[read]} ${id}`);
      if (invoke[write]! > end[read]!) continue;
      waiting.pop();
      value[write] = id;
      status[write] = INFO;
    }
  }
  const text =
    'a write has no value and no outcome, so it may explain one value that nothing else wrote';
  const next = 'Record the value in the call, or in a completion of the type info.';
  const excuse = gap('decisive-assumption', text, {
    name: 'unknown values',
    count: unknown.length,
    next,
  });
  return { ...columns, value, status, formatGaps: [...(columns.formatGaps ?? []), excuse] };
}
