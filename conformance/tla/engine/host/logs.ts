// The logs that a spec has read: JSON lines, JSON arrays and CSV files. To explain a rejected log,
// it must be known which of their entries an evaluation reads.

import type { LogEntry } from '../../value/conjunct.ts';
import { Fcn, type Value } from '../value/value.ts';

interface Log {
  readonly sequence: Fcn;
  /** Describes the element of the sequence with this index, from 0. */
  readonly entryAt: (index: number) => LogEntry;
}

/** Changes the scalars in an entry that `mostRead` has returned. */
interface Corruption {
  readonly entry: LogEntry;
  /** Replaces the strings. */
  readonly word: Value;
  /** The index of the only field to change. Default: all fields. */
  readonly field?: number | undefined;
}

export interface TruncatedNumber {
  readonly text: string;
  readonly value: number;
  readonly location: string;
}

/** A trace spec may read both entries of a shorter log, to compare an event with the one before. */
const tableEntriesMin = 3;

export class Logs {
  /** The files without an entry. */
  readonly emptyFiles: string[] = [];
  /** The first number that is not a 32-bit integer, and the first such number that the spec used. */
  firstTruncated: TruncatedNumber | undefined;
  firstTruncatedUse: TruncatedNumber | undefined;
  readonly #logs: Log[] = [];
  /** The entries of each log that has been instrumented. */
  readonly #watchedEntries: (readonly LogEntry[])[] = [];
  #readCounts: Map<LogEntry, number> | undefined;
  #corruption: (Corruption & { isRead: boolean }) | undefined;

  add(file: string, sequence: Fcn, entryAt: Log['entryAt']): Fcn {
    if (sequence.values.length === 0) this.emptyFiles.push(file);
    else this.#logs.push({ sequence, entryAt });
    return sequence;
  }

  get isEmpty(): boolean {
    return this.#logs.length === 0;
  }

  /** Most such numbers are timestamps that the spec never reads, and so cannot affect a verdict. */
  watchTruncated({ values }: Fcn, index: number, number: TruncatedNumber): void {
    Object.defineProperty(values, index, {
      get: () => (this.firstTruncatedUse ??= number) && number.value,
    });
  }

  /**
   * Returns the entry that `evaluate` reads most often, and of several the one it read last. A file
   * of which it reads every entry is a table of data, in which a spec has no position.
   */
  mostRead(evaluate: () => void): LogEntry | undefined {
    for (const log of this.#logs.slice(this.#watchedEntries.length)) this.#watch(log);
    const counts = (this.#readCounts = new Map<LogEntry, number>());
    try {
      evaluate();
    } finally {
      this.#readCounts = undefined;
    }
    for (const entries of this.#watchedEntries)
      if (entries.length >= tableEntriesMin && entries.every((entry) => counts.has(entry)))
        for (const entry of entries) counts.delete(entry);
    return [...counts].sort(([, a], [, b]) => a - b).at(-1)?.[0];
  }

  /** Undefined if `evaluate` reads no part of the corrupted entry. */
  withCorrupted<T>(change: Corruption, evaluate: () => T): T | undefined {
    const corruption = (this.#corruption = { ...change, isRead: false });
    try {
      const result = evaluate();
      return corruption.isRead ? result : undefined;
    } finally {
      this.#corruption = undefined;
    }
  }

  /** The entry after one that `mostRead` has returned. */
  entryAfter(entry: LogEntry): LogEntry | undefined {
    const entries = this.#watchedEntries.find((each) => each.includes(entry))!;
    return entries[entries.indexOf(entry) + 1];
  }

  /** The value of an entry that `mostRead` has returned. */
  contentOf(entry: LogEntry): Value {
    const log = this.#watchedEntries.findIndex((each) => each.includes(entry));
    return this.#logs[log]!.sequence.values[this.#watchedEntries[log]!.indexOf(entry)]!;
  }

  #partsAsRead(entry: LogEntry, parts: readonly Value[]): readonly Value[] {
    const corruption = this.#corruption;
    if (corruption?.entry !== entry) return parts;
    corruption.isRead = true;
    return parts.map((part, index) => {
      if (index !== (corruption.field ?? index)) return part;
      if (typeof part === 'number') return part ^ 0x5555;
      if (typeof part === 'boolean') return !part;
      return part instanceof Fcn ? part : corruption.word;
    });
  }

  /**
   * Instruments the values in place, because the spec may have copied them into other sequences,
   * registers or variables. This happens only after the search, which it would slow down.
   */
  #watch({ sequence, entryAt }: Log): void {
    const entries = sequence.values.map((_, index) => entryAt(index));
    this.#watchedEntries.push(entries);
    const count = (entry: LogEntry | undefined): void => {
      if (entry) this.#readCounts?.set(entry, (this.#readCounts.get(entry) ?? 0) + 1);
    };
    const watchParts = (value: Value, entry: LogEntry): void => {
      if (!(value instanceof Fcn)) return;
      const { values } = value;
      // The empty sequence is shared.
      if (values.length === 0) return;
      for (const part of values) watchParts(part, entry);
      Object.defineProperty(value, 'values', {
        get: () => (count(entry), this.#partsAsRead(entry, values)),
      });
    };
    const items = sequence.values;
    for (const [index, item] of items.entries()) watchParts(item, entries[index]!);
    // A number or a string cannot be instrumented, but its place in the log can.
    const watchedItems = new Proxy(items, {
      get: (target, key) => {
        if (typeof key === 'string') count(entries[Number(key)]);
        return Reflect.get(target, key) as unknown;
      },
    });
    Object.defineProperty(sequence, 'values', { value: watchedItems });
  }
}
