/** Returns a copy of the model with another initial state, as set by `--init`. */
import { bank, bankWithUnknownBalances } from './bankModel.ts';
import { kvModel, inferMissingValue } from './kv.ts';
import type { Columns } from '../columns.ts';
import type { Model } from '../model.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';
import { conventionsOf } from './builtIn.ts';
import { hasBuiltInMeaning, modelMethods } from './compileModel.ts';
import { InitByKey } from './initByKey.ts';

export function withInit(model: Model, given: unknown, columns: Columns): Model {
  const lacksOthers = given instanceof InitByKey && given.others === undefined;
  const init = lacksOthers ? new InitByKey(given.values, model.init) : given;
  const origin = conventionsOf(model);
  if (origin === undefined) return withFields(model, { init });
  const { model: original, registers } = origin;
  const hasOwnStep = model.step !== original.step;
  const states = init instanceof InitByKey ? [init.others, ...init.values.values()] : [init];
  if (!hasOwnStep && (original.partition !== undefined || !(init instanceof InitByKey)))
    for (const state of states) checkInit(original, state);
  if (original.name !== 'kv' || registers?.missing !== null) return withFields(model, { init });
  const missing = inferMissingValue(columns, init);
  if (hasOwnStep) {
    const step: Model['step'] = (state, operation) => {
      const next = model.step(state, operation);
      return next === null && operation.op === 'delete' ? missing : next;
    };
    return withFields(model, { init, step });
  }
  // What a deleted key reads as is part of `step`, so the built-in functions are made again.
  const remade = kvModel(init, missing);
  const methods = modelMethods
    .filter((field) => model[field] === original[field])
    .map((field) => [field, remade[field]] as const);
  return withFields(model, { ...Object.fromEntries(methods), init });
}

/** Unlike a spread, this keeps inherited fields, such as the methods of a class. */
function withFields(model: Model, fields: Partial<Model>): Model {
  return Object.create(model, Object.getOwnPropertyDescriptors(fields)) as Model;
}

/**
 * In a bank history without deposits, all money must come from initial balances that only the reads
 * reveal. Returns the model that infers them in that case, and otherwise `model`.
 */
export function withUnknownBalances(model: Model, operations: readonly string[]): Model {
  const isDefault =
    model === bank && hasBuiltInMeaning(bank) && Object.keys(bank.init).length === 0;
  return isDefault && !operations.includes('deposit') ? bankWithUnknownBalances : model;
}

/** Checks that the initial state has the shape that a built-in `step` expects. */
function checkInit({ name, init: builtInInit }: Model, init: unknown): void {
  if (name === 'etcd')
    throw new HistoryError(`histories of ${name} always start empty: remove --init`);
  if (!['set', 'queue', 'stack', 'counter', 'numbers', 'mutex', 'bank'].includes(name)) return;
  const defaultState = name === 'numbers' && init !== null ? 0 : builtInInit;
  if (describeShape(defaultState) === describeShape(init)) return;
  const found = JSON.stringify(init);
  throw new HistoryError(
    `the initial state of ${name} must be ${describeShape(defaultState)}, not ${found}`,
  );
}

function describeShape(value: unknown): string {
  if (Array.isArray(value)) return 'a list';
  if (typeof value === 'object') return value === null ? 'null' : 'an object';
  return typeof value === 'boolean' ? 'true or false' : `a ${typeof value}`;
}
