/**
 * Evaluates a condition or filter against an item.
 *
 * Invariants: The result depends only on the item and the values. If an operand is missing or the
 * types differ, `<>` is true and every other comparison is false.
 */
import { compareValues, equalValues, isSet } from '../value.ts';
import type { Value } from '../value.ts';
import { valueAt } from './paths.ts';
import type { Comparator, Condition, Operand, Scope } from './tree.ts';

/** Implements the expression function `size`. */
function sizeOf(value: Value | undefined): Value | undefined {
  if (value === undefined) return undefined;
  if (value.type === 'N' || typeof value.value === 'boolean') return undefined;
  const size = value.type === 'M' ? value.value.size : value.value.length;
  return { type: 'N', value: String(size) };
}

export function operandOf(operand: Operand, scope: Scope): Value | undefined {
  if (operand.op === 'path') return valueAt(scope.item, operand.path);
  if (operand.op === 'value') return scope.values.get(operand.name);
  return sizeOf(operandOf(operand.of, scope));
}

function compares(op: Comparator, a: Value | undefined, b: Value | undefined): boolean {
  if (a === undefined || b === undefined) return op === '<>';
  if (op === '=') return equalValues(a, b);
  if (op === '<>') return !equalValues(a, b);
  const order = compareValues(a, b);
  if (order === undefined) return false;
  if (op === '<') return order < 0;
  if (op === '<=') return order <= 0;
  return op === '>' ? order > 0 : order >= 0;
}

function contains(whole: Value, part: Value): boolean {
  if (whole.type === 'L') return whole.value.some((each) => equalValues(each, part));
  if (isSet(whole)) {
    const isElement = whole.type === `${part.type}S`;
    return isElement && whole.value.includes(part.value as string);
  }
  if (whole.type !== 'S' && whole.type !== 'B') return false;
  return whole.type === part.type && whole.value.includes(part.value);
}

function beginsWith(whole: Value, part: Value): boolean {
  if (whole.type !== 'S' && whole.type !== 'B') return false;
  return whole.type === part.type && whole.value.startsWith(part.value);
}

/** The parser limits nesting, which bounds this recursion: see syntax.ts. */
export function holds(condition: Condition, scope: Scope): boolean {
  switch (condition.op) {
    case 'and':
      return condition.of.every((each) => holds(each, scope));
    case 'or':
      return condition.of.some((each) => holds(each, scope));
    case 'not':
      return !holds(condition.of, scope);
    case 'exists':
      return (valueAt(scope.item, condition.path) !== undefined) === condition.is;
    case 'between': {
      const value = operandOf(condition.operand, scope);
      const isAbove = compares('>=', value, operandOf(condition.low, scope));
      return isAbove && compares('<=', value, operandOf(condition.high, scope));
    }
    case 'in': {
      const value = operandOf(condition.operand, scope);
      return condition.among.some((each) => compares('=', value, operandOf(each, scope)));
    }
    case 'type':
    case 'beginsWith':
    case 'contains': {
      const [left, right] = [condition.left, condition.right].map((each) => operandOf(each, scope));
      if (left === undefined || right === undefined) return false;
      if (condition.op === 'type') return left.type === right.value;
      return condition.op === 'contains' ? contains(left, right) : beginsWith(left, right);
    }
    default:
      return compares(
        condition.op,
        operandOf(condition.left, scope),
        operandOf(condition.right, scope),
      );
  }
}
