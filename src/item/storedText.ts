/**
 * Encodes items as the strings that the item store holds.
 *
 * Invariants: Decoding returns exactly the item that was encoded. The encoding of the largest
 * allowed item fits into one value of the store, whatever its attribute types.
 *
 * The format, with lengths, counts and exponents in base 36:
 * - S: `s` length `:` text, or `e` for the empty string.
 * - B: `b` length `:` text.
 * - N: `n` digits `e` exponent `;`.
 * - BOOL: `t` or `f`. NULL: `z`.
 * - SS, NS, BS: `S`, `N` or `B`, then count `:` and the elements without their type letters.
 * - L: `l` count `:` values.
 * - M: `m` count `:` names and values. An item is encoded as a map without the `m`.
 */
import { numberFrom, partsOf } from './number.ts';
import type { Attributes, Value } from './value.ts';

const base = 36;
/** Added to exponents, so that none is negative. */
const exponentAdded = 200;

const counted = (count: number): string => `${count.toString(base)}:`;
const textOf = (text: string): string => counted(text.length) + text;

function numberText(number: string): string {
  const { sign, digits, exponent } = partsOf(number);
  if (sign === 0) return ';';
  return `${sign < 0 ? '-' : ''}${digits}e${(exponent + exponentAdded).toString(base)};`;
}

function write(value: Value, to: string[]): void {
  switch (value.type) {
    case 'S':
      if (value.value === '') to.push('e');
      else to.push('s', textOf(value.value));
      return;
    case 'B':
      to.push('b', textOf(value.value));
      return;
    case 'N':
      to.push('n', numberText(value.value));
      return;
    case 'BOOL':
      to.push(value.value ? 't' : 'f');
      return;
    case 'NULL':
      to.push('z');
      return;
    case 'SS':
    case 'BS':
      to.push(value.type[0]!, counted(value.value.length), value.value.map(textOf).join(''));
      return;
    case 'NS':
      to.push('N', counted(value.value.length), value.value.map(numberText).join(''));
      return;
    case 'L':
      to.push('l', counted(value.value.length));
      for (const each of value.value) write(each, to);
      return;
    case 'M':
      to.push('m');
      writeAttributes(value.value, to);
  }
}

function writeAttributes(attributes: Attributes, to: string[]): void {
  to.push(counted(attributes.size));
  for (const [name, value] of attributes) {
    to.push(textOf(name));
    write(value, to);
  }
}

export function storedText(attributes: Attributes): string {
  const parts: string[] = [];
  writeAttributes(attributes, parts);
  return parts.join('');
}

class Reader {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  get isDone(): boolean {
    return this.#at === this.#text.length;
  }

  #until(end: string): string {
    const at = this.#text.indexOf(end, this.#at);
    if (at < 0) throw new Error('invalid stored item: truncated');
    const part = this.#text.slice(this.#at, at);
    this.#at = at + 1;
    return part;
  }

  #count(): number {
    const count = parseInt(this.#until(':'), base);
    if (!(count >= 0 && count <= this.#text.length))
      throw new Error('invalid stored item: missing count');
    return count;
  }

  #string(): string {
    const length = this.#count();
    this.#at += length;
    return this.#text.slice(this.#at - length, this.#at);
  }

  #number(): string {
    const text = this.#until(';');
    if (text === '') return '0';
    // Split at the first `e`, because the base-36 exponent may contain one too.
    const end = text.indexOf('e');
    const [signed, exponent] = [text.slice(0, end), text.slice(end + 1)];
    const sign = signed.startsWith('-') ? '-' : '';
    return numberFrom(sign, signed.slice(sign.length), parseInt(exponent, base) - exponentAdded);
  }

  #list<T>(read: () => T): T[] {
    const list: T[] = [];
    for (let left = this.#count(); left > 0; left -= 1) list.push(read());
    return list;
  }

  attributes(): Attributes {
    const attributes = new Map<string, Value>();
    for (let left = this.#count(); left > 0; left -= 1)
      attributes.set(this.#string(), this.#value());
    return attributes;
  }

  #value(): Value {
    const letter = this.#text[this.#at];
    this.#at += 1;
    const string = (): string => this.#string();
    switch (letter) {
      case 'e':
        return { type: 'S', value: '' };
      case 's':
        return { type: 'S', value: string() };
      case 'b':
        return { type: 'B', value: string() };
      case 'n':
        return { type: 'N', value: this.#number() };
      case 't':
      case 'f':
        return { type: 'BOOL', value: letter === 't' };
      case 'z':
        return { type: 'NULL', value: true };
      case 'S':
        return { type: 'SS', value: this.#list(string) };
      case 'B':
        return { type: 'BS', value: this.#list(string) };
      case 'N':
        return { type: 'NS', value: this.#list(() => this.#number()) };
      case 'l':
        return { type: 'L', value: this.#list(() => this.#value()) };
      case 'm':
        return { type: 'M', value: this.attributes() };
      default:
        throw new Error(`invalid stored item: ${letter ?? 'truncated'}`);
    }
  }
}

/** Decodes a stored item, and throws if the text is malformed. */
export function readStored(text: string): Attributes {
  const reader = new Reader(text);
  const attributes = reader.attributes();
  if (!reader.isDone) throw new Error('invalid stored item: trailing data');
  return attributes;
}
