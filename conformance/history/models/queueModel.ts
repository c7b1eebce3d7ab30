/**
 * First-in first-out queues: enqueue a value; dequeue answers the oldest, or null when empty.
 * Each key is a queue. A dequeue of unknown outcome may have taken one.
 */
import { sameValue } from '../interner.ts';
import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import { isOfSize, sizes } from './sizes.ts';

type Line = readonly unknown[];

function step(line: Line, operation: Operation): Line | undefined {
  const { op, value, result, status } = operation;
  if (sizes.includes(op)) return isOfSize(line, operation) ? line : undefined;
  if (op === 'enqueue') return [...line, value];
  const [first = null, ...rest] = line;
  if (status === 'info') return rest;
  if (!sameValue(first, result)) return undefined;
  return rest;
}

/** A FIFO queue with `enqueue`, `dequeue` (null if empty), `size` and `empty`. */
export const queue: Model<Line> = {
  name: 'queue',
  operations: ['enqueue', 'dequeue', ...sizes],
  init: [],
  step,
  partition: (operation) => operation.key,
  pure: ({ op }) => sizes.includes(op),
  requires: (op) => (op === 'enqueue' ? ['value'] : ['result']),
};
