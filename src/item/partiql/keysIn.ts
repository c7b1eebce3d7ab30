/** What a WHERE says of the keys of a table. */
import { keyTests } from '../expressions/keyCondition.ts';
import type { KeyNames, KeyTest } from '../expressions/keyCondition.ts';
import type { Condition, Operand } from '../expressions/tree.ts';
import { Refused } from '../refused.ts';
import type { Attributes, Value } from '../value.ts';

const isAttribute = (operand: Operand, name: string | undefined): boolean =>
  operand.op === 'path' && operand.path.length === 1 && operand.path[0] === name;

const isValue = ({ op }: Operand): boolean => op === 'value';

/** An attribute against values of the statement, which a query can look up. */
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

const isValueList = (condition: Condition, name: string): boolean =>
  condition.op === 'in' && isAttribute(condition.operand, name) && condition.among.every(isValue);

/** Whether every alternative of the condition gives the attribute one value. */
function pins(condition: Condition, name: string): boolean {
  if (condition.op === 'and') return condition.of.some((each) => pins(each, name));
  if (condition.op === 'or') return condition.of.every((each) => pins(each, name));
  return (condition.op === '=' && isRange(condition, name)) || isValueList(condition, name);
}

/** Tests of key attributes that must all hold. */
export type KeyBranch = readonly KeyTest[];

const branchesMax = 50;

function limited(branches: readonly KeyBranch[]): readonly KeyBranch[] {
  if (branches.length <= branchesMax) return branches;
  throw new Refused('Too many decomposed read operations for a given query.');
}

/** The disjunctive normal form, in which everything but a key test counts as true. */
function branchesOf(
  condition: Condition,
  values: Attributes,
  names: KeyNames,
): readonly KeyBranch[] {
  const expand = (each: Condition): readonly KeyBranch[] => branchesOf(each, values, names);
  if (condition.op === 'and')
    return condition.of
      .map(expand)
      .reduce((left, right) => limited(left.flatMap((a) => right.map((b) => [...a, ...b]))));
  if (condition.op === 'or') {
    const branches = condition.of.flatMap(expand);
    return branches.every((tests) => tests.length === 0) ? [[]] : limited(branches);
  }
  if (condition.op === 'in' && condition.among.every(isValue)) {
    const { operand: left, among } = condition;
    return expand({ op: 'or', of: among.map((right) => ({ op: '=', left, right })) });
  }
  const usable = condition.op === '=' ? [...names.partition, ...names.sort] : names.sort;
  return [usable.some((name) => isRange(condition, name)) ? keyTests(condition, values) : []];
}

/**
 * Every item that matches `where` matches one of the returned branches, each of which pins the
 * partition key. Returns undefined if the statement needs a scan.
 */
export function keyBranches(
  where: readonly Condition[],
  values: Attributes,
  { partition, sort }: KeyNames,
): readonly KeyBranch[] | undefined {
  const condition: Condition = { op: 'and', of: where };
  if (!partition.every((name) => pins(condition, name))) return undefined;
  // A sort key attribute narrows a range only if all those before it have one value.
  const open = sort.findIndex((name) => !pins(condition, name));
  return branchesOf(condition, values, {
    partition,
    sort: open < 0 ? sort : sort.slice(0, open + 1),
  });
}

export interface OneItem {
  readonly key: Attributes;
  readonly others: readonly Condition[];
}

/** Undefined: it leaves open which item is meant. */
export function itemIn(
  where: readonly Condition[],
  values: Attributes,
  names: readonly string[],
): OneItem | undefined {
  const key = new Map<string, Value>();
  const used = new Set<Condition>();
  for (const name of names) {
    const one = where.find((each) => each.op === '=' && isRange(each, name));
    if (one?.op !== '=') return undefined;
    const operand = one.left.op === 'value' ? one.left : one.right;
    key.set(name, values.get((operand as { name: string }).name)!);
    used.add(one);
  }
  return { key, others: where.filter((each) => !used.has(each)) };
}
