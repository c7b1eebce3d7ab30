/**
 * Structural diffs between TLA+ values, such as "add an element to a set", "append to a sequence"
 * or "change one field of a record". The steps of a protocol change little, so a few distinct diffs
 * cover very many pairs of values.
 */
import { Int32List } from '../../../base/collections/int32List.ts';
import type { ValueTable } from '../../value/table.ts';
import { depthMax, FUNCTION, RECORD, SEQUENCE, SET } from '../../value/valueStore.ts';
import { corruptGraphError, type ByteStreamWriter, type ByteStreamReader } from './byteColumn.ts';
import type { ValueReader, ValueWriter } from './valueCodec.ts';

/**
 * The kinds of change, and their operands:
 * - REPLACE: the new value.
 * - ELEMENTS: the elements added to a set, then -1, then the elements removed.
 * - APPEND: the value appended to a sequence.
 * - PARTS: (position, change) pairs for a sequence or record.
 * - KEYS: (key, change) pairs for a function.
 */
const REPLACE = 0;
const ELEMENTS = 1;
const APPEND = 2;
const PARTS = 3;
const KEYS = 4;

export class ValueChanges {
  readonly #values: ValueTable;
  readonly #kinds: number[] = [];
  readonly #operands: (readonly number[])[] = [];
  readonly #idsByKey = new Map<string, number>();
  readonly #diffCache = new Map<number, number>();
  readonly #applyCache = new Map<number, number>();

  constructor(values: ValueTable) {
    this.#values = values;
  }

  /** Returns the ID of the change that turns the value `from` into the value `to`. */
  diff(from: number, to: number): number {
    const key = from * 2 ** 26 + to;
    let change = this.#diffCache.get(key);
    if (change === undefined) {
      change = this.#computeDiff(from, to);
      this.#diffCache.set(key, change);
    }
    return change;
  }

  /** Applies `change` to the value `from`, and returns the ID of the result. */
  apply(from: number, change: number): number {
    const key = from * 2 ** 26 + change;
    let to = this.#applyCache.get(key);
    if (to === undefined) {
      to = this.#computeApply(from, change);
      this.#applyCache.set(key, to);
    }
    return to;
  }

  #intern(kind: number, operands: readonly number[]): number {
    const key = `${kind}:${operands.join()}`;
    let changeId = this.#idsByKey.get(key);
    if (changeId === undefined) {
      changeId = this.#kinds.length;
      this.#kinds.push(kind);
      this.#operands.push(operands);
      this.#idsByKey.set(key, changeId);
    }
    return changeId;
  }

  /**
   * Returns the value IDs of a composite value's members. A function's keys and values alternate.
   */
  #partsOf(id: number): Int32Array {
    const { starts, counts, parts } = this.#values.store;
    const start = starts.items[id]!;
    return parts.items.subarray(start, start + counts.items[id]!);
  }

  #computeDiff(from: number, to: number): number {
    const { store } = this.#values;
    const kind = store.kinds[from]!;
    const replaceOperands = [to];
    if (kind < SEQUENCE || kind !== store.kinds[to]) return this.#intern(REPLACE, replaceOperands);
    const before = this.#partsOf(from);
    const after = this.#partsOf(to);
    if (kind === SET) return this.#diffSets(before, after, replaceOperands);
    if (kind === SEQUENCE && after.length === before.length + 1 && startsWith(after, before)) {
      return this.#intern(APPEND, [after[before.length]!]);
    }
    if (before.length !== after.length || before.length === 0)
      return this.#intern(REPLACE, replaceOperands);
    // Records with different `extras` have different field names.
    if (kind === RECORD && store.extras.items[from] !== store.extras.items[to]) {
      return this.#intern(REPLACE, replaceOperands);
    }
    return kind === FUNCTION
      ? this.#diffByKey(before, after, replaceOperands)
      : this.#diffByPosition(before, after, replaceOperands);
  }

  #diffByPosition(
    before: Int32Array,
    after: Int32Array,
    replaceOperands: readonly number[],
  ): number {
    const operands: number[] = [];
    for (let i = 0; i < before.length; i++) {
      if (before[i] === after[i]) continue;
      operands.push(i, this.diff(before[i]!, after[i]!));
    }
    if (operands.length === 2 * before.length && before.length > 1)
      return this.#intern(REPLACE, replaceOperands);
    return this.#intern(PARTS, operands);
  }

  #diffByKey(before: Int32Array, after: Int32Array, replaceOperands: readonly number[]): number {
    const operands: number[] = [];
    for (let i = 0; i < before.length; i += 2) {
      if (before[i] !== after[i]) return this.#intern(REPLACE, replaceOperands);
      if (before[i + 1] === after[i + 1]) continue;
      operands.push(before[i]!, this.diff(before[i + 1]!, after[i + 1]!));
    }
    if (operands.length === before.length && before.length > 2)
      return this.#intern(REPLACE, replaceOperands);
    return this.#intern(KEYS, operands);
  }

  /** Diffs two sets. Both must be sorted by value ID. */
  #diffSets(before: Int32Array, after: Int32Array, replaceOperands: readonly number[]): number {
    const added: number[] = [];
    const removed: number[] = [];
    let i = 0;
    let j = 0;
    while (i < before.length || j < after.length) {
      if (i < before.length && before[i] === after[j]) {
        i++;
        j++;
      } else if (j >= after.length || (i < before.length && before[i]! < after[j]!)) {
        removed.push(before[i++]!);
      } else added.push(after[j++]!);
    }
    if (added.length + removed.length > after.length + 1)
      return this.#intern(REPLACE, replaceOperands);
    return this.#intern(ELEMENTS, [...added, -1, ...removed]);
  }

  #computeApply(from: number, change: number): number {
    const { store } = this.#values;
    const kind = this.#kinds[change]!;
    const operands = this.#operands[change]!;
    if (kind === REPLACE) return operands[0]!;
    const before = Array.from(this.#partsOf(from));
    const fromKind = store.kinds[from]!;
    const base = store.stackTop;
    if (kind === ELEMENTS && fromKind === SET) {
      const separatorIndex = operands.indexOf(-1);
      for (const id of before) if (!operands.includes(id, separatorIndex + 1)) store.push(id);
      for (const id of operands.slice(0, separatorIndex)) store.push(id);
      return store.finishSet(base);
    }
    if (kind === APPEND && fromKind === SEQUENCE) before.push(operands[0]!);
    else if (kind === PARTS && (fromKind === SEQUENCE || fromKind === RECORD)) {
      for (let i = 0; i < operands.length; i += 2) {
        const position = operands[i]!;
        if (position >= before.length)
          throw corruptGraphError('a change refers to a position that does not exist');
        before[position] = this.apply(before[position]!, operands[i + 1]!);
      }
    } else if (kind === KEYS && fromKind === FUNCTION) {
      for (let i = 0; i < before.length; i += 2) {
        const at = indexOfKey(operands, before[i]!);
        if (at >= 0) before[i + 1] = this.apply(before[i + 1]!, operands[at + 1]!);
      }
    } else throw corruptGraphError('a change does not match the type of its value');
    for (const id of before) store.push(id);
    if (fromKind === SEQUENCE) return store.finishSequence(base);
    if (fromKind === FUNCTION) return store.finishFunction(base);
    return store.finishRecord(base, store.shapes.shapes[store.extras.items[from]!]!);
  }

  /** Writes a change, including its nested changes. */
  write(change: number, stream: ByteStreamWriter, values: ValueWriter): void {
    const kind = this.#kinds[change]!;
    const operands = this.#operands[change]!;
    stream.put(kind);
    if (kind === REPLACE || kind === APPEND) values.put(operands[0]!);
    else if (kind === ELEMENTS) {
      const separatorIndex = operands.indexOf(-1);
      stream.put(separatorIndex);
      stream.put(operands.length - separatorIndex - 1);
      for (const id of operands) if (id >= 0) values.put(id);
    } else {
      stream.put(operands.length / 2);
      for (let i = 0; i < operands.length; i += 2) {
        if (kind === KEYS) values.put(operands[i]!);
        else stream.put(operands[i]!);
        this.write(operands[i + 1]!, stream, values);
      }
    }
  }

  read(stream: ByteStreamReader, values: ValueReader, depth = 0): number {
    if (depth > depthMax) throw corruptGraphError('a change is nested too deep');
    const kind = stream.getBelow(KEYS + 1);
    if (kind === REPLACE || kind === APPEND) return this.#intern(kind, [values.get()]);
    const operands = new Int32List(8);
    if (kind === ELEMENTS) {
      const addedCount = stream.get();
      const removedCount = stream.get();
      for (let i = 0; i < addedCount; i++) operands.push(values.get());
      operands.push(-1);
      for (let i = 0; i < removedCount; i++) operands.push(values.get());
    } else {
      const count = stream.get();
      for (let i = 0; i < count; i++) {
        operands.push(kind === KEYS ? values.get() : stream.get());
        operands.push(this.read(stream, values, depth + 1));
      }
    }
    return this.#intern(kind, Array.from(operands.toArray()));
  }
}

function startsWith(whole: Int32Array, prefix: Int32Array): boolean {
  for (let i = 0; i < prefix.length; i++) if (whole[i] !== prefix[i]) return false;
  return true;
}

function indexOfKey(operands: readonly number[], key: number): number {
  for (let i = 0; i < operands.length; i += 2) if (operands[i] === key) return i;
  return -1;
}
