/**
 * Reads a log in any line format through a mapping: the user's function that converts each line to
 * events of Bisim's recording format. The mapping's results are checked more strictly than a
 * recording. An unknown field or undefined value is a bug in the mapping, and ignoring it would
 * leave part of the step unchecked.
 */
import type { Hash } from 'node:crypto';
import { basename } from 'node:path';
import { isPlainObject } from '../../base/collections/isObject.ts';
import { runWithin } from '../../base/userCode/watchdog.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { repeatedKeys, repeatedKeyText } from '../../base/text/exactJson.ts';
import { isModelValue } from '../../tla/value/value.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';
import type { Change } from './change.ts';
import { BadValueError } from './decodeValue.ts';
import {
  eventFields,
  EventReader,
  eventsMax,
  headerFields,
  isCompleteJsonObject,
  type ReaderOptions,
} from './eventReader.ts';
import type { MappedLine, MappingModule } from './logMapping.ts';
import { LogSample } from './logSample.ts';
import { citation, type Recording } from './recording.ts';
import { joinRemarks } from './remarks.ts';
import { SkippedLines, type Ending } from './skippedLines.ts';

type Json = Record<string, unknown>;

const mappingHint =
  'Correct the mapping, or return null to skip such lines. See docs/bisim/logs.md.';
const mappedEventFields = [...eventFields, 'line'];
const depthMax = 200;

export interface MappedReaderOptions extends ReaderOptions {
  /** Receives everything that is read, to form the cache key of the verdict. */
  readonly hash?: Hash;
  /** How long the mapping may take for one line. */
  readonly lineMsMax?: number;
}

export class MappedReader extends EventReader {
  readonly #mapping: MappingModule;
  readonly #file: string;
  readonly #lineMsMax: number;
  readonly #hash: Hash | undefined;
  /** Header fields are collected until the first event. */
  #pendingHeader: { fields: Json; line: number } | undefined;
  /** Starts at 1 so that the exported header is attributed to the first line. */
  #line = 1;
  #linesRead = 0;
  /** The lines for which the mapping returned undefined, as it does if no pattern matches. */
  readonly #unmapped = { count: 0, first: 0 };
  /** The lines that it skipped on purpose. */
  readonly #skipped = new SkippedLines();
  readonly #sample = new LogSample();
  /** A field that is undefined in every result may come from a misspelt property. */
  readonly #hadValue = new Map<string, boolean>();
  #ending: Ending = 'missing';

  constructor(mapping: MappingModule, options: MappedReaderOptions) {
    super(options);
    this.#mapping = mapping;
    this.#file = options.name;
    this.#hash = options.hash;
    this.#lineMsMax = options.lineMsMax ?? 10_000;
    this.#pendingHeader = {
      fields: { bisim: 'trace', version: 1, process: options.name },
      line: 1,
    };
    if (mapping.header !== undefined) this.#addHeader(mapping.header);
    this.#line = 0;
  }

  /**
   * Runs the lines in short batches, each under one timeout, so that only a single slow line can
   * exceed it.
   */
  override lines(texts: Iterable<string>): void {
    const iterator = texts[Symbol.iterator]();
    let text = iterator.next();
    while (!text.done) {
      this.#runWithTimeout(() => {
        const batchDeadline = performance.now() + this.#lineMsMax / 100;
        for (; !text.done && performance.now() < batchDeadline; text = iterator.next())
          this.line(text.value);
      });
    }
  }

  override line(text: string): void {
    this.mapText(text, this.#line + 1);
  }

  /** Adds the events that the mapping's default export gives for the text that starts at `line`. */
  protected mapText(text: string, line: number): void {
    this.#line = line;
    if (text.trim() === '') return;
    this.#sample.noteLine(text, this.#line);
    const position = { file: this.#file, line: this.#line };
    let result: MappedLine;
    const items = this.#callMapping(() => (result = this.#mapping.map!(text, position)), text);
    this.#linesRead += 1;
    if (items.length > 0) {
      this.#noteRepeatedKey(text);
    } else if (result === null || Array.isArray(result)) {
      this.#skipped.noteSkipped(this.#line);
    } else {
      this.#unmapped.count += 1;
      this.#unmapped.first ||= this.#line;
    }
    let hasOwnItem = false;
    for (const item of items) hasOwnItem = this.addItem(item, text) || hasOwnItem;
    if (items.length > 0 && !hasOwnItem) this.#skipped.noteReleasing(this.#line);
  }

  /** A mapping that parses JSON sees only the last value of a key. */
  #noteRepeatedKey(text: string): void {
    const json = text.slice(Math.max(0, text.indexOf('{"')));
    const [repeated] = isCompleteJsonObject(json) ? repeatedKeys(json) : [];
    if (repeated === undefined) return;
    const problem = `${repeatedKeyText(repeated)}; JSON.parse keeps only its last value`;
    const next = 'Give each key one value.';
    this.addGapOnce('ignored-field', 'repeated', this.#line, problem, { next });
  }

  /**
   * A mapping that parses a time beyond 2^53 as a number has rounded it. This restores the digits
   * from the line. Of several that round alike, a begin is the earliest and an end the latest.
   */
  #restoreTime(event: Json, side: 'begin' | 'end', text: string): void {
    const time = event[side];
    if (typeof time !== 'number' || Math.abs(time) <= Number.MAX_SAFE_INTEGER) return;
    const written = (text.match(/(?<![\d.])\d{16,40}(?![\d.])/g) ?? [])
      .filter((digits) => Number(digits) === time)
      .sort((a, b) => Number(BigInt(a) - BigInt(b)));
    const restored = written.at(side === 'begin' ? 0 : -1);
    if (restored !== undefined) event[side] = { '#bigint': restored };
    else
      this.addGapOnce(
        'coarse-times',
        'rounded',
        this.#line,
        `the mapping's \`${side}\` is a number beyond 2^53, so the order of nearby events may be lost`,
        { next: 'In the --map file, return "begin" and "end" as bigints.' },
      );
  }

  /** A last line without a newline counts as truncated only if the mapping fails to parse it. */
  override readLastLine(text: string): void {
    try {
      this.lines([text]);
    } catch (error) {
      const isUnparsed = error instanceof UsageError && error.cause instanceof SyntaxError;
      if (!isUnparsed || this.#linesRead === 0 || isCompleteJsonObject(text)) throw error;
      this.noteTruncated(this.#line);
    }
  }

  override restartLineNumbers(first: number): void {
    this.#line = first - 1;
  }

  override end(): void {
    const { end } = this.#mapping;
    if (end !== undefined)
      this.#runWithTimeout(() => {
        const items = this.#callMapping(end);
        this.#ending = items.length > 0 ? 'events' : 'nothing';
        for (const item of items) this.addItem(item);
      });
    this.#emitHeader();
    // These decide the gaps, which are cached with the verdict.
    this.#hash?.update(
      JSON.stringify([this.#unmapped, this.#mapping.unreadExports, this.#lossGaps()]),
    );
  }

  override recording(): Recording {
    const recording = super.recording();
    const [file, { count, first: line }] = [this.#file, this.#unmapped];
    const textFor = (what: string, lines: number): string =>
      `${file}: the mapping ${what} ${lines} of ${this.#linesRead} lines`;
    const skipped = this.#skipped.count === 0 ? [] : [textFor('skipped', this.#skipped.count)];
    const next = `In the --map file, return an event for line ${line} and those like it, or null if they are not steps. A line of a log arrives as a string, even if it is JSON.`;
    const details = { next, location: { file, line } };
    const unmapped =
      count === 0 ? [] : [gap('unmapped-lines', textFor('returned nothing for', count), details)];
    const unread = (this.#mapping.unreadExports ?? []).map((name) =>
      gap('ignored-field', `${basename(this.#mapping.path)}: the export ${name} is not read`, {
        next: 'A mapping exports only its default function, `otlp`, `header` and `end`.',
      }),
    );
    const { gaps, ...remarks } = joinRemarks([recording, ...skipped, ...unmapped, ...unread]);
    return { ...recording, ...remarks, gaps: [...gaps, ...this.#lossGaps()] };
  }

  #lossGaps(): Gap[] {
    const skipped = this.#skipped.gaps(this.#file, this.#ending, this.#sample);
    const next = 'In the --map file, give that field a value, or omit it.';
    const unset = [...this.#hadValue.keys()]
      .filter((name) => !this.#hadValue.get(name))
      .map((name) =>
        gap('unrecorded-value', `${this.#file}: \`${name}\` is always undefined`, { next }),
      );
    return [...skipped, ...unset, ...this.#sample.unreadValueGaps(this.#file)];
  }

  override fail(message: string): never {
    throw new UsageError(
      'mapping',
      `${this.#location()}: in the mapping's result, ${message}`,
      mappingHint,
    );
  }

  #runWithTimeout(work: () => void): void {
    runWithin(this.#lineMsMax, work, () => {
      const message = `${this.#location()}: the mapping did not return within ${this.#lineMsMax / 1000} s`;
      const next = 'Look for an endless loop or a slow regular expression.';
      return new UsageError('mapping', message, next);
    });
  }

  #location(): string {
    return citation(this.placeOf(this.#line));
  }

  /**
   * Calls the mapping and collects its results. If it is a generator, its body runs during
   * iteration, so errors are caught there too.
   */
  #callMapping(mapping: () => MappedLine, text?: string): unknown[] {
    const items: unknown[] = [];
    let count = 0;
    try {
      const result = mapping();
      for (const item of isIterable(result) ? result : [result]) {
        if (item !== undefined && item !== null) items.push(item);
        if (++count > eventsMax) break;
      }
    } catch (cause) {
      const place = this.part === undefined ? 'at the end of the log' : 'on that record';
      const input = text === undefined ? place : `on ${JSON.stringify(text.slice(0, 200))}`;
      const thrown = `${String(cause)}${mappingStackFrame(this.#mapping.path, cause)}`;
      const message = `${this.#location()}: the mapping threw ${thrown}\n  ${input}`;
      throw new UsageError('mapping', message, mappingHint, cause);
    }
    if (count > eventsMax) this.fail(`one line has more than ${eventsMax} events`);
    return items;
  }

  /** Returns false for an event of an earlier line. `text` is empty at the end of the log. */
  protected addItem(item: unknown, text = ''): boolean {
    if (item instanceof Promise) {
      item.catch(() => {});
      this.fail('found a promise: a mapping must be synchronous');
    }
    if (isPlainObject(item) && 'header' in item) {
      if (Object.keys(item).length > 1) this.fail('`header` and an event must be separate objects');
      this.#addHeader(item['header']);
      return true;
    }
    const { line = this.#line, ...event } = this.#parseFields(item, 'an event', mappedEventFields);
    if (typeof line !== 'number' || !Number.isSafeInteger(line) || line < 0)
      this.fail('`line` is not a line number');
    const isHeld = line < this.#line || (text === '' && 'line' in (item as Json));
    if (isHeld) this.#skipped.noteHeld(line);
    this.#sample.noteEvent(event, line);
    this.#restoreTime(event, 'begin', text);
    this.#restoreTime(event, 'end', text);
    this.#emitHeader();
    this.#emit(event, this.locate(event, line));
    return !isHeld;
  }

  /** Returns the line to cite for an event, and may set `part`. */
  protected locate(_event: Json, line: number): number {
    return line;
  }

  /** Collects the results of one call of the mapping, for the `part` of a line. */
  protected mapAt(line: number, mapping: () => MappedLine): unknown[] {
    this.#line = line;
    return this.#callMapping(mapping);
  }

  #addHeader(header: unknown): void {
    if (this.#pendingHeader === undefined) this.fail('a header must come before the first event');
    const { fields } = this.#pendingHeader;
    for (const [name, value] of Object.entries(
      this.#parseFields(header, 'a header', headerFields),
    )) {
      const earlier = fields[name];
      fields[name] =
        isPlainObject(earlier) && isPlainObject(value) ? { ...earlier, ...value } : value;
    }
    this.#pendingHeader.line = this.#line;
  }

  #emitHeader(): void {
    if (this.#pendingHeader !== undefined)
      this.#emit(this.#pendingHeader.fields, this.#pendingHeader.line);
    this.#pendingHeader = undefined;
  }

  #emit(json: Json, line: number): void {
    // The cache key hashes the mapping's results rather than its source, because a mapping can
    // import code and read its environment.
    this.#hash?.update(`${line} ${this.part ?? ''} ${JSON.stringify(json)}\n`);
    this.addParsedLine(json, line);
  }

  #parseFields(item: unknown, what: string, known: readonly string[]): Json {
    if (!isPlainObject(item)) this.fail(`expected ${what} object, found ${kindOf(item)}`);
    const json: Json = {};
    for (const [name, value] of Object.entries(item)) {
      if (!known.includes(name)) this.fail(`${what} has the unknown field ${JSON.stringify(name)}`);
      this.#hadValue.set(name, value !== undefined || this.#hadValue.get(name) === true);
      // An event without an action would match any step.
      if (value === undefined && name !== 'action') continue;
      const isDate = value instanceof Date && (name === 'begin' || name === 'end');
      json[name] = isDate ? String(value.toJSON()) : this.decoding(() => toJson(value, name, 0));
    }
    return json;
  }
}

const isRounded = (value: number): boolean =>
  Number.isFinite(value) && Math.abs(value) > Number.MAX_SAFE_INTEGER;

const isIterable = (value: unknown): value is Iterable<unknown> =>
  typeof value === 'object' && value !== null && Symbol.iterator in value;

/** Not `instanceof`: the mapping may have imported another copy of the recorder. */
const isChange = (value: object): value is Change => 'parts' in value && 'put' in value;

function kindOf(value: unknown): string {
  if (value === undefined || value === null || typeof value === 'number') return String(value);
  return typeof value === 'object'
    ? `an instance of ${value.constructor?.name}`
    : `a ${typeof value}`;
}

/**
 * Converts a mapping's value to the JSON of a recording. Unlike `encodeValue`, it passes forms such
 * as `{"#set": …}` through, so that a mapping may use either those or `Set` and `Map`.
 */
function toJson(value: unknown, at: string, depth: number): unknown {
  if (depth > depthMax)
    throw new BadValueError(`${at.slice(0, 80)} is cyclic or nested too deeply`);
  // Its digits may have been rounded, so a message must not quote them. Times are restored later.
  if (typeof value === 'number' && /^(args|changed|state|constants)\b/.test(at) && isRounded(value))
    throw new BadValueError(
      `${at} is beyond 2^53, and TLC's integers have 32 bits; record relative values`,
    );
  if (typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value))
    return value;
  if (typeof value === 'bigint') return { '#bigint': String(value) };
  if (typeof value !== 'object' || value === null)
    throw new BadValueError(`${at} is ${kindOf(value)}`);
  const list = (all: Iterable<unknown>): unknown[] =>
    [...all].map((each, i) => toJson(each, `${at}[${i}]`, depth + 1));
  if (isModelValue(value)) return value.name;
  if (Array.isArray(value)) return list(value);
  if (value instanceof Set) return { '#set': list(value) };
  if (value instanceof Map) return { '#map': list(value) };
  if (isPlainObject(value)) {
    return Object.fromEntries(
      Object.entries(value).map(([name, each]) => [name, toJson(each, `${at}.${name}`, depth + 1)]),
    );
  }
  if (isChange(value))
    return {
      '#change': list(value.parts.map((part) => ({ at: part.path, [part.kind]: part.value }))),
    };
  throw new BadValueError(`${at} is ${kindOf(value)}, which is not a TLA+ value`);
}

/** The innermost line of the mapping in the error's stack, as ` (map.ts:7)`. */
function mappingStackFrame(path: string, error: unknown): string {
  const stack = error instanceof Error ? (error.stack ?? '') : '';
  const line = /^\d+/.exec(stack.split(`${path}:`)[1] ?? '');
  return line === null ? '' : ` (${basename(path)}:${line[0]})`;
}
