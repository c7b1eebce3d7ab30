/** Returns a copy of the model with another initial state, as set by `--init`. */
import { bankModel, openedBank } from './bankModel.ts';
import { kvModel, missingAs, registerModel } from './kv.ts';
import type { Columns } from '../columns.ts';
import type { Model } from '../model.ts';
import { HistoryError } from '../operation.ts';

export function withInit(model: Model, init: unknown, columns: Columns): Model {
  switch (model.name) {
    case 'kv':
      return kvModel(init, missingAs(columns, init));
    case 'register':
      return registerModel(init);
    case 'bank':
      return bankModel(stateLike({}, init, model) as Readonly<Record<string, number>>);
    case 'numbers':
      return { ...model, init: init === null ? null : stateLike(0, init, model) };
    case 'etcd':
      throw new HistoryError(`histories of ${model.name} always start empty: remove --init`);
    default:
      return { ...model, init: stateLike(model.init, init, model) };
  }
}

/** A bank history without deposits must start with balances that only its reads reveal. */
export function asOpened(model: Model, operations: readonly string[]): Model {
  return model.name === 'bank' && !operations.includes('deposit') ? openedBank : model;
}

/**
 * Checks that the initial state has the shape that a built-in model expects. The state of a custom
 * model is not checked.
 */
function stateLike(own: unknown, init: unknown, { name }: Model): unknown {
  if (!['set', 'queue', 'stack', 'counter', 'numbers', 'mutex', 'bank'].includes(name)) return init;
  if (shapeOf(own) === shapeOf(init)) return init;
  const found = JSON.stringify(init);
  throw new HistoryError(`the initial state of ${name} must be ${shapeOf(own)}, not ${found}`);
}

function shapeOf(value: unknown): string {
  if (Array.isArray(value)) return 'a list';
  if (typeof value === 'object') return value === null ? 'null' : 'an object';
  return typeof value === 'boolean' ? 'true or false' : `a ${typeof value}`;
}
