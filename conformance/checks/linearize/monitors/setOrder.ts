/**
 * Constructs a linearization of a set in one sweep over time. A query takes effect as soon as it is
 * legal. An add or a removal takes effect as late as possible: when it returns, or when a query
 * that needs it returns. For example, in
 *
 *     add a [1,9]    add b [2,4]    read = [a] [3,8]
 *
 * b must be added at 4. The pending read lacks b and so goes first, and needs a before it.
 *
 * The sweep never backtracks and checks nothing, so its result must be replayed.
 */
import { pushTo } from '../../../base/collections/groupBy.ts';
import type { Columns } from '../columns.ts';
import { slowYieldMask, type Coroutine } from '../coroutine.ts';
import type { Partition } from '../model.ts';
import { nameAt, noRow, resultAt, type Decision } from './decision.ts';
import { insertionWitness, memberUntil } from './setElements.ts';
import type { Element, Read, SetHistory } from './setElements.ts';

export function* linearizeSet(
  columns: Columns,
  { rows, entryOp }: Partition,
  history: SetHistory,
): Coroutine<Decision> {
  const sweep = new Sweep(columns, history);
  for (let entry = 0; entry < entryOp.length; entry += 1) {
    const op = entryOp[entry]!;
    const row = rows[op < 0 ? ~op : op]!;
    if (op < 0) sweep.onReturn(row);
    else sweep.onCall(row);
    if ((entry & slowYieldMask) === slowYieldMask || nameAt(columns, row) === 'read') yield;
  }
  return { verdict: 'ok', order: [...sweep.order], repeated: sweep.repeated };
}

interface PendingRead {
  readonly row: number;
  readonly members: ReadonlySet<Element>;
  /** The number of elements in which the read differs from the current set. */
  distance: number;
  isBeingPlaced: boolean;
}

/** Bounds the recursion through reads that wait for one another. */
const depthMax = 200;

const changesOf = (each: Element): readonly number[] => each.changes ?? [each.add, each.remove];

class Sweep {
  readonly order = new Set<number>();
  /** The first element with several adds for which a needed change was not available. */
  repeated: number | undefined;
  readonly #columns: Columns;
  readonly #history: SetHistory;
  readonly #members = new Set<Element>();
  /** The pending queries of single elements, which wait for the element's next change. */
  readonly #waiting = new Map<Element, number[]>();
  /** The elements whose next change waits for the reads that are being placed. */
  readonly #changing = new Set<Element>();
  /** Smallest first. */
  #reads: PendingRead[] = [];
  /** The pending calls of `size` and `empty`. */
  readonly #sizes = new Set<number>();
  #readCount = 0;
  #depth = 0;
  #now = -Infinity;

  constructor(columns: Columns, history: SetHistory) {
    this.#columns = columns;
    this.#history = history;
  }

  onCall(row: number): void {
    const name = nameAt(this.#columns, row);
    if (name === 'read') this.#startRead(this.#history.reads[this.#readCount++]!);
    else if (name === 'size' || name === 'empty') this.#sizes.add(row);
    else {
      const element = this.#elementAt(row);
      if (changesOf(element).includes(row)) return;
      const finds = name === 'contains' ? resultAt(this.#columns, row) : name !== 'remove';
      if (finds === this.#members.has(element)) this.order.add(row);
      else pushTo(this.#waiting, element, row);
      return;
    }
    this.#placeLegalQueries();
  }

  onReturn(row: number): void {
    this.#now = this.#columns.end[row]!;
    const name = nameAt(this.#columns, row);
    if (name === 'size' || name === 'empty' || this.order.has(row)) return;
    if (name === 'read') {
      const read = this.#reads.find((each) => each.row === row);
      if (read !== undefined) this.#placeRead(read);
      return;
    }
    const element = this.#elementAt(row);
    for (let left = changesOf(element).length; left > 0 && !this.order.has(row); left -= 1)
      this.#change(element);
  }

  #elementAt(row: number): Element {
    return this.#history.elements.get(this.#columns.value[row]!)!;
  }

  #startRead({ row, members }: Read): void {
    let distance = this.#members.size;
    for (const member of members) distance += this.#members.has(member) ? -1 : 1;
    this.#reads.push({ row, members: new Set(members), distance, isBeingPlaced: false });
    this.#reads.sort((a, b) => a.members.size - b.members.size);
  }

  /** Places the element's next change, after the reads that should precede it. */
  #change(element: Element): void {
    const row = changesOf(element).find((each) => !this.order.has(each)) ?? noRow;
    if (row === noRow || this.#columns.invoke[row]! > this.#now) {
      if (element.adds.length > 1) this.repeated ??= element.id;
      return;
    }
    const wasMember = this.#members.has(element);
    this.#changing.add(element);
    for (const read of this.#reads) {
      if (read.members.has(element) !== wasMember) continue;
      if (wasMember || !this.#canFollowRemoval(read, element) || this.#canGoNow(read))
        this.#placeRead(read);
    }
    this.#changing.delete(element);
    if (this.order.has(row)) return;
    if (!this.#members.delete(element)) this.#members.add(element);
    this.order.add(row);
    for (const query of this.#waiting.get(element) ?? []) this.order.add(query);
    this.#waiting.delete(element);
    for (const read of this.#reads)
      read.distance += read.members.has(element) === wasMember ? 1 : -1;
    this.#placeLegalQueries();
  }

  /**
   * Whether the changes that the read needs are possible now, and so are the other reads that must
   * precede those changes. `visited` holds the reads that this question has already reached.
   */
  #canGoNow(read: PendingRead, visited = new Set<PendingRead>()): boolean {
    if (visited.has(read)) return true;
    if (read.isBeingPlaced || visited.size === depthMax) return false;
    visited.add(read);
    const canChange = (element: Element, precedes: (other: PendingRead) => boolean): boolean =>
      !this.#changing.has(element) &&
      this.#reads.every((other) => !precedes(other) || this.#canGoNow(other, visited));
    for (const each of read.members) {
      if (this.#members.has(each)) continue;
      const precedes = (other: PendingRead): boolean =>
        !other.members.has(each) && !this.#canFollowRemoval(other, each);
      if (!this.#canAdd(each) || !canChange(each, precedes)) return false;
    }
    for (const each of this.#members) {
      if (read.members.has(each)) continue;
      if (memberUntil(this.#columns, each) > this.#now) return false;
      if (!canChange(each, (other) => other.members.has(each))) return false;
    }
    return true;
  }

  #canFollowRemoval({ row }: PendingRead, element: Element): boolean {
    return memberUntil(this.#columns, element) <= this.#columns.end[row]!;
  }

  /** Whether the add has been called, and no query that must precede it is called later. */
  #canAdd(element: Element): boolean {
    const { invoke, end } = this.#columns;
    if (invoke[element.add]! > this.#now) return false;
    const until = memberUntil(this.#columns, element);
    const mustPrecede = (row: number): boolean => invoke[row]! > this.#now && end[row]! < until;
    if (element.misses?.some(mustPrecede) === true) return false;
    const addedBy = end[insertionWitness(this.#columns, element)]!;
    for (let at = this.#readCount; at < this.#history.reads.length; at += 1) {
      const { row, members } = this.#history.reads[at]!;
      if (invoke[row]! > addedBy) break;
      if (mustPrecede(row) && !members.includes(element)) return false;
    }
    return true;
  }

  #placeRead(read: PendingRead): void {
    if (read.isBeingPlaced || read.distance === 0 || this.#depth === depthMax) return;
    read.isBeingPlaced = true;
    this.#depth += 1;
    for (const each of read.members) if (!this.#members.has(each)) this.#change(each);
    for (const each of this.#members) {
      if (read.distance === 0) break;
      if (!read.members.has(each)) this.#change(each);
    }
    this.#depth -= 1;
    // A read that is still illegal is left out, which fails the replay.
    this.#reads = this.#reads.filter((each) => each !== read);
  }

  #placeLegalQueries(): void {
    if (this.#reads.some(({ distance }) => distance === 0)) {
      for (const { row, distance } of this.#reads) if (distance === 0) this.order.add(row);
      this.#reads = this.#reads.filter(({ distance }) => distance !== 0);
    }
    const { size } = this.#members;
    for (const row of this.#sizes) {
      const isSize = nameAt(this.#columns, row) === 'size';
      const isLegal = resultAt(this.#columns, row) === (isSize ? size : size === 0);
      if (isLegal) this.order.add(row);
      if (isLegal || this.#columns.end[row]! < this.#now) this.#sizes.delete(row);
    }
  }
}
