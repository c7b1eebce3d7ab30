/**
 * Counters: add a number (which may be negative), increment and decrement by one, read or get. Each
 * key is a counter that begins at 0. A numeric result of a change is the value after it.
 */
import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';

const isRead = (op: string): boolean => op === 'read' || op === 'get';

function step(count: number, { op, value, result, status }: Operation): number | undefined {
  if (isRead(op)) return status === 'info' || result === count ? count : undefined;
  const by = op === 'add' ? Number(value) : op === 'increment' ? 1 : -1;
  const after = count + by;
  if (status === 'ok' && typeof result === 'number' && result !== after) return undefined;
  return after;
}

/** A counter per key, initially 0, with `add`, `increment`, `decrement` and `read` or `get`. */
export const counter: Model<number> = {
  name: 'counter',
  operations: ['add', 'increment', 'decrement', 'read', 'get'],
  init: 0,
  step,
  partition: (operation) => operation.key,
  pure: ({ op }) => isRead(op),
  refuses: ({ op, value, result, status }) => {
    if (op === 'add' && typeof value !== 'number') return 'field "value": expected a number';
    const seen = !isRead(op) || status !== 'ok' || typeof result === 'number';
    return seen ? undefined : `field "result": expected a number, as the operation is ${op}`;
  },
  requires: (op) => (isRead(op) ? ['result'] : op === 'add' ? ['value'] : []),
};
