/**
 * Extracts the records of a history file in JSON or EDN (Clojure's data notation), whether they are
 * on separate lines, in a list or nested in an object.
 */
import { isObject } from '../../../../base/collections/isObject.ts';
import { HistoryError } from '../../../../base/errors/historyError.ts';
import { lineEnd } from '../../../../base/io/lineEnds.ts';
import { HistoryFileError, lineLengthMax } from '../lineReader.ts';
import { MultipleHistoriesError } from '../multipleHistories.ts';
import type { Fields } from './adapter.ts';
import { EdnReader } from './edn.ts';
import { kindFieldOf } from './eventKinds.ts';
import { operationFieldCount, recognizeFields } from './fieldNames.ts';
import type { ForeignSource, SourceRecord, TextSource } from './foreignHistory.ts';

type Syntax = 'json' | 'edn';
type NestedRecord = Omit<SourceRecord, 'line'>;

export async function* readObjectRecords(
  source: TextSource,
  syntax: Syntax,
  { name, recover, history, reader }: ForeignSource,
): AsyncIterable<SourceRecord> {
  const splitter = new ObjectSplitter(syntax, name);
  const selector = new HistorySelector(history ?? 1);
  const edn = new EdnReader();
  for await (const chunk of source) {
    for (const { text, line } of splitter.push(chunk)) {
      const parsed = syntax === 'edn' ? edn.parse(text, name, line) : reader.parseJson(text, line);
      let lines: Map<unknown, number> | undefined;
      for (const { record, init } of selector.recordsIn(parsed)) {
        if (record !== parsed) lines ??= objectLines(parsed, { text, line });
        yield { record, init, line: lines?.get(record) ?? line };
      }
    }
  }
  edn.finish(reader);
  const truncatedLine = splitter.end();
  if (truncatedLine !== undefined) reader.log.facts.torn = truncatedLine;
  else if (splitter.unclosedLine !== undefined) reader.log.facts.unclosedAt = splitter.unclosedLine;
  if (recover && splitter.unclosedLine !== undefined) reader.log.facts.isRecovered = true;
  if (truncatedLine === undefined || recover) return selector.checkSelection(name, history);
  const problem = 'the record that starts here is truncated; use --recover to skip it';
  throw new HistoryFileError(name, truncatedLine, problem);
}

/** Matches line breaks, the braces of objects, and the tokens in which a brace opens no object. */
const bracePattern = /"[^"\\]*(?:\\.[^"\\]*)*"|;.*|\\.|#\{|\{(?!\s*"#bigint")|\r{0,2}\n|\r/g;

/** Finds the line of each object in a parsed text, by visiting them in the order of their braces. */
export function objectLines(parsed: unknown, { text, line }: ObjectText): Map<unknown, number> {
  const lines = new Map<unknown, number>();
  const open = [parsed];
  for (const [token] of /[\r\n]/.test(text) ? text.matchAll(bracePattern) : []) {
    line += token.match(lineEnd)?.length ?? 0;
    for (let isFound = token !== '{'; !isFound && open.length > 0;) {
      const value = open.pop();
      if (typeof value !== 'object' || value === null || '#bigint' in value) continue;
      for (const part of Object.values(value).reverse()) open.push(part);
      isFound = !Array.isArray(value);
      if (isFound) lines.set(value, line);
    }
  }
  return lines;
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

  *recordsIn(record: unknown): Iterable<NestedRecord> {
    const { histories, history } = record as Fields;
    const single = Array.isArray(history) ? [record] : [];
    const nestedHistories = Array.isArray(histories) ? histories : single;
    if (nestedHistories.length === 0) yield* unwrap(record);
    for (const each of nestedHistories) {
      this.#historyCount += 1;
      if (this.#historyCount === this.#selectedNumber)
        yield* unwrap(each, initialValueOf(record as Fields));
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

function unwrap(record: unknown, outerInit?: unknown): readonly NestedRecord[] {
  if (Array.isArray(record)) return record.map((each) => ({ record: each, init: outerInit }));
  const wrappedList = isObject(record) ? findWrappedList(record) : undefined;
  if (wrappedList === undefined) return [{ record }];
  const init = initialValueOf(record as Fields) ?? outerInit;
  return wrappedList.map((each) => ({ record: each, init }));
}

/**
 * Returns the list of operations inside a wrapper object such as `{"history": [...]}`, if there is
 * one.
 */
function findWrappedList(record: object): readonly unknown[] | undefined {
  const objectLists = Object.values(record).filter((value): value is object[] => {
    return Array.isArray(value) && value.length > 0 && value.every(isObject);
  });
  const lists =
    objectLists.length > 1
      ? objectLists.filter(([first]) => looksLikeOperation(first!))
      : objectLists;
  const isOperation =
    ['process', 'op', 'f', 'type', 'Input'].some((field) => field in record) ||
    ['Kind', 'Value', 'Id'].every((field) => field in record);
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
  // A fault may have a kind, a process and a time too, so a time counts only for an event.
  const isEvent = kindFieldOf(record as Fields) !== undefined;
  const timeCount = fields.has('time') && !isEvent ? 1 : 0;
  return namesOperation && operationFieldCount(fields) - timeCount > 2;
}

/** The initial value that a record declares, if any. */
export function initialValueOf({ init, initial }: Fields): unknown {
  return init ?? initial ?? undefined;
}

const wrapperAdvice =
  'if it wraps a whole history, write one operation per line; otherwise close its quotes and brackets';

interface ObjectText {
  readonly text: string;
  /** The one-based line on which the object starts. */
  readonly line: number;
}

/** The significant tokens in an object: strings, brackets, comments and characters like `\\{`. */
const tokenPatterns = { json: /["{}[\]]/g, edn: /["{}[\]();\\]/g };

/** What may precede an object: whitespace, commas, a comment or a tag. */
const prefixPatterns = {
  json: /(?:[\s,]|#[^\n]*\n)*/y,
  edn: /(?:[\s,]|;[^\r\n]*[\r\n])*(?:#[\w./-]+\s*)?/y,
};

/**
 * Splits chunks of JSON or EDN into one piece per object, without parsing it. Objects may span
 * lines, and may be bare or members of one list. Only the open object is buffered.
 */
class ObjectSplitter {
  readonly #tokenPattern: RegExp;
  readonly #prefixPattern: RegExp;
  readonly #lineEnd = new RegExp(lineEnd);
  readonly #commentStart: string;
  readonly #file: string;
  /** The scanned text of the open object. It is apart from `#text`, so that no chunk copies it. */
  #scanned = '';
  #startLine = 0;
  #indent = 0;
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

  constructor(syntax: Syntax, file: string) {
    this.#file = file;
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
      const text = this.#scanned + this.#text.slice(this.#start, this.#at);
      this.#start = -1;
      this.#scanned = '';
      yield { text, line: this.#startLine };
    }
    if (this.#scanned.length + this.#text.length - this.#start > lineLengthMax)
      this.#failUnclosed(`within ${lineLengthMax} characters`, wrapperAdvice);
  }

  /** Call this after the last chunk. Returns the line of a truncated object at the end. */
  end(): number | undefined {
    // The last line may be a comment without a line break.
    this.#text += '\n';
    if (this.#start === -1 && !this.#findObjectStart(true)) return undefined;
    this.#discardConsumed();
    // An object that is indented no further is another record, which `recover` must not skip.
    const nextRecord = new RegExp(String.raw`[\r\n][\t ,]{0,${this.#indent}}(?:#\S+ ?)?\{`);
    if (nextRecord.test(this.#scanned)) this.#failUnclosed('before the next one');
    return this.#startLine;
  }

  #failUnclosed(limit: string, advice = 'close its quotes and brackets'): never {
    const problem = `the record that starts here does not end ${limit}: ${advice}`;
    throw new HistoryFileError(this.#file, this.#startLine, problem);
  }

  /** After `end`: the last line, if a list is still open. */
  get unclosedLine(): number | undefined {
    return this.#listDepth === 0 ? undefined : this.#lineAt(this.#at);
  }

  /** Discards the text that was already scanned, except backslashes that may escape a quote. */
  #discardConsumed(): void {
    if (this.#start > 0) {
      const breaks = ['\r', '\n'].map((each) => this.#text.lastIndexOf(each, this.#start));
      this.#indent = this.#start - 1 - Math.max(...breaks);
    }
    let keepFrom = this.#at;
    while (this.#text[keepFrom - 1] === '\\') keepFrom -= 1;
    if (this.#start !== -1) this.#scanned += this.#text.slice(this.#start, keepFrom);
    this.#lineAt(keepFrom);
    this.#text = this.#text.slice(keepFrom);
    this.#at -= keepFrom;
    this.#countedUpTo = 0;
    if (this.#start !== -1) this.#start = 0;
  }

  #lineAt(index: number): number {
    this.#lineEnd.lastIndex = this.#countedUpTo;
    while (this.#lineEnd.test(this.#text) && this.#lineEnd.lastIndex <= index)
      this.#lineBreakCount += 1;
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
        this.#startLine = this.#lineAt(next);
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
    const problem = `expected an object, one for each operation or event, found ${found || this.#text[at]}`;
    throw new HistoryFileError(this.#file, this.#lineAt(at), problem);
  }

  /** Advances to the end of the current object. Returns false if the text ends first. */
  #findObjectEnd(): boolean {
    const text = this.#text;
    for (;;) {
      if (this.#isInString && !this.#skipString()) return false;
      this.#tokenPattern.lastIndex = this.#at;
      const token = this.#tokenPattern.exec(text);
      if (token === null) return this.#resumeAt(text.length);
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
          const length = text.slice(this.#at).search(/[\r\n]/);
          if (length === -1) return this.#resumeAt(token.index);
          this.#at += length;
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
