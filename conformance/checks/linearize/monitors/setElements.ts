/** Groups the operations on a set by element, and finds out which of them changed the set. */
import { noteRetained } from '../../../base/limits/heapLimit.ts';
import { INFO, type Columns } from '../columns.ts';
import { yieldMask, type Coroutine } from '../coroutine.ts';
import type { Partition } from '../model.ts';
import { membersAt, nameAt, noRow, resultAt } from './decision.ts';

/** The fields other than `id` are rows, and `noRow` if there is no such operation. */
export interface Element {
  readonly id: number;
  /** The operations that inserted and removed it. Either may have an unknown outcome. */
  add: number;
  remove: number;
  /** Another removal that reports success. */
  secondRemove: number;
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

/** Returns undefined if an element may have been added twice, or by its removals is ambiguous. */
export function* groupByElement(
  columns: Columns,
  { rows }: Partition,
): Coroutine<SetHistory | undefined> {
  const elements = new Map<number, Element>();
  const elementOf = (id: number): Element => elements.get(id) ?? addElement(elements, id);
  const reads: Read[] = [];
  const removals: number[] = [];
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
      for (const member of members) noteSeen(columns, member, row);
      reads.push({ row, members });
      yield;
      continue;
    }
    const element = elementOf(columns.value[row]!);
    const result = isUnknown ? null : resultAt(columns, row);
    if (isAdd && result !== false) {
      if (element.add !== noRow) return undefined;
      element.add = row;
    } else if (isAdd || (name === 'contains' && result === true)) noteSeen(columns, element, row);
    else if (result === false) (element.misses ??= []).push(row);
    else if (name !== 'remove') return undefined;
    else if (result !== true) removals.push(row);
    else {
      element[element.remove === noRow ? 'remove' : 'secondRemove'] = row;
      noteSeen(columns, element, row);
    }
  }
  return resolveRemovals(columns, elements, removals) ? { elements, reads } : undefined;
}

function addElement(elements: Map<number, Element>, id: number): Element {
  noteRetained(160);
  const element: Element = {
    id,
    add: noRow,
    remove: noRow,
    secondRemove: noRow,
    firstSeen: noRow,
    lastSeen: noRow,
    misses: undefined,
  };
  elements.set(id, element);
  return element;
}

function noteSeen({ invoke, end }: Columns, element: Element, row: number): void {
  if (element.firstSeen === noRow || end[row]! < end[element.firstSeen]!) element.firstSeen = row;
  if (element.lastSeen === noRow || invoke[row]! > invoke[element.lastSeen]!)
    element.lastSeen = row;
}

/**
 * Interprets the removals that do not say whether they found their element. `removals` lists the
 * completed ones first. One that can take effect after the add is taken to do so, because that
 * keeps the element in the set for the shortest time. Of those with an unknown outcome, the first
 * can do whatever a later one can. Returns false if several could be the effective one.
 */
function resolveRemovals(
  columns: Columns,
  elements: ReadonlyMap<number, Element>,
  removals: readonly number[],
): boolean {
  const { invoke, end, status, value } = columns;
  for (const row of removals) {
    const element = elements.get(value[row]!)!;
    const { add, remove } = element;
    const isUnknown = status[row] === INFO;
    const isSettled =
      remove !== noRow && (status[remove] === INFO || resultAt(columns, remove) === true);
    if (add === noRow || isSettled || end[row]! < invoke[add]!) {
      if (!isUnknown) (element.misses ??= []).push(row);
    } else if (remove !== noRow) return false;
    else if (mustPrecedeAdd(columns, element, row)) (element.misses ??= []).push(row);
    else element.remove = row;
  }
  return true;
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
