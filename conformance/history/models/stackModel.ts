/**
 * Last-in first-out stacks: push a value; pop answers the newest, or null when empty. Each key is a
 * stack. A pop of unknown outcome may have taken one.
 */
import { sameValue } from '../interner.ts';
import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import { isOfSize, sizes } from './sizes.ts';

type Pile = readonly unknown[];

function step(pile: Pile, operation: Operation): Pile | undefined {
  const { op, value, result, status } = operation;
  if (sizes.includes(op)) return isOfSize(pile, operation) ? pile : undefined;
  if (op === 'push') return [...pile, value];
  return status === 'info' || sameValue(pile.at(-1) ?? null, result)
    ? pile.slice(0, -1)
    : undefined;
}

/** A stack with `push`, `pop` (null if empty), `size` and `empty`. */
export const stack: Model<Pile> = {
  name: 'stack',
  operations: ['push', 'pop', ...sizes],
  init: [],
  step,
  partition: (operation) => operation.key,
  pure: ({ op }) => sizes.includes(op),
  requires: (op) => (op === 'push' ? ['value'] : ['result']),
};
