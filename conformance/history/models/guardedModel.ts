/**
 * Wraps a user's model with runtime checks.
 *
 * Invariant: if the model throws, returns a promise, mutates its input state or is found to be
 * nondeterministic, the check stops with an error that names the model and the operation. It gives
 * no verdict.
 */
import { operationText } from '../why/operationText.ts';
import { Interner } from '../interner.ts';
import type { Model } from '../model.ts';
import { HistoryError } from '../operation.ts';
import type { Operation } from '../operation.ts';

/**
 * The first this many steps of each operation name are run twice, and checked for mutation of the
 * state.
 */
const watchedMax = 32;

const known = new WeakMap<Model, Model>();

/** Returns a cached wrapper of the model whose functions are checked. */
export function guarded(model: Model): Model {
  const there = known.get(model) ?? watching(model);
  known.set(model, there);
  return there;
}

function watching(model: Model): Model {
  const { name, operations, init, hash, equal, partition, pure } = model;
  const taken = new Map<string, number>();
  return {
    name,
    operations,
    init,
    step: (state, operation) => {
      const count = taken.get(operation.op) ?? 0;
      if (count >= watchedMax) return stepped(model, state, operation);
      taken.set(operation.op, count + 1);
      return steppedTwice(model, state, operation);
    },
    ...(pure === undefined
      ? {}
      : { pure: (o) => calling(model, 'pure', o, () => pure.call(model, o)) }),
    ...(partition === undefined
      ? {}
      : { partition: (o) => calling(model, 'partition', o, () => partition.call(model, o)) }),
    ...(model.describeState && { describeState: model.describeState.bind(model) }),
    ...(hash === undefined ? {} : { hash: (state) => hashed(model, state) }),
    ...(equal === undefined
      ? {}
      : { equal: (a, b) => calling(model, 'equal', undefined, () => equal.call(model, a, b)) }),
  };
}

function stepped(model: Model, state: unknown, operation: Operation): unknown {
  const after = calling(model, 'step', operation, () => model.step(state, operation));
  if (!isPromise(after)) return after;
  throw new HistoryError(`model ${model.name}: step returned a promise; expected a state`);
}

function steppedTwice(model: Model, state: unknown, operation: Operation): unknown {
  const table = new Interner();
  const before = table.intern(state);
  const after = stepped(model, state, operation);
  const what =
    table.intern(state) === before
      ? agree(model, after, stepped(model, state, operation))
        ? undefined
        : 'step is nondeterministic; it must depend only on its arguments'
      : 'step mutates its input state; it must return a new one';
  if (what === undefined) return after;
  throw new HistoryError(`model ${model.name}: ${what} (${operationText(operation)})`);
}

function hashed(model: Model, state: unknown): string | number {
  const value: unknown = calling(model, 'hash', undefined, () => model.hash?.(state));
  if (typeof value === 'string' || (typeof value === 'number' && !Number.isNaN(value))) {
    return value;
  }
  const found = String(value);
  throw new HistoryError(
    `model ${model.name}: hash returned ${found}; expected a string or a number`,
  );
}

function calling<T>(model: Model, what: string, on: Operation | undefined, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    if (cause instanceof HistoryError) throw cause;
    const where = on === undefined ? '' : ` on ${operationText(on)}`;
    const message = cause instanceof Error ? cause.message : String(cause);
    throw new HistoryError(`model ${model.name}: ${what} fails${where}: ${message}`, { cause });
  }
}

function agree(model: Model, one: unknown, other: unknown): boolean {
  if (one === undefined || other === undefined) return one === other;
  const { equal } = model;
  if (equal !== undefined) {
    return calling(model, 'equal', undefined, () => equal.call(model, one, other));
  }
  if (model.hash !== undefined) return hashed(model, one) === hashed(model, other);
  const table = new Interner();
  // Class instances are compared by identity, so two results cannot be compared.
  return isOfClass(one) || table.intern(one) === table.intern(other);
}

function isOfClass(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  if (value instanceof Map || value instanceof Set) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype !== null && prototype !== Object.prototype;
}

function isPromise(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return 'then' in value && typeof value.then === 'function';
}
