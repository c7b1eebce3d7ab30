/**
 * Decodes the plain JSON of an adapter, in which sets look like sequences and model values look
 * like strings. The ambiguity is resolved by the kinds of value that the model has at each
 * position. The state expected after a step is never consulted, so decoding cannot make a wrong
 * state look right.
 */
import { BadValueError, decodeValue } from '../../project/recording/decodeValue.ts';
import { entriesOf, isModelValue, modelValue, type TlaValue } from '../../tla/value/value.ts';
import { replacementFor } from '../../tla/value/valueError.ts';

const depthMax = 200;
/** A tuple may hold a different kind at each index. Indices above this limit share one shape. */
const tupleIndexMax = 8;
const noModelValues = { modelValues: new Set<string>() };

/** The kinds of value that occur at one position of the model's states. */
export class StateShape {
  readonly #seen = new WeakSet<object>();
  readonly #strings = new Set<string>();
  /** The shape of the elements of sets. */
  #element: StateShape | undefined;
  /** The shape of the keys of records, functions and sequences. */
  #key: StateShape | undefined;
  /** The combined shape of the values under all keys. `valueAt` has the shape for each key. */
  #anyValue: StateShape | undefined;
  readonly #valueAt = new Map<string, StateShape>();
  #hasSequences = false;
  #hasEmptyFunction = false;
  // oxlint-disable-next-line no-unused-private-class-members -- other instances read it
  #hasIntegers = false;
  readonly #modelValues: Set<string>;

  /**
   * Both arguments are shared by all positions.
   * @param modelValues The names of all model values.
   * @param variablesWithRepeats The variables in which an array that repeats an element became a set.
   */
  constructor(
    modelValues = new Set<string>(),
    readonly variablesWithRepeats = new Set<string>(),
  ) {
    this.#modelValues = modelValues;
  }

  #newShape(): StateShape {
    return new StateShape(this.#modelValues, this.variablesWithRepeats);
  }

  /** Records that the model has this value here. Values must come from a ValueTable. */
  add(value: TlaValue): void {
    if (typeof value === 'string') this.#strings.add(value);
    if (typeof value === 'number') this.#hasIntegers = true;
    if (typeof value !== 'object' || this.#seen.has(value)) return;
    this.#seen.add(value);
    if (isModelValue(value)) {
      this.#modelValues.add(value.name);
    } else if (value instanceof Set) {
      this.#element ??= this.#newShape();
      for (const each of value as ReadonlySet<TlaValue>) this.#element.add(each);
    } else if (Array.isArray(value)) {
      this.#hasSequences ||= value.length > 0;
      this.#hasEmptyFunction ||= value.length === 0;
    }
    for (const [key, each] of entriesOf(value) ?? []) this.addEntry(key, each);
  }

  /** Records that the model's record or function here maps `key` to `value`. */
  addEntry(key: TlaValue, value: TlaValue): void {
    (this.#key ??= this.#newShape()).add(key);
    (this.#anyValue ??= this.#newShape()).add(value);
    const name = nameOf(key);
    if (name === undefined) return;
    if (!this.#valueAt.has(name)) this.#valueAt.set(name, this.#newShape());
    this.#valueAt.get(name)!.add(value);
  }

  /** Throws a `BadValueError` that names the position, which starts with `at`. */
  decode(json: unknown, at: string, depth = 0): TlaValue {
    if (depth > depthMax) throw new BadValueError(`${at.slice(0, 200)} is nested too deeply`);
    if (typeof json === 'string' && this.#modelValues.has(json) && !this.#strings.has(json))
      return modelValue(json);
    if (typeof json === 'number' && !Number.isInteger(json))
      throw new BadValueError(`${at} is ${json}, which is not an integer; ${replacementFor(json)}`);
    if (typeof json !== 'object') return decodeValue(json, at, noModelValues);
    if (json === null) return this.#decodeNull(at);
    if (Array.isArray(json)) return this.#decodeArray(json, at, depth + 1);
    return this.#decodeObject(json as Record<string, unknown>, at, depth + 1);
  }

  /** The shape of the value under `key`. */
  shapeAt(key: TlaValue): StateShape {
    const name = nameOf(key);
    const shapeForKey = name === undefined ? undefined : this.#valueAt.get(name);
    return shapeForKey ?? this.#orEmptyShape(this.#anyValue);
  }

  #orEmptyShape(shape: StateShape | undefined): StateShape {
    return shape ?? this.#newShape();
  }

  /** Go encodes an empty slice or map as null. */
  #decodeNull(at: string): TlaValue {
    if (this.#element !== undefined || this.#hasEmptyFunction) return this.#decodeArray([], at, 0);
    throw new BadValueError(
      `${at} is null, but the model has no empty collection there; ${replacementFor(null)}`,
    );
  }

  #decodeArray(items: readonly unknown[], at: string, depth: number): TlaValue {
    const isSequence = items.length === 0 ? this.#hasEmptyFunction : this.#hasSequences;
    if (this.#element !== undefined && !isSequence) {
      const set = this.#decodeSet(items, at, depth);
      const distinctCount = new Set(items.map((each) => JSON.stringify(each))).size;
      if (distinctCount < items.length) this.variablesWithRepeats.add(at.split(/[.[]/, 1)[0]!);
      return set;
    }
    const hasIntegerKeys = this.#key !== undefined && this.#key.#hasIntegers;
    const firstIndex = !isSequence && hasIntegerKeys && this.#valueAt.has('0') ? 0 : 1;
    const values = items.map((each, i) =>
      this.shapeAt(firstIndex + i).decode(each, `${at}[${i}]`, depth),
    );
    return firstIndex === 0 ? new Map(values.entries()) : values;
  }

  #decodeSet(items: readonly unknown[], at: string, depth: number): TlaValue {
    const element = this.#orEmptyShape(this.#element);
    return new Set(items.map((each, i) => element.decode(each, `${at}[${i}]`, depth)));
  }

  #decodeObject(json: Record<string, unknown>, at: string, depth: number): TlaValue {
    const names = Object.keys(json);
    const [tag = ''] = names;
    if (names.length === 1 && tag.startsWith('#')) return this.#decodeTagged(json, tag, at, depth);
    const keyShape = this.#orEmptyShape(this.#key);
    const entries = names.map((name): [TlaValue, TlaValue] => {
      const isInteger = keyShape.#hasIntegers && /^(0|-?[1-9]\d*)$/.test(name);
      const key = keyShape.decode(isInteger ? Number(name) : name, `a key of ${at}`, depth);
      return [key, this.shapeAt(key).decode(json[name], `${at}.${name}`, depth)];
    });
    const isRecord = entries.every(([key]) => typeof key === 'string');
    return isRecord ? (Object.fromEntries(entries) as TlaValue) : new Map(entries);
  }

  /**
   * Decodes the tagged forms of recordings, such as `#set`, for positions where the model has
   * several kinds.
   */
  #decodeTagged(json: Record<string, unknown>, tag: string, at: string, depth: number): TlaValue {
    const items = json[tag] ?? [];
    if (Array.isArray(items)) {
      if (tag === '#set') return this.#decodeSet(items, at, depth);
      if (tag === '#tup')
        return items.map((each, i) => this.shapeAt(i + 1).decode(each, `${at}[${i}]`, depth));
      if (tag === '#map' && items.every((pair) => Array.isArray(pair) && pair.length === 2)) {
        const entries = (items as [unknown, unknown][]).map(([keyJson, value]) => {
          const key = this.#orEmptyShape(this.#key).decode(keyJson, `a key of ${at}`, depth);
          return [key, this.shapeAt(key).decode(value, `a value of ${at}`, depth)] as const;
        });
        return new Map(entries);
      }
    }
    return decodeValue(json, at, noModelValues);
  }
}

function nameOf(key: TlaValue): string | undefined {
  if (typeof key === 'number') return key <= tupleIndexMax ? String(key) : undefined;
  return typeof key === 'string' ? key : undefined;
}
