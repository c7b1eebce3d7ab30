/**
 * Parses one TLA+ value, as TLC prints it, from bytes into a `ValueStore`. A value may span lines,
 * and record fields and set elements may come in any order. Names and strings are looked up by
 * their bytes, so parsing a value that was seen before allocates nothing.
 */
import { ByteMemo, finishHash, hashBytes, hashSeed } from '../../base/collections/byteMemo.ts';
import { ShapeTrie } from './shape.ts';
import { modelValue } from './value.ts';
import { ValueError, type ValueErrorCode } from './valueError.ts';
import { depthMax, type ValueStore } from './valueStore.ts';

const wordBytesMax = 1 << 24;
/**
 * The maximum total size of all intervals in one value. A short text such as `1..999999` expands to
 * a large set.
 */
export const intervalSizeMax = 100_000;
/** Limits the length of an integer, because parsing a bigint takes more than linear time. */
export const digitsMax = 10_000;
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

// ASCII codes.
const quote = 34;
const openParen = 40;
const closeParen = 41;
const comma = 44;
const minus = 45;
const dot = 46;
const digitZero = 48;
const colon = 58;
const lessThan = 60;
const greaterThan = 62;
const atSign = 64;
const openBracket = 91;
const backslash = 92;
const closeBracket = 93;
const openBrace = 123;
const bar = 124;
const closeBrace = 125;

// Character classes, as bit masks.
const identifierClass = 1;
const digitClass = 2;
const whitespaceClass = 4;

const characterClasses = new Uint8Array(256);
for (let c = 0; c < 256; c++) {
  const digit = c >= 48 && c <= 57;
  const letter = (c >= 65 && c <= 90) || (c >= 97 && c <= 122) || c === 95;
  characterClasses[c] =
    (digit || letter ? identifierClass : 0) |
    (digit ? digitClass : 0) |
    (c === 32 || (c >= 9 && c <= 13) ? whitespaceClass : 0);
}

export class ValueParser {
  readonly #store: ValueStore;
  #bytes: Uint8Array = new Uint8Array(0);
  #position = 0;
  #end = 0;
  #intervalBudget = 0;
  readonly #stringIds = new ByteMemo(wordBytesMax);
  readonly #wordIds = new ByteMemo(wordBytesMax);
  readonly #fieldNumbers = new ByteMemo(wordBytesMax);
  readonly #fieldNames: string[] = [];

  constructor(store: ValueStore) {
    this.#store = store;
  }

  /**
   * Parses bytes [start, end), which must contain exactly one value and optional whitespace, and
   * returns its ID.
   */
  parse(bytes: Uint8Array, start: number, end: number): number {
    this.#bytes = bytes;
    this.#position = start;
    this.#end = end;
    this.#intervalBudget = intervalSizeMax;
    try {
      const id = this.#parseValue(0);
      this.#skipWhitespace();
      if (this.#position !== end) this.#fail('syntax', 'unexpected text after the value');
      return id;
    } finally {
      this.#store.stackTop = 0;
      this.#bytes = new Uint8Array(0);
    }
  }

  /** Skips whitespace and returns the next byte without consuming it, or -1 at the end. */
  #skipWhitespace(): number {
    while (this.#position < this.#end) {
      const c = this.#bytes[this.#position]!;
      if ((characterClasses[c]! & whitespaceClass) === 0) return c;
      this.#position++;
    }
    return -1;
  }

  #parseValue(depth: number): number {
    if (depth > depthMax) this.#fail('depth', `the value is nested deeper than ${depthMax}`);
    const c = this.#skipWhitespace();
    if (c === quote) return this.#parseString();
    if (c === minus || (c >= 0 && (characterClasses[c]! & digitClass) !== 0))
      return this.#parseNumber();
    if (c === openBracket) return this.#parseRecord(depth);
    if (c === openBrace) return this.#parseSet(depth);
    if (c === lessThan) return this.#parseSequence(depth);
    if (c === openParen) return this.#parseFunctionOrParenthesis(depth);
    if (c >= 0 && (characterClasses[c]! & identifierClass) !== 0) return this.#parseWord();
    return this.#fail('syntax', c < 0 ? 'the value ends too early' : 'expected a value');
  }

  /** Consumes the two bytes if they come next. */
  #takePair(first: number, second: number): boolean {
    this.#skipWhitespace();
    if (this.#bytes[this.#position] !== first || this.#bytes[this.#position + 1] !== second)
      return false;
    if (this.#position + 2 > this.#end) return false;
    this.#position += 2;
    return true;
  }

  #take(byte: number): boolean {
    if (this.#skipWhitespace() !== byte) return false;
    this.#position++;
    return true;
  }

  #parseSequence(depth: number): number {
    const base = this.#store.stackTop;
    if (!this.#takePair(lessThan, lessThan)) this.#fail('syntax', 'expected <<');
    if (this.#takePair(greaterThan, greaterThan)) return this.#store.emptySequence;
    do this.#store.push(this.#parseValue(depth + 1));
    while (this.#take(comma));
    if (!this.#takePair(greaterThan, greaterThan)) this.#fail('syntax', 'expected , or >>');
    return this.#store.finishSequence(base);
  }

  #parseSet(depth: number): number {
    const base = this.#store.stackTop;
    this.#position++;
    if (this.#take(closeBrace)) return this.#store.finishSet(base);
    do this.#store.push(this.#parseValue(depth + 1));
    while (this.#take(comma));
    if (!this.#take(closeBrace)) this.#fail('syntax', 'expected , or }');
    return this.#store.finishSet(base);
  }

  #parseRecord(depth: number): number {
    const base = this.#store.stackTop;
    this.#position++;
    let node = this.#store.shapes.root;
    do {
      node = node.step(this.#parseFieldName());
      if (!this.#takePair(bar, minus) || !this.#take(greaterThan))
        this.#fail('syntax', 'expected |->');
      this.#store.push(this.#parseValue(depth + 1));
    } while (this.#take(comma));
    if (!this.#take(closeBracket)) this.#fail('syntax', 'expected , or ]');
    if (node.shape === undefined && ShapeTrie.repeats(node)) {
      this.#fail('duplicate-key', 'a record has the same field twice');
    }
    return this.#store.finishRecord(base, this.#store.shapes.shapeOf(node));
  }

  #parseFunctionOrParenthesis(depth: number): number {
    const base = this.#store.stackTop;
    this.#position++;
    const first = this.#parseValue(depth + 1);
    if (this.#take(closeParen)) return first;
    this.#store.push(first);
    for (;;) {
      if (!this.#takePair(colon, greaterThan)) this.#fail('syntax', 'expected :>');
      this.#store.push(this.#parseValue(depth + 1));
      if (!this.#takePair(atSign, atSign)) break;
      this.#store.push(this.#parseValue(depth + 1));
    }
    if (!this.#take(closeParen)) this.#fail('syntax', 'expected @@ or )');
    return this.#store.finishFunction(base);
  }

  /**
   * Parses a number, an interval a..b (which TLC prints unevaluated), or a model value such as 1a.
   */
  #parseNumber(): number {
    const start = this.#position;
    const low = this.#parseInteger();
    if (
      this.#position < this.#end &&
      (characterClasses[this.#bytes[this.#position]!]! & identifierClass) !== 0
    ) {
      if (this.#bytes[start] === minus) this.#fail('syntax', 'a letter follows a number');
      this.#position = start;
      return this.#parseWord();
    }
    if (!this.#takePair(dot, dot)) return this.#store.integer(low);
    this.#skipWhitespace();
    const high = this.#parseInteger();
    if (
      this.#position < this.#end &&
      (characterClasses[this.#bytes[this.#position]!]! & identifierClass) !== 0
    ) {
      this.#fail('syntax', 'a letter follows a number');
    }
    const base = this.#store.stackTop;
    const size = BigInt(high) - BigInt(low) + 1n;
    if (size > BigInt(this.#intervalBudget)) {
      this.#fail('too-large', `the intervals have more than ${intervalSizeMax} elements`);
    }
    if (size > 0n) this.#intervalBudget -= Number(size);
    for (let i = 0n; i < size; i++)
      this.#store.push(this.#store.integer(narrowBigint(BigInt(low) + i)));
    return this.#store.finishSet(base);
  }

  #parseInteger(): number | bigint {
    const start = this.#position;
    const isNegative = this.#bytes[this.#position] === minus;
    if (isNegative) this.#position++;
    const first = this.#position;
    let magnitude = 0;
    while (
      this.#position < this.#end &&
      (characterClasses[this.#bytes[this.#position]!]! & digitClass) !== 0
    ) {
      magnitude = magnitude * 10 + this.#bytes[this.#position]! - digitZero;
      this.#position++;
    }
    if (this.#position === first) this.#fail('syntax', 'expected a digit');
    if (this.#position - first <= 15) return isNegative ? 0 - magnitude : magnitude;
    if (this.#position - first > digitsMax) {
      this.#fail('too-large', `an integer has more than ${digitsMax} digits`);
    }
    return narrowBigint(BigInt(decoder.decode(this.#bytes.subarray(start, this.#position))));
  }

  #wordEnd(): number {
    let position = this.#position;
    while (
      position < this.#end &&
      (characterClasses[this.#bytes[position]!]! & identifierClass) !== 0
    )
      position++;
    return position;
  }

  #parseFieldName(): string {
    this.#skipWhitespace();
    const end = this.#wordEnd();
    if (end === this.#position) this.#fail('syntax', 'expected a field name');
    const hash = hashBytes(this.#bytes, this.#position, end);
    let fieldNumber = this.#fieldNumbers.get(this.#bytes, this.#position, end, hash);
    if (fieldNumber < 0) {
      fieldNumber = this.#fieldNames.length;
      this.#fieldNames.push(decoder.decode(this.#bytes.subarray(this.#position, end)));
      this.#fieldNumbers.set(this.#bytes, this.#position, end, hash, fieldNumber);
    }
    this.#position = end;
    return this.#fieldNames[fieldNumber]!;
  }

  /** Parses TRUE, FALSE, BOOLEAN or a model value. */
  #parseWord(): number {
    const end = this.#wordEnd();
    const hash = hashBytes(this.#bytes, this.#position, end);
    let id = this.#wordIds.get(this.#bytes, this.#position, end, hash);
    if (id < 0) {
      id = this.#internWord(decoder.decode(this.#bytes.subarray(this.#position, end)));
      this.#wordIds.set(this.#bytes, this.#position, end, hash, id);
    }
    this.#position = end;
    return id;
  }

  #internWord(text: string): number {
    const store = this.#store;
    if (text === 'TRUE') return store.trueId;
    if (text === 'FALSE') return store.falseId;
    if (text === 'BOOLEAN') {
      const base = store.stackTop;
      store.push(store.falseId);
      store.push(store.trueId);
      return store.finishSet(base);
    }
    if (['Int', 'Nat', 'Real', 'STRING', 'SUBSET', 'UNION', 'Seq'].includes(text)) {
      this.#fail('infinite-set', `the value contains a set that TLC does not enumerate (${text})`);
    }
    return store.model(modelValue(text));
  }

  #parseString(): number {
    const bytes = this.#bytes;
    const start = this.#position + 1;
    let position = start;
    let hash = hashSeed;
    let hasEscapes = false;
    while (position < this.#end) {
      const c = bytes[position]!;
      if (c === quote) break;
      hash = Math.imul(hash ^ c, 0x01000193);
      if (c === backslash) {
        hasEscapes = true;
        hash = Math.imul(hash ^ bytes[++position]!, 0x01000193);
      }
      position++;
    }
    if (position >= this.#end) this.#fail('syntax', 'unterminated string');
    hash = finishHash(hash);
    let id = this.#stringIds.get(bytes, start, position, hash);
    if (id < 0) {
      const text = this.#decode(start, position);
      id = this.#store.string(hasEscapes ? this.#unescape(text) : text);
      this.#stringIds.set(bytes, start, position, hash, id);
    }
    this.#position = position + 1;
    return id;
  }

  #decode(start: number, end: number): string {
    try {
      return decoder.decode(this.#bytes.subarray(start, end));
    } catch {
      return this.#fail('syntax', 'a string is not UTF-8');
    }
  }

  #unescape(text: string): string {
    return text.replace(/\\(.)/gs, (_, c: string) => {
      const plain = unescaped[c];
      return plain ?? this.#fail('syntax', `unknown escape \\${c} in a string`);
    });
  }

  #fail(code: ValueErrorCode, problem: string): never {
    const near = this.#bytes.subarray(Math.max(0, this.#position - 20), this.#position + 20);
    throw new ValueError(
      code,
      `not a TLA+ value as TLC prints it: ${problem}, at byte ${this.#position}, near ${JSON.stringify(new TextDecoder().decode(near))}`,
      'give the value as TLC prints it: {1, 2}, <<1, "a">>, [k |-> v], (a :> 1 @@ b :> 2)',
    );
  }
}

const unescaped: Readonly<Record<string, string>> = {
  '"': '"',
  '\\': '\\',
  n: '\n',
  t: '\t',
  f: '\f',
  r: '\r',
};

function narrowBigint(value: bigint): number | bigint {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}
