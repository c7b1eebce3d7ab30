/**
 * Extracts the records of a history file in JSON or EDN (Clojure's data notation), whether they are
 * on separate lines, in a list or nested in an object.
 */
import { withExactNumbers } from '../../../../base/text/exactJson.ts';
import { isObject } from '../../../../base/collections/isObject.ts';
import { HistoryError } from '../../../../base/errors/historyError.ts';
import { HistoryFileError } from '../lineReader.ts';
import { MultipleHistoriesError } from '../multipleHistories.ts';
import type { Fields } from './adapter.ts';
import { EdnReader } from './edn.ts';
import { recognizeFields } from './fieldNames.ts';
import type { ForeignSource, SourceRecord, TextSource } from './foreignHistory.ts';

type Syntax = 'json' | 'edn';

export async function* readObjectRecords(
  text: TextSource,
  syntax: Syntax,
  { name, recover, history, reader }: ForeignSource,
): AsyncIterable<SourceRecord> {
  const splitter = new ObjectSplitter(syntax);
  const selector = new HistorySelector(history ?? 1);
  try {
    for await (const chunk of text) {
      for (const objectText of splitter.push(chunk)) {
        yield* selector.recordsIn(
          syntax === 'edn' ? parseEdn(objectText, name) : parseJson(objectText, name),
          objectText.line,
        );
      }
    }
    const truncated = splitter.end();
    if (truncated !== undefined) reader.noteTruncated(truncated.line);
    else if (splitter.unclosedLine !== undefined) reader.noteUnclosedList(splitter.unclosedLine);
    if (truncated === undefined || recover) return selector.checkSelection(name, history);
    const problem = 'the record that starts here is truncated; use --recover to skip it';
    throw new HistoryFileError(name, truncated.line, problem);
  } catch (cause) {
    if (!(cause instanceof ExpectedObjectError)) throw cause;
    const problem = `expected an object, one for each operation or event, found ${cause.found}`;
    throw new HistoryFileError(name, cause.line, problem, cause);
  }
}

/**
 * Selects one history from a file that may hold several, either as `{"histories": [...]}` or as a
 * sequence of `{"history": [...]}` objects. The histories are independent, so only the selected
 * one's records are returned. Records outside such objects form a single history.
 */
class HistorySelector {
  readonly #selectedNumber: number;
  #historyCount = 0;

  constructor(selectedNumber: number) {
    this.#selectedNumber = selectedNumber;
  }

  *recordsIn(record: unknown, line: number): Iterable<SourceRecord> {
    const { histories, history } = record as Fields;
    const nestedHistories = Array.isArray(histories)
      ? histories
      : Array.isArray(history)
        ? [record]
        : [];
    if (nestedHistories.length === 0) yield* toSourceRecords(record, line);
    for (const each of nestedHistories) {
      this.#historyCount += 1;
      if (this.#historyCount === this.#selectedNumber)
        yield* toSourceRecords(each, line, initialValueOf(record as Fields));
    }
  }

  checkSelection(name: string, requested: number | undefined): void {
    if (requested === undefined && this.#historyCount > 1)
      throw new MultipleHistoriesError(name, this.#historyCount);
    if (this.#selectedNumber <= Math.max(1, this.#historyCount)) return;
    const countText = this.#historyCount > 1 ? `${this.#historyCount} histories` : 'one history';
    throw new HistoryError(`${name}: the file contains ${countText}`);
  }
}

function toSourceRecords(
  record: unknown,
  line: number,
  outerInit?: unknown,
): readonly SourceRecord[] {
  if (Array.isArray(record)) return record.map((each) => ({ record: each, line, init: outerInit }));
  const wrappedList = findWrappedList(record);
  if (wrappedList === undefined) return [{ record, line }];
  const init = initialValueOf(record as Fields) ?? outerInit;
  return wrappedList.map((each) => ({ record: each, line, init }));
}

function parseEdn({ text, line }: ObjectText, name: string): unknown {
  try {
    return new EdnReader(text).next();
  } catch (cause) {
    throw new HistoryFileError(name, line, `invalid EDN: ${(cause as Error).message}`, cause);
  }
}

function parseJson({ text, line }: ObjectText, name: string): unknown {
  const { text: exactText, lost: inexactNumber } = withExactNumbers(text);
  if (inexactNumber !== undefined) {
    throw new HistoryFileError(
      name,
      line,
      `${inexactNumber} cannot be represented exactly: write it as a string`,
    );
  }
  try {
    return JSON.parse(exactText);
  } catch (cause) {
    throw new HistoryFileError(name, line, `invalid JSON: ${(cause as Error).message}`, cause);
  }
}

/**
 * Returns the list of operations inside a wrapper object such as `{"history": [...]}`, if there is
 * one.
 */
function findWrappedList(record: unknown): readonly unknown[] | undefined {
  const objectLists = Object.values(record as object).filter((value): value is object[] => {
    return Array.isArray(value) && value.length > 0 && value.every(isObject);
  });
  const lists =
    objectLists.length > 1
      ? objectLists.filter(([first]) => looksLikeOperation(first as object))
      : objectLists;
  const fields = Object.keys(record as object);
  const isOperation = ['process', 'op', 'f', 'type', 'Input'].some((field) =>
    fields.includes(field),
  );
  return lists.length === 1 && !isOperation ? lists[0] : undefined;
}

/**
 * Distinguishes operations from the other things that a wrapper object may list, such as nodes,
 * settings and faults.
 */
function looksLikeOperation(record: object): boolean {
  const fields = recognizeFields(Object.keys(record));
  const namesOperation =
    fields.has('op') || fields.has('type') || 'f' in record || 'Input' in record;
  return namesOperation && fields.size > 2;
}

/** The initial value that a record declares, if any. */
export function initialValueOf({ init, initial }: Fields): unknown {
  return init ?? initial ?? undefined;
}

interface ObjectText {
  readonly text: string;
  /** The one-based line on which the object starts. */
  readonly line: number;
}

/** Thrown when the file has something else where an object is expected. */
class ExpectedObjectError extends Error {
  override readonly name = 'ExpectedObjectError';
  readonly line: number;
  readonly found: string;

  constructor(line: number, found: string) {
    super(`${line}: ${found}`);
    this.line = line;
    this.found = found;
  }
}

/** The maximum length of an object. A report could not display a larger value anyway. */
const objectCharsMax = 64 * 1024 * 1024;

/** The significant tokens in an object: strings, brackets, comments and characters like `\\{`. */
const tokenPatterns = { json: /["{}[\]]/g, edn: /["{}[\]();\\]/g };

/** What may precede an object: whitespace, commas, a comment or a tag. */
const prefixPatterns = {
  json: /(?:[\s,]|#[^\n]*\n)*/y,
  edn: /(?:[\s,]|;[^\n]*\n)*(?:#[\w./-]+\s*)?/y,
};

/**
 * Splits chunks of JSON or EDN into one piece per object, without parsing it. Objects may span
 * lines, and may be bare or members of one list. Only the open object is buffered.
 */
class ObjectSplitter {
  readonly #tokenPattern: RegExp;
  readonly #prefixPattern: RegExp;
  readonly #commentStart: string;
  #text = '';
  #at = 0;
  /** The position at which the current object starts, or -1 between objects. */
  #start = -1;
  #depth = 0;
  #listDepth = 0;
  #isInString = false;
  /** The number of line breaks before the position `#countedUpTo`. */
  #lineBreakCount = 0;
  #countedUpTo = 0;

  constructor(syntax: 'json' | 'edn') {
    this.#tokenPattern = new RegExp(tokenPatterns[syntax]);
    this.#prefixPattern = new RegExp(prefixPatterns[syntax]);
    this.#commentStart = syntax === 'json' ? '#' : ';';
  }

  /** Adds a chunk, and yields the objects that end in it. */
  *push(chunk: string): Generator<ObjectText> {
    this.#discardConsumed();
    this.#text += chunk;
    for (;;) {
      if (this.#start === -1 && !this.#findObjectStart(false)) return;
      if (!this.#findObjectEnd()) break;
      const line = this.#lineAt(this.#start);
      const text = this.#text.slice(this.#start, this.#at);
      this.#start = -1;
      yield { text, line };
    }
    if (this.#text.length - this.#start > objectCharsMax) {
      const line = this.#lineAt(this.#start);
      throw new ExpectedObjectError(line, `an object of more than ${objectCharsMax} characters`);
    }
  }

  /** Call this after the last chunk. Returns the truncated object at the end, if there is one. */
  end(): ObjectText | undefined {
    // The last line may be a comment without a line break.
    this.#text += '\n';
    if (this.#start === -1 && !this.#findObjectStart(true)) return undefined;
    return { text: this.#text.slice(this.#start), line: this.#lineAt(this.#start) };
  }

  /** After `end`: the last line, if a list is still open. */
  get unclosedLine(): number | undefined {
    return this.#listDepth === 0 ? undefined : this.#lineAt(this.#at);
  }

  /** Discards the text that was already returned. */
  #discardConsumed(): void {
    const keepFrom = this.#start === -1 ? this.#at : this.#start;
    this.#lineAt(keepFrom);
    this.#text = this.#text.slice(keepFrom);
    this.#at -= keepFrom;
    this.#countedUpTo = 0;
    if (this.#start !== -1) this.#start = 0;
  }

  #lineAt(index: number): number {
    for (let at = this.#text.indexOf('\n', this.#countedUpTo); at !== -1 && at < index;) {
      this.#lineBreakCount += 1;
      at = this.#text.indexOf('\n', at + 1);
    }
    this.#countedUpTo = Math.max(this.#countedUpTo, index);
    return this.#lineBreakCount + 1;
  }

  /** Advances to the start of the next object. Returns false if the text ends first. */
  #findObjectStart(isEndOfFile: boolean): boolean {
    for (;;) {
      this.#prefixPattern.lastIndex = this.#at;
      this.#prefixPattern.exec(this.#text);
      const next = this.#prefixPattern.lastIndex;
      const found = this.#text[next];
      // A tag or a comment may continue in the next chunk.
      if (found === undefined || found === this.#commentStart) return false;
      this.#at = next;
      if (found === '{') {
        this.#start = next;
        return true;
      }
      if (found === '[' || found === '(') this.#listDepth += 1;
      else if ((found === ']' || found === ')') && this.#listDepth > 0) this.#listDepth -= 1;
      else if (isEndOfFile || /[\s,\])]/.test(this.#text.slice(next))) this.#failUnexpected(next);
      else return false;
      this.#at += 1;
    }
  }

  #failUnexpected(at: number): never {
    const [found = ''] = /^[^\s,\])]{0,40}/.exec(this.#text.slice(at, at + 41)) ?? [];
    throw new ExpectedObjectError(this.#lineAt(at), found || (this.#text[at] as string));
  }

  /** Advances to the end of the current object. Returns false if the text ends first. */
  #findObjectEnd(): boolean {
    const text = this.#text;
    for (;;) {
      if (this.#isInString && !this.#skipString()) return false;
      this.#tokenPattern.lastIndex = this.#at;
      const token = this.#tokenPattern.exec(text);
      if (token === null) {
        this.#at = text.length;
        return false;
      }
      this.#at = token.index + 1;
      switch (token[0]) {
        case '"':
          this.#isInString = true;
          break;
        case '{':
        case '[':
        case '(':
          this.#depth += 1;
          break;
        case ';': {
          const end = text.indexOf('\n', this.#at);
          if (end === -1) return this.#resumeAt(token.index);
          this.#at = end;
          break;
        }
        case '\\':
          if (this.#at === text.length) return this.#resumeAt(token.index);
          this.#at += 1;
          break;
        default:
          this.#depth -= 1;
          if (this.#depth === 0) return true;
      }
    }
  }

  /** Pauses the scan, which resumes at `at` when the next chunk arrives. */
  #resumeAt(at: number): false {
    this.#at = at;
    return false;
  }

  #skipString(): boolean {
    const text = this.#text;
    for (;;) {
      const quote = text.indexOf('"', this.#at);
      if (quote === -1) return this.#resumeAt(text.length);
      this.#at = quote + 1;
      let backslashCount = 0;
      while (text[quote - 1 - backslashCount] === '\\') backslashCount += 1;
      if (backslashCount % 2 === 1) continue;
      this.#isInString = false;
      return true;
    }
  }
}
