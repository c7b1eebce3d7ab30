/**
 * Applies an update expression to an item.
 *
 * Invariants: Every operand is read from the item as it was before the update. If any clause fails,
 * the whole update is rejected.
 */
import { subtractNumbers, addNumbers } from '../number.ts';
import { ValidationError } from '../validationError.ts';
import { itemBytesMax, valueBytes } from '../size.ts';
import { isSet, nestingDepthOf, nestingMax, nestingTooDeepMessage } from '../value.ts';
import type { Attributes, Value } from '../value.ts';
import { Draft, invalidPathMessage } from './draft.ts';
import { valueAt } from './paths.ts';
import type { ExpressionScope, SetOperand, Update } from './tree.ts';

export class OperandTypeError extends ValidationError {
  constructor() {
    super('An operand in the update expression has an incorrect data type');
  }
}

export const updateTooLargeMessage = 'Item size to update has exceeded the maximum allowed size';
const missingAttributeMessage =
  'The provided expression refers to an attribute that does not exist in the item';

function evaluateSetOperand(operand: SetOperand, scope: ExpressionScope): Value {
  switch (operand.op) {
    case 'value':
      return scope.values.get(operand.name)!;
    case 'path': {
      const value = valueAt(scope.item, operand.path);
      if (value === undefined) throw new ValidationError(missingAttributeMessage);
      return value;
    }
    case 'ifNotExists':
      return valueAt(scope.item, operand.path) ?? evaluateSetOperand(operand.other, scope);
    case 'listAppend': {
      const [left, right] = [
        evaluateSetOperand(operand.left, scope),
        evaluateSetOperand(operand.right, scope),
      ];
      if (left.type !== 'L' || right.type !== 'L') throw new OperandTypeError();
      return { type: 'L', value: [...left.value, ...right.value] };
    }
    default: {
      const [left, right] = [
        evaluateSetOperand(operand.left, scope),
        evaluateSetOperand(operand.right, scope),
      ];
      if (left.type !== 'N' || right.type !== 'N') throw new OperandTypeError();
      const operation = operand.op === '+' ? addNumbers : subtractNumbers;
      return { type: 'N', value: operation(left.value, right.value) };
    }
  }
}

function applyAdd(before: Value | undefined, operand: Value): Value {
  if (before === undefined) return operand;
  if (before.type === 'N' && operand.type === 'N')
    return { type: 'N', value: addNumbers(before.value, operand.value) };
  if (!isSet(before) || before.type !== operand.type) throw new OperandTypeError();
  return {
    type: before.type,
    value: [...new Set([...before.value, ...operand.value])],
  };
}

/** Applies a DELETE clause to a set. Returns undefined if the set becomes empty. */
function applyDelete(before: Value, elementsToDelete: Value): Value | undefined {
  if (!isSet(before) || before.type !== elementsToDelete.type) throw new OperandTypeError();
  const deleted = new Set(elementsToDelete.value);
  const remaining = before.value.filter((each) => !deleted.has(each));
  return remaining.length === 0 ? undefined : { type: before.type, value: remaining };
}

/**
 * The target of a REMOVE or DELETE need not exist, but the map or list that would contain it must.
 */
export function checkParentsExist({ remove, delete: deletions }: Update, item: Attributes): void {
  for (const path of [...remove, ...deletions.map((each) => each.path)]) {
    if (path.length === 1) continue;
    const parentType = typeof path.at(-1) === 'string' ? 'M' : 'L';
    if (valueAt(item, path.slice(0, -1))?.type !== parentType)
      throw new ValidationError(invalidPathMessage);
  }
}

/**
 * Rejects a SET that would nest the item too deeply. Without this check, many small updates could
 * nest an item without limit.
 */
export function checkNesting({ set }: Update, scope: ExpressionScope): void {
  for (const { path, to: assignedValue } of set)
    if (path.length - 1 + nestingDepthOf(evaluateSetOperand(assignedValue, scope)) > nestingMax)
      throw new ValidationError(nestingTooDeepMessage);
}

function operandBytes(operand: SetOperand, values: Attributes): number {
  if (operand.op === 'path') return 0;
  if (operand.op === 'value') return valueBytes(values.get(operand.name)!);
  if (operand.op === 'ifNotExists') return operandBytes(operand.other, values);
  return operandBytes(operand.left, values) + operandBytes(operand.right, values);
}

/**
 * Rejects an update whose SET values together exceed the item size limit. Every use of a value
 * counts, even if it would not be stored.
 */
export function checkOperandSize({ set }: Update, values: Attributes): void {
  let bytes = 0;
  for (const { to: assignedValue } of set) {
    bytes += operandBytes(assignedValue, values);
    if (bytes > itemBytesMax) throw new ValidationError(updateTooLargeMessage);
  }
}

export function applyUpdate(
  { set, remove, add, delete: deletions }: Update,
  scope: ExpressionScope,
): Attributes {
  const draft = new Draft(scope.item);
  for (const { path, to: assignedValue } of set)
    draft.set(path, evaluateSetOperand(assignedValue, scope));
  for (const { path, value } of add)
    draft.set(path, applyAdd(valueAt(scope.item, path), scope.values.get(value)!));
  for (const { path, value } of deletions) {
    const before = valueAt(scope.item, path);
    if (before === undefined) continue;
    const remaining = applyDelete(before, scope.values.get(value)!);
    if (remaining === undefined) draft.remove(path);
    else draft.set(path, remaining);
  }
  for (const path of remove) draft.remove(path);
  return draft.finish();
}
