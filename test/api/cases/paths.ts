/** Cases for document paths and parentheses in expressions. */
import { get, key, put } from './case.ts';
import type { Case } from './case.ts';
import { N, one, S } from './parts.ts';

const item = {
  ...{ n: N('5'), low: N('-1'), txt: S('é𝄞') },
  l: { L: [S('a'), one, { L: [N('7')] }, { M: { q: S('z') } }] },
  m: { M: { a: one, b: { M: { c: S('deep') } }, 'x.y': S('dotted') } },
};
const page = 'Expressions.Attributes';

const shown = (path: string, left: object, names?: object): Case => ({
  says: `${path} returns ${JSON.stringify(left)}`,
  page,
  steps: [
    put(item),
    get({ ProjectionExpression: path, ...(names && { ExpressionAttributeNames: names }) }),
  ],
  answer: { Item: left },
});
const projections: readonly Case[] = [
  shown('l[3], l[0]', { l: { L: [S('a'), { M: { q: S('z') } }] } }),
  shown('l[2][0], l[3].q', { l: { L: [{ L: [N('7')] }, { M: { q: S('z') } }] } }),
  shown('m.b.c, m.a', { m: { M: { a: one, b: { M: { c: S('deep') } } } } }),
  shown('m.#p', { m: { M: { 'x.y': S('dotted') } } }, { '#p': 'x.y' }),
  shown('#p', {}, { '#p': 'm.a' }),
  ...['none_such', 'm.none_such', 'm.a.b', 'l[9]', 'l.a', 'm[0]', 'n.a'].map((path) =>
    shown(path, {}),
  ),
];

const refused = (says: string, path: string, message: string, more: object = {}): Case => ({
  ...{ says, page, steps: [get({ ProjectionExpression: path, ...more })] },
  refused: ['ValidationException', message],
});
const faults: readonly Case[] = [
  refused(
    'Paths cannot treat one attribute as both a map and a list',
    'm.a, m[0]',
    'Invalid ProjectionExpression: Two document paths conflict with each other; must remove or rewrite one of these paths; path one: [m, a], path two: [m, [0]]',
  ),
  refused(
    'A path is limited to 32 levels',
    `a${'.b'.repeat(32)}`,
    'Invalid ProjectionExpression: The document path has too many nesting elements; nesting levels: 33',
  ),
  refused(
    'A list index must be below 2^31',
    'a[2147483648]',
    'Invalid ProjectionExpression: List index is not within the allowable range; index: [2147483648]',
  ),
  refused(
    'An attribute name cannot be empty',
    '#a',
    'ExpressionAttributeNames contains invalid value: Empty attribute name for key #a',
    { ExpressionAttributeNames: { '#a': '' } },
  ),
];

const filtered = (filter: string, values: object, holds: boolean): Case => ({
  says: `${filter} is ${holds}`,
  page: 'Expressions.OperatorsAndFunctions',
  steps: [
    put(item),
    [
      'Query',
      {
        ...{ TableName: 'plain', ConsistentRead: true, ProjectionExpression: 'k' },
        ...{ KeyConditionExpression: 'k = :k', FilterExpression: filter },
        ExpressionAttributeValues: { ':k': key.k, ...values },
      },
    ],
  ],
  answer: { Items: holds ? [key] : [], Count: holds ? 1 : 0, ScannedCount: 1 },
});
const v = { ':v': N('5') };
const filters: readonly Case[] = [
  filtered('(n) = (:v)', v, true),
  filtered('((n) = :v OR (n) < low)', v, true),
  filtered('(n) BETWEEN low AND (:v)', v, true),
  filtered('NOT (n IN ((:v), low))', v, false),
  filtered('(size(l)) > :v', v, false),
  filtered('size(txt) = :v', { ':v': N('3') }, true),
  filtered('l[1] = m.a', {}, true),
  filtered('(n = :v AND n = low OR m.b.c = :c)', { ...v, ':c': S('deep') }, true),
];

export const paths: readonly Case[] = [...projections, ...faults, ...filters];
