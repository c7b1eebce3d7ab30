/**
 * Measures attribute values in unparsed JSON.
 *
 * Invariant: the measured size of a valid value never exceeds what `valueBytes` returns, so an item
 * that is rejected here really is too large.
 */
import { parseAttributeValue } from '../../item/json.ts';
import { checkValueTypes } from '../../item/jsonTypes.ts';
import { ValidationError } from '../../item/validationError.ts';
import { nestingMax, nestingTooDeepMessage } from '../../item/value.ts';
import { closeBrace, closeBracket, openBrace, openBracket, quote } from './jsonCursor.ts';
import type { JsonCursor } from './jsonCursor.ts';

/** The remaining size allowance of one item, key or set of operands. */
export interface ValueBudget {
  bytes: number;
  /** The remaining number of values and set members. */
  elements: number;
  readonly createLimitError: () => Error;
  /** If true, an invalid value fails the whole request with the error of `parseAttributeValue`. */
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
function packName(bytes: Uint8Array, start: number, end: number): number {
  let code = 0;
  for (let at = start; at < end; at += 1) code = (code << 8) | bytes[at]!;
  return code;
}

const typeByCode = new Map(
  types.map((type) => [packName(Buffer.from(type), 0, type.length), type]),
);

const containerBytes = 3;
/** A valid number can be longer than this only if it is padded. */
const numberLengthMax = 256;
const zero = '0'.charCodeAt(0);
const nine = '9'.charCodeAt(0);
const exponentCharacters = new Set(Buffer.from('eE'));
const signAndPointCharacters = new Set(Buffer.from('.+-'));

export class ValueScreen {
  readonly #cursor: JsonCursor;
  readonly #otherJson: OtherJson;
  readonly #budget: ValueBudget;

  constructor(cursor: JsonCursor, otherJson: OtherJson, budget: ValueBudget) {
    this.#cursor = cursor;
    this.#otherJson = otherJson;
    this.#budget = budget;
  }

  /** Reads the object of an item, key or map, at its opening brace. */
  attributes(depth = 0): void {
    const cursor = this.#cursor;
    for (let hasNext = cursor.enter(closeBrace); hasNext; hasNext = cursor.next(closeBrace)) {
      this.#spend(cursor.name() + (depth > 0 ? 1 : 0), 0);
      this.value(depth);
    }
  }

  value(depth = 0): void {
    const cursor = this.#cursor;
    if (depth >= nestingMax) {
      if (this.#budget.isStrict) throw new ValidationError(nestingTooDeepMessage);
      return void this.#otherJson.skip();
    }
    if (cursor.peek() !== openBrace) return this.#handleInvalid(this.#otherJson.skip());
    let found: Type | undefined;
    for (let hasNext = cursor.enter(closeBrace); hasNext; hasNext = cursor.next(closeBrace)) {
      const type = this.#readType();
      if (type === undefined) this.#otherJson.skip();
      else if (!cursor.skipWord('null')) {
        if (found !== undefined)
          this.#handleInvalid(found === type ? { S: '' } : { S: '', N: '0' });
        found = type;
        this.#member(type, depth);
      }
    }
    if (found === undefined) this.#handleInvalid({});
  }

  #spend(bytes: number, elements = 1): void {
    const budget = this.#budget;
    budget.bytes -= bytes;
    budget.elements -= elements;
    if (budget.bytes < 0 || budget.elements < 0) throw budget.createLimitError();
  }

  /** `example` has the same fault as the value that was read, so it raises the same error. */
  #handleInvalid(example: unknown): void {
    checkValueTypes(example);
    if (this.#budget.isStrict) parseAttributeValue(example);
    this.#otherJson.spend(0);
  }

  #readType(): Type | undefined {
    const cursor = this.#cursor;
    const size = cursor.name();
    const { bytes, stringStart: start, stringEnd: end } = cursor;
    const isPlain = size === end - start;
    const isShort = size <= typeLengthMax;
    const type = isPlain && isShort ? typeByCode.get(packName(bytes, start, end)) : undefined;
    if (type !== undefined) return type;
    this.#otherJson.spend(end - start);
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
    this.#handleInvalid({ [type]: this.#otherJson.skip() });
  }

  #list(depth: number): void {
    const cursor = this.#cursor;
    this.#spend(containerBytes);
    for (let hasNext = cursor.enter(closeBracket); hasNext; hasNext = cursor.next(closeBracket)) {
      this.#spend(1, 0);
      this.value(depth + 1);
    }
  }

  #set(type: 'SS' | 'NS' | 'BS'): void {
    const cursor = this.#cursor;
    const elementType = type.charAt(0) as 'S' | 'N' | 'B';
    if (!cursor.enter(closeBracket)) return this.#handleInvalid({ [type]: [] });
    do {
      if (cursor.peek() === quote) this.#scalar(elementType);
      else this.#handleInvalid({ [type]: [this.#otherJson.skip()] });
    } while (cursor.next(closeBracket));
  }

  #scalar(type: 'S' | 'N' | 'B'): void {
    const size = this.#cursor.string();
    if (type === 'S') return this.#spend(size);
    if (type === 'N') return this.#number();
    // Base64 has at most two padding characters.
    this.#spend(Math.max(0, 3 * (size >> 2) - 2));
    if (size % 4 !== 0) this.#handleInvalid({ B: this.#cursor.text() });
  }

  /** A number takes one byte, plus one for every two significant digits. */
  #number(): void {
    const { bytes, stringStart: start, stringEnd: end } = this.#cursor;
    if (end - start > numberLengthMax) this.#otherJson.spend(end - start);
    let [digits, significant, isPlain] = [0, 0, end > start];
    for (let at = start; at < end && isPlain; at += 1) {
      const byte = bytes[at]!;
      if (byte > zero && byte <= nine) significant = digits += 1;
      else if (byte === zero) digits += digits > 0 ? 1 : 0;
      else if (exponentCharacters.has(byte)) break;
      else isPlain = signAndPointCharacters.has(byte);
    }
    this.#spend(1 + (isPlain ? (significant + 1) >> 1 : 0));
    if (!isPlain) this.#handleInvalid({ N: this.#cursor.text() });
  }
}
