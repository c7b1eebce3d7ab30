/**
 * Which entries of a vector index a search is among. What must hold: attributes of the search schema are
 * compared for equality alone, each once; the `HASH` is among them where there is one.
 */
import type { Condition } from '../../item/expressions/tree.ts';
import { isKeyValue } from '../../item/keyText.ts';
import type { KeyValue } from '../../item/keyText.ts';
import type { Attributes, Value } from '../../item/value.ts';
import { invalidValues, validation } from '../errors.ts';
import type { ApiError } from '../errors.ts';
import { checkKeyValue } from '../table/itemKeys.ts';
import type { VectorIndex } from '../table/table.ts';

const invalid = (why: string): ApiError => validation(`Invalid SearchConditionExpression: ${why}`);

const comparisons: readonly Condition['op'][] = ['<>', '<', '<=', '>', '>=', 'in', 'between'];

function equalitiesOf(condition: Condition, values: Attributes): (readonly [string, Value])[] {
  if (condition.op === 'and') return condition.of.flatMap((each) => equalitiesOf(each, values));
  if (condition.op !== '=') {
    const what = comparisons.includes(condition.op) ? 'comparator' : 'operator';
    throw invalid(`Invalid ${what} used in SearchConditionExpression`);
  }
  const { left, right } = condition;
  const [attribute, value] = left.op === 'value' ? [right, left] : [left, right];
  if (attribute.op !== 'path' || value.op !== 'value')
    throw invalid('Each condition must compare one attribute with one value');
  if (attribute.path.length > 1) throw invalid('Only top-level attributes can be referenced');
  return [[String(attribute.path[0]), values.get(value.name)!]];
}

/** The values that entries are to have, by the names of their attributes. */
export function soughtBy(condition: Condition | undefined, values: Attributes): Attributes {
  const equalities = condition === undefined ? [] : equalitiesOf(condition, values);
  const sought = new Map(equalities);
  if (sought.size < equalities.length) throw invalid('Only one condition per attribute is allowed');
  return sought;
}

/** Holds them to the search schema. Gives the value of its `HASH`; undefined: it has none. */
export function hashIn({ vector }: VectorIndex, sought: Attributes): KeyValue | undefined {
  const hash = vector.schema.find(({ isHash }) => isHash);
  if (hash !== undefined && sought.size === 0)
    throw validation('SearchConditionExpression must be provided when SearchSchema has a HASH key');
  for (const [name, { type }] of sought) {
    const element = vector.schema.find((each) => each.name === name);
    if (element === undefined)
      throw validation(
        `SearchConditionExpression must not contain any attributes that are not in SearchSchema. Invalid attribute: ${name}`,
      );
    if (element.type !== type)
      throw invalidValues('Condition parameter type does not match schema type');
  }
  if (hash === undefined) return undefined;
  const value = sought.get(hash.name);
  if (value === undefined || !isKeyValue(value))
    throw validation(`SearchConditionExpression missed the HASH key of SearchSchema: ${hash.name}`);
  checkKeyValue(hash, value, false);
  return value;
}
