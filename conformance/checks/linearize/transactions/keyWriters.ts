/**
 * Indexes the transactions that wrote each key, and those that read each version. The search for a
 * version order (the order of the writes to each key) works on this index.
 */
import { pushTo } from '../../../base/collections/groupBy.ts';
import type { AppendedLists } from './appendedLists.ts';
import type { Interner } from '../interner.ts';
import type { Operation } from '../../../project/binding/operation.ts';

/**
 * The transactions that wrote or read one key. The reads may not determine the order of the
 * writers.
 */
export interface KeyWriters {
  readonly key: unknown;
  readonly writers: readonly number[];
  /** For each entry of `writers`, the transactions that read its final write. */
  readonly readers: readonly (readonly number[])[];
  /** The transactions that read the initial version. */
  readonly initial: readonly number[];
  /** The writers whose order is known from list reads, in that order. */
  readonly orderedWriters: readonly number[];
  /**
   * If the key is ever deleted (set to null): the transactions that deleted it, and those that read
   * null. Such a read may have seen the initial version or any delete.
   */
  readonly deleters: readonly number[];
  readonly nullReaders: readonly number[];
}

/** The reads and writes of one transaction. */
export interface TransactionAccess {
  readonly historyIndex: number;
  readonly operation: Operation;
  /** The interned keys and values that the transaction read, excluding reads of its own writes. */
  readonly reads: (readonly [key: number, value: number])[];
  /** Maps each interned key to the interned values written to it, in order. */
  readonly writes: Map<number, number[]>;
}

/** The transaction that wrote a value, and whether that was its last write to the key. */
export interface Write {
  readonly access: TransactionAccess;
  readonly isFinal: boolean;
}

interface AccessIndex {
  readonly accesses: readonly TransactionAccess[];
  /**
   * The write of each interned value, by key and then by value. The value 0 is the initial version.
   * Deletes are stored under negative values.
   */
  readonly writers: ReadonlyMap<number, ReadonlyMap<number, Write>>;
  /** The keys to which null was written. */
  readonly deletedKeys: ReadonlySet<number>;
  readonly lists: AppendedLists | undefined;
  readonly interner: Interner;
  /** Maps an index in the history to an index among the transactions that took effect. */
  readonly committedIndex: ReadonlyMap<number, number>;
}

export function indexKeyWriters(index: AccessIndex): KeyWriters[] {
  const { writers, committedIndex, interner, deletedKeys } = index;
  const { readers, initial: initialReadersByKey } = readersOf(index);
  return [...writers].map(([key, writes]) => {
    const writingTransactions = [...new Set([...writes.values()].map(({ access }) => access))];
    const committedWriters = writingTransactions.filter(({ historyIndex }) =>
      committedIndex.has(historyIndex),
    );
    const deleters = [...writes].flatMap(([value, { access, isFinal }]) => {
      const writer = committedIndex.get(access.historyIndex);
      return value < 0 && isFinal && writer !== undefined ? [writer] : [];
    });
    const initialReaders = initialReadersByKey.get(key) ?? [];
    return {
      key: interner.value(key),
      writers: committedWriters.map(
        ({ historyIndex }) => committedIndex.get(historyIndex) as number,
      ),
      readers: committedWriters.map((access) => readers.get(access)?.get(key) ?? []),
      orderedWriters: writersInListOrder(key, index),
      ...(deletedKeys.has(key)
        ? { initial: [], deleters, nullReaders: initialReaders }
        : { initial: initialReaders, deleters: [], nullReaders: [] }),
    };
  });
}

/**
 * Returns the readers of each version, by writer and key, and the readers of each initial version.
 */
function readersOf({ accesses, writers, committedIndex }: AccessIndex) {
  const readers = new Map<TransactionAccess, Map<number, number[]>>();
  const initialReadersByKey = new Map<number, number[]>();
  for (const access of accesses) {
    const reader = committedIndex.get(access.historyIndex);
    if (reader === undefined) continue;
    for (const [key, value] of access.reads) {
      if (value === 0) pushTo(initialReadersByKey, key, reader);
      const writer = writers.get(key)?.get(value)?.access;
      if (writer === undefined || writer === access) continue;
      const byKey = readers.get(writer) ?? new Map<number, number[]>();
      readers.set(writer, byKey);
      pushTo(byKey, key, reader);
    }
  }
  return { readers, initial: initialReadersByKey };
}

function writersInListOrder(
  key: number,
  { lists, writers, committedIndex }: AccessIndex,
): number[] {
  return (lists?.orderOf(key) ?? []).flatMap((element) => {
    const writer = writers.get(key)?.get(element)?.access;
    const writerIndex = writer === undefined ? undefined : committedIndex.get(writer.historyIndex);
    return writerIndex === undefined ? [] : [writerIndex];
  });
}
