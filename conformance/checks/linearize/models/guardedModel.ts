/**
 * Wraps a user's model with runtime checks.
 *
 * Invariant: if the model throws, returns a promise, mutates its input state or is found to be
 * nondeterministic, the check stops with an error that names the model and the operation. It gives
 * no verdict.
 */
import { operationText } from '../../../results/history/operationText.ts';
import { Interner } from '../interner.ts';
import type { Model } from '../model.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';
import { UnsoundModelError, type Operation } from '../../../project/binding/operation.ts';
import { ResultProbe } from './resultProbe.ts';

/**
 * For each operation name, this many initial calls of `step` are run twice to detect
 * nondeterminism, and are checked for mutation of the state.
 */
const checkedStepsMax = 32;

const guardedModels = new WeakMap<Model, Model>();

/** Returns a cached wrapper of the model whose functions are checked. */
export function guardModel(model: Model): Model {
  const wrapper = guardedModels.get(model) ?? wrapModel(model);
  guardedModels.set(model, wrapper);
  return wrapper;
}

function wrapModel(model: Model): Model {
  const { name, operations, init, hash, equal, partition, pure } = model;
  const stepCounts = new Map<string, number>();
  const probe =
    model.resultUse === undefined
      ? new ResultProbe(model, (one, other) => areStatesEqual(model, one, other))
      : undefined;
  return {
    name,
    operations,
    init,
    step: (state, operation) => {
      const count = stepCounts.get(operation.op) ?? 0;
      const isChecked = count < checkedStepsMax;
      if (isChecked) stepCounts.set(operation.op, count + 1);
      const nextState = (isChecked ? callStepTwice : callStep)(model, state, operation);
      probe?.noteStep(state, operation, nextState);
      return nextState;
    },
    ...(pure === undefined
      ? {}
      : {
          pure: (operation) =>
            callModel(model, 'pure', operation, () => pure.call(model, operation)),
        }),
    ...(partition === undefined
      ? {}
      : {
          partition: (operation) =>
            callModel(model, 'partition', operation, () => partition.call(model, operation)),
        }),
    ...(model.describeState && { describeState: model.describeState.bind(model) }),
    ...(hash === undefined ? {} : { hash: (state) => callHash(model, state) }),
    ...(equal === undefined
      ? {}
      : { equal: (a, b) => callModel(model, 'equal', undefined, () => equal.call(model, a, b)) }),
  };
}

function callStep(model: Model, state: unknown, operation: Operation): unknown {
  const nextState = callModel(model, 'step', operation, () => model.step(state, operation));
  if (!isPromise(nextState)) return nextState;
  throw new UnsoundModelError(`model ${model.name}: step returned a promise; expected a state`);
}

function callStepTwice(model: Model, state: unknown, operation: Operation): unknown {
  const table = new Interner();
  const stateIdBefore = table.intern(state);
  const nextState = callStep(model, state, operation);
  const problem =
    table.intern(state) === stateIdBefore
      ? areStatesEqual(model, nextState, callStep(model, state, operation)) !== false
        ? undefined
        : 'step is nondeterministic; it must depend only on its arguments'
      : 'step mutates its input state; it must return a new one';
  if (problem === undefined) return nextState;
  throw new UnsoundModelError(`model ${model.name}: ${problem} (${operationText(operation)})`);
}

function callHash(model: Model, state: unknown): string | number {
  const value: unknown = callModel(model, 'hash', undefined, () => model.hash?.(state));
  if (typeof value === 'string' || (typeof value === 'number' && !Number.isNaN(value))) {
    return value;
  }
  const found = String(value);
  throw new UnsoundModelError(
    `model ${model.name}: hash returned ${found}; expected a string or a number`,
  );
}

function callModel<T>(
  model: Model,
  method: string,
  operation: Operation | undefined,
  work: () => T,
): T {
  try {
    return work();
  } catch (cause) {
    if (cause instanceof HistoryError) throw cause;
    const operationSuffix = operation === undefined ? '' : ` on ${operationText(operation)}`;
    const message = cause instanceof Error ? cause.message : String(cause);
    throw new HistoryError(`model ${model.name}: ${method} fails${operationSuffix}: ${message}`, {
      cause,
    });
  }
}

function areStatesEqual(model: Model, one: unknown, other: unknown): boolean | undefined {
  if (one === undefined || other === undefined) return one === other;
  const { equal } = model;
  if (equal !== undefined) {
    return callModel(model, 'equal', undefined, () => equal.call(model, one, other));
  }
  if (model.hash !== undefined) return callHash(model, one) === callHash(model, other);
  const table = new Interner();
  // Class instances are interned by identity, so two results would always differ.
  return isClassInstance(one) ? undefined : table.intern(one) === table.intern(other);
}

function isClassInstance(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  if (value instanceof Map || value instanceof Set) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype !== null && prototype !== Object.prototype;
}

function isPromise(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return 'then' in value && typeof value.then === 'function';
}
