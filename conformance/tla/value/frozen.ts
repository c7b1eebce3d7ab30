/**
 * Deeply immutable values, as returned by `ValueTable.value` and cached by `memo`. `Object.freeze`
 * does not disable `add` or `set` on a Set or Map, so this file has subclasses that do.
 */
import { ValueError } from './valueError.ts';

const registryKey = Symbol.for('bisim.frozenValues');

function throwFrozen(): never {
  throw new ValueError(
    'frozen',
    'a value of the model cannot be changed',
    'copy it first: new Set(value), new Map(value), [...value] or { ...value }',
  );
}

export class FrozenSet<T> extends Set<T> {
  static of<T>(elements: Iterable<T>): FrozenSet<T> {
    const frozen = new FrozenSet<T>();
    for (const element of elements) Set.prototype.add.call(frozen, element);
    return Object.freeze(frozen);
  }
  override add(): never {
    return throwFrozen();
  }
  override delete(): never {
    return throwFrozen();
  }
  override clear(): never {
    return throwFrozen();
  }
}

export class FrozenMap<K, V> extends Map<K, V> {
  static of<K, V>(entries: Iterable<readonly [K, V]>): FrozenMap<K, V> {
    const frozen = new FrozenMap<K, V>();
    for (const [key, value] of entries) Map.prototype.set.call(frozen, key, value);
    return Object.freeze(frozen);
  }
  override set(): never {
    return throwFrozen();
  }
  override delete(): never {
    return throwFrozen();
  }
  override clear(): never {
    return throwFrozen();
  }
}

// Test libraries compare constructors, so a frozen Set or Map must report the built-in one.
Object.defineProperty(FrozenSet.prototype, 'constructor', { value: Set });
Object.defineProperty(FrozenMap.prototype, 'constructor', { value: Map });

/** Returns the set of objects known to be deeply frozen, which all copies of this module share. */
function frozenRegistry(): WeakSet<object> {
  const shared = globalThis as { [registryKey]?: WeakSet<object> };
  return (shared[registryKey] ??= new WeakSet());
}

const frozenValues = frozenRegistry();

/** Records that `value` is deeply frozen, so that its ID may be cached by object identity. */
function markFrozen<T extends object>(value: T): T {
  frozenValues.add(value);
  return value;
}

export function isMarkedFrozen(value: object): boolean {
  return frozenValues.has(value);
}

/**
 * Freezes and marks arrays and plain objects in place, and replaces Sets and Maps with frozen
 * copies.
 */
export function deepFreeze(value: unknown, depth = 0): unknown {
  if (typeof value !== 'object' || value === null || frozenValues.has(value)) return value;
  if (depth > 1000) {
    throw new ValueError('depth', 'the value is cyclic or deeper than 1000', 'remove the cycle');
  }
  if (value instanceof FrozenSet || value instanceof FrozenMap) return value;
  if (value instanceof Set) {
    return markFrozen(FrozenSet.of([...value].map((v) => deepFreeze(v, depth + 1))));
  }
  if (value instanceof Map) {
    const entries = [...value].map(([k, v]): [unknown, unknown] => [
      deepFreeze(k, depth + 1),
      deepFreeze(v, depth + 1),
    ]);
    return markFrozen(FrozenMap.of(entries));
  }
  return Array.isArray(value) || isPlain(value) ? freezeFields(value, depth) : value;
}

/**
 * Deeply freezes the fields. An object that the caller has already frozen is copied if one of its
 * fields must be replaced, such as a Set.
 */
function freezeFields(value: object, depth: number): object {
  let fields = value as Record<string, unknown>;
  for (const key of Object.keys(fields)) {
    const before = fields[key];
    const after = deepFreeze(before, depth + 1);
    if (after === before) continue;
    if (Object.isFrozen(fields)) {
      fields = (Array.isArray(fields) ? [...fields] : { ...fields }) as Record<string, unknown>;
    }
    fields[key] = after;
  }
  return markFrozen(Object.freeze(fields));
}

function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/**
 * Returns everything that can be read from an array, a plain object, a Set or a Map: its keys and
 * its values. Returns undefined for anything else, and for an object with a getter, because their
 * state may be out of reach.
 */
export function partsOfPlainData(value: unknown): unknown[] | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  if (value instanceof Set) return value.constructor === Set ? [...value] : undefined;
  if (value instanceof Map) return value.constructor === Map ? [...value].flat() : undefined;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== null && prototype !== Object.prototype && prototype !== Array.prototype)
    return undefined;
  const keys = Reflect.ownKeys(value);
  // An array's keys are normally just its indexes and `length`.
  if (Array.isArray(value) && keys.length === value.length + 1) return [...(value as unknown[])];
  const parts: unknown[] = [];
  for (const key of keys) {
    const property = Object.getOwnPropertyDescriptor(value, key)!;
    if (!('value' in property)) return undefined;
    parts.push(key, property.value);
  }
  return parts;
}
