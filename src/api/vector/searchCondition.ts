/**
 * Validates a SearchConditionExpression, which restricts a vector search to some entries of the
 * index.
 *
 * Invariants: The expression compares each attribute of the search schema at most once. Only
 * numeric filters allow range comparisons. If the schema has a `HASH` attribute, the expression
 * must include it.
 */
import type { Condition, Operand } from '../../item/expressions/tree.ts';
import { isKeyValue } from '../../item/keyText.ts';
import type { KeyValue } from '../../item/keyText.ts';
import type { Attributes, Value } from '../../item/value.ts';
import { invalidValues, validation } from '../errors.ts';
import type { ApiError } from '../errors.ts';
import { checkKeyValue } from '../table/itemKeys.ts';
import type { VectorIndex } from '../table/table.ts';

const invalidComparator = 'Invalid comparator used in SearchConditionExpression';
const invalid = (reason: string): ApiError =>
  validation(`Invalid SearchConditionExpression: ${reason}`);

/** A comparison of one attribute with values from the request. */
export interface SearchTest {
  readonly name: string;
  readonly isEquality: boolean;
  readonly values: readonly Value[];
}

/** Returns the operands of a comparison, reordered so that the attribute comes first. */
function operandsOf(condition: Condition): readonly Operand[] {
  switch (condition.op) {
    case '=':
    case '<':
    case '<=':
    case '>':
    case '>=': {
      const { left, right } = condition;
      return left.op === 'value' ? [right, left] : [left, right];
    }
    case 'between':
      return [condition.operand, condition.low, condition.high];
    case '<>':
    case 'in':
      throw invalid(invalidComparator);
    default:
      throw invalid('Invalid operator used in SearchConditionExpression');
  }
}

function collectTests(condition: Condition, values: Attributes): readonly SearchTest[] {
  if (condition.op === 'and') return condition.of.flatMap((each) => collectTests(each, values));
  const [attribute, ...operands] = operandsOf(condition);
  if (attribute?.op !== 'path' || !operands.every((each) => each.op === 'value'))
    throw invalid('Each condition must compare one attribute with one value');
  if (attribute.path.length > 1) throw invalid('Only top-level attributes can be referenced');
  const operandValues = operands.map(({ name }) => values.get(name)!);
  return [
    { name: String(attribute.path[0]), isEquality: condition.op === '=', values: operandValues },
  ];
}

export function parseSearchTests(
  condition: Condition | undefined,
  values: Attributes,
): readonly SearchTest[] {
  const tests = condition === undefined ? [] : collectTests(condition, values);
  if (new Set(tests.map(({ name }) => name)).size < tests.length)
    throw invalid('Only one condition per attribute is allowed');
  return tests;
}

/**
 * Checks the tests against the search schema, and returns the value of its `HASH` attribute, if
 * any.
 */
export function resolveSearchHash(
  { vector }: VectorIndex,
  tests: readonly SearchTest[],
): KeyValue | undefined {
  const hash = vector.schema.find(({ isHash }) => isHash);
  if (hash !== undefined && tests.length === 0)
    throw validation('SearchConditionExpression must be provided when SearchSchema has a HASH key');
  for (const { name, isEquality, values } of tests) {
    const element = vector.schema.find((each) => each.name === name);
    if (element === undefined)
      throw validation(
        `SearchConditionExpression must not contain any attributes that are not in SearchSchema. Invalid attribute: ${name}`,
      );
    if (!isEquality && element.isHash) throw invalid(invalidComparator);
    if (!isEquality && element.type !== 'N')
      throw invalid(
        `${invalidComparator}. An INLINE_FILTER allows this operator only on Number (N) attributes: ${name}`,
      );
    if (values.some(({ type }) => type !== element.type))
      throw invalidValues('Condition parameter type does not match schema type');
  }
  if (hash === undefined) return undefined;
  const value = tests.find(({ name }) => name === hash.name)?.values[0];
  if (value === undefined || !isKeyValue(value))
    throw validation(`SearchConditionExpression missed the HASH key of SearchSchema: ${hash.name}`);
  checkKeyValue(hash, value, false);
  return value;
}
