/**
 * Marks the functions of a built-in model with their origin, so that a copy such as
 * `{ ...kv, partition }` shows which parts are still the built-in ones.
 */
import type { Model, Registers } from '../model.ts';

export interface Origin {
  /** The model as it was defined. Users never get this object, so they cannot have changed it. */
  readonly model: Model;
  readonly registers: Omit<Registers, 'init'> | undefined;
}

/**
 * The command runs from a bundle, while a user's model file may import the unbundled modules, so all
 * copies of the package share this key. Raise its number if a built-in model changes its meaning.
 */
const originKey = Symbol.for('bisim.modelOrigin.1');

const markedFields = ['step', 'pure', 'resultUse'] as const;

export function builtIn<S>(definition: Model<S>, registers?: Origin['registers']): Model<S> {
  const model = { ...definition };
  const origin: Origin = { model, registers };
  for (const field of markedFields) {
    // Several models may share a function, so each marks a copy of it.
    const copy = definition[field]?.bind(undefined);
    if (copy === undefined) continue;
    Object.assign(model, { [field]: Object.defineProperty(copy, originKey, { value: origin }) });
  }
  return { ...model, operations: [...model.operations] };
}

/**
 * The built-in model whose conventions for files apply, such as a lock's 0 for false. A copy with
 * another `step` usually wraps the original, so it keeps them for as long as it keeps the name.
 */
export function conventionsOf(model: Model): Origin | undefined {
  const origins = markedFields.map((field) => originOf(model, field));
  return originOf(model, 'step') ?? origins.find((origin) => origin?.model.name === model.name);
}

/** The built-in model from which this field was taken, if any. */
export function originOf(model: Model, field: (typeof markedFields)[number]): Origin | undefined {
  const origin = (model[field] as { readonly [originKey]?: Origin } | undefined)?.[originKey];
  // A proxy of a function shows its mark too.
  return origin?.model[field] === model[field] ? origin : undefined;
}
