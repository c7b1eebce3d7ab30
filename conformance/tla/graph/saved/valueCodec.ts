/**
 * Encodes and decodes the TLA+ values of a saved graph. A value is written in full at its first
 * use, together with any of its parts that are new. Later uses are back-references by order of
 * first use, so the writer and the reader agree on them although their value tables differ.
 */
import { Int32List } from '../../../base/collections/int32List.ts';
import type { ValueTable } from '../../value/table.ts';
import { modelValue, type ModelValue } from '../../value/value.ts';
import {
  BOOLEAN,
  depthMax,
  FUNCTION,
  INTEGER,
  MODEL,
  RECORD,
  SEQUENCE,
  SET,
  STRING,
} from '../../value/valueStore.ts';
import { corruptGraphError, type ByteStreamWriter, type ByteStreamReader } from './byteColumn.ts';

/** The tag of an integer outside the safe range. The other tags are the kinds of `ValueStore`. */
const bigIntKind = 8;

export class ValueWriter {
  readonly #values: ValueTable;
  readonly #stream: ByteStreamWriter;
  readonly #backReferences = new Map<number, number>();

  constructor(values: ValueTable, stream: ByteStreamWriter) {
    this.#values = values;
    this.#stream = stream;
  }

  /**
   * Writes 0 and the value itself on its first use, and afterwards its back-reference number plus
   * 1.
   */
  put(id: number): void {
    const backReference = this.#backReferences.get(id);
    if (backReference !== undefined) {
      this.#stream.put(backReference + 1);
      return;
    }
    this.#stream.put(0);
    const { store } = this.#values;
    const kind = store.kinds[id]!;
    const jsValue = store.forms[id];
    if (kind === INTEGER && typeof jsValue === 'bigint') {
      this.#stream.put(bigIntKind);
      this.#stream.putText(String(jsValue));
    } else {
      this.#stream.put(kind);
      if (kind === BOOLEAN) this.#stream.put(id === store.trueId ? 1 : 0);
      else if (kind === INTEGER) this.#putInteger(jsValue as number);
      else if (kind === STRING) this.#stream.putText(jsValue as string);
      else if (kind === MODEL) this.#stream.putText((jsValue as ModelValue).name);
      else this.#putParts(id, kind);
    }
    this.#backReferences.set(id, this.#backReferences.size);
  }

  /**
   * Writes the sign and the magnitude separately, because zigzag encoding would double the largest
   * safe integers beyond the safe range.
   */
  #putInteger(value: number): void {
    this.#stream.put(value < 0 ? 1 : 0);
    this.#stream.put(Math.abs(value));
  }

  #putParts(id: number, kind: number): void {
    const { store } = this.#values;
    const count = store.counts.items[id]!;
    const start = store.starts.items[id]!;
    this.#stream.put(count);
    if (kind === RECORD) {
      // For a record, `extras` holds the ID of its shape, which lists the field names.
      for (const name of store.shapes.shapes[store.extras.items[id]!]!.names) {
        this.put(store.string(name));
      }
    }
    for (let i = 0; i < count; i++) this.put(store.parts.items[start + i]!);
  }
}

export class ValueReader {
  readonly #values: ValueTable;
  readonly #stream: ByteStreamReader;
  readonly #ids = new Int32List();

  constructor(values: ValueTable, stream: ByteStreamReader) {
    this.#values = values;
    this.#stream = stream;
  }

  get(depth = 0): number {
    const reference = this.#stream.getBelow(this.#ids.length + 1);
    if (reference > 0) return this.#ids.items[reference - 1]!;
    if (depth > depthMax) throw corruptGraphError('a value is nested too deep');
    const id = this.#readDefinition(depth);
    this.#ids.push(id);
    return id;
  }

  #readDefinition(depth: number): number {
    const { store } = this.#values;
    const kind = this.#stream.get();
    if (kind === BOOLEAN) return this.#stream.get() === 1 ? store.trueId : store.falseId;
    if (kind === INTEGER) {
      const isNegative = this.#stream.get() === 1;
      const magnitude = this.#stream.get();
      return store.integer(isNegative ? 0 - magnitude : magnitude);
    }
    if (kind === bigIntKind) return this.#values.intern(BigInt(this.#stream.getText()));
    if (kind === STRING) return store.string(this.#stream.getText());
    if (kind === MODEL) return store.model(modelValue(this.#stream.getText()));
    return this.#readComposite(kind, depth);
  }

  #readComposite(kind: number, depth: number): number {
    const { store } = this.#values;
    const count = this.#stream.get();
    let shape = store.shapes.root;
    if (kind === RECORD) {
      for (let i = 0; i < count; i++) {
        const name = store.forms[this.get(depth + 1)];
        if (typeof name !== 'string') throw corruptGraphError('a field name is not a string');
        shape = shape.step(name);
      }
    }
    const base = store.stackTop;
    for (let i = 0; i < count; i++) store.push(this.get(depth + 1));
    if (kind === SEQUENCE) return store.finishSequence(base);
    if (kind === SET) return store.finishSet(base);
    if (kind === RECORD) return store.finishRecord(base, store.shapes.shapeOf(shape));
    if (kind === FUNCTION) return store.finishFunction(base);
    throw corruptGraphError(`a value is of the unknown kind ${kind}`);
  }
}
