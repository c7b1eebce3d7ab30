/**
 * PartiQL can compare the result of a Boolean function, as in `attribute_exists(a) = true`. Condition
 * expressions cannot, so such comparisons are rewritten with AND, OR and NOT, which storage nodes of
 * every version evaluate.
 */
import { operandTypeError } from '../expressions/condition.ts';
import type { RawCondition, RawOperand } from '../expressions/grammar.ts';
import type { Value } from '../value.ts';

export const predicates: readonly string[] = [
  'attribute_exists',
  'attribute_not_exists',
  'attribute_type',
  'begins_with',
  'contains',
];

const isPredicate = (operand: RawOperand): boolean =>
  operand.is === 'call' && predicates.includes(operand.name);

const compare = (first: RawOperand, second: RawOperand): RawCondition => ({
  is: 'test',
  first,
  compared: { operator: '=', operands: [second] },
});

function hasTruthValue(
  operand: RawOperand,
  value: boolean,
  values: Map<string, Value>,
): RawCondition {
  if (isPredicate(operand)) {
    const test: RawCondition = { is: 'test', first: operand };
    return value ? test : { is: 'not', of: test };
  }
  const name = `:${value}`;
  values.set(name, { type: 'BOOL', value });
  return compare(operand, { is: 'value', name });
}

function equality(a: RawOperand, b: RawOperand, values: Map<string, Value>): RawCondition {
  if (!isPredicate(a) && !isPredicate(b)) return compare(a, b);
  const bothAre = (value: boolean): RawCondition => ({
    is: 'and',
    of: [a, b].map((operand) => hasTruthValue(operand, value, values)),
  });
  return { is: 'or', of: [bothAre(true), bothAre(false)] };
}

/** Adds the constants that the result needs to `values`. */
export function rewritePredicates(
  condition: RawCondition,
  values: Map<string, Value>,
): RawCondition {
  const rewrite = (each: RawCondition): RawCondition => rewritePredicates(each, values);
  if (condition.is === 'not') return { is: 'not', of: rewrite(condition.of) };
  if (condition.is !== 'test') return { is: condition.is, of: condition.of.map(rewrite) };
  const { first, compared } = condition;
  if (compared === undefined || ![first, ...compared.operands].some(isPredicate)) return condition;
  const { operator, operands } = compared;
  if (!['=', '<>', 'IN'].includes(operator)) throw operandTypeError(operator, 'BOOL');
  const equal: RawCondition = {
    is: 'or',
    of: operands.map((each) => equality(first, each, values)),
  };
  // Equality is returned as NOT NOT, which the key planner ignores and leaves to the filter. Given
  // the bare OR, the planner would derive overlapping key ranges from it and reject the statement.
  const unequal: RawCondition = { is: 'not', of: equal };
  return operator === '<>' ? unequal : { is: 'not', of: unequal };
}
