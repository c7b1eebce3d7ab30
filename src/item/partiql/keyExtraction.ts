/** Extracts the conditions on a table's keys from a WHERE clause. */
import { parseKeyTests } from '../expressions/keyCondition.ts';
import type { KeyTest } from '../expressions/keyCondition.ts';
import type { Condition, Operand } from '../expressions/tree.ts';
import type { KeyValue } from '../keyText.ts';
import type { Attributes, Value } from '../value.ts';

const isAttribute = (operand: Operand, name: string | undefined): boolean =>
  operand.op === 'path' && operand.path.length === 1 && operand.path[0] === name;

const isValue = ({ op }: Operand): boolean => op === 'value';

/**
 * Whether the condition compares the attribute with constants in a way that a query can look up.
 */
function isRange(condition: Condition, name: string | undefined): boolean {
  switch (condition.op) {
    case '=':
    case '<':
    case '<=':
    case '>':
    case '>=': {
      const { left, right } = condition;
      return (
        (isAttribute(left, name) && isValue(right)) || (isAttribute(right, name) && isValue(left))
      );
    }
    case 'between':
      return (
        isAttribute(condition.operand, name) && isValue(condition.low) && isValue(condition.high)
      );
    case 'beginsWith':
      return isAttribute(condition.left, name) && isValue(condition.right);
    default:
      return false;
  }
}

/** Undefined unless the condition compares one of these attributes with values. */
export const toKeyTestOn = (
  condition: Condition,
  values: Attributes,
  names: readonly string[],
): KeyTest | undefined =>
  names.some((name) => isRange(condition, name)) ? parseKeyTests(condition, values)[0] : undefined;

export function expandInToOr(condition: Condition): Condition {
  if (condition.op !== 'in') return condition;
  const { operand: left, among } = condition;
  return { op: 'or', of: among.map((right) => ({ op: '=', left, right })) };
}

/** A superset of the values that the condition allows for an attribute. Undefined if it allows any. */
function candidateValues(
  original: Condition,
  values: Attributes,
  name: string,
): readonly KeyValue[] | undefined {
  const condition = expandInToOr(original);
  if (condition.op === '=') return toKeyTestOn(condition, values, [name])?.values;
  if (condition.op !== 'and' && condition.op !== 'or') return undefined;
  const lists = condition.of.map((each) => candidateValues(each, values, name));
  if (condition.op === 'and') return lists.find((list) => list !== undefined);
  return lists.every((list) => list !== undefined) ? lists.flat() : undefined;
}

/**
 * The partition keys to read, unvalidated and possibly repeated. Undefined if a scan is needed.
 * A NextToken holds a position among these keys, so a change here breaks tokens across an upgrade.
 */
export function extractPartitionKeys(
  where: readonly Condition[],
  values: Attributes,
  names: readonly string[],
): readonly (readonly KeyValue[])[] | undefined {
  if (names.length > 1) {
    const equalities: Condition = { op: 'and', of: where.filter(({ op }) => op === '=') };
    const key = names.flatMap((name) => candidateValues(equalities, values, name) ?? []);
    return key.length === names.length ? [key] : undefined;
  }
  const lists = where
    .map((each) => candidateValues(each, values, names[0]!))
    .filter((list) => list !== undefined);
  return (lists.find(({ length }) => length === 1) ?? lists[0])?.map((value) => [value]);
}

export interface ItemSelector {
  readonly key: Attributes;
  readonly others: readonly Condition[];
}

/**
 * Splits a WHERE clause into one item's key and the remaining conditions. Returns undefined unless
 * every key attribute has an equality.
 */
export function extractItemKey(
  where: readonly Condition[],
  values: Attributes,
  names: readonly string[],
): ItemSelector | undefined {
  const key = new Map<string, Value>();
  const used = new Set<Condition>();
  for (const name of names) {
    const equality = where.find((each) => each.op === '=' && isRange(each, name));
    if (equality?.op !== '=') return undefined;
    const operand = equality.left.op === 'value' ? equality.left : equality.right;
    key.set(name, values.get((operand as { name: string }).name)!);
    used.add(equality);
  }
  return { key, others: where.filter((each) => !used.has(each)) };
}
