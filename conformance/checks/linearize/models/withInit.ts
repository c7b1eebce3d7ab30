/** Returns a copy of the model with another initial state, as set by `--init`. */
import { bank, bankModel, bankWithUnknownBalances } from './bankModel.ts';
import { kvModel, inferMissingValue, registerModel } from './kv.ts';
import type { Columns } from '../columns.ts';
import type { Model } from '../model.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';

export function withInit(model: Model, init: unknown, columns: Columns): Model {
  // A user's model may have the name of a built-in one.
  if (model.resultUse === undefined)
    return { ...model, init: checkInitShape(model.init, init, model) };
  switch (model.name) {
    case 'kv':
      return kvModel(init, inferMissingValue(columns, init));
    case 'register':
      return registerModel(init);
    case 'bank':
      return bankModel(checkInitShape({}, init, model) as Readonly<Record<string, number>>);
    case 'numbers':
      return { ...model, init: init === null ? null : checkInitShape(0, init, model) };
    case 'etcd':
      throw new HistoryError(`histories of ${model.name} always start empty: remove --init`);
    default:
      return { ...model, init: checkInitShape(model.init, init, model) };
  }
}

/**
 * In a bank history without deposits, all money must come from initial balances that only the reads
 * reveal. Returns the model that infers them in that case, and otherwise `model`.
 */
export function withUnknownBalances(model: Model, operations: readonly string[]): Model {
  return model === bank && !operations.includes('deposit') ? bankWithUnknownBalances : model;
}

/**
 * Checks that the initial state has the shape that a built-in model expects. The state of a custom
 * model is not checked.
 */
function checkInitShape(defaultState: unknown, init: unknown, { name }: Model): unknown {
  if (!['set', 'queue', 'stack', 'counter', 'numbers', 'mutex', 'bank'].includes(name)) return init;
  if (describeShape(defaultState) === describeShape(init)) return init;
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
