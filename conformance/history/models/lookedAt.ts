/**
 * Who and when: most models do not ask, so operations that differ in nothing else are one effect,
 * which the search needs to try only once. A model may ask: a lock knows its owner. It is handed
 * operations that tell when it looks, and is then checked anew with what it looks at told apart.
 */
import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import type { Turns } from '../turns.ts';

type Field = 'process' | 'invoke' | 'return' | 'eventual' | 'position';

export type LookedAt = Set<Field>;

/** What a model was seen to look at, in any check so far. */
const known = new WeakMap<Model, LookedAt>();

export function lookedAtBy(model: Model): LookedAt {
  const there = known.get(model) ?? new Set();
  known.set(model, there);
  return there;
}

/** The machine has taken operations for one that the model tells apart. */
export class LooksAtMore extends Error {}

/** The operation, which notes what of it is looked at. */
export function watched(operation: Operation, looks: LookedAt): Operation {
  const { op, key, value, result, status } = operation;
  const told = <F extends Field>(field: F): Operation[F] => {
    looks.add(field);
    return operation[field];
  };
  return {
    op,
    key,
    value,
    result,
    status,
    get process() {
      return told('process');
    },
    get invoke() {
      return told('invoke');
    },
    get return() {
      return told('return');
    },
    get eventual() {
      return told('eventual') as boolean;
    },
    get position() {
      return told('position') as number;
    },
  };
}

/** Does the work again for as long as the model is seen to look at more. */
export function* distinguishing<T>(work: () => Turns<T>): Turns<T> {
  for (;;) {
    try {
      return yield* work();
    } catch (cause) {
      if (!(cause instanceof LooksAtMore)) throw cause;
    }
  }
}
