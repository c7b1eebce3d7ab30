/**
 * Tracks which metadata fields of an operation, such as its process or timestamps, a model reads.
 * Most models read none, so the search treats operations that differ only in those fields as one
 * "effect", which it tries only once. Some models do read them: a lock needs to know its owner.
 * Getters record which fields the model reads, and the check restarts with those fields included in
 * the effect.
 */
import type { Model } from '../model.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import type { Coroutine } from '../coroutine.ts';

type Field = 'process' | 'invoke' | 'return' | 'eventual' | 'position';

export type AccessedFields = Set<Field>;

/** The fields that each model has read in any check so far. */
const accessedByModel = new WeakMap<Model, AccessedFields>();

export function fieldsAccessedBy(model: Model): AccessedFields {
  const fields = accessedByModel.get(model) ?? new Set();
  accessedByModel.set(model, fields);
  return fields;
}

/**
 * Thrown when the model reads a field that was ignored when operations were merged into effects,
 * or changes the state in an operation that was presumed to be read-only.
 */
export class StaleMachineError extends Error {}

/** Wraps an operation so that reading a metadata field adds its name to `accessed`. */
export function trackFieldAccess(operation: Operation, accessed: AccessedFields): Operation {
  const { op, key, value, result, status } = operation;
  const readField = <F extends Field>(field: F): Operation[F] => {
    accessed.add(field);
    return operation[field];
  };
  return {
    op,
    key,
    value,
    result,
    status,
    get process() {
      return readField('process');
    },
    get invoke() {
      return readField('invoke');
    },
    get return() {
      return readField('return');
    },
    get eventual() {
      return readField('eventual') as boolean;
    },
    get position() {
      return readField('position') as number;
    },
  };
}

/** Runs `work`, and restarts it whenever the model refutes what its machine assumed. */
export function* restartIfStale<T>(work: () => Coroutine<T>): Coroutine<T> {
  for (;;) {
    try {
      return yield* work();
    } catch (cause) {
      if (!(cause instanceof StaleMachineError)) throw cause;
    }
  }
}
