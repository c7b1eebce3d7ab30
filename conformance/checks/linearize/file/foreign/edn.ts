/**
 * A parser for EDN, the format that Jepsen, Knossos and Elle write. Keywords, symbols and
 * characters become strings (`:append` becomes "append"), lists and sets become arrays, and maps
 * become objects. The tag of a tagged value is dropped. Integers beyond 2^53 stay exact, as
 * `{"#bigint": "…"}`. The parser is handwritten because the available packages round such integers
 * and accept unbalanced brackets.
 */

/** Limits recursion. Deeper values could not be interned later in any case. */
const depthMax = 500;

const closingBrackets: Readonly<Record<string, string>> = {
  '[': ']',
  '(': ')',
  '{': '}',
  '#{': '}',
};

const namedCharacters: Readonly<Record<string, string>> = {
  newline: '\n',
  space: ' ',
  tab: '\t',
  return: '\r',
  formfeed: '\f',
  backspace: '\b',
};

/** A double represents every integer with fewer digits than this exactly. */
const exactDigitsMax = 15;

const quote = 34;
const semicolon = 59;
const backslash = 92;

/** Commas are white space in EDN. */
const isSpace = (code: number): boolean => code <= 32 || code === 44;

/** Matches round, square and curly brackets. */
const isBracket = (code: number): boolean =>
  code === 40 || code === 41 || code === 91 || code === 93 || code === 123 || code === 125;

export class EdnError extends Error {
  override readonly name = 'EdnError';
}

export class EdnReader {
  readonly #text: string;
  #at = 0;
  #depth = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Returns the next value, or undefined at the end of the text. */
  next(): unknown {
    const token = this.#readToken();
    if (token === undefined) return undefined;
    return this.#parseValue(token);
  }

  /**
   * Returns the next token: a bracket, a string (possibly unterminated), a tag or a word. Skips
   * comments and values discarded with `#_`.
   */
  #readToken(): string | undefined {
    const text = this.#text;
    for (;;) {
      while (isSpace(text.charCodeAt(this.#at))) this.#at += 1;
      const start = this.#at;
      const first = text[start];
      if (first === undefined) return undefined;
      if (first === ';') {
        const end = text.indexOf('\n', start);
        this.#at = end === -1 ? text.length : end;
        continue;
      }
      this.#at = this.#tokenEnd(first, start);
      const token = text.slice(start, this.#at);
      if (token !== '#_') return token;
      if (this.next() === undefined) throw new EdnError('expected a value after #_');
    }
  }

  #tokenEnd(first: string, start: number): number {
    const text = this.#text;
    const second = text[start + 1];
    if (first === '"') return this.#stringEnd(start + 1);
    if (first === '#' && (second === '_' || second === '{')) return start + 2;
    if (isBracket(first.charCodeAt(0))) return start + 1;
    // Any character may follow the backslash of a character literal, even a bracket.
    let at = first === '\\' ? start + 2 : start + 1;
    for (; at < text.length; at += 1) {
      const code = text.charCodeAt(at);
      if (isSpace(code) || isBracket(code) || code === quote || code === semicolon) break;
    }
    return Math.min(at, text.length);
  }

  /** Returns the position after the closing quote, or the end of the text if there is none. */
  #stringEnd(from: number): number {
    for (let at = from; at < this.#text.length; at += 1) {
      const code = this.#text.charCodeAt(at);
      if (code === backslash) at += 1;
      else if (code === quote) return at + 1;
    }
    return this.#text.length;
  }

  #parseValue(token: string): unknown {
    switch (token[0]) {
      case '"':
        return parseString(token);
      case ':':
        return token.slice(1);
      case '\\':
        return parseCharacter(token.slice(1));
      case '[':
      case '(':
        return this.#parseMembers(token);
      case '{':
        return this.#parseMap();
      case '#':
        return token === '#{' ? this.#parseMembers(token) : this.#parseTagged(token);
      case ']':
      case ')':
      case '}':
        throw new EdnError(`unmatched ${token}`);
      default:
        return parseWord(token);
    }
  }

  #parseTagged(tag: string): unknown {
    const value = this.next();
    if (value === undefined) throw new EdnError(`expected a value after ${tag}`);
    return value;
  }

  #parseMembers(openingBracket: string): unknown[] {
    this.#depth += 1;
    if (this.#depth > depthMax) {
      throw new EdnError(`a value is nested more than ${depthMax} levels deep`);
    }
    const members: unknown[] = [];
    for (;;) {
      const token = this.#readToken();
      if (token === undefined) throw new EdnError(`${openingBracket} is never closed`);
      if (token === closingBrackets[openingBracket]) break;
      members.push(this.#parseValue(token));
    }
    this.#depth -= 1;
    return members;
  }

  #parseMap(): Record<string, unknown> {
    const members = this.#parseMembers('{');
    if (members.length % 2 === 1) throw new EdnError('a map has a key without a value');
    const map: Record<string, unknown> = {};
    for (let at = 0; at < members.length; at += 2) {
      const key = members[at];
      const name = typeof key === 'string' ? key : JSON.stringify(key);
      // A key such as `__proto__` must be defined instead of assigned.
      if (name in map)
        Object.defineProperty(map, name, { ...ownPropertyDescriptor, value: members[at + 1] });
      else map[name] = members[at + 1];
    }
    return map;
  }
}

const ownPropertyDescriptor = { configurable: true, enumerable: true, writable: true };

function parseString(token: string): string {
  if (token.length === 1 || !token.endsWith('"')) throw new EdnError('unterminated string');
  if (!token.includes('\\')) return token.slice(1, -1);
  try {
    return JSON.parse(token.replace(/[\n\r\t]/g, escapeCharacter)) as string;
  } catch {
    throw new EdnError(`${token.slice(0, 40)} is not a valid string`);
  }
}

/** Escapes a line break or tab, which EDN allows inside strings but JSON does not. */
function escapeCharacter(character: string): string {
  return JSON.stringify(character).slice(1, -1);
}

function parseCharacter(name: string): string {
  if (/^u[0-9a-fA-F]{4}$/.test(name))
    return String.fromCharCode(Number.parseInt(name.slice(1), 16));
  return namedCharacters[name] ?? name;
}

function parseWord(word: string): unknown {
  // Most words are short numbers.
  if (word.length < exactDigitsMax) {
    const shortNumber = Number(word);
    if (Number.isSafeInteger(shortNumber)) return shortNumber;
  }
  if (word === 'nil') return null;
  if (word === 'true') return true;
  if (word === 'false') return false;
  if (!/^[-+]?\d/.test(word)) return word;
  const integer = /^\+?(-?\d+)N?$/.exec(word)?.[1];
  const value = Number(integer ?? word.replace(/M$/, ''));
  if (Number.isNaN(value)) return word; // A ratio, or a symbol that starts with a digit.
  if (integer === undefined || Number.isSafeInteger(value)) return value;
  return { '#bigint': String(BigInt(integer)) };
}
