/** Cases for document paths and parentheses in expressions. */
import { get, key, put } from './case.ts';
import type { Case } from './case.ts';
import { N, one, S } from './builders.ts';

const item = {
  n: N('5'),
  low: N('-1'),
  txt: S('é𝄞'),
  l: { L: [S('a'), one, { L: [N('7')] }, { M: { q: S('z') } }] },
  m: { M: { a: one, b: { M: { c: S('deep') } }, 'x.y': S('dotted') } },
};
const docPage = 'Expressions.Attributes';

const projectionCase = (path: string, expectedItem: object, names?: object): Case => ({
  title: `${path} returns ${JSON.stringify(expectedItem)}`,
  docPage,
  steps: [
    put(item),
    get({ ProjectionExpression: path, ...(names && { ExpressionAttributeNames: names }) }),
  ],
  response: { Item: expectedItem },
});
const projections: readonly Case[] = [
  projectionCase('l[3], l[0]', { l: { L: [S('a'), { M: { q: S('z') } }] } }),
  projectionCase('l[2][0], l[3].q', { l: { L: [{ L: [N('7')] }, { M: { q: S('z') } }] } }),
  projectionCase('m.b.c, m.a', { m: { M: { a: one, b: { M: { c: S('deep') } } } } }),
  projectionCase('m.#p', { m: { M: { 'x.y': S('dotted') } } }, { '#p': 'x.y' }),
  projectionCase('#p', {}, { '#p': 'm.a' }),
  ...['none_such', 'm.none_such', 'm.a.b', 'l[9]', 'l.a', 'm[0]', 'n.a'].map((path) =>
    projectionCase(path, {}),
  ),
];

const errorCase = (title: string, path: string, message: string, extra: object = {}): Case => ({
  title,
  docPage,
  steps: [get({ ProjectionExpression: path, ...extra })],
  expectedError: ['ValidationException', message],
});
const errors: readonly Case[] = [
  errorCase(
    'Paths cannot treat one attribute as both a map and a list',
    'm.a, m[0]',
    'Invalid ProjectionExpression: Two document paths conflict with each other; must remove or rewrite one of these paths; path one: [m, a], path two: [m, [0]]',
  ),
  errorCase(
    'A path is limited to 32 levels',
    `a${'.b'.repeat(32)}`,
    'Invalid ProjectionExpression: The document path has too many nesting elements; nesting levels: 33',
  ),
  errorCase(
    'A list index must be below 2^31',
    'a[2147483648]',
    'Invalid ProjectionExpression: List index is not within the allowable range; index: [2147483648]',
  ),
  errorCase(
    'An attribute name cannot be empty',
    '#a',
    'ExpressionAttributeNames contains invalid value: Empty attribute name for key #a',
    { ExpressionAttributeNames: { '#a': '' } },
  ),
];

const filterCase = (filter: string, values: object, holds: boolean): Case => ({
  title: `${filter} is ${holds}`,
  docPage: 'Expressions.OperatorsAndFunctions',
  steps: [
    put(item),
    [
      'Query',
      {
        TableName: 'plain',
        ConsistentRead: true,
        ProjectionExpression: 'k',
        KeyConditionExpression: 'k = :k',
        FilterExpression: filter,
        ExpressionAttributeValues: { ':k': key.k, ...values },
      },
    ],
  ],
  response: { Items: holds ? [key] : [], Count: holds ? 1 : 0, ScannedCount: 1 },
});
const five = { ':v': N('5') };
const filters: readonly Case[] = [
  filterCase('(n) = (:v)', five, true),
  filterCase('((n) = :v OR (n) < low)', five, true),
  filterCase('(n) BETWEEN low AND (:v)', five, true),
  filterCase('NOT (n IN ((:v), low))', five, false),
  filterCase('(size(l)) > :v', five, false),
  filterCase('size(txt) = :v', { ':v': N('3') }, true),
  filterCase('l[1] = m.a', {}, true),
  filterCase('(n = :v AND n = low OR m.b.c = :c)', { ...five, ':c': S('deep') }, true),
];

export const paths: readonly Case[] = [...projections, ...errors, ...filters];
