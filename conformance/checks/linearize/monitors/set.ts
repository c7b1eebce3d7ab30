/**
 * Decides a set, without a search for the elements that are inserted once. For example, in
 *
 *     add a [1,2]    contains a = false [3,4]    remove a [5,6]
 *
 * a is certainly a member from 2 to 5, so no operation within that interval may miss it.
 *
 * Without reads of the whole set, elements are independent, and such an interval for each decides
 * the history (Abdulla et al., "Efficient linearizability monitoring"; Lee and Mathur). Reads of
 * the whole set also tie elements together. If nothing is removed, they must form a chain under
 * inclusion that agrees with the order of the adds, and that decides the history too. With both
 * reads and removals, these conditions are only necessary, and the construction in setOrder.ts may
 * fail. An ambiguous element (setElements.ts) is searched on its own.
 */
import { addIfNew } from '../../../base/collections/addIfNew.ts';
import type { Columns } from '../columns.ts';
import { yieldMask, type Coroutine } from '../coroutine.ts';
import type { Partition } from '../model.ts';
import { buildPartition, sortByTime, sortedIndexes } from '../search/partition.ts';
import { LinearizationSearch } from '../search/search.ts';
import { allOn } from '../search/switches.ts';
import { noRow, phantom, repeatsMax, violation } from './decision.ts';
import type { Decision, ElementViolation, Wording } from './decision.ts';
import { didChange, groupByElement, insertionWitness, memberUntil } from './setElements.ts';
import type { Element, Read, SetHistory } from './setElements.ts';
import { linearizeSet } from './setOrder.ts';

/** An element that is removed, and has a repeated add or removal, is searched on its own for so many steps. */
const elementStepsMax = 2000;

export function* decideSet(columns: Columns, key: Partition, untilMs: number): Coroutine<Decision> {
  const history = yield* groupByElement(columns, key);
  if (history === undefined) return { verdict: 'unknown' };
  let count = 0;
  for (const element of history.elements.values()) {
    if ((count++ & yieldMask) === yieldMask || element.isAmbiguous) yield;
    if (element.isAmbiguous && performance.now() > untilMs) continue;
    const found = element.isAmbiguous
      ? yield* searchElement(columns, element, history)
      : checkElement(columns, element);
    if (found !== undefined) return found;
  }
  const found =
    (yield* findIncompleteRead(columns, history)) ?? (yield* findReordering(columns, history));
  return found ?? (yield* linearizeSet(columns, key, history));
}

/**
 * Finds `changes` by searching the history's projection onto one element, in which a read is a
 * `contains`. A violation there is one of the history. If the search gives up, the guesses remain.
 */
function* searchElement(
  columns: Columns,
  element: Element,
  { reads }: SetHistory,
): Coroutine<ElementViolation | undefined> {
  const { invoke, end } = columns;
  const writes = element.adds.concat(element.removals);
  if (writes.length > repeatsMax) return undefined;
  const seen = new Set(element.sightings);
  const calls = new Set([...writes, ...seen, ...(element.misses ?? [])]);
  // Reads before the first write say nothing, and those after the last call all say the same.
  const from = Math.min(...writes.map((row) => invoke[row]!));
  let last = from;
  for (const row of calls) if (end[row]! < Infinity) last = Math.max(last, end[row]!);
  const until = end[reads.find(({ row }) => invoke[row]! > last)?.row ?? noRow] ?? Infinity;
  for (const { row } of reads) if (end[row]! >= from && invoke[row]! <= until) calls.add(row);
  const projection = yield* buildPartition(columns, 0, sortByTime(Int32Array.from(calls), invoke));
  const { rows } = projection;
  const stateAfter = (row = noRow): number =>
    Number(writes.includes(row) ? element.adds.includes(row) : seen.has(row));
  // Effects 0 and 1 find that state, 2 and 3 set it, and 4 and 5 must change to it.
  const kindOf = (row: number): number => (didChange(columns, row) ? 4 : 2);
  const effect = rows.map((row) => stateAfter(row) + (writes.includes(row) ? kindOf(row) : 0));
  const next = (state: number, id: number): number =>
    [state, 2, 3, 5 - state].includes(id) ? id % 2 : -1;
  const machine = { initial: 0, effect, pure: Uint8Array.of(1, 1, 0, 0, 0, 0), next, show: String };
  const search = yield* LinearizationSearch.create(
    projection,
    machine,
    { ...allOn, hashedMemory: false },
    1,
  );
  const verdict = search.run(elementStepsMax);
  const order = Array.from(search.best, (op) => rows[op]!);
  if (verdict === 'ok') {
    element.changes = order.filter((row, at) => stateAfter(row) !== stateAfter(order[at - 1]));
    [element.add = element.add, element.remove = noRow] = element.changes;
  }
  if (verdict !== 'violation') return undefined;
  for (const row of order) calls.delete(row);
  const stuck = sortByTime(Int32Array.from(calls), end)[0]!;
  if (element.adds.every((add) => invoke[add]! > end[stuck]!))
    return phantom(element.id, stuck, element.add);
  const absence = invoke[element.lastSeen]! > end[stuck]! ? 'stale' : 'lost';
  const anomaly = writes.includes(stuck) ? 'duplicated' : seen.has(stuck) ? 'resurrected' : absence;
  const evidence = ({ operation }: Wording): string =>
    `no order of its adds and removals explains ${operation(stuck)}`;
  return violation(anomaly, element.id, [...rows], evidence);
}

function checkElement(columns: Columns, element: Element): ElementViolation | undefined {
  const { invoke, end } = columns;
  const { id, add, remove, adds, removals, firstSeen, lastSeen, misses } = element;
  if (firstSeen !== noRow && (add === noRow || end[firstSeen]! < invoke[add]!))
    return phantom(id, firstSeen, add);
  if (add === noRow) return undefined;
  const changes = adds.length > 1 ? adds : removals;
  const [first, second] = changes.length > 1 ? changes.filter((r) => didChange(columns, r)) : [];
  if (second !== undefined) {
    const [fact, verb] = changes === adds ? ['never removed', 'added'] : ['added once', 'removed'];
    const evidence = ({ operation }: Wording): string =>
      `it was ${fact}, but ${operation(first!)} and ${operation(second)} both ${verb} it`;
    return violation('duplicated', id, [add, first!, second], evidence);
  }
  const witness = insertionWitness(columns, element);
  if (remove !== noRow && lastSeen !== noRow && invoke[lastSeen]! > end[remove]!) {
    const evidence = ({ operation }: Wording): string =>
      `${operation(lastSeen)} found it after ${operation(remove)} had completed`;
    return violation('resurrected', id, [add, witness, remove, lastSeen], evidence);
  }
  const until = memberUntil(columns, element);
  const miss = misses?.find((row) => invoke[row]! > end[witness]! && end[row]! < until);
  return miss === undefined ? undefined : missed(columns, element, miss);
}

/** `miss` did not find the element while it certainly was a member, and nor `others` more. */
function missed(columns: Columns, element: Element, miss: number, others = 0): ElementViolation {
  const { id, add, lastSeen } = element;
  const witness = insertionWitness(columns, element);
  const isSeenLater = lastSeen !== noRow && columns.invoke[lastSeen]! > columns.end[miss]!;
  const evidence = ({ operation }: Wording): string =>
    `${operation(miss)} did not find it, although ${operation(witness)} ` +
    (witness === add ? 'had completed' : 'had found it') +
    (isSeenLater ? `, and ${operation(lastSeen)} found it later` : '') +
    (others === 0 ? '' : `. That read also lacks ${others} more`);
  const rows = [add, witness, miss, isSeenLater ? lastSeen : noRow];
  return violation(isSeenLater ? 'stale' : 'lost', id, rows, evidence);
}

/** Finds a read that lists an element twice, or lacks one that was a member throughout the call. */
function* findIncompleteRead(
  columns: Columns,
  { elements, reads }: SetHistory,
): Coroutine<ElementViolation | undefined> {
  if (reads.length === 0) return undefined;
  const { invoke, end } = columns;
  const added = [...elements.values()].filter((each) => each.add !== noRow && !each.isAmbiguous);
  const addedBy = Float64Array.from(added, (each) => end[insertionWitness(columns, each)]!);
  const order = yield* sortedIndexes(addedBy);
  let certain: Element[] = [];
  let next = 0;
  for (const { row, members } of reads) {
    yield;
    const listed = new Set<Element>();
    const repeated = members.find((member) => !addIfNew(listed, member));
    if (repeated !== undefined) {
      const evidence = ({ operation }: Wording): string => `${operation(row)} lists it twice`;
      return violation('duplicated', repeated.id, [repeated.add, row], evidence);
    }
    for (; next < order.length && addedBy[order[next]!]! < invoke[row]!; next += 1)
      certain.push(added[order[next]!]!);
    certain = certain.filter((each) => memberUntil(columns, each) > invoke[row]!);
    const lacking = certain.filter(
      (each) => !listed.has(each) && memberUntil(columns, each) > end[row]!,
    );
    if (lacking[0] !== undefined) return missed(columns, lacking[0], row, lacking.length - 1);
  }
  return undefined;
}

/** Checks that the reads agree on one order of the elements that are never removed. */
function* findReordering(
  columns: Columns,
  { elements, reads }: SetHistory,
): Coroutine<ElementViolation | undefined> {
  const isKept = (each: Element): boolean =>
    each.add !== noRow && each.remove === noRow && !each.isAmbiguous;
  const chain = reads
    .map(({ row, members }) => ({ row, members: members.filter(isKept) }))
    .sort((a, b) => a.members.length - b.members.length);
  const seen = new Set<Element>();
  /** Of the elements in `seen`, the one that was certainly absent for longest. */
  let latest: { readonly element: Element; readonly witness: number } | undefined;
  let previous: Read | undefined;
  const findEarlier = (fresh: readonly Element[]): ElementViolation | undefined => {
    if (latest === undefined) return undefined;
    const time = columns.invoke[latest.witness]!;
    const earlier = fresh.find((each) => columns.end[insertionWitness(columns, each)]! < time);
    return earlier && overtaken(columns, earlier, latest.element, latest.witness, previous!.row);
  };
  for (const read of chain) {
    yield;
    const fresh = read.members.filter((member) => !seen.has(member));
    if (read.members.length - fresh.length < seen.size) return forked(previous!, read, fresh[0]!);
    const found = findEarlier(fresh);
    if (found !== undefined) return found;
    for (const element of fresh) {
      seen.add(element);
      for (const witness of [element.add, ...(element.misses ?? [])]) {
        if (latest === undefined || columns.invoke[witness]! > columns.invoke[latest.witness]!)
          latest = { element, witness };
      }
    }
    previous = read;
  }
  return findEarlier([...elements.values()].filter((each) => isKept(each) && !seen.has(each)));
}

/** `second` has `extra`, which `first` lacks, and yet lacks an element of `first`. */
function forked(first: Read, second: Read, extra: Element): ElementViolation {
  const listed = new Set(second.members);
  const lacking = first.members.find((member) => !listed.has(member))!;
  const evidence = ({ operation, element }: Wording): string =>
    `${operation(second.row)} has it without ${element(lacking.id)}, ` +
    `but ${operation(first.row)} has ${element(lacking.id)} without it`;
  return violation(
    'reordered',
    extra.id,
    [lacking.add, extra.add, first.row, second.row],
    evidence,
  );
}

/** `read` has `second` without `first`, which was inserted before `absence` was called. */
function overtaken(
  columns: Columns,
  first: Element,
  second: Element,
  absence: number,
  read: number,
): ElementViolation {
  const witness = insertionWitness(columns, first);
  const evidence = ({ operation, element }: Wording): string =>
    `${operation(read)} has it without ${element(first.id)}, ` +
    `but ${operation(witness)} completed before ${operation(absence)} was called`;
  const rows = [first.add, witness, second.add, absence, read];
  return violation('reordered', second.id, rows, evidence);
}
