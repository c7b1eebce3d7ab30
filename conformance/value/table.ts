/**
 * The table of TLA+ values: equal values have equal numbers, whatever the order of record fields, of
 * set elements, or the JavaScript form they came in. Numbers of one table mean nothing in another.
 */
import { formatValue } from './format.ts';
import { FrozenMap, FrozenSet } from './frozen.ts';
import { Interner } from './interning.ts';
import { ValueParser } from './parser.ts';
import type { TlaValue } from './value.ts';
import { FUNCTION, RECORD, SEQUENCE, SET, ValueStore } from './valueStore.ts';

export type ValueId = number;

const encoder = new TextEncoder();

/** Interns TLA+ values, so that equal values have the same integer ID. */
export class ValueTable {
  /** Low-level storage, intended only for Bisim's own graph readers and writers. */
  readonly store = new ValueStore();
  private readonly interner = new Interner(this.store);
  private readonly parser = new ValueParser(this.store);

  /** Parses and interns a value as TLC prints it. Throws `ValueError` on invalid text. */
  parse(text: string): ValueId {
    const bytes = encoder.encode(text);
    return this.parser.parse(bytes, 0, bytes.length);
  }

  /** Like `parse`, for the UTF-8 bytes in the range [start, end). */
  parseBytes(bytes: Uint8Array, start: number, end: number): ValueId {
    return this.parser.parse(bytes, start, end);
  }

  /**
   * Returns the ID of a value, in constant time for results of `value` and {@link memo}. Throws
   * `ValueError` for fractions, unsafe integers, undefined, null, functions, symbols, class
   * instances and cycles.
   */
  intern(value: TlaValue): ValueId {
    return this.interner.intern(value);
  }

  /** Returns the deeply frozen value with this ID; always the same object. */
  value(id: ValueId): TlaValue {
    const made = this.store.forms[id];
    if (made !== undefined) return made;
    this.assertKnown(id);
    const form = this.build(id);
    this.store.forms[id] = form;
    if (typeof form === 'object') this.interner.remember(form, id);
    return form;
  }

  /** Canonical TLA+ text: equal values have equal texts, in this table and in every other. */
  format(id: ValueId): string {
    this.assertKnown(id);
    return formatValue(this.store, id);
  }

  /** Number of distinct values in the table, including nested ones. */
  get size(): number {
    return this.store.size;
  }

  private assertKnown(id: number): void {
    if (Number.isInteger(id) && id >= 0 && id < this.store.size) return;
    throw new RangeError(`no value has the number ${id}`);
  }

  private build(id: number): TlaValue {
    const store = this.store;
    const kind = store.kinds[id];
    const start = store.starts.items[id]!;
    const parts = Array.from(store.parts.items.subarray(start, start + store.counts.items[id]!));
    const forms = parts.map((part) => this.value(part));
    if (kind === SEQUENCE) return Object.freeze(forms);
    if (kind === SET) return FrozenSet.of(forms);
    if (kind === RECORD) return this.record(store.extras.items[id]!, forms);
    if (kind !== FUNCTION) throw new RangeError(`the value ${id} has no parts`);
    const entries: [TlaValue, TlaValue][] = [];
    for (let i = 0; i < forms.length; i += 2) entries.push([forms[i]!, forms[i + 1]!]);
    return FrozenMap.of(entries);
  }

  private record(shape: number, forms: readonly TlaValue[]): TlaValue {
    const { names } = this.store.shapes.shapes[shape]!;
    const made: Record<string, TlaValue> = {};
    Object.setPrototypeOf(made, null);
    for (let i = 0; i < names.length; i++) made[names[i]!] = forms[i]!;
    return Object.freeze(made);
  }
}
