/**
 * Interprets the key condition of a query: one value of the partition key, and a range of the sort
 * key. Each key may consist of several attributes.
 *
 * Invariants: Each key attribute has at most one condition, and no other attribute has any.
 */
import { Refused } from '../refused.ts';
import type { KeyValue } from '../keyText.ts';
import type { Attributes } from '../value.ts';
import type { Condition, Operand } from './tree.ts';

/** The names of the attributes that make up each key. */
export interface KeyNames {
  readonly partition: readonly string[];
  readonly sort: readonly string[];
}

export interface SortRange {
  readonly op: '=' | '<' | '<=' | '>' | '>=' | 'between' | 'beginsWith';
  readonly values: readonly KeyValue[];
}

export interface KeyCondition {
  readonly partition: readonly KeyValue[];
  /** Conditions on a prefix of the sort key's attributes. All but the last are equalities. */
  readonly sort: readonly SortRange[];
}

/** A condition on one key attribute. */
export interface KeyTest {
  readonly name: string;
  readonly op: SortRange['op'];
  readonly values: readonly KeyValue[];
}

const notSupported = 'Query key condition not supported';
const wrong = (why: string): Refused =>
  new Refused(`Invalid condition in KeyConditionExpression: ${why}`);

const turned = { '=': '=', '<': '>', '<=': '>=', '>': '<', '>=': '<=' } as const;
const testsMax = 2;

function nameIn(operand: Operand): string {
  const [name, ...rest] = (operand as Extract<Operand, { op: 'path' }>).path;
  if (rest.length === 0) return name as string;
  throw new Refused('KeyConditionExpressions cannot have conditions on nested attributes');
}

/**
 * Pass the operator's name, as AWS spells it, in the last argument if the attribute must be the
 * first operand.
 */
function testOf(
  op: SortRange['op'],
  operands: readonly Operand[],
  values: Attributes,
  first?: string,
): KeyTest {
  if (operands.some((each) => each.op === 'size'))
    throw new Refused('KeyConditionExpressions cannot contain nested operations');
  const paths = operands.filter((each) => each.op === 'path');
  if (paths.length > 1) throw wrong('Multiple attribute names used in one condition');
  if (paths.length === 0) throw wrong('No key attribute specified');
  if (first !== undefined && operands[0] !== paths[0])
    throw wrong(`${first} operator must have the key attribute as its first operand`);
  const given = operands.filter((each) => each.op === 'value');
  return {
    name: nameIn(paths[0]!),
    op,
    values: given.map(({ name }) => values.get(name) as KeyValue),
  };
}

function nameOfOperator(condition: Condition): string {
  if (condition.op === 'exists') return condition.is ? 'attribute_exists' : 'attribute_not_exists';
  if (condition.op === 'type') return 'attribute_type';
  return condition.op === 'contains' ? 'contains' : condition.op.toUpperCase();
}

function testIn(condition: Condition, values: Attributes): KeyTest {
  switch (condition.op) {
    case '=':
    case '<':
    case '<=':
    case '>':
    case '>=': {
      const { op, left, right } = condition;
      return testOf(left.op === 'value' ? turned[op] : op, [left, right], values);
    }
    case 'between': {
      const { operand, low, high } = condition;
      return testOf('between', [operand, low, high], values, 'BETWEEN');
    }
    case 'beginsWith':
      return testOf('beginsWith', [condition.left, condition.right], values, 'begins_with');
    default:
      throw new Refused(
        `Invalid operator used in KeyConditionExpression: ${nameOfOperator(condition)}`,
      );
  }
}

const partsOf = (condition: Condition): readonly Condition[] =>
  condition.op === 'and' ? condition.of.flatMap(partsOf) : [condition];

/** Splits a key condition into one test per attribute. These checks do not depend on the table. */
export function keyTests(condition: Condition, values: Attributes): readonly KeyTest[] {
  const tests = partsOf(condition).map((each) => testIn(each, values));
  if (new Set(tests.map(({ name }) => name)).size < tests.length)
    throw new Refused(
      'Invalid KeyConditionExpression: KeyConditionExpressions must only contain one condition per key',
    );
  return tests;
}

function testOn(tests: readonly KeyTest[], name: string): KeyTest {
  const test = tests.find((each) => each.name === name);
  if (test === undefined) throw new Refused(`Query condition missed key schema element: ${name}`);
  return test;
}

/** Sort key attributes are used from left to right, and only the last one used can have a range. */
function checkSortPrefix(tests: readonly KeyTest[], sort: readonly string[]): void {
  const operators = sort.map((name) => tests.find((test) => test.name === name)?.op);
  const last = operators.findLastIndex((op) => op !== undefined);
  const unpinned = sort.filter((_, i) => i < last && operators[i] !== '=');
  if (unpinned.length === 0) return;
  throw new Refused(
    `RANGE key attributes ${unpinned.join(', ')} must have equality conditions specified in the query ` +
      `because a condition is present on key attribute ${sort[last]}`,
  );
}

export function keyCondition(tests: readonly KeyTest[], names: KeyNames): KeyCondition {
  const { partition, sort } = names;
  const attributes = partition.length + sort.length;
  if (tests.length > Math.max(testsMax, attributes))
    throw new Refused(
      `The number of query conditions (${tests.length}) exceeds the number of key attributes defined in the schema (${attributes})`,
    );
  const ones = partition.map((name) => testOn(tests, name));
  checkSortPrefix(tests, sort);
  const left = tests.length - ones.length;
  const ranges = sort.slice(0, left).map((name) => testOn(tests, name));
  const isOpen = ones.some(({ op }) => op !== '=');
  if (isOpen || ranges.length < left) throw new Refused(notSupported);
  return {
    partition: ones.map(({ values }) => values[0]!),
    sort: ranges.map(({ op, values }) => ({ op, values })),
  };
}
