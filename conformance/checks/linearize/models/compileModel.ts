/**
 * Turns a user's `Model` into the `CompiledModel` that the checkers run on. Every entry calls this,
 * and nothing else decides whether a specialized algorithm may stand in for `step`.
 *
 * Invariant: that decision depends only on the current values of the model's fields, and never on
 * its name or identity. `{ ...kv, init: 5 }` compiles like `kvModel(5)`, whereas
 * `{ ...kv, partition }` gets the general search.
 *
 * A copy with another `step` keeps the conventions for files if it keeps the `name`, and `pure` or
 * `resultUse`. The built-in `resultUse` is dropped, and the built-in `pure` holds for an operation
 * only until the search sees it change the state. If that is rare, a valid order of more than ten
 * operations may be missed.
 */
import type { CompiledModel, Model, Shortcuts } from '../model.ts';
import { conventionsOf, originOf } from './builtIn.ts';
import { InitByKey } from './initByKey.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';

/** The functions that a shortcut never calls, although they decide which orders are legal. */
const semanticMethods = ['step', 'partition', 'pure', 'hash', 'equal', 'compile'] as const;

export const modelMethods = [
  ...semanticMethods,
  'requires',
  'refuses',
  'resultUse',
  'describe',
  'describeState',
  'whyNot',
] as const;

/** A compiled model is reused while its inputs last, because probing it costs more than a short check. */
const cache = new WeakMap<Model, { inputs: readonly unknown[]; compiled: CompiledModel }>();
const compiledModels = new WeakSet<Model>();

export function compileModel(model: Model): CompiledModel {
  if (compiledModels.has(model)) return model as CompiledModel;
  const shortcuts = shortcutsOf(model);
  const inputs = [
    model.name,
    model.operations,
    model.init,
    ...modelMethods.map((field) => model[field]),
    // The arrays in `operations` and `init` may have changed in place.
    Object.keys(shortcuts).join(),
  ];
  const cached = cache.get(model);
  if (cached?.inputs.every((input, at) => input === inputs[at])) return cached.compiled;
  const original = originOf(model, 'step')?.model;
  const fields = fieldsOf(model);
  const hasKeys = fields.partition !== undefined || original?.name === 'transactions';
  if (fields.init instanceof InitByKey && !hasKeys) {
    const problem = `the model ${fields.name} has one state for all keys`;
    throw new HistoryError(`${problem}: give --init that whole state`);
  }
  const isKeyed =
    fields.resultUse !== undefined &&
    fields.partition !== undefined &&
    (original === undefined || original.partition === model.partition);
  const purity = describesOtherStep(model, 'pure') && provisionalPurity(fields);
  const origins = { builtInStep: original?.name, conventions: conventionsOf(model)?.model.name };
  const compiled = { ...fields, ...purity, ...origins, isKeyed, shortcuts };
  cache.set(model, { inputs, compiled });
  compiledModels.add(compiled);
  return compiled;
}

/** Whether the model means what a built-in one does, apart from its initial state. */
export function hasBuiltInMeaning(model: Model): boolean {
  const original = originOf(model, 'step')?.model;
  return (
    original !== undefined &&
    semanticMethods.every((field) => model[field] === original[field]) &&
    model.operations.every((op) => original.operations.includes(op))
  );
}

function shortcutsOf(model: Model): Shortcuts {
  if (!hasBuiltInMeaning(model)) return {};
  const { model: original, registers } = originOf(model, 'step')!;
  const { init } = model;
  if (registers !== undefined) return { registers: { ...registers, init } };
  const { name } = original;
  const startsEmpty = Array.isArray(init) && init.length === 0;
  return startsEmpty && (name === 'queue' || name === 'set') ? { monitor: name } : {};
}

/** Copies the fields, which may be inherited and may use `this`. */
function fieldsOf(model: Model): Model {
  const { name, operations, init } = model;
  const methods = modelMethods
    .filter((field) => typeof model[field] === 'function')
    .filter((field) => field !== 'resultUse' || !describesOtherStep(model, field))
    .map((field) => [field, model[field]!.bind(model)]);
  return { name, operations, init, ...Object.fromEntries(methods) } as Model;
}

/**
 * Most replacements of `step` leave the reads alone, and the search is exponentially slower without
 * `pure`. An inherited one therefore holds until a step refutes it. It never holds for an unknown
 * outcome, because the search would drop that operation without trying it.
 */
function provisionalPurity({ pure }: Model): Pick<CompiledModel, 'pure' | 'refutePurity'> {
  const refuted = new Set<string>();
  return {
    pure: (operation) =>
      operation.status === 'ok' && !refuted.has(operation.op) && pure!(operation),
    refutePurity: (op) => void refuted.add(op),
  };
}

/** A built-in `pure` or `resultUse` states facts about the built-in `step` alone. */
function describesOtherStep(model: Model, field: 'pure' | 'resultUse'): boolean {
  const origin = originOf(model, field);
  return origin !== undefined && origin.model.step !== model.step;
}
