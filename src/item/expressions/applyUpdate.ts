/**
 * Applies an update expression to an item.
 *
 * Invariants: Every operand is read from the item as it was before the update. If any clause fails,
 * the whole update is rejected.
 */
import { difference, sum } from '../number.ts';
import { Refused } from '../refused.ts';
import { itemBytesMax, valueBytes } from '../size.ts';
import { isSet, levelsOf, nestingMax, tooDeep } from '../value.ts';
import type { Attributes, Value } from '../value.ts';
import { Draft, invalidPath } from './draft.ts';
import { valueAt } from './paths.ts';
import type { Scope, SetOperand, Update } from './tree.ts';

export const wrongType = 'An operand in the update expression has an incorrect data type';
export const updateTooLarge = 'Item size to update has exceeded the maximum allowed size';
const notThere = 'The provided expression refers to an attribute that does not exist in the item';

function valueOf(operand: SetOperand, scope: Scope): Value {
  switch (operand.op) {
    case 'value':
      return scope.values.get(operand.name)!;
    case 'path': {
      const value = valueAt(scope.item, operand.path);
      if (value === undefined) throw new Refused(notThere);
      return value;
    }
    case 'ifNotExists':
      return valueAt(scope.item, operand.path) ?? valueOf(operand.other, scope);
    case 'listAppend': {
      const [left, right] = [valueOf(operand.left, scope), valueOf(operand.right, scope)];
      if (left.type !== 'L' || right.type !== 'L') throw new Refused(wrongType);
      return { type: 'L', value: [...left.value, ...right.value] };
    }
    default: {
      const [left, right] = [valueOf(operand.left, scope), valueOf(operand.right, scope)];
      if (left.type !== 'N' || right.type !== 'N') throw new Refused(wrongType);
      const count = operand.op === '+' ? sum : difference;
      return { type: 'N', value: count(left.value, right.value) };
    }
  }
}

function added(before: Value | undefined, value: Value): Value {
  if (before === undefined) return value;
  if (before.type === 'N' && value.type === 'N')
    return { type: 'N', value: sum(before.value, value.value) };
  if (!isSet(before) || before.type !== value.type) throw new Refused(wrongType);
  return {
    type: before.type,
    value: [...new Set([...before.value, ...value.value])],
  };
}

/** Applies a DELETE clause to a set. Returns undefined if the set becomes empty. */
function without(before: Value, value: Value): Value | undefined {
  if (!isSet(before) || before.type !== value.type) throw new Refused(wrongType);
  const gone = new Set(value.value);
  const left = before.value.filter((each) => !gone.has(each));
  return left.length === 0 ? undefined : { type: before.type, value: left };
}

/**
 * The target of a REMOVE or DELETE need not exist, but the map or list that would contain it must.
 */
export function checkHolders({ remove, delete: taken }: Update, item: Attributes): void {
  for (const path of [...remove, ...taken.map((each) => each.path)]) {
    if (path.length === 1) continue;
    const wanted = typeof path.at(-1) === 'string' ? 'M' : 'L';
    if (valueAt(item, path.slice(0, -1))?.type !== wanted) throw new Refused(invalidPath);
  }
}

/** Without this, many small updates could nest an item without limit. */
export function checkNesting({ set }: Update, scope: Scope): void {
  for (const { path, to } of set)
    if (path.length - 1 + levelsOf(valueOf(to, scope)) > nestingMax) throw new Refused(tooDeep);
}

function operandBytes(operand: SetOperand, values: Attributes): number {
  if (operand.op === 'path') return 0;
  if (operand.op === 'value') return valueBytes(values.get(operand.name)!);
  if (operand.op === 'ifNotExists') return operandBytes(operand.other, values);
  return operandBytes(operand.left, values) + operandBytes(operand.right, values);
}

/** Every use of a value counts towards the item size limit, even if it would not be stored. */
export function checkOperandSize({ set }: Update, values: Attributes): void {
  let bytes = 0;
  for (const { to } of set) {
    bytes += operandBytes(to, values);
    if (bytes > itemBytesMax) throw new Refused(updateTooLarge);
  }
}

export function updated({ set, remove, add, delete: taken }: Update, scope: Scope): Attributes {
  const draft = new Draft(scope.item);
  for (const { path, to } of set) draft.set(path, valueOf(to, scope));
  for (const { path, value } of add)
    draft.set(path, added(valueAt(scope.item, path), scope.values.get(value)!));
  for (const { path, value } of taken) {
    const before = valueAt(scope.item, path);
    if (before === undefined) continue;
    const left = without(before, scope.values.get(value)!);
    if (left === undefined) draft.remove(path);
    else draft.set(path, left);
  }
  for (const path of remove) draft.remove(path);
  return draft.done();
}
