/**
 * The key ranges that a PartiQL SELECT reads. Invariant: they are disjoint and contain every matching
 * item. They may contain others too, so the whole WHERE clause is still applied as a filter.
 */
import type { KeyCondition, KeyTest } from '../../item/expressions/keyCondition.ts';
import { isKeySize, isKeyValue } from '../../item/keyText.ts';
import type { KeyBranch } from '../../item/partiql/keysIn.ts';
import { compareTexts, compareValues, equalValues } from '../../item/value.ts';
import type { Attributes, Value } from '../../item/value.ts';
import type { ItemClient } from '../../services/requests/itemClient.ts';
import { validation } from '../errors.ts';
import type { KeyAttribute } from '../table/table.ts';
import type { Part } from './itemsRead.ts';
import {
  checkKeyValues,
  intersection,
  isEmptyRange,
  keyRange,
  partitionKeyOf,
  sortKeyRange,
} from './keyRanges.ts';
import type { Source } from './readSource.ts';

export interface PartitionRead {
  readonly key: Attributes;
  /** The common prefix of the partition's stored keys. */
  readonly prefix: string;
  /** Non-empty ranges, in ascending order. */
  readonly ranges: readonly Part[];
}

function checkKeyType({ name, type }: KeyAttribute, value: Value): void {
  if (value.type === type) return;
  throw validation(
    isKeyValue(value)
      ? `Key attribute's data type should match its data type in table's schema: Key ${name}`
      : `Key value must be of type S, N, or B. Key name: ${name}, Key type: ${value.type}`,
  );
}

/** Chooses one test per key attribute, preferring equality. */
function conditionOf(source: Source, branch: KeyBranch): KeyCondition {
  const chosen = source.keys.flatMap((key) => {
    const tests = branch.filter(({ name }) => name === key.name);
    for (const value of tests.flatMap(({ values }) => values)) checkKeyType(key, value);
    return tests.find(({ op }) => op === '=') ?? tests.slice(0, 1);
  });
  const { length } = source.names.partition;
  const partition = chosen.slice(0, length).map(({ values }) => values[0]!);
  return { partition, sort: chosen.slice(length) };
}

/** Whether the branch requires two different values of one attribute. */
function isContradictory(branch: KeyBranch): boolean {
  const equalities = branch.filter(({ op }) => op === '=');
  const last = new Map(equalities.map(({ name, values }) => [name, values[0]!]));
  return equalities.some(({ name, values }) => !equalValues(values[0]!, last.get(name)!));
}

/** A bound that no key can equal has no stored form, and is left to the filter. */
const hasKeyBounds = ({ values }: KeyTest): boolean =>
  values.every((each) => each.value !== '' && isKeySize(each, true));

function readOf(source: Source, items: ItemClient, branch: KeyBranch): PartitionRead {
  const condition = conditionOf(source, branch);
  checkKeyValues(source, condition);
  const { partition, sort } = condition;
  const place = source.partition(items, partition);
  const names = source.names.sort;
  const range = sort
    .flatMap((_, i) =>
      branch
        .filter((test) => test.name === names[i] && hasKeyBounds(test))
        .map((test) => sortKeyRange(source, place, [...sort.slice(0, i), test])),
    )
    .reduce(intersection, keyRange(source, items, condition));
  return {
    key: partitionKeyOf(source, condition),
    prefix: place.text,
    ranges: isEmptyRange(range) ? [] : [range],
  };
}

function disjointUnion(a: readonly Part[], b: readonly Part[]): readonly Part[] {
  if (a.some((one) => b.some((other) => !isEmptyRange(intersection(one, other)))))
    throw validation('Overlapping conditions with range keys are not supported in where clause');
  return [...a, ...b].sort((one, other) => compareTexts(one.from, other.from));
}

function compareKeys(a: Attributes, b: Attributes): number {
  const orders = [...a].map(([name, value]) => compareValues(value, b.get(name)!));
  return orders.find((order) => order !== 0) ?? 0;
}

/** Returns the partitions in ascending order of their keys. */
export function planSelect(
  source: Source,
  items: ItemClient,
  branches: readonly KeyBranch[],
): readonly PartitionRead[] {
  const partitions = new Map<string, PartitionRead>();
  for (const branch of branches) {
    const read = readOf(source, items, branch);
    if (isContradictory(branch)) continue;
    const earlier = partitions.get(read.prefix)?.ranges ?? [];
    partitions.set(read.prefix, { ...read, ranges: disjointUnion(earlier, read.ranges) });
  }
  return [...partitions.values()].sort((a, b) => compareKeys(a.key, b.key));
}
