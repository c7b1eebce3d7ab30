/**
 * State columns, from which the saved graph format predicts steps. A column is a variable, or one
 * field of a variable that is a record or a function. A context is the values of a chosen set of
 * columns. The encoder and the decoder compute the same hash for a context although their value
 * tables differ, because values are renumbered here in order of first appearance.
 */
import { Int32List } from '../../../base/collections/int32List.ts';
import type { ValueTable } from '../../value/table.ts';
import { FUNCTION, RECORD, SEQUENCE } from '../../value/valueStore.ts';

export interface StateColumn {
  readonly variable: number;
  /** The value ID of the field name or function argument, or -1 for the whole variable. */
  readonly key: number;
}

/**
 * Looks up `key` in the record, function or sequence `id`. Returns the value ID of the result, or
 * -1 if there is none. In the value store, `parts` holds the members of composite values, `forms`
 * the JavaScript form of each value, and `extras` the shape (field names) of each record.
 */
export function lookUpField(values: ValueTable, id: number, key: number): number {
  const { store } = values;
  const kind = store.kinds[id];
  const start = store.starts.items[id]!;
  const count = store.counts.items[id]!;
  let position = -1;
  if (kind === RECORD) {
    const { names } = store.shapes.shapes[store.extras.items[id]!]!;
    position = names.indexOf(store.forms[key] as string);
  } else if (kind === SEQUENCE && store.kinds[key]! < SEQUENCE) {
    // Only scalar keys are used as indexes. The JavaScript form of a composite key is built lazily,
    // so the writer and the reader could disagree on it.
    position = Number(store.forms[key]) - 1;
  } else if (kind === FUNCTION) {
    for (let i = 0; i < count; i += 2) if (store.parts.items[start + i] === key) position = i + 1;
  }
  return position >= 0 && position < count ? store.parts.items[start + position]! : -1;
}

/** Extracts the values of a list of columns from one state at a time. */
export class StateColumns {
  /** One number per column of the most recently loaded state. Equal values have equal numbers. */
  readonly current: Int32Array;
  readonly #values: ValueTable;
  readonly #columns: readonly StateColumn[];
  readonly #numberById = new Int32List();
  readonly #fieldNumberCache: Map<number, number>[];
  #count = 0;

  constructor(values: ValueTable, columns: readonly StateColumn[]) {
    this.#values = values;
    this.#columns = columns;
    this.current = new Int32Array(columns.length);
    this.#fieldNumberCache = columns.map(() => new Map<number, number>());
  }

  load(states: Int32Array, start: number): void {
    for (let c = 0; c < this.#columns.length; c++) {
      const { variable, key } = this.#columns[c]!;
      const id = states[start + variable]!;
      this.current[c] = key < 0 ? this.#valueNumber(id) : this.#fieldNumber(c, id, key);
    }
  }

  #fieldNumber(c: number, id: number, key: number): number {
    let number = this.#fieldNumberCache[c]!.get(id);
    if (number === undefined) {
      const fieldValue = lookUpField(this.#values, id, key);
      number = fieldValue < 0 ? 0 : this.#valueNumber(fieldValue);
      this.#fieldNumberCache[c]!.set(id, number);
    }
    return number;
  }

  #valueNumber(id: number): number {
    const numberById = this.#numberById;
    if (id >= numberById.length) {
      numberById.reserve(id + 1 - numberById.length);
      numberById.items.fill(0, numberById.length, id + 1);
      numberById.length = id + 1;
    }
    if (numberById.items[id] === 0) numberById.items[id] = ++this.#count;
    return numberById.items[id]!;
  }

  /** Hashes the chosen columns of the most recently loaded state. */
  hash(chosenColumns: readonly number[], seed: number): number {
    let hash = Math.imul(seed + 1, 0x9e3779b1);
    for (let i = 0; i < chosenColumns.length; i++) {
      hash = Math.imul(hash ^ this.current[chosenColumns[i]!]!, 0x85ebca6b);
      hash ^= hash >>> 15;
    }
    return hash;
  }
}

/**
 * A direct-mapped cache of the last outcome (an edge count or a step number) in each context.
 * Contexts that share a slot evict each other, and the stored hash tells them apart.
 */
export class OutcomeCache {
  readonly #hashes: Int32Array;
  readonly #values: Int32Array;
  readonly #mask: number;

  constructor(bits: number) {
    this.#hashes = new Int32Array(2 ** bits);
    this.#values = new Int32Array(2 ** bits).fill(-1);
    this.#mask = 2 ** bits - 1;
  }

  /** Returns the last outcome, or -1 if the context is not in the cache. */
  get(hash: number): number {
    const slot = hash & this.#mask;
    return this.#hashes[slot] === hash ? this.#values[slot]! : -1;
  }

  set(hash: number, value: number): void {
    const slot = hash & this.#mask;
    this.#hashes[slot] = hash;
    this.#values[slot] = value;
  }
}
