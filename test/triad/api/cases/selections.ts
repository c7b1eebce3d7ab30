/**
 * Cases for the WHERE clause of a PartiQL SELECT: operators, partition keys and sort key ranges.
 */
import { expect } from 'vitest';
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { putNumbered, N, one, S } from './builders.ts';

/** Executes a statement. Each `?` in it stands for the case's own partition key. */
const executeStatement = (Statement: string, extra: object = {}): Step => [
  'ExecuteStatement',
  {
    Statement,
    Parameters: Statement.match(/\?/g)?.map(() => key.k),
    ConsistentRead: true,
    ...extra,
  },
];
const result = (...sortKeys: readonly number[]): object => ({
  Items: sortKeys.map((sortKey) => ({ n: N(String(sortKey)) })),
});

const putThreeItems = [
  putNumbered('1', { a: one }),
  putNumbered('2', { a: S('x') }),
  putNumbered('3', { a: { M: { 'b c': one } } }),
];
const operators = (
  [
    ['NOT: Reverses the value of a given Boolean expression', 'n NOT IN [1, 3]', [2]],
    ['NOT: Reverses the value of a given Boolean expression', 'n NOT BETWEEN 2 AND 3', [1]],
    ['IS: TRUE if the operand is a given, PartiQL data type', 'a IS STRING', [2]],
    ['IS: TRUE if the operand is a given, PartiQL data type', 'a IS NOT numeric', [2, 3]],
    ['A name in brackets is a path element', "a['b c'] = 1", [3]],
    ['Comments are ignored', '/* first */ n = 1 -- AND n = 2', [1]],
  ] as const
).map(([title, where, expectedSortKeys]): Case => ({
  title: `${title}: ${where}`,
  docPage: 'ql-operators',
  steps: [...putThreeItems, executeStatement(`SELECT n FROM numbers WHERE k = ? AND ${where}`)],
  response: result(...expectedSortKeys),
}));

/** Returns a list of partition keys that have no items. They sort before the case's own key. */
const absentKeys = (count: number): string =>
  Array.from({ length: count }, (_, i) => `'absent ${i}'`).join(', ');
const selectInList = (count: number): string =>
  `SELECT n FROM numbers WHERE k IN [${absentKeys(count)}, ?]`;
const secondPageToken = Buffer.from('[10,null]').toString('base64url');

const partitions: readonly Case[] = [
  {
    title: 'An OR is accepted if each side specifies a partition key',
    docPage: 'ql-reference.select',
    steps: [
      ...putThreeItems,
      executeStatement(
        'SELECT n FROM numbers WHERE (k = ? AND n = 1) OR (k = ? AND n = 3) ORDER BY n DESC',
      ),
    ],
    response: result(3, 1),
  },
  {
    title: 'ORDER BY on several partition keys cannot use only the sort key',
    docPage: 'ql-reference.select',
    steps: [executeStatement(`${selectInList(1)} ORDER BY n`)],
    expectedError: [
      'ValidationException',
      'Must have hash key in ORDER BY clause when more than one',
    ],
  },
  {
    title: 'ORDER BY on several partition keys cannot start with the sort key',
    docPage: 'ql-reference.select',
    steps: [executeStatement(`${selectInList(1)} ORDER BY n, k`)],
    expectedError: [
      'ValidationException',
      'Must have hash key in ORDER BY clause when more than one',
    ],
  },
  {
    title: 'IN: Results are returned in pages of up to 10 items.',
    docPage: 'ql-operators',
    steps: [...putThreeItems, executeStatement(selectInList(9))],
    response: result(1, 2, 3),
  },
  {
    title:
      'If the IN list contains more values, you must use the NextToken returned in the response',
    docPage: 'ql-operators',
    steps: [...putThreeItems, executeStatement(selectInList(10))],
    response: { Items: [], NextToken: secondPageToken },
  },
  {
    title: 'use the NextToken returned in the response to retrieve subsequent pages.',
    docPage: 'ql-operators',
    steps: [...putThreeItems, executeStatement(selectInList(10), { NextToken: secondPageToken })],
    response: result(1, 2, 3),
  },
  {
    title: 'IN: at max 50 hash attribute values',
    docPage: 'ql-operators',
    steps: [executeStatement(selectInList(49))],
    partialResponse: { NextToken: expect.any(String) },
  },
  {
    title: 'IN: 51 hash attribute values are rejected',
    docPage: 'ql-operators',
    steps: [executeStatement(selectInList(50))],
    expectedError: ['ValidationException'],
  },
];

/**
 * The limit is one more than the number of matches, so the response has no NextToken only if the
 * statement evaluated no items outside the range.
 */
const ranges = (
  [
    ['n >= 1 AND n <= 2', [1, 2]],
    ['n < 3 AND 1 < n', [2]],
    ['n > 0 AND n = 2', [2]],
    ['n BETWEEN 1 AND 3 AND n > 1 AND n >= 3', [3]],
    ['n > 1 AND n < 3 ORDER BY n DESC', [2]],
    ['n >= 2 AND n <= 1', []],
    ["n > 3 AND n < 'x'", []],
  ] as const
).map(([where, expectedSortKeys]): Case => ({
  title: `Limit counts only the items that satisfy every condition on the sort key: ${where}`,
  docPage: 'API_ExecuteStatement',
  steps: [
    ...putThreeItems,
    executeStatement(`SELECT n FROM numbers WHERE k = ? AND ${where}`, {
      Limit: expectedSortKeys.length + 1,
    }),
  ],
  response: result(...expectedSortKeys),
}));

const miscellaneousCases: readonly Case[] = [
  {
    title: 'A condition may compare a sort key with a value that exceeds the key size limit',
    docPage: 'ql-reference.select',
    steps: [
      ['PutItem', { TableName: 'texts', Item: { ...key, s: S('b') } }],
      executeStatement("SELECT s FROM texts WHERE k = ? AND s > 'a' AND s < ?", {
        Parameters: [key.k, S('z'.repeat(11_000))],
      }),
    ],
    response: { Items: [{ s: S('b') }] },
  },
  {
    title: 'Two projected paths cannot end in the same name',
    docPage: 'ql-reference.select',
    steps: [executeStatement('SELECT a.x, b.x FROM numbers WHERE k = ?')],
    expectedError: ['ValidationException', 'Duplicate identifiers in select clause: x'],
  },
  {
    title: 'A projection may name an attribute twice',
    docPage: 'ql-reference.select',
    steps: [...putThreeItems, executeStatement('SELECT n, n FROM numbers WHERE k = ?')],
    response: result(1, 2, 3),
  },
];

export const selections: readonly Case[] = [
  ...operators,
  ...partitions,
  ...ranges,
  ...miscellaneousCases,
];
