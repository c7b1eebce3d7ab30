/**
 * Writes a request to the auditor, which BisimRequest.java reads. States are not written as TLA+,
 * because parsing them would take longer than checking them.
 *
 * A request is its length in bytes, followed by 32-bit words: the command, the names of the variables,
 * and the command's arguments. A list begins with its length. A value is a tag and its content, or
 * the number of an earlier value. Values other than booleans and integers are numbered as they end.
 */
import { Int32List } from '../../../base/collections/int32List.ts';
import type { State } from '../../../tla/engine/entry/programs.ts';
import {
  asFunction,
  Atom,
  elements,
  FcnLike,
  UnsupportedError,
  type Composite,
  type Value,
} from '../../../tla/engine/entry/values.ts';

const tags = {
  boolean: -1,
  integer: -2,
  string: -3,
  modelValue: -4,
  set: -5,
  tuple: -6,
  function: -7,
} as const;

export class AuditRequest {
  readonly #words = new Int32List();
  readonly #numbers = new Map<Value, number>();

  constructor(command: string, variables: readonly string[]) {
    this.#writeText(command);
    this.writeInteger(variables.length);
    for (const name of variables) this.#writeText(name);
  }

  writeInteger(integer: number): void {
    if (integer !== (integer | 0)) throw new UnsupportedError(`the integer ${integer} in TLC`);
    this.#words.push(integer);
  }

  writeIntegers(integers: readonly number[]): void {
    this.writeInteger(integers.length);
    for (const integer of integers) this.writeInteger(integer);
  }

  writeState(state: State): void {
    for (const value of state) this.#writeValue(value);
  }

  writeStates(states: readonly State[]): void {
    this.writeInteger(states.length);
    for (const state of states) this.writeState(state);
  }

  toBytes(): Buffer {
    const body = Buffer.from(this.#words.toArray().buffer);
    const header = Buffer.alloc(4);
    header.writeInt32BE(body.length);
    return Buffer.concat([header, body]);
  }

  #writeText(text: string): void {
    this.writeInteger(text.length);
    for (let i = 0; i < text.length; i++) this.writeInteger(text.charCodeAt(i));
  }

  #writeValue(value: Value): void {
    if (typeof value !== 'object') {
      this.writeInteger(typeof value === 'boolean' ? tags.boolean : tags.integer);
      this.writeInteger(Number(value));
      return;
    }
    const number = this.#numbers.get(value);
    if (number !== undefined) return this.writeInteger(number);
    this.#writeNewValue(value);
    this.#numbers.set(value, this.#numbers.size);
  }

  #writeNewValue(value: Atom | Composite): void {
    if (value instanceof Atom) {
      this.writeInteger(value.isModel ? tags.modelValue : tags.string);
      this.#writeText(value.text);
    } else if (value instanceof FcnLike) {
      const { domain, values } = asFunction(value);
      this.writeInteger(domain.isSequence ? tags.tuple : tags.function);
      if (!domain.isSequence) this.#writeValues(domain.keys);
      this.#writeValues(values);
    } else {
      this.writeInteger(tags.set);
      this.#writeValues(elements(value));
    }
  }

  #writeValues(values: readonly Value[]): void {
    this.writeInteger(values.length);
    for (const value of values) this.#writeValue(value);
  }
}
