/**
 * One value of EDN, which Jepsen, Knossos and Elle write. Keywords, symbols and characters become
 * texts (`:append` is "append"), lists and sets arrays, maps objects; the tag of a tagged value is
 * dropped. Integers beyond 2^53 stay whole, in the form exactJson.ts gives them. Written by
 * hand as the packages for it round such integers and take unbalanced brackets.
 */

/** Values are read by recursion; the interner refuses what is this deep too. */
const depthMax = 500;

const closing: Readonly<Record<string, string>> = { '[': ']', '(': ')', '{': '}', '#{': '}' };

const characters: Readonly<Record<string, string>> = {
  newline: '\n',
  space: ' ',
  tab: '\t',
  return: '\r',
  formfeed: '\f',
  backspace: '\b',
};

/** Fewer digits than this no number loses. */
const digitsSure = 15;

const quote = 34;
const semicolon = 59;
const backslash = 92;

/** Commas are white space in EDN. */
const isSpace = (code: number): boolean => code <= 32 || code === 44;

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

  /** The next value; undefined at the end of the text. */
  next(): unknown {
    const found = this.#token();
    if (found === undefined) return undefined;
    return this.#value(found);
  }

  /** A bracket, a text or its beginning, `#_`, a tag, or a word. */
  #token(): string | undefined {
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
      this.#at = this.#endOf(first, start);
      const found = text.slice(start, this.#at);
      if (found !== '#_') return found;
      if (this.next() === undefined) throw new EdnError('expected a value after #_');
    }
  }

  #endOf(first: string, start: number): number {
    const text = this.#text;
    const second = text[start + 1];
    if (first === '"') return this.#endOfText(start + 1);
    if (first === '#' && (second === '_' || second === '{')) return start + 2;
    if (isBracket(first.charCodeAt(0))) return start + 1;
    // A character may be any: `\\(` is one.
    let at = first === '\\' ? start + 2 : start + 1;
    for (; at < text.length; at += 1) {
      const code = text.charCodeAt(at);
      if (isSpace(code) || isBracket(code) || code === quote || code === semicolon) break;
    }
    return Math.min(at, text.length);
  }

  /** After the closing quote; the end of the text where there is none. */
  #endOfText(from: number): number {
    for (let at = from; at < this.#text.length; at += 1) {
      const code = this.#text.charCodeAt(at);
      if (code === backslash) at += 1;
      else if (code === quote) return at + 1;
    }
    return this.#text.length;
  }

  #value(found: string): unknown {
    switch (found[0]) {
      case '"':
        return textOf(found);
      case ':':
        return found.slice(1);
      case '\\':
        return characterOf(found.slice(1));
      case '[':
      case '(':
        return this.#members(found);
      case '{':
        return this.#map();
      case '#':
        return found === '#{' ? this.#members(found) : this.#tagged(found);
      case ']':
      case ')':
      case '}':
        throw new EdnError(`unmatched ${found}`);
      default:
        return wordOf(found);
    }
  }

  #tagged(tag: string): unknown {
    const value = this.next();
    if (value === undefined) throw new EdnError(`expected a value after ${tag}`);
    return value;
  }

  #members(open: string): unknown[] {
    this.#depth += 1;
    if (this.#depth > depthMax) {
      throw new EdnError(`a value is nested more than ${depthMax} levels deep`);
    }
    const members: unknown[] = [];
    for (;;) {
      const found = this.#token();
      if (found === undefined) throw new EdnError(`${open} is never closed`);
      if (found === closing[open]) break;
      members.push(this.#value(found));
    }
    this.#depth -= 1;
    return members;
  }

  #map(): Record<string, unknown> {
    const members = this.#members('{');
    if (members.length % 2 === 1) throw new EdnError('a map has a key without a value');
    const map: Record<string, unknown> = {};
    for (let at = 0; at < members.length; at += 2) {
      const key = members[at];
      const name = typeof key === 'string' ? key : JSON.stringify(key);
      // Defined, not assigned: a key may be called __proto__.
      if (name in map) Object.defineProperty(map, name, { ...own, value: members[at + 1] });
      else map[name] = members[at + 1];
    }
    return map;
  }
}

const own = { configurable: true, enumerable: true, writable: true };

function textOf(found: string): string {
  if (found.length === 1 || !found.endsWith('"')) throw new EdnError('unterminated string');
  if (!found.includes('\\')) return found.slice(1, -1);
  try {
    return JSON.parse(found.replace(/[\n\r\t]/g, escaped)) as string;
  } catch {
    throw new EdnError(`${found.slice(0, 40)} is not a valid string`);
  }
}

/** JSON takes no line ends within texts, EDN does. */
function escaped(character: string): string {
  return JSON.stringify(character).slice(1, -1);
}

function characterOf(name: string): string {
  if (/^u[0-9a-fA-F]{4}$/.test(name))
    return String.fromCharCode(Number.parseInt(name.slice(1), 16));
  return characters[name] ?? name;
}

function wordOf(word: string): unknown {
  // Most words are short numbers.
  if (word.length < digitsSure) {
    const short = Number(word);
    if (Number.isSafeInteger(short)) return short;
  }
  if (word === 'nil') return null;
  if (word === 'true') return true;
  if (word === 'false') return false;
  if (!/^[-+]?\d/.test(word)) return word;
  const integer = /^\+?(-?\d+)N?$/.exec(word)?.[1];
  const value = Number(integer ?? word.replace(/M$/, ''));
  if (Number.isNaN(value)) return word; // A ratio, or a name that begins with a digit.
  if (integer === undefined || Number.isSafeInteger(value)) return value;
  return { '#bigint': String(BigInt(integer)) };
}
