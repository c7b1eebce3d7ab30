/**
 * Converts a legacy condition (an attribute, a `ComparisonOperator` and a list of values) into the
 * same tree as a condition expression.
 *
 * Invariant: Every operator has the right number of values, of types that it accepts.
 */
import type { Comparator, Condition, Operand } from '../expressions/tree.ts';
import { invalidValues } from '../validationError.ts';
import { compareValues } from '../value.ts';
import type { Value } from '../value.ts';

export interface Comparison {
  readonly name: string;
  /** AWS's name of the operator, such as EQ or BEGINS_WITH. */
  readonly operator: string;
  readonly values: readonly Value[];
}

/** Stores a value for the expression to refer to, and returns its placeholder. */
export type AddValue = (value: Value) => string;

const comparators = new Map<string, Comparator>([
  ['EQ', '='],
  ['NE', '<>'],
  ['LT', '<'],
  ['LE', '<='],
  ['GT', '>'],
  ['GE', '>='],
]);

function acceptsValueCount(operator: string, count: number): boolean {
  if (operator === 'NULL' || operator === 'NOT_NULL') return count === 0;
  if (operator === 'IN') return count > 0;
  return count === (operator === 'BETWEEN' ? 2 : 1);
}

function acceptsType(operator: string, type: string): boolean {
  if (operator === 'EQ' || operator === 'NE') return true;
  return type === 'S' || type === 'B' || (type === 'N' && operator !== 'BEGINS_WITH');
}

/** Throws a validation error if the comparison is invalid. */
export function checkComparison({ operator, values }: Comparison): void {
  if (!acceptsValueCount(operator, values.length))
    throw invalidValues(`Invalid number of argument(s) for the ${operator} ComparisonOperator`);
  const [first, second] = values;
  for (const { type } of values) {
    if (type !== first!.type)
      throw invalidValues('AttributeValues inside AttributeValueList must all be of the same type');
    if (!acceptsType(operator, type))
      throw invalidValues(
        `ComparisonOperator ${operator} is not valid for ${type} AttributeValue type`,
      );
  }
  if (operator === 'BETWEEN' && compareValues(first!, second!)! > 0)
    throw invalidValues(
      'The BETWEEN condition was provided a range where the lower bound is greater than the upper bound',
    );
}

export function comparisonToCondition(
  { name, operator, values }: Comparison,
  addValue: AddValue,
): Condition {
  const path = [name];
  const operand: Operand = { op: 'path', path };
  const operands = values.map((value): Operand => ({ op: 'value', name: addValue(value) }));
  const [first, second] = operands;
  const comparator = comparators.get(operator);
  if (comparator !== undefined) return { op: comparator, left: operand, right: first! };
  switch (operator) {
    case 'NULL':
    case 'NOT_NULL':
      return { op: 'exists', path, is: operator === 'NOT_NULL' };
    case 'BETWEEN':
      return { op: 'between', operand, low: first!, high: second! };
    case 'BEGINS_WITH':
      return { op: 'beginsWith', left: operand, right: first! };
    case 'CONTAINS':
      return { op: 'contains', left: operand, right: first! };
    case 'NOT_CONTAINS': {
      const contains: Condition = { op: 'contains', left: operand, right: first! };
      // For a missing attribute, both CONTAINS and NOT_CONTAINS are false.
      const exists: Condition = { op: 'exists', path, is: true };
      return { op: 'and', of: [exists, { op: 'not', of: contains }] };
    }
    default:
      return { op: 'in', operand, among: operands };
  }
}
