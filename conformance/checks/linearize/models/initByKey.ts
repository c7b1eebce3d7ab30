/**
 * An initial state that differs from key to key, as in a store that did not start empty. It has a
 * class of its own, because any plain value, even an object, is the initial value of every key.
 */
import { isObject } from '../../../base/collections/isObject.ts';
import { shareClass } from '../../../base/errors/sharedClass.ts';

/** The result of {@link initByKey}. */
export class InitByKey {
  /** A number is listed under its digits, and a structured key under its JSON. */
  readonly values: ReadonlyMap<string, unknown>;
  /** The initial value of every key that is not listed. */
  readonly others: unknown;

  constructor(values: ReadonlyMap<string, unknown>, others: unknown) {
    this.values = values;
    this.others = others;
  }
}
shareClass(InitByKey, 'InitByKey');

/**
 * Gives keys their own initial values. Pass the result wherever an `init` is expected. The other
 * keys start as `others`. Without it, they start as null, or in `linearizeFiles` as the model says.
 */
export function initByKey(values: Readonly<Record<string, unknown>>, others?: unknown): InitByKey {
  return new InitByKey(new Map(Object.entries(values)), others);
}

export function initialValue(init: unknown, key: unknown): unknown {
  if (!(init instanceof InitByKey)) return init;
  const text = keyText(key);
  return (init.values.has(text) ? init.values.get(text) : init.others) ?? null;
}

/** The initial value of the keys that have none of their own. A deleted key may read as that. */
export function commonInitialValue(init: unknown): unknown {
  return (init instanceof InitByKey ? init.others : init) ?? null;
}

/** The name under which `InitByKey` lists a key. */
export function keyText(key: unknown): string {
  if (typeof key !== 'object') return String(key);
  const digits = isObject(key) ? key['#bigint'] : undefined;
  return typeof digits === 'string' ? digits : JSON.stringify(key);
}
