/**
 * Cases for the key conditions and starting keys of queries, and for the limits of `BatchGetItem`.
 */
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { inNumbers, N, one, queryNumbers, S } from './parts.ts';

const k = { ':k': key.k };
const asked = (
  condition: string,
  values: object = {},
  more: object = {},
  table = 'numbers',
): Step => [
  'Query',
  {
    ...{ TableName: table, ConsistentRead: true, KeyConditionExpression: condition },
    ExpressionAttributeValues: { ...k, ...values },
    ...more,
  },
];
const refused = (says: string, step: Step, message: string): Case => ({
  ...{ says, page: 'Query.KeyConditionExpressions', steps: [step] },
  refused: ['ValidationException', message],
});
const n = { ':n': one };
const condition = 'Invalid condition in KeyConditionExpression: ';
const operator = 'Invalid operator used in KeyConditionExpression: ';
const empty =
  'One or more parameter values are not valid. The AttributeValue for a key attribute cannot contain an empty string value. Key: ';

const conditions: readonly Case[] = (
  [
    ['k = :k OR n = :n', n, `${operator}OR`],
    ['NOT k = :k', {}, `${operator}NOT`],
    ['k = :k AND n <> :n', n, `${operator}<>`],
    ['k = :k AND n IN (:n)', n, `${operator}IN`],
    ['k = :k AND contains(n, :n)', n, `${operator}contains`],
    ['k = :k AND attribute_exists(n)', {}, `${operator}attribute_exists`],
    ['k = :k AND attribute_not_exists(n)', {}, `${operator}attribute_not_exists`],
    ['k = :k AND size(n) = :n', n, 'KeyConditionExpressions cannot contain nested operations'],
    ['k = :k AND n = a', {}, `${condition}Multiple attribute names used in one condition`],
    ['k = :k AND :n = :m', { ...n, ':m': N('2') }, `${condition}No key attribute specified`],
    [
      'k = :k AND begins_with(:n, n)',
      { ':n': S('x') },
      `${condition}begins_with operator must have the key attribute as its first operand`,
    ],
    [
      'k = :k AND :n BETWEEN n AND :m',
      { ...n, ':m': N('2') },
      `${condition}BETWEEN operator must have the key attribute as its first operand`,
    ],
    ['k = :k AND n.a = :n', n, 'KeyConditionExpressions cannot have conditions on nested'],
    [
      'k = :k AND n = :n AND n > :n',
      n,
      'Invalid KeyConditionExpression: KeyConditionExpressions must only contain one condition',
    ],
    [
      'k = :k AND n = :n AND a = :n',
      n,
      'The number of query conditions (3) exceeds the number of key attributes defined in the schema (2)',
    ],
    ['k = :k AND a = :n', n, 'Query condition missed key schema element: n'],
    ['a = :k', {}, 'Query condition missed key schema element: k'],
    ['k >= :k', {}, 'Query key condition not supported'],
  ] as const
).map(([text, values, message]) =>
  refused(`Rejects the key condition: ${text}`, asked(text, values), message),
);

const values: readonly Case[] = [
  refused(
    'The key condition is parsed before other expressions',
    asked('k = ', {}, { FilterExpression: 'a = ', ProjectionExpression: 'a a' }),
    'Invalid KeyConditionExpression: Syntax error; token: "<EOF>"',
  ),
  refused('A key cannot be an empty string', asked('k = :k', { ':k': S('') }), `${empty}k`),
  refused(
    'The prefix in begins_with cannot be empty',
    asked('k = :k AND begins_with(s, :s)', { ':s': S('') }, {}, 'texts'),
    `${empty}s`,
  ),
  refused(
    'A key value must have the type that the table defines',
    asked('k = :k AND n = :n', { ':n': S('1') }),
    'One or more parameter values were invalid: Condition parameter type does not match schema type',
  ),
  refused(
    'A partition key is limited to 2048 bytes',
    asked('k = :k', { ':k': S('x'.repeat(2049)) }),
    'One or more parameter values were invalid: Size of hashkey has exceeded the maximum size limit',
  ),
];

const from = (at: string): object => ({ ExclusiveStartKey: { ...key, n: N(at) } });
const three = ['1', '2', '3'].map((each) => inNumbers(each));
const found = (...all: string[]): object => ({
  Items: all.map((each) => ({ ...key, n: N(each) })),
  ...{ Count: all.length, ScannedCount: all.length },
});
const page = 'API_Query';
const starts: readonly Case[] = [
  refused(
    'A starting key must be in the queried range',
    asked('k = :k AND n > :n', { ':n': N('2') }, from('1')),
    'The provided starting key does not match the range key predicate',
  ),
  refused(
    'A starting key that is only a prefix of the begins_with value is out of range',
    asked(
      'k = :k AND begins_with(s, :s)',
      { ':s': S('abc') },
      { ExclusiveStartKey: { ...key, s: S('a') } },
      'texts',
    ),
    'The provided starting key does not match the range key predicate',
  ),
  {
    says: 'A starting key need not belong to an existing item.',
    ...{ page, steps: [...three, queryNumbers(from('1.5'))] },
    answer: found('2', '3'),
  },
  {
    says: 'A page may end with the last item that a condition allows.',
    ...{ page, steps: [...three, asked('k = :k AND n <= :n', { ':n': N('2') }, from('2'))] },
    answer: found(),
  },
  {
    says: 'The value may come before the attribute in a comparison.',
    ...{ page, steps: [...three, asked(':n < n AND k = :k', { ':n': N('2') })] },
    answer: found('3'),
  },
];

const kilobytes = (count: number): object => S('x'.repeat(count << 10));
const large = Array.from({ length: 60 }, (_, i) => ({ ...key, n: N(String(i)) }));
const batches: readonly Case[] = [
  {
    says: 'If you ask to retrieve 100 items, but each individual item is 300 KB in size, the system returns 52 items (so as not to exceed the 16 MB limit).',
    page: 'API_BatchGetItem',
    steps: [
      ...large.map((item): Step => [
        'PutItem',
        { TableName: 'with-large', Item: { ...item, a: kilobytes(300) } },
      ]),
      [
        'BatchGetItem',
        {
          RequestItems: { 'with-large': { Keys: large, ProjectionExpression: 'n' } },
          ReturnConsumedCapacity: 'TOTAL',
        },
      ],
    ],
    // The limit applies to the size of whole items, regardless of the projection.
    answer: {
      Responses: { 'with-large': large.slice(0, 52).map((item) => ({ n: item.n })) },
      UnprocessedKeys: { 'with-large': { Keys: large.slice(52), ProjectionExpression: 'n' } },
      ConsumedCapacity: [{ TableName: 'with-large', CapacityUnits: 52 * 38 }],
    },
  },
  {
    says: 'Keys: Minimum number of 1 item.',
    page: 'API_KeysAndAttributes',
    steps: [['BatchGetItem', { RequestItems: { numbers: { Keys: [] } } }]],
    refused: [
      'ValidationException',
      "1 validation error detected: Value at 'RequestItems.numbers.member.Keys' failed to satisfy constraint: Member must have length greater than or equal to 1",
    ],
  },
];

export const keyConditions: readonly Case[] = [...conditions, ...values, ...starts, ...batches];
