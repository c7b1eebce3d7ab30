/**
 * Interprets register operations as reads and writes of versions, for the consistency models that
 * need a reads-from relation. Every write creates a version of its key, identified by its value.
 * Null and the initial value `init` count as the same value, because a delete may leave either.
 *
 * Invariant: a read is assigned a source (the write that it read from) only if exactly one write
 * can have produced its value.
 */
import { partitionPoint } from '../../../base/collections/partitionPoint.ts';
import { operationsOf, toColumns } from '../columns.ts';
import type { Accounting } from '../evidence.ts';
import { Interner } from '../interner.ts';
import { showValue } from '../../../base/text/showValue.ts';
import type { ResultUse } from '../model.ts';
import { compared, ignoredRead, writeUse } from '../models/resultUse.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';
import { OperationError, type Operation } from '../../../project/binding/operation.ts';
import { commonInitialValue, initialValue } from '../models/initByKey.ts';

/** The writes that may have produced the value that a read returned. */
export interface CandidateWriters {
  /** All writes of that value to that key, in the order of their calls. */
  readonly writers: readonly number[];
  /** How many of those writes had begun when the read ended. */
  readonly startedCount: number;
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
  readonly candidateWriters: readonly (CandidateWriters | undefined)[];
  /**
   * The write that each operation read from: -1 for the initial version, and -2 if no write can
   * have produced the value. Undefined if the operation reads nothing or its source is ambiguous.
   */
  readonly source: readonly (number | undefined)[];
  /**
   * The operations of each process, in order. An operation with an unknown outcome may take effect
   * after those that follow it.
   */
  readonly sessions: readonly (readonly number[])[];
}

const readOperations = new Set(['get', 'read']);
const writeOperations = new Set(['put', 'write', 'delete']);

/**
 * Computes the reads-from relation. If `requiresUniqueValues` is true, a value that is written
 * twice to one key is an error, and values alone determine the source of a read. Otherwise the
 * source must have begun by the end of the read, and it is ambiguous if several writes qualify.
 */
export function versionsOf(
  history: readonly Operation[],
  requiresUniqueValues: boolean,
  init: unknown = null,
): Versions {
  const table = new Interner();
  const operations = history
    .filter(({ status }) => status !== 'fail')
    .sort((a, b) => a.invoke - b.invoke);
  const keys = operations.map(({ key }) => table.intern(key));
  const writes = operations.map((operation) => isWrite(operation));
  const initialIds = operations.map(({ key }) => table.intern(initialValue(init, key)));
  const deletedId = table.intern(commonInitialValue(init));
  const deletedKeys = new Set(keys.filter((_, index) => operations[index]!.op === 'delete'));
  const versionOf = (id: number, index: number): number =>
    id === initialIds[index] || (id === deletedId && deletedKeys.has(keys[index]!)) ? 0 : id;
  const byValue = writersByValue(
    { operations, keys, writes },
    { table, initialIds, versionOf },
    requiresUniqueValues,
    history,
  );
  const candidateWriters = operations.map((operation, index): CandidateWriters | undefined => {
    const valueRead = valueReadBy(operation);
    if (valueRead === undefined) return undefined;
    const id = table.intern(valueRead.value);
    const value = versionOf(id, index);
    const writers = byValue.get(`${keys[index]}:${value}`) ?? [];
    return {
      writers,
      startedCount: countStartedBy(operations, writers, endOf(operation)),
      isInitial: value === 0,
    };
  });
  const source = candidateWriters.map((candidates, index): number | undefined => {
    if (candidates === undefined) return undefined;
    const [firstSource, secondSource] = requiresUniqueValues
      ? candidates.writers.filter((each) => each !== index)
      : firstTwoSources(operations, candidates, index);
    if (firstSource !== undefined)
      return secondSource !== undefined || candidates.isInitial ? undefined : firstSource;
    return table.intern(valueReadBy(operations[index] as Operation)?.value) === initialIds[index]
      ? -1
      : -2;
  });
  return { operations, keys, writes, candidateWriters, source, sessions: sessionsOf(operations) };
}

/**
 * An operation's return time. It is infinite if the outcome is unknown, because the operation may
 * then take effect at any later time.
 */
export function endOf({ status, return: end }: Operation): number {
  return status === 'ok' ? (end ?? Infinity) : Infinity;
}

/**
 * Returns a function that folds `add` over the candidate writes that had begun by a read's end. The
 * result for each prefix of the writes is cached, so each write is added once however often it is
 * read.
 */
export function foldCandidateWrites<T>(
  operations: readonly Operation[],
  initial: T,
  add: (accumulator: T, write: Operation) => T,
): (candidateWriters: CandidateWriters) => T {
  const prefixCache = new Map<readonly number[], T[]>();
  return ({ writers, startedCount }) => {
    const prefixResults = prefixCache.get(writers) ?? [initial];
    prefixCache.set(writers, prefixResults);
    for (let index = prefixResults.length - 1; index < startedCount; index += 1) {
      prefixResults.push(
        add(prefixResults[index] as T, operations[writers[index] as number] as Operation),
      );
    }
    return prefixResults[startedCount] as T;
  };
}

function countStartedBy(
  operations: readonly Operation[],
  writers: readonly number[],
  time: number,
): number {
  return partitionPoint(writers, (writer) => operations[writer]!.invoke <= time);
}

/**
 * Whether `reader` can have read from `writer`, judging by timing alone. The writer must have begun
 * by the end of the read, and must not be the reader itself or a later operation of its process.
 */
export function canServe(
  operations: readonly Operation[],
  writer: number,
  reader: number,
): boolean {
  const read = operations[reader] as Operation;
  const { process, invoke } = operations[writer] as Operation;
  const isLaterInSameProcess =
    process === read.process && writer > reader && invoke === read.return;
  return writer !== reader && !isLaterInSameProcess && invoke <= endOf(read);
}

function firstTwoSources(
  operations: readonly Operation[],
  { writers, startedCount }: CandidateWriters,
  index: number,
): number[] {
  const found: number[] = [];
  for (let next = 0; next < startedCount && found.length < 2; next += 1) {
    const writer = writers[next] as number;
    if (canServe(operations, writer, index)) found.push(writer);
  }
  return found;
}

function isWrite(operation: Operation): boolean {
  const { op, status, result } = operation;
  if (writeOperations.has(op)) return true;
  if (op === 'cas') return status === 'info' || result === true;
  if (readOperations.has(op)) return false;
  throw new HistoryError(
    `unsupported operation "${op}": expected get, put, cas, delete, read or write`,
  );
}

/** A `cas` that did not swap names no version, so these checkers cannot use its result. */
export function versionUse(operation: Operation): ResultUse {
  const { op, result } = operation;
  if (op === 'cas') return result === true ? compared : ignoredRead;
  return readOperations.has(op) ? compared : writeUse(operation);
}

export function sessionAccounting(consistency: string): Accounting {
  return {
    consistency,
    useOf: versionUse,
    skipsResult: ({ op, result }) => op === 'cas' && result === false,
    isKeyed: true,
    usesRealTime: false,
    usesProcesses: true,
  };
}

interface ValueIds {
  readonly table: Interner;
  /** The initial value of each operation's key. */
  readonly initialIds: readonly number[];
  /** Returns 0 if the key of the operation at `index` has this value initially or once deleted. */
  readonly versionOf: (id: number, index: number) => number;
}

function writersByValue(
  { operations, keys, writes }: Pick<Versions, 'operations' | 'keys' | 'writes'>,
  { table, initialIds, versionOf }: ValueIds,
  requiresUniqueValues: boolean,
  history: readonly Operation[],
): Map<string, number[]> {
  const writers = new Map<string, number[]>();
  operations.forEach((operation, index) => {
    if (writes[index] !== true) return;
    const { op, value: argument } = operation;
    const written = op === 'cas' ? (argument as unknown[])[1] : op === 'delete' ? null : argument;
    const id = table.intern(written);
    const initialId = initialIds[index]!;
    const value = versionOf(id, index);
    const versionKey = `${keys[index]}:${value}`;
    const previous = writers.get(versionKey);
    if (requiresUniqueValues && (previous !== undefined || value === 0)) {
      const message = `${op} writes ${showValue(written)} to ${showValue(operation.key)}`;
      const initialText = initialId === 0 ? 'null' : `null or ${showValue(table.value(initialId))}`;
      const earlier = history.indexOf(operations[previous?.[0] ?? -1] as Operation);
      throw new OperationError(history.indexOf(operation), message, {
        ...(earlier === -1 ? {} : { earlier }),
        next: `this model needs values that are written once to a key, and are not ${initialText}`,
      });
    }
    if (previous === undefined) writers.set(versionKey, [index]);
    else previous.push(index);
  });
  return writers;
}

function valueReadBy({ op, status, value, result }: Operation): { value: unknown } | undefined {
  if (status !== 'ok') return undefined;
  if (readOperations.has(op)) return { value: result };
  return op === 'cas' && result === true ? { value: (value as unknown[])[0] } : undefined;
}

export function sessionsOf(operations: readonly Operation[]): number[][] {
  return [...Map.groupBy(operations.keys(), (index) => operations[index]!.process).values()];
}

/**
 * Merges the attempts that share an idempotency token into one operation, as the other checkers do.
 */
export function withoutRetries(history: readonly Operation[]): readonly Operation[] {
  const hasTokens = history.some(({ token }) => token !== undefined);
  return hasTokens ? operationsOf(toColumns(history)) : history;
}
