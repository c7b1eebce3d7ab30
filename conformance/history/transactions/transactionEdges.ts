/**
 * Infers the dependency graph of a transaction history. Every value is written at most once to a
 * key, so a read identifies its writer. Only certain dependencies become edges, so a cycle among
 * them is an anomaly under every version order. Versions whose order the reads do not reveal stay
 * unordered, so this graph alone may miss an anomaly between them.
 */
import { Interner, sameValue, showValue } from '../interner.ts';
import { HistoryError, OperationError, type Operation } from '../operation.ts';
import { printable } from '../printable.ts';
import { AppendedLists, misplaced, withoutOwn, type ListFault } from './appendedLists.ts';
import { keyWriters, pushTo, type Access, type KeyWriters, type Write } from './keyWriters.ts';

/** Why one transaction precedes another: a data dependency, session order or real time. */
type EdgeKind = 'ww' | 'wr' | 'rw' | 'process' | 'realtime';

export interface Edge {
  readonly from: number;
  readonly to: number;
  readonly kind: EdgeKind;
  /** The key of a data dependency, for messages. Absent for session and real-time edges. */
  readonly key?: unknown;
}

export interface DirectAnomaly {
  readonly anomaly:
    'G1a' | 'G1b' | 'future-read' | 'internal' | 'phantom' | 'lost-update' | ListFault;
  /**
   * Whether read committed allows the anomaly, as it does a non-repeatable read or a lost update.
   */
  readonly committed: boolean;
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
  readonly direct: readonly DirectAnomaly[];
  /** The writers of each key, and the other transactions that read each version. */
  readonly keys: readonly KeyWriters[];
  /**
   * False if edges were dropped because there were too many, or if a read matches several versions.
   */
  readonly whole: boolean;
}

type Part = readonly [kind: 'r' | 'w' | 'append', key: unknown, value: unknown];

/** A register is given the same value twice, so a read does not identify its writer. */
export class RepeatedWrite extends OperationError {}

interface ReaderOptions {
  /** The initial value of every key. */
  readonly init: unknown;
  readonly allowsDirtyReads: boolean;
}

export class DependencyReader {
  readonly #table = new Interner();
  readonly #accesses: Access[] = [];
  /**
   * The write of each value, by key and then by value. Deletes are stored under negative values.
   */
  readonly #writers = new Map<number, Map<number, Write>>();
  /** The transactions that directly overwrote each version, by key and then by version. */
  readonly #next = new Map<number, Map<number, Access[]>>();
  readonly #edges: Edge[] = [];
  readonly #direct: DirectAnomaly[] = [];
  /** The number of rw edges that reads of initial versions have produced. */
  #initial = 0;
  /**
   * The keys to which null was written. A read of null from such a key does not identify a version.
   */
  readonly #emptied = new Set<number>();
  #ambiguous = false;
  /** Set for a list-append workload, in which every key is a list. */
  #lists: AppendedLists | undefined;
  readonly #options: ReaderOptions;
  /** The interned initial value of registers. */
  #init = 0;
  /** Set if dirty reads are allowed. */
  #isUncommitted: ((key: unknown, value: unknown) => boolean) | undefined;

  constructor(options: ReaderOptions = { init: null, allowsDirtyReads: false }) {
    this.#options = options;
  }

  read(history: readonly Operation[]): Dependencies {
    const { init, allowsDirtyReads } = this.#options;
    if (!holdsLists(history)) this.#init = this.#table.intern(init);
    else if (sameValue(init ?? [], [])) this.#lists = new AppendedLists();
    else throw new HistoryError('lists always start empty: remove --init');
    if (allowsDirtyReads) this.#isUncommitted = uncommittedWrites(history);
    history.forEach((operation, at) => this.#accesses.push(this.#access(operation, at)));
    for (const access of this.#accesses) this.#publish(access);
    const committed = this.#committed();
    for (const access of committed) this.#followers(access);
    if (this.#lists !== undefined) this.#followLists(this.#lists, committed);
    for (const access of committed) {
      for (const [key, value] of access.reads) this.#dependsOn(access, key, value);
    }
    const place = new Map(committed.map(({ at }, index) => [at, index]));
    const edges = this.#edges.flatMap(({ from, to, ...rest }): Edge[] => {
      const [a, b] = [place.get(from), place.get(to)];
      return a === undefined || b === undefined || a === b ? [] : [{ from: a, to: b, ...rest }];
    });
    const transactions = committed.map(({ operation }) => operation);
    const keys = keyWriters({
      accesses: this.#accesses,
      writers: this.#writers,
      deletedKeys: this.#emptied,
      table: this.#table,
      lists: this.#lists,
      place,
    });
    const whole = this.#initial <= initialMax && !this.#ambiguous;
    return { transactions, edges, direct: this.#direct, keys, whole };
  }

  /** Converts between value IDs and versions. Version 0 is the initial one, so it swaps with null. */
  #swap(id: number): number {
    return id === this.#init ? 0 : id === 0 ? this.#init : id;
  }

  #show(version: number): string {
    return showValue(this.#table.value(this.#swap(version)));
  }

  #access(operation: Operation, at: number): Access {
    if (operation.op !== 'txn' || !Array.isArray(operation.value)) {
      throw new OperationError(at, 'expected txn with a list of reads and writes');
    }
    const access: Access = { at, operation, reads: [], writes: new Map() };
    const results = operation.status === 'ok' ? (operation.result as unknown[]) : [];
    const first = new Map<number, number>();
    let read = 0;
    for (const [kind, name, value] of operation.value as Part[]) {
      const key = this.#table.intern(name);
      const written = access.writes.get(key);
      if (kind === 'w' && this.#lists !== undefined) {
        const next = { next: 'a history cannot mix writes and appends' };
        throw new OperationError(at, `writes ${showValue(name)}, where others append`, next);
      }
      if (kind === 'append' && (value ?? null) === null && operation.status !== 'fail') {
        const next = { next: 'elements must be unique and not null' };
        throw new OperationError(at, `appends null to ${showValue(name)}`, next);
      }
      if (kind !== 'r') {
        access.writes.set(key, [...(written ?? []), this.#swap(this.#table.intern(value))]);
        continue;
      }
      const result = results[read];
      read += 1;
      if (operation.status !== 'ok') continue;
      const seen =
        this.#lists === undefined
          ? this.#swap(this.#table.intern(result))
          : this.#listVersion(access, key, result, this.#lists);
      const own = this.#lists === undefined ? written?.at(-1) : undefined;
      if (own !== undefined) {
        if (own !== seen) this.#tell('internal', 'wrote the key and then saw', key, seen, [access]);
        continue;
      }
      const before = first.get(key);
      if (before === seen) continue;
      first.set(key, seen);
      access.reads.push([key, seen]);
      if (before === undefined) continue;
      const what = `saw ${this.#show(before)} first and then`;
      this.#tell('internal', what, key, seen, [access], true);
    }
    return access;
  }

  /**
   * Returns the version that a list read observed: the last element before the transaction's own
   * appends.
   */
  #listVersion(access: Access, key: number, result: unknown, lists: AppendedLists): number {
    const elements = Array.isArray(result) ? result : [];
    const all = elements.map((element) => this.#table.intern(element));
    const list = this.#options.allowsDirtyReads ? this.#committedPart(access, key, all) : all;
    const before = withoutOwn(list, access.writes.get(key) ?? []);
    const seen = this.#table.intern(result);
    if (seen !== 0 && !Array.isArray(result)) {
      this.#tell('phantom', 'read a value that is not a list:', key, seen, [access]);
    }
    if (before === undefined) {
      this.#tell('internal', 'appended to the key and then saw', key, seen, [access]);
      return list.at(-1) ?? 0;
    }
    // The transaction's own elements count too: they show where its version lies in the order.
    const fault = lists.observe(key, list);
    if (fault !== undefined) {
      const what =
        fault === 'duplicate-elements' ? 'saw an element twice in' : 'and others disagree on';
      this.#tell(fault, what, key, seen, [access]);
    }
    return before.at(-1) ?? 0;
  }

  /** Drops the elements of a dirty read that may have been rolled back. */
  #committedPart(access: Access, key: number, list: readonly number[]): readonly number[] {
    // Duplicates are an anomaly regardless of which transaction wrote them.
    if (new Set(list).size < list.length) return list;
    const name = this.#table.value(key);
    // Stronger levels find a future read inside a list as a cycle through a wr edge.
    const future = (access.operation.value as Part[])
      .filter(([kind, on]) => kind === 'append' && this.#table.intern(on) === key)
      .slice(access.writes.get(key)?.length)
      .map(([, , element]) => this.#table.intern(element))
      .find((element) => list.includes(element));
    if (future !== undefined) {
      this.#tell('future-read', 'read its own later write:', key, future, [access]);
    }
    return list.filter((element) => !this.#isUncommitted!(name, this.#table.value(element)));
  }

  /**
   * Derives the version order from the lists that were read: adds ww edges, and records the
   * transactions that overwrote each version.
   */
  #followLists(lists: AppendedLists, committed: readonly Access[]): void {
    const late = new Map<number, Access[]>();
    for (const access of committed) {
      for (const [key, elements] of access.writes) {
        const shown = new Set(lists.orderOf(key));
        if (!elements.some((element) => shown.has(element))) pushTo(late, key, access);
      }
    }
    for (const key of this.#writers.keys()) {
      const next = new Map<number, Access[]>();
      let before = 0;
      const order = lists.orderOf(key);
      const places = new Map(order.map((element, at) => [element, at]));
      for (const element of order) {
        const writer = this.#writers.get(key)?.get(element)?.access;
        if (writer !== undefined) {
          this.#refuseTorn(key, element, writer, places);
          this.#follows(key, before, writer, next);
        }
        before = element;
      }
      for (const writer of late.get(key) ?? []) this.#follows(key, before, writer, next);
      this.#next.set(key, next);
    }
  }

  #follows(key: number, before: number, writer: Access, next: Map<number, Access[]>): void {
    pushTo(next, before, writer);
    const over = this.#writers.get(key)?.get(before)?.access;
    if (over === undefined || over === writer) return;
    const name = this.#table.value(key);
    this.#edges.push({ from: over.at, to: writer.at, kind: 'ww', key: name });
  }

  #publish(access: Access): void {
    for (const [key, values] of access.writes) {
      const writers = this.#writers.get(key) ?? new Map<number, Write>();
      this.#writers.set(key, writers);
      const failed = access.operation.status === 'fail';
      values.forEach((value, index) => {
        const write = { access, final: index === values.length - 1 };
        const there = writers.get(value);
        // A failed transaction wrote nothing, so its values may be reused in a retry.
        if (there !== undefined && failed) return;
        if (there !== undefined && there.access.operation.status !== 'fail') {
          this.#refuseTwice(key, value, there.access, access);
        }
        if (value !== 0) writers.set(value, write);
        else if (!failed) {
          this.#emptied.add(key);
          writers.set(-1 - writers.size, write);
        }
      });
    }
  }

  #refuseTwice(key: number, value: number, first: Access, again: Access): never {
    const [wrote, on] = [this.#swap(value), key].map((id) => showValue(this.#table.value(id)));
    const Kind = this.#lists === undefined ? RepeatedWrite : OperationError;
    throw new Kind(again.at, `${wrote} is written twice to ${on}`, {
      earlier: first.at,
      next: 'values must be unique for each key',
    });
  }

  /**
   * Returns the transactions that took effect: those that succeeded, and those with an unknown
   * outcome whose writes were read. A delete with an unknown outcome is included if any transaction
   * read null from its key. That excludes no order: it has no end time and no reads, so it can be
   * ordered last, which is equivalent to never taking effect.
   */
  #committed(): Access[] {
    const seen = new Set<Access>();
    const sawNull = new Set<number>();
    for (const { reads } of this.#accesses) {
      for (const [key, value] of reads) {
        const writer = this.#writers.get(key)?.get(value)?.access;
        if (writer?.operation.status === 'info') seen.add(writer);
        if (value === 0) sawNull.add(key);
      }
    }
    for (const access of this.#accesses) {
      if (access.operation.status !== 'info') continue;
      for (const [key, values] of access.writes) {
        if (values.at(-1) === 0 && sawNull.has(key)) seen.add(access);
      }
    }
    for (const [key, elements] of this.#lists?.orders() ?? []) {
      for (const element of elements) this.#shown(key, element, seen);
    }
    return this.#accesses.filter((a) => a.operation.status === 'ok' || seen.has(a));
  }

  #refuseTorn(
    key: number,
    element: number,
    writer: Access,
    places: ReadonlyMap<number, number>,
  ): void {
    const lost = misplaced(element, writer.writes.get(key) as number[], places);
    if (lost === undefined) return;
    const shown = showValue(this.#table.value(element));
    const what = `appended ${shown}, but a read shows it without the adjacent append:`;
    this.#tell('incompatible-order', what, key, lost, [writer]);
  }

  /**
   * Marks the writer of a list element that was read as having taken effect. Reports an anomaly if
   * the writer failed or does not exist.
   */
  #shown(key: number, element: number, seen: Set<Access>): void {
    const writer = this.#writers.get(key)?.get(element)?.access;
    if (writer?.operation.status === 'info') seen.add(writer);
    if (writer !== undefined && writer.operation.status !== 'fail') return;
    const reader = this.#accesses.find(({ reads }) => reads.some(([on]) => on === key)) as Access;
    if (writer === undefined) {
      this.#tell('phantom', 'or another read a value that was never written:', key, element, [
        reader,
      ]);
    } else
      this.#tell('G1a', 'or another read a write that failed:', key, element, [writer, reader]);
  }

  /**
   * Records a read-modify-write as the successor of the version that it read. Two successors of one
   * version are a lost update.
   */
  #followers(access: Access): void {
    for (const [key, value] of access.reads) {
      if (!access.writes.has(key) || this.#isAmbiguous(key, value)) continue;
      const next = this.#next.get(key) ?? new Map<number, Access[]>();
      this.#next.set(key, next);
      const there = next.get(value) ?? [];
      next.set(value, [...there, access]);
      const [other] = there;
      if (other !== undefined) {
        this.#tell(
          'lost-update',
          'and another both overwrote the version',
          key,
          value,
          [other, access],
          true,
        );
      }
    }
  }

  #isAmbiguous(key: number, value: number): boolean {
    return value === 0 && this.#emptied.has(key);
  }

  #dependsOn(reader: Access, key: number, value: number): void {
    if (this.#isAmbiguous(key, value)) {
      this.#ambiguous = true;
      return;
    }
    const name = this.#table.value(key);
    const writers = this.#writers.get(key);
    const write = value === 0 ? undefined : writers?.get(value);
    if (value !== 0) {
      if (write === undefined)
        return this.#tell('phantom', 'read a value that was never written:', key, value, [reader]);
      const both = [write.access, reader];
      if (write.access.operation.status === 'fail') {
        return this.#tell('G1a', 'read a write that failed:', key, value, both);
      }
      if (write.access === reader) {
        return this.#tell('future-read', 'read its own later write:', key, value, [reader]);
      }
      if (!write.final && !this.#options.allowsDirtyReads) {
        return this.#tell('G1b', 'read an intermediate write:', key, value, both);
      }
      this.#edges.push({ from: write.access.at, to: reader.at, kind: 'wr', key: name });
      if (reader.writes.has(key) && this.#lists === undefined) {
        this.#edges.push({ from: write.access.at, to: reader.at, kind: 'ww', key: name });
      }
    }
    // Every write follows the initial version. Any other version is known to precede only its
    // recorded successors.
    const isFirst = value === 0 && this.#lists === undefined;
    const over = isFirst ? this.#writersOf(key) : (this.#next.get(key)?.get(value) ?? []);
    for (const next of over) {
      if (next !== reader)
        this.#edges.push({ from: reader.at, to: next.at, kind: 'rw', key: name });
    }
  }

  /** Returns all writers of the key, or none once `initialMax` is exceeded. */
  #writersOf(key: number): readonly Access[] {
    const writers = [...(this.#writers.get(key)?.values() ?? [])];
    this.#initial += writers.length;
    return this.#initial > initialMax ? [] : [...new Set(writers.map(({ access }) => access))];
  }

  #tell(
    anomaly: DirectAnomaly['anomaly'],
    what: string,
    key: number,
    value: number,
    accesses: readonly Access[],
    committed = false,
  ): void {
    const { process, invoke } = (accesses.at(-1) as Access).operation;
    const version = `${showValue(this.#table.value(key))} = ${this.#show(value)}`;
    const operations = accesses.map(({ operation }) => operation);
    const reason = `${anomaly}: the transaction by ${printable(String(process))} at ${invoke} ${what} ${version}`;
    this.#direct.push({ anomaly, committed, reason, operations });
  }
}

/**
 * Whether the keys hold lists: some transaction appends, or none writes and some read returns a
 * list.
 */
function holdsLists(history: readonly Operation[]): boolean {
  const has = (wanted: string): boolean =>
    history.some(({ value }) => {
      return Array.isArray(value) && (value as Part[]).some(([kind]) => kind === wanted);
    });
  if (has('append')) return true;
  return (
    !has('w') && history.some(({ result }) => Array.isArray(result) && result.some(Array.isArray))
  );
}

/**
 * A read of an initial version adds an edge to every writer of its key. This limits their total.
 */
const initialMax = 2_000_000;

/**
 * For read uncommitted, where reads may see writes that are later rolled back: returns whether a
 * value of a key was written only by transactions that may have aborted.
 */
function uncommittedWrites(
  history: readonly Operation[],
): (key: unknown, value: unknown) => boolean {
  const table = new Interner();
  const isCommitted = new Map<number, boolean>();
  for (const { value: parts, status } of history) {
    for (const [kind, key, value] of Array.isArray(parts) ? (parts as unknown[][]) : []) {
      if (kind === 'r') continue;
      const write = table.intern([key, value]);
      isCommitted.set(write, status === 'ok' || isCommitted.get(write) === true);
    }
  }
  return (key, value) => isCommitted.get(table.intern([key, value])) === false;
}
