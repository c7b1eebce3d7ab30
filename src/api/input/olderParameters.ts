/**
 * Parses the legacy parameters that preceded expressions, such as Expected and AttributeUpdates.
 *
 * Invariants:
 * - They are parsed into the same representation as expressions.
 * - A request may not mix them with expressions.
 */
import { updateOf } from '../../item/older/attributeChange.ts';
import { checkComparison, conditionOf } from '../../item/older/comparison.ts';
import type { Comparison, Keep } from '../../item/older/comparison.ts';
import type { Condition, Path, Update } from '../../item/expressions/tree.ts';
import { valueOf } from '../../item/json.ts';
import type { Value } from '../../item/value.ts';
import { invalidValues, validation } from '../errors.ts';
import type { Parameters } from './parameters.ts';

/**
 * Maps each expression parameter to the legacy parameters that it replaced, in the order in which
 * AWS lists them.
 */
const olderOf = new Map([
  ['UpdateExpression', ['AttributeUpdates']],
  ['ProjectionExpression', ['AttributesToGet']],
  ['FilterExpression', ['QueryFilter', 'ScanFilter', 'ConditionalOperator']],
  ['ConditionExpression', ['Expected', 'ConditionalOperator']],
  ['KeyConditionExpression', ['KeyConditions']],
]);
const allOlder = [...new Set([...olderOf.values()].flat())];

/**
 * Rejects a request that mixes both kinds. `names` are the parameters that may hold an expression.
 */
export function refuseBoth(all: readonly Parameters[], names: readonly string[]): void {
  const isGiven = (name: string): boolean => all.some((given) => given.has(name));
  const expressions = names.filter(isGiven);
  if (expressions.length === 0 || !allOlder.some(isGiven)) return;
  const older = [...olderOf]
    .filter(([name]) => names.includes(name))
    .flatMap(([, each]) => each)
    .filter(isGiven)
    // KeyConditions conflicts only with KeyConditionExpression, and may be combined with a filter
    // expression.
    .filter((name) => name !== 'KeyConditions' || isGiven('KeyConditionExpression'));
  if (older.length === 0) return;
  throw validation(
    'Can not use both expression and non-expression parameters in the same request: ' +
      `Non-expression parameters: {${older.join(', ')}} Expression parameters: {${expressions.join(', ')}}`,
  );
}

/**
 * Parses one entry of `Expected`, which allows Value and Exists in addition to the fields of other
 * conditions.
 */
function expectedOf(
  name: string,
  given: Parameters,
  list: readonly Value[] | undefined,
): Comparison {
  const operator = given.text('ComparisonOperator');
  const exists = given.flag('Exists');
  const value = given.has('Value') ? valueOf(given.object('Value')) : undefined;
  const refused = (why: string): Error => invalidValues(`${why} for Attribute: ${name}`);
  if (operator !== undefined) {
    if (exists !== undefined)
      throw refused('Exists and ComparisonOperator cannot be used together');
    if (value !== undefined && list !== undefined)
      throw refused('Value and AttributeValueList cannot be used together');
    const values = value === undefined ? list : [value];
    if (values === undefined && !operator.endsWith('NULL'))
      throw refused(
        `Value or AttributeValueList must be used with ComparisonOperator: ${operator}`,
      );
    return { name, operator, values: values ?? [] };
  }
  if (list !== undefined)
    throw refused('AttributeValueList can only be used with a ComparisonOperator');
  if (exists === false) {
    if (value !== undefined) throw refused('Value cannot be used when Exists is false');
    return { name, operator: 'NULL', values: [] };
  }
  if (value === undefined)
    throw refused(
      `Value must be provided when Exists is ${exists === undefined ? 'null' : 'true'}`,
    );
  return { name, operator: 'EQ', values: [value] };
}

export class OlderParameters {
  readonly #given: Parameters;
  readonly #keep: Keep;

  /** `keep` registers a value, and returns the name by which conditions and updates refer to it. */
  constructor(given: Parameters, keep: Keep) {
    this.#given = given;
    this.#keep = keep;
  }

  comparisons(parameter: string): readonly Comparison[] | undefined {
    const members = this.#given.members(parameter);
    if (members === undefined) return undefined;
    const comparisons = [...members].map(([name, given]): Comparison => {
      const values = given.list('AttributeValueList')?.map((each) => valueOf(each));
      if (parameter === 'Expected') return expectedOf(name, given, values);
      return { name, operator: given.text('ComparisonOperator')!, values: values ?? [] };
    });
    for (const comparison of comparisons) checkComparison(comparison);
    return comparisons;
  }

  /** Parses `Expected` or a filter. */
  condition(parameter: string): Condition | undefined {
    const operator = this.#given.text('ConditionalOperator');
    const count = this.#given.members(parameter)?.size;
    if (operator !== undefined && count === undefined)
      throw validation('ConditionalOperator cannot be used without Filter or Expected');
    if (operator !== undefined && count! < 2)
      throw validation(
        'ConditionalOperator can only be used when Filter or Expected has two or more elements',
      );
    const of = this.comparisons(parameter)?.map((each) => conditionOf(each, this.#keep)) ?? [];
    if (of.length < 2) return of[0];
    return { op: operator === 'OR' ? 'or' : 'and', of };
  }

  keyCondition(): Condition | undefined {
    const comparisons = this.comparisons('KeyConditions');
    if (comparisons === undefined) return undefined;
    if (comparisons.length === 0) throw validation('Conditions can be of length 1 or 2 only');
    const isOfKeys = ({ operator }: Comparison): boolean =>
      /^(EQ|L[ET]|G[ET]|BEGINS_WITH|BETWEEN)$/.test(operator);
    if (!comparisons.every(isOfKeys))
      throw validation('Attempted conditional constraint is not an indexable operation');
    return { op: 'and', of: comparisons.map((each) => conditionOf(each, this.#keep)) };
  }

  update(): Update | undefined {
    const members = this.#given.members('AttributeUpdates');
    if (members === undefined) return undefined;
    const changes = [...members].map(([name, given]) => ({
      name,
      action: given.text('Action') ?? 'PUT',
      value: given.has('Value') ? valueOf(given.object('Value')) : undefined,
    }));
    return updateOf(changes, this.#keep);
  }

  paths(): readonly Path[] | undefined {
    const names = this.#given.texts('AttributesToGet');
    const again = names?.find((name, i) => names.indexOf(name) < i);
    if (again !== undefined) throw invalidValues(`Duplicate value in attribute name: ${again}`);
    return names?.map((name) => [name]);
  }
}
