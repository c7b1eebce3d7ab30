/**
 * Cases for the key conditions and starting keys of queries, and for the limits of `BatchGetItem`.
 */
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { putNumbered, N, one, queryNumbers, S } from './builders.ts';

const partitionKeyValue = { ':k': key.k };
const query = (
  condition: string,
  values: object = {},
  extra: object = {},
  table = 'numbers',
): Step => [
  'Query',
  {
    TableName: table,
    ConsistentRead: true,
    KeyConditionExpression: condition,
    ExpressionAttributeValues: { ...partitionKeyValue, ...values },
    ...extra,
  },
];
const errorCase = (title: string, step: Step, message: string): Case => ({
  title,
  docPage: 'Query.KeyConditionExpressions',
  steps: [step],
  expectedError: ['ValidationException', message],
});
const sortKeyValue = { ':n': one };
const invalidConditionPrefix = 'Invalid condition in KeyConditionExpression: ';
const invalidOperatorPrefix = 'Invalid operator used in KeyConditionExpression: ';
const emptyKeyPrefix =
  'One or more parameter values are not valid. The AttributeValue for a key attribute cannot contain an empty string value. Key: ';

const invalidConditionCases: readonly Case[] = (
  [
    ['k = :k OR n = :n', sortKeyValue, `${invalidOperatorPrefix}OR`],
    ['NOT k = :k', {}, `${invalidOperatorPrefix}NOT`],
    ['k = :k AND n <> :n', sortKeyValue, `${invalidOperatorPrefix}<>`],
    ['k = :k AND n IN (:n)', sortKeyValue, `${invalidOperatorPrefix}IN`],
    ['k = :k AND contains(n, :n)', sortKeyValue, `${invalidOperatorPrefix}contains`],
    ['k = :k AND attribute_exists(n)', {}, `${invalidOperatorPrefix}attribute_exists`],
    ['k = :k AND attribute_not_exists(n)', {}, `${invalidOperatorPrefix}attribute_not_exists`],
    [
      'k = :k AND size(n) = :n',
      sortKeyValue,
      'KeyConditionExpressions cannot contain nested operations',
    ],
    [
      'k = :k AND n = a',
      {},
      `${invalidConditionPrefix}Multiple attribute names used in one condition`,
    ],
    [
      'k = :k AND :n = :m',
      { ...sortKeyValue, ':m': N('2') },
      `${invalidConditionPrefix}No key attribute specified`,
    ],
    [
      'k = :k AND begins_with(:n, n)',
      { ':n': S('x') },
      `${invalidConditionPrefix}begins_with operator must have the key attribute as its first operand`,
    ],
    [
      'k = :k AND :n BETWEEN n AND :m',
      { ...sortKeyValue, ':m': N('2') },
      `${invalidConditionPrefix}BETWEEN operator must have the key attribute as its first operand`,
    ],
    [
      'k = :k AND n.a = :n',
      sortKeyValue,
      'KeyConditionExpressions cannot have conditions on nested',
    ],
    [
      'k = :k AND n = :n AND n > :n',
      sortKeyValue,
      'Invalid KeyConditionExpression: KeyConditionExpressions must only contain one condition',
    ],
    [
      'k = :k AND n = :n AND a = :n',
      sortKeyValue,
      'The number of query conditions (3) exceeds the number of key attributes defined in the schema (2)',
    ],
    ['k = :k AND a = :n', sortKeyValue, 'Query condition missed key schema element: n'],
    ['a = :k', {}, 'Query condition missed key schema element: k'],
    ['k >= :k', {}, 'Query key condition not supported'],
  ] as const
).map(([text, values, message]) =>
  errorCase(`Rejects the key condition: ${text}`, query(text, values), message),
);

const keyValueCases: readonly Case[] = [
  errorCase(
    'The key condition is parsed before other expressions',
    query('k = ', {}, { FilterExpression: 'a = ', ProjectionExpression: 'a a' }),
    'Invalid KeyConditionExpression: Syntax error; token: "<EOF>"',
  ),
  errorCase(
    'A key cannot be an empty string',
    query('k = :k', { ':k': S('') }),
    `${emptyKeyPrefix}k`,
  ),
  errorCase(
    'The prefix in begins_with cannot be empty',
    query('k = :k AND begins_with(s, :s)', { ':s': S('') }, {}, 'texts'),
    `${emptyKeyPrefix}s`,
  ),
  errorCase(
    'A key value must have the type that the table defines',
    query('k = :k AND n = :n', { ':n': S('1') }),
    'One or more parameter values were invalid: Condition parameter type does not match schema type',
  ),
  errorCase(
    'A partition key is limited to 2048 bytes',
    query('k = :k', { ':k': S('x'.repeat(2049)) }),
    'One or more parameter values were invalid: Size of hashkey has exceeded the maximum size limit',
  ),
];

const startKey = (sortKey: string): object => ({ ExclusiveStartKey: { ...key, n: N(sortKey) } });
const putThreeItems = ['1', '2', '3'].map((sortKey) => putNumbered(sortKey));
const queryResult = (...sortKeys: string[]): object => ({
  Items: sortKeys.map((sortKey) => ({ ...key, n: N(sortKey) })),
  Count: sortKeys.length,
  ScannedCount: sortKeys.length,
});
const docPage = 'API_Query';
const startingKeys: readonly Case[] = [
  errorCase(
    'A starting key must be in the queried range',
    query('k = :k AND n > :n', { ':n': N('2') }, startKey('1')),
    'The provided starting key does not match the range key predicate',
  ),
  errorCase(
    'A starting key that is only a prefix of the begins_with value is out of range',
    query(
      'k = :k AND begins_with(s, :s)',
      { ':s': S('abc') },
      { ExclusiveStartKey: { ...key, s: S('a') } },
      'texts',
    ),
    'The provided starting key does not match the range key predicate',
  ),
  {
    title: 'A starting key need not belong to an existing item.',
    docPage,
    steps: [...putThreeItems, queryNumbers(startKey('1.5'))],
    response: queryResult('2', '3'),
  },
  {
    title: 'A page may end with the last item that a condition allows.',
    docPage,
    steps: [...putThreeItems, query('k = :k AND n <= :n', { ':n': N('2') }, startKey('2'))],
    response: queryResult(),
  },
  {
    title: 'The value may come before the attribute in a comparison.',
    docPage,
    steps: [...putThreeItems, query(':n < n AND k = :k', { ':n': N('2') })],
    response: queryResult('3'),
  },
];

const kilobytes = (count: number): object => S('x'.repeat(count << 10));
const largeItemKeys = Array.from({ length: 60 }, (_, i) => ({ ...key, n: N(String(i)) }));
const batches: readonly Case[] = [
  {
    title:
      'If you ask to retrieve 100 items, but each individual item is 300 KB in size, the system returns 52 items (so as not to exceed the 16 MB limit).',
    docPage: 'API_BatchGetItem',
    steps: [
      ...largeItemKeys.map((item): Step => [
        'PutItem',
        { TableName: 'with-large', Item: { ...item, a: kilobytes(300) } },
      ]),
      [
        'BatchGetItem',
        {
          RequestItems: { 'with-large': { Keys: largeItemKeys, ProjectionExpression: 'n' } },
          ReturnConsumedCapacity: 'TOTAL',
        },
      ],
    ],
    // The limit applies to the size of whole items, regardless of the projection.
    response: {
      Responses: { 'with-large': largeItemKeys.slice(0, 52).map((item) => ({ n: item.n })) },
      UnprocessedKeys: {
        'with-large': { Keys: largeItemKeys.slice(52), ProjectionExpression: 'n' },
      },
      // An eventually consistent read of 300 KB costs 38 units.
      ConsumedCapacity: [{ TableName: 'with-large', CapacityUnits: 52 * 38 }],
    },
  },
  {
    title: 'Keys: Minimum number of 1 item.',
    docPage: 'API_KeysAndAttributes',
    steps: [['BatchGetItem', { RequestItems: { numbers: { Keys: [] } } }]],
    expectedError: [
      'ValidationException',
      "1 validation error detected: Value at 'RequestItems.numbers.member.Keys' failed to satisfy constraint: Member must have length greater than or equal to 1",
    ],
  },
];

export const keyConditions: readonly Case[] = [
  ...invalidConditionCases,
  ...keyValueCases,
  ...startingKeys,
  ...batches,
];
