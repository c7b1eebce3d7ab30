/**
 * Transactions as numbers, for the search of an order: which versions each one read, and which it
 * wrote. Every version has one writer; each key begins with a version that nobody wrote.
 */
import type { KeyWriters } from './keyWriters.ts';

export interface VersionTable {
  /** How many transactions there are. */
  readonly size: number;
  readonly keys: number;
  /** By transaction the versions it read, and those it wrote. */
  readonly reads: readonly (readonly number[])[];
  readonly writes: readonly (readonly number[])[];
  /** By version. The first version of key k is k itself. */
  readonly keyOf: Int32Array;
  /** By version who wrote it; -1 for the first ones. */
  readonly writerOf: Int32Array;
  readonly readersOf: readonly (readonly number[])[];
  /** By version whether it is known what comes before it. */
  readonly isTold: Uint8Array;
  /** By version whether it is null where that does not tell one version from others. */
  readonly isEmpty: Uint8Array;
  /** By transaction the keys of which it saw such a version. */
  readonly sawNothing: readonly (readonly number[])[];
}

export function versionTable(size: number, keys: readonly KeyWriters[]): VersionTable {
  const reads: number[][] = Array.from({ length: size }, () => []);
  const writes: number[][] = Array.from({ length: size }, () => []);
  const keyOf = keys.map((_, key) => key);
  const writerOf = keys.map(() => -1);
  const readersOf: (readonly number[])[] = keys.map(({ initial }) => initial);
  keys.forEach(({ writers, readers }, key) => {
    writers.forEach((writer, at) => {
      (writes[writer] as number[]).push(keyOf.length);
      keyOf.push(key);
      writerOf.push(writer);
      readersOf.push(readers[at] as readonly number[]);
    });
  });
  readersOf.forEach((readers, version) => {
    for (const reader of readers) (reads[reader] as number[]).push(version);
  });
  const sawNothing: number[][] = Array.from({ length: size }, () => []);
  keys.forEach((each, key) => {
    for (const reader of each.sawNothing) (sawNothing[reader] as number[]).push(key);
  });
  const marked = (of: (key: KeyWriters) => readonly number[], first: 0 | 1): Uint8Array => {
    const sets = keys.map((key) => new Set(of(key)));
    return Uint8Array.from(writerOf, (writer, version) => {
      if (writer === -1) return first;
      return sets[keyOf[version] as number]?.has(writer) === true ? 1 : 0;
    });
  };
  return {
    isTold: marked(({ told }) => told, 0),
    isEmpty: marked(({ emptied }) => emptied, 1),
    sawNothing,
    size,
    keys: keys.length,
    reads,
    writes,
    readersOf,
    keyOf: Int32Array.from(keyOf),
    writerOf: Int32Array.from(writerOf),
  };
}
