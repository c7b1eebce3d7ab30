/**
 * Tracks which metadata fields of an operation, such as its process or timestamps, a model reads.
 * Most models read none, so operations that differ only in those fields share one effect, which the
 * search tries only once. Some models do read them: a lock needs to know its owner. Getters record
 * which fields the model reads, and the check restarts with those fields included in the effect.
 */
import type { Model } from '../model.ts';
import type { Operation } from '../operation.ts';
import type { Turns } from '../turns.ts';

type Field = 'process' | 'invoke' | 'return' | 'eventual' | 'position';

export type LookedAt = Set<Field>;

/** The fields that each model has read in any check so far. */
const known = new WeakMap<Model, LookedAt>();

export function lookedAtBy(model: Model): LookedAt {
  const there = known.get(model) ?? new Set();
  known.set(model, there);
  return there;
}

/**
 * Thrown when the model reads a field that the machine ignored when it merged operations into
 * effects.
 */
export class LooksAtMore extends Error {}

/** Wraps an operation so that reading a metadata field adds its name to `looks`. */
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

/** Runs `work`, and restarts it whenever the model reads a new field. */
export function* distinguishing<T>(work: () => Turns<T>): Turns<T> {
  for (;;) {
    try {
      return yield* work();
    } catch (cause) {
      if (!(cause instanceof LooksAtMore)) throw cause;
    }
  }
}
