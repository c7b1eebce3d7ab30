/**
 * Interprets register operations as reads and writes of versions, for the consistency models that
 * need a reads-from relation. Every write creates a version of its key, identified by its value.
 * Null and the initial value `init` count as the same value, because a delete may leave either.
 *
 * Invariant: a read is assigned a source only if exactly one write can have produced its value.
 */
import { partitionPoint } from '../../value/partitionPoint.ts';
import { operationsOf, toColumns } from '../columns.ts';
import { Interner, showValue } from '../interner.ts';
import { HistoryError, OperationError } from '../operation.ts';
import type { Operation } from '../operation.ts';

/** The writes that may have produced the value that a read returned. */
export interface Makers {
  /** All writes of that value to that key, in the order of their calls. */
  readonly writers: readonly number[];
  /** How many of those writes had begun when the read ended. */
  readonly begun: number;
  /** Whether the value is null or the initial value. */
  readonly isInitial: boolean;
}

export interface Versions {
  /** The operations that took effect or may have, in call order. */
  readonly operations: readonly Operation[];
  /** The interned key of each operation. */
  readonly keys: readonly number[];
  /** Whether each operation writes a version. */
  readonly writes: readonly boolean[];
  /** The candidate writers of each operation's result. Undefined if the operation reads nothing. */
  readonly makers: readonly (Makers | undefined)[];
  /**
   * The write that each operation read from: -1 for the initial version, and -2 if no write can
   * have produced the value. Undefined if the operation reads nothing or its source is ambiguous.
   */
  readonly source: readonly (number | undefined)[];
  /**
   * The operations of each process, in order. One with an unknown outcome may take effect after its
   * successors.
   */
  readonly sessions: readonly (readonly number[])[];
}

const reading = new Set(['get', 'read']);
const writing = new Set(['put', 'write', 'delete']);

/**
 * Computes the reads-from relation. If `unique` is set, a value that is written twice to one key is
 * an error, and values alone determine the source of a read. Otherwise the source must have begun
 * by the end of the read, and it is ambiguous if several writes qualify.
 */
export function versionsOf(
  history: readonly Operation[],
  unique: boolean,
  init: unknown = null,
): Versions {
  const table = new Interner();
  const operations = history
    .filter(({ status }) => status !== 'fail')
    .sort((a, b) => a.invoke - b.invoke);
  const keys = operations.map(({ key }) => table.intern(key));
  const writes = operations.map((operation) => isWrite(operation));
  const begun = table.intern(init);
  const byValue = writersByValue({ operations, keys, writes }, { table, init }, unique, history);
  const makers = operations.map((operation, at): Makers | undefined => {
    const seen = seenBy(operation);
    if (seen === undefined) return undefined;
    const id = table.intern(seen.value);
    const value = id === begun ? 0 : id;
    const writers = byValue.get(`${keys[at]}:${value}`) ?? [];
    return {
      writers,
      begun: begunBy(operations, writers, endOf(operation)),
      isInitial: value === 0,
    };
  });
  const source = makers.map((may, at): number | undefined => {
    if (may === undefined) return undefined;
    const [one, other] = unique
      ? may.writers.filter((each) => each !== at)
      : firstTwo(operations, may, at);
    if (one !== undefined) return other !== undefined || may.isInitial ? undefined : one;
    return table.intern(seenBy(operations[at] as Operation)?.value) === begun ? -1 : -2;
  });
  return { operations, keys, writes, makers, source, sessions: sessionsOf(operations) };
}

/**
 * An operation's return time. It is infinite if the outcome is unknown, because the operation may
 * then take effect at any later time.
 */
export function endOf({ status, return: end }: Operation): number {
  return status === 'ok' ? (end ?? Infinity) : Infinity;
}

/**
 * Returns a function that folds `add` over the candidate writes that had begun by a read's end.
 * Prefix results are cached, so each write is added once however often it is read.
 */
export function overMakers<T>(
  operations: readonly Operation[],
  none: T,
  add: (sum: T, write: Operation) => T,
): (makers: Makers) => T {
  const known = new Map<readonly number[], T[]>();
  return ({ writers, begun }) => {
    const sums = known.get(writers) ?? [none];
    known.set(writers, sums);
    for (let at = sums.length - 1; at < begun; at += 1) {
      sums.push(add(sums[at] as T, operations[writers[at] as number] as Operation));
    }
    return sums[begun] as T;
  };
}

function begunBy(
  operations: readonly Operation[],
  writers: readonly number[],
  time: number,
): number {
  return partitionPoint(writers, (writer) => operations[writer]!.invoke <= time);
}

/** Whether timing lets `reader` see `writer`, which must not be itself or later in its process. */
export function canServe(
  operations: readonly Operation[],
  writer: number,
  reader: number,
): boolean {
  const read = operations[reader] as Operation;
  const { process, invoke } = operations[writer] as Operation;
  const isOwnNext = process === read.process && writer > reader && invoke === read.return;
  return writer !== reader && !isOwnNext && invoke <= endOf(read);
}

function firstTwo(
  operations: readonly Operation[],
  { writers, begun }: Makers,
  at: number,
): number[] {
  const found: number[] = [];
  for (let next = 0; next < begun && found.length < 2; next += 1) {
    const writer = writers[next] as number;
    if (canServe(operations, writer, at)) found.push(writer);
  }
  return found;
}

function isWrite(operation: Operation): boolean {
  const { op, status, result } = operation;
  if (writing.has(op)) return true;
  if (op === 'cas') return status === 'info' || result === true;
  if (reading.has(op)) return false;
  throw new HistoryError(
    `unsupported operation "${op}": expected get, put, cas, delete, read or write`,
  );
}

function writersByValue(
  { operations, keys, writes }: Pick<Versions, 'operations' | 'keys' | 'writes'>,
  { table, init }: { readonly table: Interner; readonly init: unknown },
  unique: boolean,
  history: readonly Operation[],
): Map<string, number[]> {
  const writers = new Map<string, number[]>();
  const begun = table.intern(init);
  const first = begun === 0 ? 'null' : `null or ${showValue(init)}`;
  operations.forEach((operation, at) => {
    if (writes[at] !== true) return;
    const { op, value: given } = operation;
    const left = op === 'cas' ? (given as unknown[])[1] : op === 'delete' ? null : given;
    const id = table.intern(left);
    const value = id === begun ? 0 : id;
    const name = `${keys[at]}:${value}`;
    const before = writers.get(name);
    if (unique && (before !== undefined || value === 0)) {
      const what = `${op} writes ${showValue(left)} to ${showValue(operation.key)}`;
      const earlier = history.indexOf(operations[before?.[0] ?? -1] as Operation);
      throw new OperationError(history.indexOf(operation), what, {
        ...(earlier === -1 ? {} : { earlier }),
        next: `this model needs values that are written once to a key, and are not ${first}`,
      });
    }
    if (before === undefined) writers.set(name, [at]);
    else before.push(at);
  });
  return writers;
}

function seenBy({ op, status, value, result }: Operation): { value: unknown } | undefined {
  if (status !== 'ok') return undefined;
  if (reading.has(op)) return { value: result };
  return op === 'cas' && result === true ? { value: (value as unknown[])[0] } : undefined;
}

export function sessionsOf(operations: readonly Operation[]): number[][] {
  const sessions = new Map<string, number[]>();
  operations.forEach(({ process }, at) => {
    const name = `${typeof process}:${process}`;
    const there = sessions.get(name);
    if (there === undefined) sessions.set(name, [at]);
    else there.push(at);
  });
  return [...sessions.values()];
}

/**
 * Merges the attempts that share an idempotency token into one operation, as the other checkers do.
 */
export function withoutRetries(history: readonly Operation[]): readonly Operation[] {
  const hasTokens = history.some(({ token }) => token !== undefined);
  return hasTokens ? operationsOf(toColumns(history)) : history;
}
