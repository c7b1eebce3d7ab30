/**
 * Extracts the records of a JSON or EDN file, whether they are on separate lines, in a list or
 * nested in an object.
 */
import { withExactNumbers } from '../../../value/exactJson.ts';
import { HistoryError } from '../../operation.ts';
import { HistoryFileError } from '../lineReader.ts';
import { SeveralHistories } from '../severalHistories.ts';
import type { Fields } from './adapter.ts';
import { EdnReader } from './edn.ts';
import { fieldsNamed } from './fieldNames.ts';
import type { ForeignSource, Placed, TextSource } from './foreignHistory.ts';

type Syntax = 'json' | 'edn';

export async function* pieceRecords(
  text: TextSource,
  syntax: Syntax,
  { name, recover, history }: ForeignSource,
): AsyncIterable<Placed> {
  const pieces = new PieceReader(syntax);
  const told = new ToldApart(history ?? 1);
  try {
    for await (const chunk of text) {
      for (const piece of pieces.push(chunk)) {
        yield* told.recordsIn(
          syntax === 'edn' ? ednIn(piece, name) : jsonIn(piece, name),
          piece.line,
        );
      }
    }
    const torn = pieces.end();
    if (torn === undefined || recover) return told.refuseOthers(name, history);
    const what = 'the record that starts here is truncated; use --recover to skip it';
    throw new HistoryFileError(name, torn.line, what);
  } catch (cause) {
    if (!(cause instanceof NoObject)) throw cause;
    const what = `expected an object, one for each operation or event, found ${cause.found}`;
    throw new HistoryFileError(name, cause.line, what, cause);
  }
}

/**
 * Selects one history from a file that may hold several, either as `{"histories": [...]}` or as a
 * sequence of `{"history": [...]}` objects. The histories are independent, so only the selected
 * one's records are returned. Records outside such objects form a single history.
 */
class ToldApart {
  readonly #wanted: number;
  #count = 0;

  constructor(wanted: number) {
    this.#wanted = wanted;
  }

  *recordsIn(record: unknown, line: number): Iterable<Placed> {
    const { histories, history } = record as Fields;
    const apart = Array.isArray(histories) ? histories : Array.isArray(history) ? [record] : [];
    if (apart.length === 0) yield* placed(record, line);
    for (const each of apart) {
      this.#count += 1;
      if (this.#count === this.#wanted) yield* placed(each, line, firstIn(record as Fields));
    }
  }

  refuseOthers(name: string, asked: number | undefined): void {
    if (asked === undefined && this.#count > 1) throw new SeveralHistories(name, this.#count);
    if (this.#wanted <= Math.max(1, this.#count)) return;
    const there = this.#count > 1 ? `${this.#count} histories` : 'one history';
    throw new HistoryError(`${name}: the file contains ${there}`);
  }
}

function placed(record: unknown, line: number, begun?: unknown): readonly Placed[] {
  if (Array.isArray(record)) return record.map((each) => ({ record: each, line, init: begun }));
  const inside = listWithin(record);
  if (inside === undefined) return [{ record, line }];
  const init = firstIn(record as Fields) ?? begun;
  return inside.map((each) => ({ record: each, line, init }));
}

function ednIn({ text, line }: Piece, name: string): unknown {
  try {
    return new EdnReader(text).next();
  } catch (cause) {
    throw new HistoryFileError(name, line, `invalid EDN: ${(cause as Error).message}`, cause);
  }
}

function jsonIn({ text, line }: Piece, name: string): unknown {
  const { text: exact, lost } = withExactNumbers(text);
  if (lost !== undefined) {
    throw new HistoryFileError(
      name,
      line,
      `${lost} cannot be represented exactly: write it as a string`,
    );
  }
  try {
    return JSON.parse(exact);
  } catch (cause) {
    throw new HistoryFileError(name, line, `invalid JSON: ${(cause as Error).message}`, cause);
  }
}

/**
 * Returns the list of operations inside a wrapper object such as `{"history": [...]}`, if there is
 * one.
 */
function listWithin(record: unknown): readonly unknown[] | undefined {
  const all = Object.values(record as object).filter((value): value is object[] => {
    return Array.isArray(value) && value.length > 0 && value.every(isObject);
  });
  const lists = all.length > 1 ? all.filter(([first]) => isDone(first as object)) : all;
  const fields = Object.keys(record as object);
  const isRecord = ['process', 'op', 'f', 'type', 'Input'].some((field) => fields.includes(field));
  return lists.length === 1 && !isRecord ? lists[0] : undefined;
}

/**
 * Tells operations from the other things that a wrapper may list, such as nodes, settings and
 * faults.
 */
function isDone(record: object): boolean {
  const fields = fieldsNamed(Object.keys(record));
  const isNamed = fields.has('op') || fields.has('type') || 'f' in record || 'Input' in record;
  return isNamed && fields.size > 2;
}

const isObject = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** The initial value that a record declares, if any. */
export function firstIn({ init, initial }: Fields): unknown {
  return init ?? initial ?? undefined;
}

interface Piece {
  readonly text: string;
  /** The one-based line on which the object starts. */
  readonly line: number;
}

/** Thrown when the file has something else where an object is expected. */
class NoObject extends Error {
  override readonly name = 'ExpectedObjectError';
  readonly line: number;
  readonly found: string;

  constructor(line: number, found: string) {
    super(`${line}: ${found}`);
    this.line = line;
    this.found = found;
  }
}

/** The longest accepted object; no report could show a larger value. */
const pieceMax = 64 * 1024 * 1024;

/** The significant tokens in an object: strings, brackets, comments and characters like `\\{`. */
const marks = { json: /["{}[\]]/g, edn: /["{}[\]();\\]/g };

/** What may precede an object: whitespace, commas, a comment or a tag. */
const before = {
  json: /(?:[\s,]|#[^\n]*\n)*/y,
  edn: /(?:[\s,]|;[^\n]*\n)*(?:#[\w./-]+\s*)?/y,
};

/**
 * Splits chunks of JSON or EDN into one piece per object, without parsing it. Objects may span
 * lines, and may be bare or members of one list. Only the open object is buffered.
 */
class PieceReader {
  readonly #marks: RegExp;
  readonly #before: RegExp;
  readonly #comment: string;
  #text = '';
  #at = 0;
  /** The position at which the current object starts, or -1 between objects. */
  #start = -1;
  #depth = 0;
  #lists = 0;
  #isInText = false;
  /** The number of line breaks before the position `#counted`. */
  #lines = 0;
  #counted = 0;

  constructor(syntax: 'json' | 'edn') {
    this.#marks = new RegExp(marks[syntax]);
    this.#before = new RegExp(before[syntax]);
    this.#comment = syntax === 'json' ? '#' : ';';
  }

  /** Adds a chunk, and yields the objects that end in it. */
  *push(chunk: string): Generator<Piece> {
    this.#drop();
    this.#text += chunk;
    for (;;) {
      if (this.#start === -1 && !this.#begin(false)) return;
      if (!this.#finish()) break;
      const line = this.#lineAt(this.#start);
      const text = this.#text.slice(this.#start, this.#at);
      this.#start = -1;
      yield { text, line };
    }
    if (this.#text.length - this.#start > pieceMax) {
      const line = this.#lineAt(this.#start);
      throw new NoObject(line, `an object of more than ${pieceMax} characters`);
    }
  }

  /** Call this after the last chunk. Returns the truncated object at the end, if there is one. */
  end(): Piece | undefined {
    // The last line may be a comment without a line break.
    this.#text += '\n';
    if (this.#start === -1 && !this.#begin(true)) return undefined;
    return { text: this.#text.slice(this.#start), line: this.#lineAt(this.#start) };
  }

  /** Discards the text that was already returned. */
  #drop(): void {
    const keep = this.#start === -1 ? this.#at : this.#start;
    this.#lineAt(keep);
    this.#text = this.#text.slice(keep);
    this.#at -= keep;
    this.#counted = 0;
    if (this.#start !== -1) this.#start = 0;
  }

  #lineAt(index: number): number {
    for (let at = this.#text.indexOf('\n', this.#counted); at !== -1 && at < index;) {
      this.#lines += 1;
      at = this.#text.indexOf('\n', at + 1);
    }
    this.#counted = Math.max(this.#counted, index);
    return this.#lines + 1;
  }

  /** Advances to the start of the next object. Returns false if the text ends first. */
  #begin(isLast: boolean): boolean {
    for (;;) {
      this.#before.lastIndex = this.#at;
      this.#before.exec(this.#text);
      const next = this.#before.lastIndex;
      const found = this.#text[next];
      // A tag or a comment may continue in the next chunk.
      if (found === undefined || found === this.#comment) return false;
      this.#at = next;
      if (found === '{') {
        this.#start = next;
        return true;
      }
      if (found === '[' || found === '(') this.#lists += 1;
      else if ((found === ']' || found === ')') && this.#lists > 0) this.#lists -= 1;
      else if (isLast || /[\s,\])]/.test(this.#text.slice(next))) this.#refuse(next);
      else return false;
      this.#at += 1;
    }
  }

  #refuse(at: number): never {
    const [found = ''] = /^[^\s,\])]{0,40}/.exec(this.#text.slice(at, at + 41)) ?? [];
    throw new NoObject(this.#lineAt(at), found || (this.#text[at] as string));
  }

  /** Advances to the end of the current object. Returns false if the text ends first. */
  #finish(): boolean {
    const text = this.#text;
    for (;;) {
      if (this.#isInText && !this.#leaveText()) return false;
      this.#marks.lastIndex = this.#at;
      const mark = this.#marks.exec(text);
      if (mark === null) {
        this.#at = text.length;
        return false;
      }
      this.#at = mark.index + 1;
      switch (mark[0]) {
        case '"':
          this.#isInText = true;
          break;
        case '{':
        case '[':
        case '(':
          this.#depth += 1;
          break;
        case ';': {
          const end = text.indexOf('\n', this.#at);
          if (end === -1) return this.#wait(mark.index);
          this.#at = end;
          break;
        }
        case '\\':
          if (this.#at === text.length) return this.#wait(mark.index);
          this.#at += 1;
          break;
        default:
          this.#depth -= 1;
          if (this.#depth === 0) return true;
      }
    }
  }

  /** Pauses the scan, which resumes at `at` when the next chunk arrives. */
  #wait(at: number): false {
    this.#at = at;
    return false;
  }

  #leaveText(): boolean {
    const text = this.#text;
    for (;;) {
      const quote = text.indexOf('"', this.#at);
      if (quote === -1) return this.#wait(text.length);
      this.#at = quote + 1;
      let escapes = 0;
      while (text[quote - 1 - escapes] === '\\') escapes += 1;
      if (escapes % 2 === 1) continue;
      this.#isInText = false;
      return true;
    }
  }
}
