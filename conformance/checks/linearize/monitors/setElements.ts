/** Groups the operations on a set by element, and finds out which of them changed the set. */
import { noteRetained } from '../../../base/limits/heapLimit.ts';
import { INFO, type Columns } from '../columns.ts';
import { yieldMask, type Coroutine } from '../coroutine.ts';
import type { Partition } from '../model.ts';
import { membersAt, nameAt, noRow, resultAt } from './decision.ts';

/** The numbers other than `id` are rows, and `noRow` if there is no such operation. */
export interface Element {
  readonly id: number;
  /** The operations that inserted and removed it. Either may have an unknown outcome. */
  add: number;
  remove: number;
  /** All calls that may have inserted or removed it. Those of unknown outcome come last. */
  readonly adds: number[];
  readonly removals: number[];
  /** The adds and removals that change it, alternately, if they were searched for. */
  changes: readonly number[] | undefined;
  /** Whether `add` and `remove` are only guesses, so that `changes` needs a search. */
  isAmbiguous: boolean;
  /** The queries that show it present. They are kept only if it may be ambiguous. */
  readonly sightings: number[];
  /** Of the operations that show it present, the first to return and the last to be called. */
  firstSeen: number;
  lastSeen: number;
  /** The operations on this element alone that changed nothing, and show it absent. */
  misses: number[] | undefined;
}

/** A read of the whole set. */
export interface Read {
  readonly row: number;
  readonly members: readonly Element[];
}

export interface SetHistory {
  readonly elements: ReadonlyMap<number, Element>;
  /** In call order. */
  readonly reads: readonly Read[];
}

/** Returns undefined if a result is malformed. */
export function* groupByElement(
  columns: Columns,
  { rows }: Partition,
): Coroutine<SetHistory | undefined> {
  const elements = new Map<number, Element>();
  const elementOf = (id: number): Element => elements.get(id) ?? addElement(elements, id);
  const reads: Read[] = [];
  const hits: number[] = [];
  for (let at = 0; at < rows.length; at += 1) {
    if ((at & yieldMask) === yieldMask) yield;
    const row = rows[at]!;
    const name = nameAt(columns, row);
    const isUnknown = columns.status[row] === INFO;
    const isAdd = name === 'add' || name === 'write';
    if (name === 'size' || name === 'empty' || (isUnknown && !isAdd && name !== 'remove')) continue;
    if (name === 'read') {
      const members = membersAt(columns, row)?.map(elementOf);
      if (members === undefined) return undefined;
      noteRetained(8 * members.length);
      reads.push({ row, members });
      yield;
      continue;
    }
    const element = elementOf(columns.value[row]!);
    const result = isUnknown ? null : resultAt(columns, row);
    if (isAdd && result !== false) noteAdd(columns, element, row);
    else if (isAdd || (name === 'contains' && result === true)) hits.push(row);
    else if (result === false) (element.misses ??= []).push(row);
    else if (name !== 'remove') return undefined;
    else {
      element.removals.push(row);
      if (result === true) noteSeen(columns, element, row);
    }
  }
  for (const row of hits) noteSeen(columns, elementOf(columns.value[row]!), row);
  for (const { row, members } of reads) for (const each of members) noteSeen(columns, each, row);
  for (const element of elements.values()) resolveRemovals(columns, element);
  return { elements, reads };
}

function addElement(elements: Map<number, Element>, id: number): Element {
  noteRetained(400);
  const element: Element = {
    id,
    add: noRow,
    remove: noRow,
    adds: [],
    removals: [],
    changes: undefined,
    isAmbiguous: false,
    sightings: [],
    firstSeen: noRow,
    lastSeen: noRow,
    misses: undefined,
  };
  elements.set(id, element);
  return element;
}

/**
 * Of several adds, the one that reports a change inserted the element. Otherwise the first to be
 * called did, since it spans every point at which another could have. The others find it present.
 */
function noteAdd(columns: Columns, element: Element, row: number): void {
  const rank = (add: number): number =>
    didChange(columns, add) ? -Infinity : columns.invoke[add]!;
  element.adds.push(row);
  let other = row;
  if (element.add === noRow || rank(row) < rank(element.add))
    [element.add, other] = [row, element.add];
  if (other !== noRow && columns.status[other] !== INFO) noteSeen(columns, element, other);
}

export const didChange = (columns: Columns, row: number): boolean =>
  columns.status[row] !== INFO && resultAt(columns, row) === true;

function noteSeen({ invoke, end }: Columns, element: Element, row: number): void {
  if (element.adds.length + element.removals.length > 2) element.sightings.push(row);
  if (element.firstSeen === noRow || end[row]! < end[element.firstSeen]!) element.firstSeen = row;
  if (element.lastSeen === noRow || invoke[row]! > invoke[element.lastSeen]!)
    element.lastSeen = row;
}

/**
 * Finds the effective removal. If none reports a change, one that can take effect after the add is
 * taken to do so, because that keeps the element in the set for the shortest time. Of those with an
 * unknown outcome, the first can do whatever a later one can. The element is ambiguous if several
 * could be the effective one, or if a second add could bring it back.
 */
function resolveRemovals(columns: Columns, element: Element): void {
  const { invoke, end, status } = columns;
  const { adds, removals } = element;
  if (removals.length === 0) return;
  element.isAmbiguous = adds.length > 1;
  element.remove = removals.find((row) => didChange(columns, row)) ?? noRow;
  for (const row of removals) {
    if (didChange(columns, row)) continue;
    const { add, remove } = element;
    const isUnknown = status[row] === INFO;
    const isSettled = remove !== noRow && (status[remove] === INFO || didChange(columns, remove));
    if (add === noRow || isSettled || end[row]! < invoke[add]!) {
      if (!isUnknown) (element.misses ??= []).push(row);
    } else if (remove !== noRow) element.isAmbiguous = true;
    else if (mustPrecedeAdd(columns, element, row)) (element.misses ??= []).push(row);
    else element.remove = row;
  }
}

/** Whether the removal overlaps the add, and the element is seen after it. */
function mustPrecedeAdd(columns: Columns, element: Element, removal: number): boolean {
  const { invoke, end } = columns;
  if (element.lastSeen === noRow || invoke[element.lastSeen]! <= end[removal]!) return false;
  return invoke[removal]! <= end[insertionWitness(columns, element)]!;
}

/** The operation whose return first shows that the element has been inserted. It needs an add. */
export function insertionWitness({ end }: Columns, { add, firstSeen }: Element): number {
  return firstSeen !== noRow && end[firstSeen]! < end[add]! ? firstSeen : add;
}

/** The time before which the element cannot have been removed. */
export function memberUntil({ invoke }: Columns, { remove, lastSeen }: Element): number {
  if (remove === noRow) return Infinity;
  return Math.max(invoke[remove]!, lastSeen === noRow ? -Infinity : invoke[lastSeen]!);
}
