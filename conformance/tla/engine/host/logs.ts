// The logs that a spec has read: JSON lines, JSON arrays and CSV files. Their values remember where
// they come from, because a spec may filter or sort a log, or copy it into a variable.

import type { LogEntry } from '../../value/conjunct.ts';
import { apply, field, functionOver } from '../value/functions.ts';
import { Fcn, isRecord, type Atom, type SetLike, type Value } from '../value/value.ts';
import { LogCopies, type Part } from './logCopies.ts';

export interface TruncatedNumber {
  readonly text: string;
  readonly value: number;
  readonly location: string;
}

/** A path such as `state.term` in the entries of one file. The elements of an array share one. */
export class LogField {
  readonly children = new Map<Value, LogField>();
  /** Whether the spec has selected the field in some entry. */
  isSelected = false;

  constructor(readonly path: string) {}

  child(key: Value): LogField {
    if (typeof key === 'number') return this;
    if (!this.children.has(key))
      this.children.set(key, new LogField(`${this.path}${this.path && '.'}${(key as Atom).text}`));
    return this.children.get(key)!;
  }
}

/** An entry of a log, or a record or an array within one. */
export class Logged extends Fcn {
  isRead = false;

  constructor(
    { domain, values }: Fcn,
    readonly field: LogField,
    readonly entry?: () => LogEntry,
  ) {
    super(domain, values);
    markParts(this, field);
  }
}

/** Works in place, to keep the getters of `watchTruncated`. */
function markParts(whole: Fcn, parent: LogField, entryAt?: (index: number) => LogEntry): void {
  const parts = whole.values as Value[];
  for (const [i, part] of parts.entries()) {
    const child = parent.child(whole.domain.keys[i]!);
    if (part instanceof Fcn) parts[i] = new Logged(part, child, entryAt?.bind(undefined, i));
  }
}

/** The arrays in a record, and in the records within it, each with its path. */
function arraysIn(record: Value, path: readonly string[] = []): [path: string, array: Fcn][] {
  if (!(record instanceof Fcn)) return [];
  if (record.domain.isSequence) return path.length > 0 ? [[path.join('.'), record]] : [];
  if (!isRecord(record.domain)) return [];
  return record.values.flatMap((value, i) =>
    arraysIn(value, [...path, (record.domain.keys[i] as Atom).text]),
  );
}

/** Whether the entries are parts of one record, as in `{"nodes": 3}` and `{"retries": 2}`. */
function isSettings(entries: readonly Value[]): boolean {
  const names = new Set<Value>();
  for (const entry of entries) {
    if (!(entry instanceof Fcn) || !isRecord(entry.domain)) return false;
    if (entry.domain.keys.some((name) => names.has(name))) return false;
    for (const name of entry.domain.keys) names.add(name);
  }
  return true;
}

/** Whether an object, or one within it, has several similar records or several numbered values. */
function hasKeyedEntries(object: Value): boolean {
  if (!(object instanceof Fcn) || !isRecord(object.domain)) return false;
  const numbers = object.domain.keys.filter((key) => /^\d+$/.test((key as Atom).text));
  const records = object.values.filter((each) => each instanceof Fcn && isRecord(each.domain));
  return numbers.length > 1 || !isSettings(records) || records.some(hasKeyedEntries);
}

/** A file of entries, or an array inside a file. */
export type LogSource = Pick<LogEntry, 'file' | 'array'>;

export class Logs {
  /** The files without an entry. */
  readonly emptyFiles: string[] = [];
  /** The files with several similar entries, and the arrays with several records. Each may be a log. */
  readonly sources: LogSource[] = [];
  /** Whether an object that is the content of a file has an array. */
  hasInnerArray = false;
  /** Whether such an object may be a log with a key for each entry, which cannot be followed. */
  hasKeyedEntries = false;
  /** The first number that is not a 32-bit integer, and the first such number that the spec used. */
  firstTruncated: TruncatedNumber | undefined;
  firstTruncatedUse: TruncatedNumber | undefined;
  /** Called when the spec evaluates `log[index]`, for any sequence of entries. */
  onLookup: ((log: Fcn, index: number) => void) | undefined;
  readonly #files = new Map<Fcn, (index: number) => LogEntry>();
  /**
   * Copies of a log, and arrays inside an object, are logs only in a declared trace spec. In any
   * other spec they are as likely to be tables.
   */
  readonly #copies: LogCopies | undefined;

  /** Replaces the functions with which compiled code evaluates `f[x]`, `r.name` and `[x \in S |-> e]`. */
  readonly runtime = {
    apply: (value: Value, key: Value): Value => this.#observe(value, key, apply(value, key)),
    field: (value: Value, key: Atom): Value => this.#observe(value, key, field(value, key)),
    functionOver: (set: SetLike, rule: (argument: Value) => Value): Value =>
      this.#copies?.functionOver(set, rule) ?? functionOver(set, rule),
  };

  constructor(isDeclaredTraceSpec: boolean) {
    this.#copies = isDeclaredTraceSpec ? new LogCopies() : undefined;
  }

  /** `entryAt` describes the element of the sequence with an index from 0. */
  add(file: string, sequence: Fcn, entryAt: (index: number) => LogEntry): Fcn {
    this.#withoutUse(() => markParts(sequence, new LogField(''), entryAt));
    if (sequence.values.length === 0) this.emptyFiles.push(file);
    else this.#files.set(sequence, entryAt);
    if (sequence.values.length > 1 && !this.#withoutUse(() => isSettings(sequence.values)))
      this.sources.push({ file });
    return sequence;
  }

  /** Adds the arrays of an object that is the whole content of a file. `textOf` formats an element. */
  addObject(file: string, object: Value, textOf: (element: Value) => string): void {
    this.#withoutUse(() => {
      this.hasKeyedEntries ||= hasKeyedEntries(object);
      for (const [array, sequence] of arraysIn(object)) {
        const { values } = sequence;
        this.hasInnerArray = true;
        if (values.length > 1 && values[0] instanceof Fcn) this.sources.push({ file, array });
        if (this.#copies === undefined || values.length === 0) continue;
        const entryAt = (i: number): LogEntry => {
          const text = this.#withoutUse(() => textOf(values[i]!));
          return { file, array, number: i + 1, text };
        };
        markParts(sequence, new LogField(''), entryAt);
        this.#files.set(sequence, entryAt);
      }
    });
  }

  get isEmpty(): boolean {
    return this.#files.size === 0;
  }

  /** The number of entries in a source, before the spec has filtered them. */
  lengthOf({ file, array }: LogSource): number {
    for (const [sequence, entryAt] of this.#files) {
      const first = this.#withoutUse(() => entryAt(0));
      if (first.file === file && first.array === array) return sequence.values.length;
    }
    return 0;
  }

  /** Whether the value is a sequence of entries. */
  isLog(value: Value): value is Fcn {
    if (!(value instanceof Fcn) || !value.domain.isSequence) return false;
    if (this.#files.has(value) || this.#copies?.originalOf([value, 0])) return true;
    return value.values[0] instanceof Logged && !!value.values[0].entry;
  }

  /** A filtered log may be recomputed for each use, and a spec may keep one copy for each field. */
  isSame(a: Fcn, b: Fcn): boolean {
    const [[aLog, aIndex], [bLog, bIndex]] = [this.originalOf([a, 0]), this.originalOf([b, 0])];
    // Two arrays may start with the same number or string.
    return aLog.values[aIndex] === bLog.values[bIndex] && this.arrayOf(a) === this.arrayOf(b);
  }

  /** The path of the array from which the entries come, if that is inside a JSON object. */
  arrayOf(log: Fcn): string | undefined {
    return this.#copies === undefined ? undefined : this.entryAt(log, 1)?.array;
  }

  /**
   * An array inside an object only holds data if the spec has a likelier log: a file of entries or,
   * unless the array has records itself, an array of records.
   */
  isTable(log: Fcn): boolean {
    if (this.arrayOf(log) === undefined) return false;
    const [original, index] = this.originalOf([log, 0]);
    const hasRecords = original.values[index] instanceof Fcn;
    return this.sources.some(({ array }) => array === undefined || !hasRecords);
  }

  /** The entry from which an element of a copy was built, or else the element itself. */
  originalOf(element: Part): Part {
    return this.#copies?.originalOf(element) ?? element;
  }

  /** Describes `log[index]`. */
  entryAt(log: Fcn, index: number): LogEntry | undefined {
    const [original, i] = this.originalOf([log, index - 1]);
    const value = original.values[i];
    if (value === undefined) return undefined;
    return value instanceof Logged ? value.entry?.() : this.#files.get(original)?.(i);
  }

  /** Most such numbers are timestamps that the spec never reads, and so cannot affect a verdict. */
  watchTruncated({ values }: Fcn, index: number, number: TruncatedNumber): void {
    Object.defineProperty(values, index, {
      get: () => (this.firstTruncatedUse ??= number) && number.value,
    });
  }

  /** Reads logged values on Bisim's own behalf, which is no use of a truncated number by the spec. */
  #withoutUse<T>(read: () => T): T {
    const { firstTruncatedUse } = this;
    const result = read();
    this.firstTruncatedUse = firstTruncatedUse;
    return result;
  }

  #observe(value: Value, key: Value, result: Value): Value {
    if (value instanceof Logged) value.isRead = value.field.child(key).isSelected = true;
    const isWatched = this.onLookup !== undefined || this.#copies?.isBuilding === true;
    if (isWatched && this.#withoutUse(() => this.isLog(value))) {
      this.onLookup?.(value as Fcn, key as number);
      this.#copies?.onLookup([value as Fcn, (key as number) - 1]);
    }
    return result;
  }
}
