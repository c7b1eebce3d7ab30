/**
 * Infers the dependency graph of a transaction history. Every value is written at most once to a
 * key, so a read identifies its writer. Only certain dependencies become edges, so a cycle among
 * them is an anomaly under every version order. Versions whose order the reads do not reveal stay
 * unordered, so this graph alone may miss an anomaly between them.
 */
import { pushTo } from '../../../base/collections/groupBy.ts';
import { Interner, sameValue } from '../interner.ts';
import { showValue } from '../../../base/text/showValue.ts';
import { HistoryError } from '../../../base/errors/historyError.ts';
import { OperationError, type Operation } from '../../../project/binding/operation.ts';
import { printable } from '../../../base/text/printable.ts';
import {
  AppendedLists,
  findMisplacedNeighbour,
  withoutOwnAppends,
  type ListAnomaly,
} from './appendedLists.ts';
import {
  indexKeyWriters,
  type TransactionAccess,
  type KeyWriters,
  type Write,
} from './keyWriters.ts';
import { InitByKey, initialValue } from '../models/initByKey.ts';
import { timesOf, unknownTime } from '../../../results/history/operationText.ts';

/**
 * Why one transaction precedes another. The second overwrote the first's write (`ww`), read the
 * first's write (`wr`), overwrote a version that the first read (`rw`), came later in the same
 * session (`process`), or began after the first ended (`realtime`).
 */
type EdgeKind = 'ww' | 'wr' | 'rw' | 'process' | 'realtime';

export interface Edge {
  readonly from: number;
  readonly to: number;
  readonly kind: EdgeKind;
  /** The key of a data dependency, for messages. Absent for session and real-time edges. */
  readonly key?: unknown;
}

/**
 * An anomaly that is evident without a dependency cycle. `G1a` is a read of a failed write, `G1b` a
 * read of a write that its transaction later overwrote, `future-read` a read of the transaction's
 * own later write, `internal` a read that contradicts the transaction's earlier reads or writes,
 * and `phantom` a read of a value that was never written.
 */
export interface DirectAnomaly {
  readonly anomaly:
    | 'G1a'
    | 'G1b'
    | 'future-read'
    | 'internal'
    | 'phantom'
    | 'lost-update'
    | ListAnomaly;
  /**
   * Whether read committed allows the anomaly, as it does a non-repeatable read or a lost update.
   */
  readonly isAllowedAtReadCommitted: boolean;
  readonly reason: string;
  readonly operations: readonly Operation[];
}

export interface Dependencies {
  /**
   * The transactions that took effect: those that succeeded, and those with an unknown outcome
   * whose writes were read, or whose deletes may have been.
   */
  readonly transactions: readonly Operation[];
  readonly edges: readonly Edge[];
  readonly directAnomalies: readonly DirectAnomaly[];
  /** The writers of each key, and the other transactions that read each version. */
  readonly keys: readonly KeyWriters[];
  /**
   * False if edges were dropped because there were too many, or if a read matches several versions.
   */
  readonly isComplete: boolean;
}

type MicroOperation = readonly [kind: 'r' | 'w' | 'append', key: unknown, value: unknown];

/**
 * Thrown if a register is given the same value twice, so that a read does not identify its writer.
 */
export class RepeatedWrite extends OperationError {}

interface ReaderOptions {
  /** The initial value of every key. */
  readonly init: unknown;
  readonly allowsDirtyReads: boolean;
}

export class DependencyReader {
  readonly #interner = new Interner();
  readonly #accesses: TransactionAccess[] = [];
  /**
   * The write of each value, by key and then by value. Deletes are stored under negative values.
   */
  readonly #writers = new Map<number, Map<number, Write>>();
  /** The transactions that directly overwrote each version, by key and then by version. */
  readonly #overwriters = new Map<number, Map<number, TransactionAccess[]>>();
  readonly #edges: Edge[] = [];
  readonly #directAnomalies: DirectAnomaly[] = [];
  /** The number of rw edges that reads of initial versions have produced so far. */
  #initialReadEdges = 0;
  /**
   * The keys to which null was written. A read of null from such a key does not identify a version.
   */
  readonly #deletedKeys = new Set<number>();
  #hasAmbiguousRead = false;
  /** Set for a list-append workload, in which every key is a list. */
  #lists: AppendedLists | undefined;
  readonly #options: ReaderOptions;
  /** The interned initial value of each interned key. */
  readonly #initialValueIds: number[] = [];
  /**
   * Tests whether a value of a key may have been rolled back. Set only if dirty reads are allowed.
   */
  #isUncommitted: ((key: unknown, value: unknown) => boolean) | undefined;

  constructor(options: ReaderOptions = { init: null, allowsDirtyReads: false }) {
    this.#options = options;
  }

  read(history: readonly Operation[]): Dependencies {
    const { init, allowsDirtyReads } = this.#options;
    if (holdsLists(history)) {
      if (init instanceof InitByKey || !sameValue(init ?? [], []))
        throw new HistoryError('lists always start empty: remove --init');
      this.#lists = new AppendedLists();
    }
    if (allowsDirtyReads) this.#isUncommitted = uncommittedWrites(history);
    history.forEach((operation, historyIndex) =>
      this.#accesses.push(this.#parseTransaction(operation, historyIndex)),
    );
    for (const access of this.#accesses) this.#indexWrites(access);
    const committed = this.#committedTransactions();
    for (const access of committed) this.#recordReadModifyWrites(access);
    if (this.#lists !== undefined) this.#addListOrder(this.#lists, committed);
    for (const access of committed) {
      for (const [key, value] of access.reads) this.#addReadDependencies(access, key, value);
    }
    const committedIndex = new Map(
      committed.map(({ historyIndex }, index) => [historyIndex, index]),
    );
    const edges = this.#edges.flatMap(({ from, to, ...rest }): Edge[] => {
      const [a, b] = [committedIndex.get(from), committedIndex.get(to)];
      return a === undefined || b === undefined || a === b ? [] : [{ from: a, to: b, ...rest }];
    });
    const transactions = committed.map(({ operation }) => operation);
    const keys = indexKeyWriters({
      accesses: this.#accesses,
      writers: this.#writers,
      deletedKeys: this.#deletedKeys,
      interner: this.#interner,
      lists: this.#lists,
      committedIndex,
    });
    const isComplete = this.#initialReadEdges <= initialReadEdgesMax && !this.#hasAmbiguousRead;
    return { transactions, edges, directAnomalies: this.#directAnomalies, keys, isComplete };
  }

  /**
   * Converts a value ID to a version number, or back. ID 0 is null, but version 0 must be the
   * initial value, so those two IDs are swapped. All other IDs are their own version numbers.
   */
  #swapInitialAndNull(key: number, id: number): number {
    if (this.#lists !== undefined) return id;
    const interner = this.#interner;
    this.#initialValueIds[key] ??= interner.intern(
      initialValue(this.#options.init, interner.value(key)),
    );
    const initialId = this.#initialValueIds[key];
    return id === initialId ? 0 : id === 0 ? initialId : id;
  }

  #formatRead(key: number, version: number): string {
    const value = this.#interner.value(this.#swapInitialAndNull(key, version));
    return `${showValue(value)} for key ${showValue(this.#interner.value(key))}`;
  }

  #parseTransaction(operation: Operation, historyIndex: number): TransactionAccess {
    if (operation.op !== 'txn' || !Array.isArray(operation.value)) {
      throw new OperationError(historyIndex, 'expected txn with a list of reads and writes');
    }
    const access: TransactionAccess = { historyIndex, operation, reads: [], writes: new Map() };
    const results = operation.status === 'ok' ? (operation.result as unknown[]) : [];
    const lastVersionRead = new Map<number, number>();
    let readIndex = 0;
    for (const [kind, rawKey, value] of operation.value as MicroOperation[]) {
      const key = this.#interner.intern(rawKey);
      const written = access.writes.get(key);
      if (kind === 'w' && this.#lists !== undefined) {
        const hint = { next: 'a history cannot mix writes and appends' };
        throw new OperationError(
          historyIndex,
          `writes ${showValue(rawKey)} in a history of appends`,
          hint,
        );
      }
      if (kind === 'append' && (value ?? null) === null && operation.status !== 'fail') {
        const hint = { next: 'elements must be unique and not null' };
        throw new OperationError(historyIndex, `appends null to ${showValue(rawKey)}`, hint);
      }
      if (kind !== 'r') {
        access.writes.set(key, [
          ...(written ?? []),
          this.#swapInitialAndNull(key, this.#interner.intern(value)),
        ]);
        continue;
      }
      const result = results[readIndex];
      readIndex += 1;
      if (operation.status !== 'ok') continue;
      const observedId =
        this.#lists === undefined
          ? this.#swapInitialAndNull(key, this.#interner.intern(result))
          : this.#listVersion(access, key, result, this.#lists);
      const ownWrite = this.#lists === undefined ? written?.at(-1) : undefined;
      if (ownWrite !== undefined) {
        if (ownWrite !== observedId)
          this.#reportAnomaly(
            'internal',
            'wrote a key, but then read a different value from it:',
            key,
            observedId,
            [access],
          );
        continue;
      }
      const previous = lastVersionRead.get(key);
      if (previous === observedId) continue;
      lastVersionRead.set(key, observedId);
      access.reads.push([key, observedId]);
      if (previous === undefined) continue;
      const description = `first read ${this.#formatRead(key, previous)}, but then`;
      this.#reportAnomaly('internal', description, key, observedId, [access], true);
    }
    return access;
  }

  /**
   * Returns the version that a list read observed: the last element before the transaction's own
   * appends.
   */
  #listVersion(
    access: TransactionAccess,
    key: number,
    result: unknown,
    lists: AppendedLists,
  ): number {
    const elements = Array.isArray(result) ? result : [];
    const elementIds = elements.map((element) => this.#interner.intern(element));
    const list = this.#options.allowsDirtyReads
      ? this.#dropUncommitted(access, key, elementIds)
      : elementIds;
    const prefix = withoutOwnAppends(list, access.writes.get(key) ?? []);
    const observedId = this.#interner.intern(result);
    if (observedId !== 0 && !Array.isArray(result)) {
      this.#reportAnomaly('phantom', 'read a value that is not a list:', key, observedId, [access]);
    }
    if (prefix === undefined) {
      this.#reportAnomaly(
        'internal',
        'appended to a key, but then read a list that does not end with those appends:',
        key,
        observedId,
        [access],
      );
      return list.at(-1) ?? 0;
    }
    // The transaction's own elements count too: they show where its version lies in the order.
    const anomaly = lists.observe(key, list);
    if (anomaly !== undefined) {
      const description =
        anomaly === 'duplicate-elements'
          ? 'read a list with a duplicate element:'
          : 'read a list that contradicts another read of the same key:';
      this.#reportAnomaly(anomaly, description, key, observedId, [access]);
    }
    return prefix.at(-1) ?? 0;
  }

  /** Drops the elements of a dirty read that may have been rolled back. */
  #dropUncommitted(
    access: TransactionAccess,
    key: number,
    list: readonly number[],
  ): readonly number[] {
    // Duplicates are an anomaly regardless of which transaction wrote them.
    if (new Set(list).size < list.length) return list;
    const rawKey = this.#interner.value(key);
    // Detects a read that contains an element that the transaction appends only later. At stronger
    // levels, this shows up as a cycle through a wr edge instead.
    const laterOwnElement = (access.operation.value as MicroOperation[])
      .filter(([kind, otherKey]) => kind === 'append' && this.#interner.intern(otherKey) === key)
      .slice(access.writes.get(key)?.length)
      .map(([, , element]) => this.#interner.intern(element))
      .find((element) => list.includes(element));
    if (laterOwnElement !== undefined) {
      this.#reportAnomaly('future-read', 'read its own later write:', key, laterOwnElement, [
        access,
      ]);
    }
    return list.filter((element) => !this.#isUncommitted!(rawKey, this.#interner.value(element)));
  }

  /**
   * Derives the version order from the lists that were read: adds ww edges, and records the
   * transactions that overwrote each version.
   */
  #addListOrder(lists: AppendedLists, committed: readonly TransactionAccess[]): void {
    const unobservedWriters = new Map<number, TransactionAccess[]>();
    for (const access of committed) {
      for (const [key, elements] of access.writes) {
        const observed = new Set(lists.orderOf(key));
        if (!elements.some((element) => observed.has(element)))
          pushTo(unobservedWriters, key, access);
      }
    }
    for (const key of this.#writers.keys()) {
      const overwriters = new Map<number, TransactionAccess[]>();
      let previous = 0;
      const order = lists.orderOf(key);
      const positions = new Map(order.map((element, index) => [element, index]));
      for (const element of order) {
        const writer = this.#writers.get(key)?.get(element)?.access;
        if (writer !== undefined) {
          this.#checkAppendOrder(key, element, writer, positions);
          this.#addOverwrite(key, previous, writer, overwriters);
        }
        previous = element;
      }
      for (const writer of unobservedWriters.get(key) ?? [])
        this.#addOverwrite(key, previous, writer, overwriters);
      this.#overwriters.set(key, overwriters);
    }
  }

  #addOverwrite(
    key: number,
    previous: number,
    writer: TransactionAccess,
    overwriters: Map<number, TransactionAccess[]>,
  ): void {
    pushTo(overwriters, previous, writer);
    const previousWriter = this.#writers.get(key)?.get(previous)?.access;
    if (previousWriter === undefined || previousWriter === writer) return;
    const rawKey = this.#interner.value(key);
    this.#edges.push({
      from: previousWriter.historyIndex,
      to: writer.historyIndex,
      kind: 'ww',
      key: rawKey,
    });
  }

  #indexWrites(access: TransactionAccess): void {
    for (const [key, values] of access.writes) {
      const writers = this.#writers.get(key) ?? new Map<number, Write>();
      this.#writers.set(key, writers);
      const hasFailed = access.operation.status === 'fail';
      values.forEach((value, index) => {
        const write = { access, isFinal: index === values.length - 1 };
        const existing = writers.get(value);
        // A failed transaction wrote nothing, so its values may be reused in a retry.
        if (existing !== undefined && hasFailed) return;
        if (existing !== undefined && existing.access.operation.status !== 'fail') {
          this.#throwRepeatedWrite(key, value, existing.access, access);
        }
        if (value !== 0) writers.set(value, write);
        else if (!hasFailed) {
          this.#deletedKeys.add(key);
          writers.set(-1 - writers.size, write);
        }
      });
    }
  }

  #throwRepeatedWrite(
    key: number,
    value: number,
    first: TransactionAccess,
    second: TransactionAccess,
  ): never {
    const [valueText, keyText] = [this.#swapInitialAndNull(key, value), key].map((id) =>
      showValue(this.#interner.value(id)),
    );
    const ErrorClass = this.#lists === undefined ? RepeatedWrite : OperationError;
    throw new ErrorClass(second.historyIndex, `${valueText} is written twice to ${keyText}`, {
      earlier: first.historyIndex,
      next: 'values must be unique for each key',
    });
  }

  /**
   * Returns the transactions that took effect: those that succeeded, and those with an unknown
   * outcome whose writes were read. A delete with an unknown outcome is included if any transaction
   * read null from its key. That excludes no order: it has no end time and no reads, so it can be
   * ordered last, which is equivalent to never taking effect.
   */
  #committedTransactions(): TransactionAccess[] {
    const observed = new Set<TransactionAccess>();
    const keysReadAsNull = new Set<number>();
    for (const { reads } of this.#accesses) {
      for (const [key, value] of reads) {
        const writer = this.#writers.get(key)?.get(value)?.access;
        if (writer?.operation.status === 'info') observed.add(writer);
        if (value === 0) keysReadAsNull.add(key);
      }
    }
    for (const access of this.#accesses) {
      if (access.operation.status !== 'info') continue;
      for (const [key, values] of access.writes) {
        if (values.at(-1) === 0 && keysReadAsNull.has(key)) observed.add(access);
      }
    }
    for (const [key, elements] of this.#lists?.orders() ?? []) {
      for (const element of elements) this.#recordObservedElement(key, element, observed);
    }
    return this.#accesses.filter((a) => a.operation.status === 'ok' || observed.has(a));
  }

  #checkAppendOrder(
    key: number,
    element: number,
    writer: TransactionAccess,
    positions: ReadonlyMap<number, number>,
  ): void {
    const neighbour = findMisplacedNeighbour(
      element,
      writer.writes.get(key) as number[],
      positions,
    );
    if (neighbour === undefined) return;
    const elementText = showValue(this.#interner.value(element));
    const description = `appended ${elementText}, but in a list that was read, its neighbouring append is missing or out of order:`;
    this.#reportAnomaly('incompatible-order', description, key, neighbour, [writer]);
  }

  /**
   * Marks the writer of a list element that was read as having taken effect. Reports an anomaly if
   * the writer failed or does not exist.
   */
  #recordObservedElement(key: number, element: number, observed: Set<TransactionAccess>): void {
    const writer = this.#writers.get(key)?.get(element)?.access;
    if (writer?.operation.status === 'info') observed.add(writer);
    if (writer !== undefined && writer.operation.status !== 'fail') return;
    const reader = this.#accesses.find(({ reads }) =>
      reads.some(([otherKey]) => otherKey === key),
    ) as TransactionAccess;
    if (writer === undefined) {
      this.#reportAnomaly(
        'phantom',
        'is among the readers of a list that contains an element that was never appended:',
        key,
        element,
        [reader],
      );
    } else
      this.#reportAnomaly(
        'G1a',
        'is among the readers of a list that contains an element from a failed transaction:',
        key,
        element,
        [writer, reader],
      );
  }

  /**
   * Records a read-modify-write as the successor of the version that it read. Two successors of one
   * version are a lost update.
   */
  #recordReadModifyWrites(access: TransactionAccess): void {
    for (const [key, value] of access.reads) {
      if (!access.writes.has(key) || this.#isAmbiguous(key, value)) continue;
      const overwriters = this.#overwriters.get(key) ?? new Map<number, TransactionAccess[]>();
      this.#overwriters.set(key, overwriters);
      const existing = overwriters.get(value) ?? [];
      overwriters.set(value, [...existing, access]);
      const [other] = existing;
      if (other !== undefined) {
        this.#reportAnomaly(
          'lost-update',
          'and another transaction both overwrote the same version:',
          key,
          value,
          [other, access],
          true,
        );
      }
    }
  }

  #isAmbiguous(key: number, value: number): boolean {
    return value === 0 && this.#deletedKeys.has(key);
  }

  #addReadDependencies(reader: TransactionAccess, key: number, value: number): void {
    if (this.#isAmbiguous(key, value)) {
      this.#hasAmbiguousRead = true;
      return;
    }
    const rawKey = this.#interner.value(key);
    const writers = this.#writers.get(key);
    const write = value === 0 ? undefined : writers?.get(value);
    if (value !== 0) {
      if (write === undefined)
        return this.#reportAnomaly('phantom', 'read a value that was never written:', key, value, [
          reader,
        ]);
      const involved = [write.access, reader];
      if (write.access.operation.status === 'fail') {
        return this.#reportAnomaly('G1a', 'read a write that failed:', key, value, involved);
      }
      if (write.access === reader) {
        return this.#reportAnomaly('future-read', 'read its own later write:', key, value, [
          reader,
        ]);
      }
      if (!write.isFinal && !this.#options.allowsDirtyReads) {
        return this.#reportAnomaly('G1b', 'read an intermediate write:', key, value, involved);
      }
      this.#edges.push({
        from: write.access.historyIndex,
        to: reader.historyIndex,
        kind: 'wr',
        key: rawKey,
      });
      if (reader.writes.has(key) && this.#lists === undefined) {
        this.#edges.push({
          from: write.access.historyIndex,
          to: reader.historyIndex,
          kind: 'ww',
          key: rawKey,
        });
      }
    }
    // Every write follows the initial version. Any other version is known to precede only its
    // recorded successors.
    const isInitialVersion = value === 0 && this.#lists === undefined;
    const overwriters = isInitialVersion
      ? this.#writersOf(key)
      : (this.#overwriters.get(key)?.get(value) ?? []);
    for (const overwriter of overwriters) {
      if (overwriter !== reader)
        this.#edges.push({
          from: reader.historyIndex,
          to: overwriter.historyIndex,
          kind: 'rw',
          key: rawKey,
        });
    }
  }

  /** Returns all writers of the key, or none once `initialReadEdgesMax` is exceeded. */
  #writersOf(key: number): readonly TransactionAccess[] {
    const writers = [...(this.#writers.get(key)?.values() ?? [])];
    this.#initialReadEdges += writers.length;
    return this.#initialReadEdges > initialReadEdgesMax
      ? []
      : [...new Set(writers.map(({ access }) => access))];
  }

  #reportAnomaly(
    anomaly: DirectAnomaly['anomaly'],
    description: string,
    key: number,
    value: number,
    accesses: readonly TransactionAccess[],
    isAllowedAtReadCommitted = false,
  ): void {
    const { operation: last } = accesses.at(-1) as TransactionAccess;
    const [invoke, end] = timesOf(last);
    const time = invoke === unknownTime ? `that ended at time ${end}` : `at time ${invoke}`;
    const version = this.#formatRead(key, value);
    const operations = accesses.map(({ operation }) => operation);
    const reason = `${anomaly}: the transaction of process ${printable(String(last.process))} ${time} ${description} ${version}`;
    this.#directAnomalies.push({
      anomaly,
      isAllowedAtReadCommitted,
      reason,
      operations,
    });
  }
}

/**
 * Whether the keys hold lists: some transaction appends, or none writes and some read returns a
 * list.
 */
function holdsLists(history: readonly Operation[]): boolean {
  const hasMicroOperation = (wanted: string): boolean =>
    history.some(({ value }) => {
      return Array.isArray(value) && (value as MicroOperation[]).some(([kind]) => kind === wanted);
    });
  if (hasMicroOperation('append')) return true;
  return (
    !hasMicroOperation('w') &&
    history.some(({ result }) => Array.isArray(result) && result.some(Array.isArray))
  );
}

/**
 * A read of an initial version adds an edge to every writer of its key. This limits the total
 * number of such edges.
 */
const initialReadEdgesMax = 2_000_000;

/**
 * For read uncommitted, where reads may see writes that are later rolled back: returns whether a
 * value of a key was written only by transactions that may have aborted.
 */
function uncommittedWrites(
  history: readonly Operation[],
): (key: unknown, value: unknown) => boolean {
  const interner = new Interner();
  const isCommitted = new Map<number, boolean>();
  for (const { value: microOperations, status } of history) {
    for (const [kind, key, value] of Array.isArray(microOperations)
      ? (microOperations as unknown[][])
      : []) {
      if (kind === 'r') continue;
      const write = interner.intern([key, value]);
      isCommitted.set(write, status === 'ok' || isCommitted.get(write) === true);
    }
  }
  return (key, value) => isCommitted.get(interner.intern([key, value])) === false;
}
