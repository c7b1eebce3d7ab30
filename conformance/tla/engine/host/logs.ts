// The logs that a spec has read: JSON lines, JSON arrays and CSV files. Their values remember where
// they come from, because a spec may filter or sort a log, or copy it into a variable.

import type { LogEntry } from '../../value/conjunct.ts';
import { apply, field } from '../value/functions.ts';
import { Fcn, type Atom, type Value } from '../value/value.ts';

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

export class Logs {
  /** The files without an entry. */
  readonly emptyFiles: string[] = [];
  /** The first number that is not a 32-bit integer, and the first such number that the spec used. */
  firstTruncated: TruncatedNumber | undefined;
  firstTruncatedUse: TruncatedNumber | undefined;
  /** Called when the spec evaluates `log[index]`, for any sequence of entries. */
  onLookup: ((log: Fcn, index: number) => void) | undefined;
  readonly #files = new Map<Fcn, (index: number) => LogEntry>();

  /** Replaces the functions with which compiled code evaluates `f[x]` and `r.name`. */
  readonly runtime = {
    apply: (value: Value, key: Value): Value => this.#observe(value, key, apply(value, key)),
    field: (value: Value, key: Atom): Value => this.#observe(value, key, field(value, key)),
  };

  /** `entryAt` describes the element of the sequence with an index from 0. */
  add(file: string, sequence: Fcn, entryAt: (index: number) => LogEntry): Fcn {
    const { firstTruncatedUse } = this;
    markParts(sequence, new LogField(''), entryAt);
    this.firstTruncatedUse = firstTruncatedUse;
    if (sequence.values.length === 0) this.emptyFiles.push(file);
    else this.#files.set(sequence, entryAt);
    return sequence;
  }

  get isEmpty(): boolean {
    return this.#files.size === 0;
  }

  /** Whether the value is a sequence of entries. */
  isLog(value: Value): value is Fcn {
    if (!(value instanceof Fcn) || !value.domain.isSequence) return false;
    return this.#files.has(value) || (value.values[0] instanceof Logged && !!value.values[0].entry);
  }

  /** Describes `log[index]`. */
  entryAt(log: Fcn, index: number): LogEntry | undefined {
    const value = log.values[index - 1];
    if (value === undefined) return undefined;
    return value instanceof Logged ? value.entry?.() : this.#files.get(log)?.(index - 1);
  }

  /** Most such numbers are timestamps that the spec never reads, and so cannot affect a verdict. */
  watchTruncated({ values }: Fcn, index: number, number: TruncatedNumber): void {
    Object.defineProperty(values, index, {
      get: () => (this.firstTruncatedUse ??= number) && number.value,
    });
  }

  #observe(value: Value, key: Value, result: Value): Value {
    if (value instanceof Logged) value.isRead = value.field.child(key).isSelected = true;
    else if (this.onLookup && this.isLog(value)) this.onLookup(value, key as number);
    return result;
  }
}
