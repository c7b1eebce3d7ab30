/** Expands a WHERE clause into alternative conditions on the sort key of one partition. */
import type { KeyTest } from '../expressions/keyCondition.ts';
import type { Condition } from '../expressions/tree.ts';
import { equalValues } from '../value.ts';
import type { Attributes } from '../value.ts';
import { expandInToOr } from './keyExtraction.ts';

/** The part of a condition that concerns keys. */
export type KeyTree =
  | KeyTest
  | {
      readonly op: 'and' | 'or';
      readonly of: readonly KeyTree[];
      /** Some operands do not test keys, and were left out. */
      readonly hasFilter: boolean;
    };

/** Returns undefined if the callback finds no key test in the condition. */
export function buildKeyTree(
  original: Condition,
  findKeyTest: (condition: Condition) => KeyTest | undefined,
): KeyTree | undefined {
  const condition = expandInToOr(original);
  if (condition.op !== 'and' && condition.op !== 'or') return findKeyTest(condition);
  const of = condition.of.flatMap((each) => buildKeyTree(each, findKeyTest) ?? []);
  if (of.length === 0) return undefined;
  return { op: condition.op, of, hasFilter: of.length < condition.of.length };
}

export interface KeyBranch {
  /** Tests of sort key attributes that must all hold. */
  readonly tests: readonly KeyTest[];
  /**
   * This branch covers more sort keys than the statement asks for, because some conditions were
   * left to the filter. It may therefore overlap other branches without that being an error.
   */
  readonly isWidened: boolean;
}

const wholePartition: KeyBranch = { tests: [], isWidened: false };
const widen = ({ tests }: KeyBranch): KeyBranch => ({ tests, isWidened: true });

const intersect = (a: KeyBranch, b: KeyBranch): KeyBranch => ({
  tests: [...a.tests, ...b.tests],
  isWidened: a.isWidened || b.isWidened,
});

/**
 * Converts the tree to disjunctive normal form for one partition: every item of the partition that
 * satisfies the tree satisfies at least one returned branch. Conditions that would need more than
 * `max` branches are left to the filter. Tests of the partition key must be equalities.
 */
export function keyBranches(
  tree: KeyTree,
  partition: Attributes,
  max: number,
): readonly KeyBranch[] {
  if (!('of' in tree)) {
    const partitionValue = partition.get(tree.name);
    if (partitionValue === undefined) return [{ tests: [tree], isWidened: false }];
    return equalValues(partitionValue, tree.values[0]!) ? [wholePartition] : [];
  }
  const operands = tree.of.map((each) => keyBranches(each, partition, max));
  if (tree.op === 'or') {
    const branches = operands.flat();
    return tree.hasFilter || branches.length > max ? [widen(wholePartition)] : branches;
  }
  return operands
    .reduce((left, right) =>
      left.length * right.length > max
        ? left.map(widen)
        : left.flatMap((a) => right.map((b) => intersect(a, b))),
    )
    .map((branch) => (tree.hasFilter && branch.tests.length === 0 ? widen(branch) : branch));
}
