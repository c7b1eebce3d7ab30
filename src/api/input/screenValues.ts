/**
 * Measures attribute values in unparsed JSON.
 *
 * Invariant: the measured size of a valid value never exceeds what `valueBytes` returns, so an item
 * that is rejected here really is too large.
 */
import { valueOf } from '../../item/json.ts';
import { checkValueTypes } from '../../item/jsonTypes.ts';
import { Refused } from '../../item/refused.ts';
import { nestingMax, tooDeep } from '../../item/value.ts';
import { closeBrace, closeBracket, openBrace, openBracket, quote } from './jsonCursor.ts';
import type { JsonCursor } from './jsonCursor.ts';

/** The remaining size allowance of one item, key or set of operands. */
export interface ValueBudget {
  bytes: number;
  /** The remaining number of values and set members. */
  elements: number;
  readonly exceeded: () => Error;
  /** If true, an invalid value fails the whole request with the error of `valueOf`. */
  readonly isStrict: boolean;
}

/** Accounts for JSON that is not part of a valid attribute value. */
export interface OtherJson {
  /** Skips one JSON value, and returns a small one of the same type. */
  skip(): unknown;
  /** Counts one node. */
  spend(textBytes: number): void;
}

const types = ['S', 'N', 'B', 'BOOL', 'NULL', 'SS', 'NS', 'BS', 'L', 'M'] as const;
type Type = (typeof types)[number];
const typeLengthMax = 4;

/** Packs a short name into an integer, so that looking it up allocates nothing. */
function packed(bytes: Uint8Array, start: number, end: number): number {
  let code = 0;
  for (let at = start; at < end; at += 1) code = (code << 8) | bytes[at]!;
  return code;
}

const typeByCode = new Map(types.map((type) => [packed(Buffer.from(type), 0, type.length), type]));

const containerBytes = 3;
/** A valid number can be longer than this only if it is padded. */
const numberLengthMax = 256;
const zero = '0'.charCodeAt(0);
const nine = '9'.charCodeAt(0);
const exponentMarks = new Set(Buffer.from('eE'));
const numberMarks = new Set(Buffer.from('.+-'));

export class ValueScreen {
  readonly #cursor: JsonCursor;
  readonly #other: OtherJson;
  readonly #budget: ValueBudget;

  constructor(cursor: JsonCursor, other: OtherJson, budget: ValueBudget) {
    this.#cursor = cursor;
    this.#other = other;
    this.#budget = budget;
  }

  /** Reads the object of an item, key or map, at its opening brace. */
  attributes(depth = 0): void {
    const cursor = this.#cursor;
    for (let more = cursor.enter(closeBrace); more; more = cursor.next(closeBrace)) {
      this.#spend(cursor.name() + (depth > 0 ? 1 : 0), 0);
      this.value(depth);
    }
  }

  value(depth = 0): void {
    const cursor = this.#cursor;
    if (depth >= nestingMax) {
      if (this.#budget.isStrict) throw new Refused(tooDeep);
      return void this.#other.skip();
    }
    if (cursor.peek() !== openBrace) return this.#invalid(this.#other.skip());
    let found: Type | undefined;
    for (let more = cursor.enter(closeBrace); more; more = cursor.next(closeBrace)) {
      const type = this.#type();
      if (type === undefined) this.#other.skip();
      else if (!cursor.skipWord('null')) {
        if (found !== undefined) this.#invalid(found === type ? { S: '' } : { S: '', N: '0' });
        found = type;
        this.#member(type, depth);
      }
    }
    if (found === undefined) this.#invalid({});
  }

  #spend(bytes: number, elements = 1): void {
    const budget = this.#budget;
    budget.bytes -= bytes;
    budget.elements -= elements;
    if (budget.bytes < 0 || budget.elements < 0) throw budget.exceeded();
  }

  /** `example` has the same fault as the value that was read, so it raises the same error. */
  #invalid(example: unknown): void {
    checkValueTypes(example);
    if (this.#budget.isStrict) valueOf(example);
    this.#other.spend(0);
  }

  #type(): Type | undefined {
    const cursor = this.#cursor;
    const size = cursor.name();
    const { bytes, stringStart: start, stringEnd: end } = cursor;
    const isPlain = size === end - start;
    const isShort = size <= typeLengthMax;
    const type = isPlain && isShort ? typeByCode.get(packed(bytes, start, end)) : undefined;
    if (type !== undefined) return type;
    this.#other.spend(end - start);
    return isShort ? types.find((each) => each === cursor.text()) : undefined;
  }

  #member(type: Type, depth: number): void {
    const cursor = this.#cursor;
    const first = cursor.peek();
    if (type === 'S' || type === 'N' || type === 'B') {
      if (first === quote) return void this.#scalar(type);
    } else if (type === 'BOOL' || type === 'NULL') {
      if (cursor.skipWord('true') || (type === 'BOOL' && cursor.skipWord('false')))
        return this.#spend(1);
    } else if (type === 'M') {
      this.#spend(containerBytes);
      if (first === openBrace) return this.attributes(depth + 1);
    } else if (first === openBracket) return type === 'L' ? this.#list(depth) : this.#set(type);
    this.#invalid({ [type]: this.#other.skip() });
  }

  #list(depth: number): void {
    const cursor = this.#cursor;
    this.#spend(containerBytes);
    for (let more = cursor.enter(closeBracket); more; more = cursor.next(closeBracket)) {
      this.#spend(1, 0);
      this.value(depth + 1);
    }
  }

  #set(type: 'SS' | 'NS' | 'BS'): void {
    const cursor = this.#cursor;
    const of = type.charAt(0) as 'S' | 'N' | 'B';
    if (!cursor.enter(closeBracket)) return this.#invalid({ [type]: [] });
    do {
      if (cursor.peek() === quote) this.#scalar(of);
      else this.#invalid({ [type]: [this.#other.skip()] });
    } while (cursor.next(closeBracket));
  }

  #scalar(type: 'S' | 'N' | 'B'): void {
    const size = this.#cursor.string();
    if (type === 'S') return this.#spend(size);
    if (type === 'N') return this.#number();
    // Base64 has at most two padding characters.
    this.#spend(Math.max(0, 3 * (size >> 2) - 2));
    if (size % 4 !== 0) this.#invalid({ B: this.#cursor.text() });
  }

  /** A number takes one byte, plus one for every two significant digits. */
  #number(): void {
    const { bytes, stringStart: start, stringEnd: end } = this.#cursor;
    if (end - start > numberLengthMax) this.#other.spend(end - start);
    let [digits, significant, isPlain] = [0, 0, end > start];
    for (let at = start; at < end && isPlain; at += 1) {
      const byte = bytes[at]!;
      if (byte > zero && byte <= nine) significant = digits += 1;
      else if (byte === zero) digits += digits > 0 ? 1 : 0;
      else if (exponentMarks.has(byte)) break;
      else isPlain = numberMarks.has(byte);
    }
    this.#spend(1 + (isPlain ? (significant + 1) >> 1 : 0));
    if (!isPlain) this.#invalid({ N: this.#cursor.text() });
  }
}
