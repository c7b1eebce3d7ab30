/**
 * A numeric form of a history's transactions, for the search for a valid order (placement.ts): the
 * versions that each transaction read and wrote. Every version has one writer, except the initial
 * version of each key, which has none.
 */
import type { KeyWriters } from './keyWriters.ts';

export interface VersionTable {
  /** The number of transactions. */
  readonly size: number;
  /** The number of keys. */
  readonly keys: number;
  /** For each transaction, the versions that it read and the versions that it wrote. */
  readonly reads: readonly (readonly number[])[];
  readonly writes: readonly (readonly number[])[];
  /** The key of each version. The initial version of key k has the number k. */
  readonly keyOf: Int32Array;
  /** The writer of each version, or -1 for an initial version. */
  readonly writerOf: Int32Array;
  readonly readersOf: readonly (readonly number[])[];
  /** For each version, 1 if list reads determine the version that precedes it. */
  readonly hasKnownPredecessor: Uint8Array;
  /**
   * For each version, 1 if it is a delete or an initial version, which a read of null cannot tell
   * apart.
   */
  readonly isNull: Uint8Array;
  /** For each transaction, the deleted keys from which it read null. */
  readonly nullReadKeys: readonly (readonly number[])[];
}

export function buildVersionTable(size: number, keys: readonly KeyWriters[]): VersionTable {
  const reads: number[][] = Array.from({ length: size }, () => []);
  const writes: number[][] = Array.from({ length: size }, () => []);
  const keyOf = keys.map((_, key) => key);
  const writerOf = keys.map(() => -1);
  const readersOf: (readonly number[])[] = keys.map(({ initial }) => initial);
  keys.forEach(({ writers, readers }, key) => {
    writers.forEach((writer, index) => {
      (writes[writer] as number[]).push(keyOf.length);
      keyOf.push(key);
      writerOf.push(writer);
      readersOf.push(readers[index] as readonly number[]);
    });
  });
  readersOf.forEach((readers, version) => {
    for (const reader of readers) (reads[reader] as number[]).push(version);
  });
  const nullReadKeys: number[][] = Array.from({ length: size }, () => []);
  keys.forEach((each, key) => {
    for (const reader of each.nullReaders) (nullReadKeys[reader] as number[]).push(key);
  });
  const flagVersions = (
    selectWriters: (key: KeyWriters) => readonly number[],
    initialFlag: 0 | 1,
  ): Uint8Array => {
    const selectedWritersByKey = keys.map((key) => new Set(selectWriters(key)));
    return Uint8Array.from(writerOf, (writer, version) => {
      if (writer === -1) return initialFlag;
      return selectedWritersByKey[keyOf[version] as number]?.has(writer) === true ? 1 : 0;
    });
  };
  return {
    hasKnownPredecessor: flagVersions(({ orderedWriters }) => orderedWriters, 0),
    isNull: flagVersions(({ deleters }) => deleters, 1),
    nullReadKeys,
    size,
    keys: keys.length,
    reads,
    writes,
    readersOf,
    keyOf: Int32Array.from(keyOf),
    writerOf: Int32Array.from(writerOf),
  };
}
