/**
 * Evaluates a condition or filter against an item. In the expression tree, `op` is the kind of a
 * node and `of` holds its operands.
 *
 * Invariants: The result depends only on the item and the values. If an operand is missing or the
 * types differ, `<>` is true and every other comparison is false.
 */
import { compareValues, equalValues, isSet } from '../value.ts';
import type { Value } from '../value.ts';
import { valueAt } from './paths.ts';
import type { Comparator, Condition, Operand, ExpressionScope } from './tree.ts';

/** Implements the expression function `size`. */
function sizeOf(value: Value | undefined): Value | undefined {
  if (value === undefined) return undefined;
  if (value.type === 'N' || typeof value.value === 'boolean') return undefined;
  const size = value.type === 'M' ? value.value.size : value.value.length;
  return { type: 'N', value: String(size) };
}

export function evaluateOperand(operand: Operand, scope: ExpressionScope): Value | undefined {
  if (operand.op === 'path') return valueAt(scope.item, operand.path);
  if (operand.op === 'value') return scope.values.get(operand.name);
  return sizeOf(evaluateOperand(operand.of, scope));
}

function evaluateComparison(op: Comparator, a: Value | undefined, b: Value | undefined): boolean {
  if (a === undefined || b === undefined) return op === '<>';
  if (op === '=') return equalValues(a, b);
  if (op === '<>') return !equalValues(a, b);
  const order = compareValues(a, b);
  if (order === undefined) return false;
  if (op === '<') return order < 0;
  if (op === '<=') return order <= 0;
  return op === '>' ? order > 0 : order >= 0;
}

function contains(container: Value, part: Value): boolean {
  if (container.type === 'L') return container.value.some((each) => equalValues(each, part));
  if (isSet(container)) {
    const isElement = container.type === `${part.type}S`;
    return isElement && container.value.includes(part.value as string);
  }
  if (container.type !== 'S' && container.type !== 'B') return false;
  return container.type === part.type && container.value.includes(part.value);
}

function beginsWith(value: Value, prefix: Value): boolean {
  if (value.type !== 'S' && value.type !== 'B') return false;
  return value.type === prefix.type && value.value.startsWith(prefix.value);
}

/** The parser limits nesting, which bounds this recursion: see syntax.ts. */
export function evaluateCondition(condition: Condition, scope: ExpressionScope): boolean {
  switch (condition.op) {
    case 'and':
      return condition.of.every((each) => evaluateCondition(each, scope));
    case 'or':
      return condition.of.some((each) => evaluateCondition(each, scope));
    case 'not':
      return !evaluateCondition(condition.of, scope);
    case 'exists':
      return (valueAt(scope.item, condition.path) !== undefined) === condition.is;
    case 'between': {
      const value = evaluateOperand(condition.operand, scope);
      const isAtLeastLow = evaluateComparison('>=', value, evaluateOperand(condition.low, scope));
      return (
        isAtLeastLow && evaluateComparison('<=', value, evaluateOperand(condition.high, scope))
      );
    }
    case 'in': {
      const value = evaluateOperand(condition.operand, scope);
      return condition.among.some((each) =>
        evaluateComparison('=', value, evaluateOperand(each, scope)),
      );
    }
    case 'type':
    case 'beginsWith':
    case 'contains': {
      const [left, right] = [condition.left, condition.right].map((each) =>
        evaluateOperand(each, scope),
      );
      if (left === undefined || right === undefined) return false;
      if (condition.op === 'type') return left.type === right.value;
      return condition.op === 'contains' ? contains(left, right) : beginsWith(left, right);
    }
    default:
      return evaluateComparison(
        condition.op,
        evaluateOperand(condition.left, scope),
        evaluateOperand(condition.right, scope),
      );
  }
}
