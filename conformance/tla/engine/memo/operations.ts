// The operations from which the memo builds projections. Compiled code refers to them by index.
// Each is a function of the runtime library, and may have a shortcut that works on ids.
//
// Invariant: a shortcut returns the id of the function's result, or `noId` to leave a case to the
// function. It leaves it every case in which the function fails.

import { minus, plus } from '../value/arithmetic.ts';
import { bagSum } from '../value/bags.ts';
import * as functions from '../value/functions.ts';
import { checkComparable } from '../value/kinds.ts';
import { cardinality, intersectOrSubtract, isIn, union } from '../value/sets.ts';
import { compareByHash, equal, equalScanMax, isModel, type Value } from '../value/value.ts';
import { noId } from './trie.ts';
import {
  falseId,
  integerId,
  scalarHeader,
  sequenceHeader,
  setHeader,
  trueId,
  type ValueNumbering,
} from './valueNumbering.ts';

type Shortcut = (ids: ValueNumbering, id: number, operand: number) => number;

export interface Operation {
  readonly onValues: (value: Value, operand: Value) => Value;
  readonly onIds: Shortcut;
}

const operation = (onValues: Operation['onValues'], onIds: Shortcut = () => noId): Operation => ({
  onValues,
  onIds,
});

/** Returns the index of a key among a function's parts, or -1 if there is no such key or function. */
function indexOfKey(ids: ValueNumbering, fn: number, key: number): number {
  const header = ids.headerOf(fn);
  if (header > 0) return ids.indexOfPart(header, key);
  const isIndex = header === sequenceHeader && (key & 1) === 1 && key >> 1 <= ids.lengthOf(fn);
  return isIndex ? Math.max(-1, (key >> 1) - 1) : -1;
}

export const applyToId: Shortcut = (ids, fn, key) => {
  const index = indexOfKey(ids, fn, key);
  return index < 0 ? noId : ids.partOf(fn, index);
};

/** Like `equal`, this fails if the first parts that differ have incomparable types. */
export function areEqualIds(ids: ValueNumbering, a: number, b: number): boolean {
  if (a === b) return true;
  const header = ids.headerOf(a);
  if (header === scalarHeader || header !== ids.headerOf(b))
    return equal(ids.valueOf(a), ids.valueOf(b));
  if (ids.lengthOf(a) !== ids.lengthOf(b)) return false;
  let i = 0;
  while (ids.partOf(a, i) === ids.partOf(b, i)) i++;
  return areEqualIds(ids, ids.partOf(a, i), ids.partOf(b, i));
}

const isSet = (ids: ValueNumbering, id: number): boolean => ids.headerOf(id) === setHeader;
const isSequence = (ids: ValueNumbering, id: number): boolean =>
  ids.headerOf(id) === sequenceHeader;

/** Throws unless the value can be compared with the elements of the set. */
function checkElementType(ids: ValueNumbering, set: number, element: number): void {
  const value = ids.valueOf(element);
  if (isModel(value)) return;
  for (let i = 0; i < ids.lengthOf(set); i++) {
    const other = ids.valueOf(ids.partOf(set, i));
    if (!isModel(other)) return checkComparable(other, value);
  }
}

/** Like the scan of a small set in `SetValue.has`, this also fails on nested parts. */
function compareWithElements(ids: ValueNumbering, set: number, element: number): void {
  for (let i = 0; i < ids.lengthOf(set); i++) areEqualIds(ids, ids.partOf(set, i), element);
}

const containsId: Shortcut = (ids, set, element) => {
  if (!isSet(ids, set)) return noId;
  if (ids.indexOfPart(set, element) >= 0) return trueId;
  if (ids.lengthOf(set) <= equalScanMax) compareWithElements(ids, set, element);
  else checkElementType(ids, set, element);
  return falseId;
};

/** Inserts an element into the sorted elements on the stack from `start`. */
function insertSorted(ids: ValueNumbering, start: number, element: number): void {
  const { stack } = ids;
  const value = ids.valueOf(element);
  let low = start;
  for (let high = stack.length; low < high;) {
    const middle = (low + high) >> 1;
    if (compareByHash(ids.valueOf(stack.items[middle]!), value) < 0) low = middle + 1;
    else high = middle;
  }
  stack.push(element);
  const { items } = stack;
  for (let i = stack.length - 1; i > low; i--) items[i] = items[i - 1]!;
  items[low] = element;
}

const unionOfIds: Shortcut = (ids, set, added) => {
  if (!isSet(ids, set) || !isSet(ids, added)) return noId;
  let start = -1;
  for (let i = 0; i < ids.lengthOf(added); i++) {
    const element = ids.partOf(added, i);
    if (ids.indexOfPart(set, element) >= 0) continue;
    checkElementType(ids, set, element);
    if (start < 0) start = ids.pushParts(set);
    insertSorted(ids, start, element);
  }
  return start < 0 ? set : ids.addRecord(setHeader, start);
};

const differenceOfIds: Shortcut = (ids, set, removed) => {
  if (!isSet(ids, set) || !isSet(ids, removed)) return noId;
  for (let i = 0; i < ids.lengthOf(removed); i++) {
    const element = ids.partOf(removed, i);
    if (ids.lengthOf(removed) <= equalScanMax && ids.indexOfPart(set, element) < 0)
      compareWithElements(ids, set, element);
    else checkElementType(ids, set, element);
  }
  const start = ids.stack.length;
  for (let i = 0; i < ids.lengthOf(set); i++)
    if (ids.indexOfPart(removed, ids.partOf(set, i)) < 0) ids.stack.push(ids.partOf(set, i));
  return ids.addRecord(setHeader, start);
};

/** Operations that read a part of a value. They are named as in the runtime library. */
const selections = {
  apply: operation(functions.apply, applyToId),
  cardinality: operation(cardinality, (ids, set) =>
    isSet(ids, set) ? integerId(ids.lengthOf(set)) : noId,
  ),
  domainSet: operation(functions.domainSet, (ids, fn) => Math.max(noId, ids.headerOf(fn))),
  head: operation(functions.head, (ids, id) =>
    isSequence(ids, id) && ids.lengthOf(id) > 0 ? ids.partOf(id, 0) : noId,
  ),
  length: operation(functions.length, (ids, id) =>
    isSequence(ids, id) ? integerId(ids.lengthOf(id)) : noId,
  ),
  contains: operation((set, element) => isIn(element, set), containsId),
  /** Reveals nothing about the value, except that evaluating it has succeeded. */
  isDefined: operation(
    () => true,
    () => trueId,
  ),
};

/** Operations that compute the next value of a variable, or of a part of it. */
const updates = {
  append: operation(functions.append, (ids, id, last) => {
    if (!isSequence(ids, id)) return noId;
    const start = ids.pushParts(id);
    ids.stack.push(last);
    return ids.addRecord(sequenceHeader, start);
  }),
  bagSum: operation(bagSum),
  concat: operation(functions.concat),
  mergeFunctions: operation(functions.mergeFunctions),
  minus: operation(minus),
  plus: operation(plus),
  tail: operation(functions.tail, (ids, id) =>
    isSequence(ids, id) && ids.lengthOf(id) > 0
      ? ids.addRecord(sequenceHeader, ids.pushParts(id, 1))
      : noId,
  ),
  union: operation(union, unionOfIds),
  replace: operation(
    (_old, value) => value,
    (_ids, _old, value) => value,
  ),
  subtract: operation((set, removed) => intersectOrSubtract(set, removed, false), differenceOfIds),
};

export type Selection = keyof typeof selections;
export type Update = keyof typeof updates;

export const isSelection = (name: string): name is Selection => name in selections;
export const isUpdate = (name: string): name is Update => name in updates;

export const operations: readonly Operation[] = Object.values({ ...selections, ...updates });
const names = Object.keys({ ...selections, ...updates });
export const operationIndex = (name: Selection | Update): number => names.indexOf(name);

export const operateOnIds = (
  ids: ValueNumbering,
  { onIds, onValues }: Operation,
  id: number,
  operand: number,
): number => onIds(ids, id, operand) || ids.idOf(onValues(ids.valueOf(id), ids.valueOf(operand)));

/** Applies an operation at a path into nested functions, as EXCEPT does. */
export function updateValue(
  value: Value,
  path: readonly Value[],
  update: Operation,
  operand: Value,
  depth = 0,
): Value {
  if (depth === path.length) return update.onValues(value, operand);
  const fn = functions.asFunction(value);
  const at = functions.keyIndex(fn, path[depth]!);
  if (at >= 0)
    return functions.withValueAt(
      fn,
      at,
      updateValue(fn.values[at]!, path, update, operand, depth + 1),
    );
  functions.checkExceptKey(fn, path[depth]!);
  return fn;
}

/** Like `updateValue`, on ids. */
export function updateId(
  ids: ValueNumbering,
  id: number,
  path: readonly number[],
  update: Operation,
  operand: number,
  depth = 0,
): number {
  if (depth === path.length) return operateOnIds(ids, update, id, operand);
  const index = indexOfKey(ids, id, path[depth]!);
  if (index < 0) return updateOutsideDomain(ids, id, path[depth]!);
  const old = ids.partOf(id, index);
  const part = updateId(ids, old, path, update, operand, depth + 1);
  if (part === old) return id;
  if (part === noId) return noId;
  const start = ids.pushParts(id);
  ids.stack.items[start + index] = part;
  return ids.addRecord(ids.headerOf(id), start);
}

/** This changes nothing, but it may fail. */
function updateOutsideDomain(ids: ValueNumbering, id: number, key: number): number {
  updateValue(ids.valueOf(id), [ids.valueOf(key)], updates.replace, false);
  return id;
}
