/**
 * A store of numbers that counts: get, put and delete, and increment, decrement and add, which
 * begin at 0 where nothing is. Each key is apart; missing is null. A result of a change, where it is
 * a number, is the value after it. Texts of numbers count as numbers, as some stores answer them.
 */
import type { Model, Shape } from '../model.ts';
import type { Operation } from '../operation.ts';

const reads = ['get', 'read'];
const puts = ['put', 'write'];

function step(now: number | null, operation: Operation): number | null | undefined {
  const { op, value, result, status } = operation;
  if (reads.includes(op)) return status === 'info' || numberIn(result) === now ? now : undefined;
  if (op === 'delete') return null;
  if (puts.includes(op)) return numberIn(value) as number | null;
  const by = op === 'add' ? (numberIn(value) as number) : op === 'increment' ? 1 : -1;
  const after = (now ?? 0) + by;
  const told = numberIn(result);
  return status === 'ok' && typeof told === 'number' && told !== after ? undefined : after;
}

function numberIn(given: unknown): unknown {
  const isText = typeof given === 'string' && /^-?\d+(?:\.\d+)?$/.test(given);
  return isText ? Number(given) : (given ?? null);
}

function refuses({ op, value, result, status }: Shape): string | undefined {
  const isNumber = (given: unknown): boolean => typeof numberIn(given) === 'number';
  if (reads.includes(op) && status === 'ok' && (result ?? null) !== null && !isNumber(result)) {
    return `field "result": expected a number or null, as the operation is ${op}`;
  }
  const gives = op === 'add' || puts.includes(op);
  return gives && !isNumber(value) ? 'field "value": expected a number' : undefined;
}

/** A numeric key-value store with `get`, `put`, `delete`, `increment`, `decrement` and `add`. */
export const numbers: Model<number | null> = {
  name: 'numbers',
  operations: [...reads, ...puts, 'delete', 'increment', 'decrement', 'add'],
  init: null,
  step,
  partition: ({ key }) => key,
  pure: ({ op }) => reads.includes(op),
  requires: (op) => (reads.includes(op) ? ['result'] : puts.includes(op) ? ['value'] : []),
  refuses,
};
