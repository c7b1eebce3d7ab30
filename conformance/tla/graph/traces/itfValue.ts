/**
 * Converts TLA+ values to and from the JSON of the Informal Trace Format (Apalache's ADR-015):
 * lists, records, `#tup`, `#set`, `#map`, `#bigint` and `#unserializable`.
 *
 * ITF has no model values. They are written as strings that the file lists in its metadata, or as
 * `{"#unserializable": "a1"}` if the trace also contains the string "a1".
 *
 * Invariants:
 * - Every written value reads back as an equal value.
 * - Equal values have the same text.
 */
import { pairsOf, sortedParts } from '../../value/format.ts';
import { digitsMax } from '../../value/parser.ts';
import type { ValueTable } from '../../value/table.ts';
import { identifier, modelValue, type ModelValue } from '../../value/value.ts';
import { ValueError } from '../../value/valueError.ts';
import {
  BOOLEAN,
  depthMax,
  FUNCTION,
  INTEGER,
  MODEL,
  RECORD,
  SEQUENCE,
  STRING,
  type ValueStore,
} from '../../value/valueStore.ts';
import type { Json } from '../../../base/text/exactJson.ts';

/** Thrown when part of a JSON value is not a TLA+ value. `at` is the path to that part. */
export class ItfValueError extends Error {
  override readonly name = 'ItfValueError';
  readonly at: string;

  constructor(at: string, message: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause });
    this.at = at;
  }
}

/** ITF requires `#bigint` for every integer. NDJSON traces use JSON numbers where those are exact. */
export type IntegerForm = 'bigint' | 'number';

/**
 * The name of the model value that Apalache would write as this string. It appends the type to an
 * uninterpreted constant, as in `a1_OF_ACCEPTOR`, and writes `a1` of a cfg as `ModelValue_a1`.
 */
function apalacheNameIn(text: string): string | undefined {
  const match = /^(?:ModelValue_(\w+)|(\w+)_OF_\w+)$/.exec(text);
  return match?.[1] ?? match?.[2];
}

/** Apalache and Quint write these sets by name, which would otherwise parse as a model value. */
const infiniteSets = ['Int', 'Nat', 'STRING'];

/** Formats values from one `ValueTable` as ITF. */
export class ItfValueWriter {
  /** The model values that are written as strings. */
  readonly modelValues: readonly string[];
  readonly #store: ValueStore;
  readonly #integerForm: IntegerForm;
  readonly #texts = new Map<number, string>();
  readonly #modelValuesAsStrings: ReadonlySet<string>;

  /** `ids` must include every value that will be written. */
  constructor(values: ValueTable, ids: Iterable<number>, integerForm: IntegerForm) {
    this.#integerForm = integerForm;
    this.#store = values.store;
    const { strings, models } = collectNames(this.#store, ids);
    const taken = new Set([...strings].flatMap((text) => [text, apalacheNameIn(text)]));
    this.modelValues = [...models].filter((name) => !taken.has(name)).sort();
    this.#modelValuesAsStrings = new Set(this.modelValues);
  }

  text(id: number): string {
    let text = this.#texts.get(id);
    if (text === undefined) {
      text = this.#write(id);
      this.#texts.set(id, text);
    }
    return text;
  }

  #write(id: number): string {
    const store = this.#store;
    const kind = store.kinds[id];
    const jsValue = store.forms[id];
    if (kind === BOOLEAN) return id === store.trueId ? 'true' : 'false';
    if (kind === INTEGER) return this.#formatInteger(jsValue as number | bigint);
    if (kind === STRING) return JSON.stringify(jsValue);
    if (kind === MODEL) {
      const { name } = jsValue as ModelValue;
      return this.#modelValuesAsStrings.has(name)
        ? JSON.stringify(name)
        : `{"#unserializable":"${name}"}`;
    }
    const texts = sortedParts(store, id).map((part) => this.text(part));
    if (kind === SEQUENCE) return `[${texts.join(',')}]`;
    if (kind === FUNCTION) return formatMap(pairsOf(texts));
    if (kind !== RECORD) return `{"#set":[${texts.join(',')}]}`;
    const names = store.namesOf(id);
    const fields = names.map((name, i): [string, string] => [JSON.stringify(name), texts[i]!]);
    // TLC treats a record and a function on strings as the same value, but ITF distinguishes them.
    // A value with a key that is not an identifier (`n-1`, `#set`) is written as a function.
    return names.every((name) => identifier.test(name))
      ? `{${fields.map(([name, text]) => `${name}:${text}`).join(',')}}`
      : formatMap(fields);
  }

  #formatInteger(value: number | bigint): string {
    const isJsonNumber = this.#integerForm === 'number' && typeof value === 'number';
    return isJsonNumber ? String(value) : `{"#bigint":"${value}"}`;
  }
}

const formatMap = (pairs: readonly [string, string][]): string =>
  `{"#map":[${pairs.map(([key, value]) => `[${key},${value}]`).join(',')}]}`;

/** Collects all strings and model values that occur in the given values. */
function collectNames(
  store: ValueStore,
  ids: Iterable<number>,
): { strings: ReadonlySet<string>; models: ReadonlySet<string> } {
  const strings = new Set<string>();
  const models = new Set<string>();
  const seen = new Set<number>();
  const stack = [...ids];
  for (let id = stack.pop(); id !== undefined; id = stack.pop()) {
    if (seen.has(id)) continue;
    seen.add(id);
    const kind = store.kinds[id]!;
    if (kind === STRING) strings.add(store.forms[id] as string);
    else if (kind === MODEL) models.add((store.forms[id] as ModelValue).name);
    else if (kind >= SEQUENCE) for (const part of store.partsOf(id)) stack.push(part);
  }
  return { strings, models };
}

/** Parses ITF values, including those that other tools wrote, into one `ValueTable`. */
export class ItfValueReader {
  readonly #values: ValueTable;
  readonly #store: ValueStore;
  readonly #modelValues: ReadonlySet<string>;
  readonly #hasQuintUnit: boolean;
  /** The path from the root of the value to the current position, for error messages. */
  readonly #path: (string | number)[] = [];

  /** `modelValues` are the strings to read as model values. */
  constructor(values: ValueTable, modelValues: ReadonlySet<string>, hasQuintUnit = false) {
    this.#values = values;
    this.#store = values.store;
    this.#modelValues = modelValues;
    this.#hasQuintUnit = hasQuintUnit;
  }

  /**
   * Interns a JSON value and returns its ID. Throws `ItfValueError` if it is not a valid TLA+
   * value.
   */
  id(json: Json | undefined): number {
    this.#path.length = 0;
    try {
      return this.#parseValue(json, 0);
    } catch (error) {
      this.#store.stackTop = 0;
      if (!(error instanceof ValueError)) throw error;
      throw new ItfValueError(this.#formatPath(), error.message, error);
    }
  }

  #formatPath(): string {
    const steps = this.#path.map((step) => `[${JSON.stringify(step)}]`);
    return (steps.length <= 12 ? steps : [...steps.slice(0, 11), '…']).join('');
  }

  #fail(message: string): never {
    throw new ItfValueError(this.#formatPath(), message);
  }

  #parseValue(json: Json | undefined, depth: number): number {
    if (depth > depthMax) this.#fail(`the value is nested deeper than ${depthMax}`);
    if (typeof json === 'boolean') return json ? this.#store.trueId : this.#store.falseId;
    if (typeof json === 'string') return this.#parseString(json);
    if (typeof json === 'number') {
      return Number.isSafeInteger(json)
        ? this.#store.integer(json + 0)
        : this.#fail(`${json} is not an integer`);
    }
    if (json === null || json === undefined) return this.#fail('null is not a TLA+ value');
    if (Array.isArray(json)) return this.#parseSequence(json, depth);
    const names = Object.keys(json);
    const [onlyKey = ''] = names;
    if (names.length !== 1 || !onlyKey.startsWith('#'))
      return this.#parseRecord(json, names, depth);
    this.#path.push(onlyKey);
    const id = this.#parseTagged(onlyKey, json[onlyKey], depth);
    this.#path.pop();
    return id;
  }

  #parseString(text: string): number {
    if (this.#modelValues.has(text)) return this.#store.model(modelValue(text));
    const name = apalacheNameIn(text);
    return name !== undefined && this.#modelValues.has(name)
      ? this.#store.model(modelValue(name))
      : this.#store.string(text);
  }

  #parseTagged(name: string, content: Json | undefined, depth: number): number {
    if (name === '#bigint') return this.#parseInteger(content);
    if (name === '#unserializable') return this.#parseUnserializable(content);
    if (name !== '#tup' && name !== '#set' && name !== '#map') {
      this.#fail(`ITF has no tag ${JSON.stringify(name)}`);
    }
    if (!Array.isArray(content)) this.#fail('expected a list');
    if (name === '#tup' && content.length === 0 && this.#hasQuintUnit)
      return this.#parseValue({ tag: 'UNIT' }, depth);
    if (name === '#tup') return this.#parseSequence(content, depth);
    if (name === '#map') return this.#parseMap(content, depth);
    const base = this.#store.stackTop;
    this.#pushElements(content, depth);
    return this.#store.finishSet(base);
  }

  #parseSequence(json: readonly Json[], depth: number): number {
    const base = this.#store.stackTop;
    this.#pushElements(json, depth);
    return this.#store.finishSequence(base);
  }

  #pushElements(json: readonly Json[], depth: number): void {
    for (let i = 0; i < json.length; i++) {
      this.#path.push(i);
      this.#store.push(this.#parseValue(json[i], depth + 1));
      this.#path.pop();
    }
  }

  #parseMap(pairs: readonly Json[], depth: number): number {
    const base = this.#store.stackTop;
    for (let i = 0; i < pairs.length; i++) {
      const pair = pairs[i];
      this.#path.push(i);
      if (!Array.isArray(pair) || pair.length !== 2) this.#fail('expected [argument, result]');
      this.#pushElements(pair, depth);
      this.#path.pop();
    }
    return this.#store.finishFunction(base);
  }

  #parseRecord(
    json: { readonly [name: string]: Json },
    names: readonly string[],
    depth: number,
  ): number {
    const base = this.#store.stackTop;
    let shapeNode = this.#store.shapes.root;
    for (const name of names) {
      if (name.startsWith('#'))
        this.#fail(`the ITF tag ${JSON.stringify(name)} cannot be a field of a record`);
      shapeNode = shapeNode.step(name);
      this.#path.push(name);
      this.#store.push(this.#parseValue(json[name], depth + 1));
      this.#path.pop();
    }
    return this.#store.finishRecord(base, shapeNode.shape ?? this.#store.shapes.shapeOf(shapeNode));
  }

  #parseInteger(content: Json | undefined): number {
    const text = typeof content === 'number' ? String(content) : content;
    if (typeof text !== 'string' || !/^-?\d+$/.test(text)) return this.#fail('expected digits');
    if (text.length > digitsMax) return this.#fail(`an integer has more than ${digitsMax} digits`);
    const number = Number(text);
    return this.#store.integer(Number.isSafeInteger(number) ? number + 0 : BigInt(text));
  }

  /** Parses the text of an `#unserializable`, which is a model value or a TLA+ literal. */
  #parseUnserializable(content: Json | undefined): number {
    if (typeof content !== 'string') return this.#fail('expected text');
    if (infiniteSets.includes(content) && !this.#modelValues.has(content))
      return this.#fail(`the infinite set ${content} cannot be part of a state`);
    const { stackTop } = this.#store;
    try {
      return this.#values.parse(content);
    } finally {
      this.#store.stackTop = stackTop;
    }
  }
}
