/**
 * Cases for reading items: the order, ranges and pages of queries, batches, and table ARNs. Most
 * titles are quotations from AWS's documentation.
 */
import { get, key, put } from './case.ts';
import type { Case, Step } from './case.ts';

const arn = 'arn:aws:dynamodb:local:000000000000:table/plain';
/** The items are deliberately written out of sort order. */
const putNumbers = ['10', '-1', '9', '0.5', '-20'].map((N): Step => {
  return [
    'PutItem',
    { TableName: 'numbers', Item: { ...key, n: { N }, odd: { BOOL: N === '9' } } },
  ];
});
const query = (condition: string, values: object, extra: object = {}): Step => [
  'Query',
  {
    TableName: 'numbers',
    ConsistentRead: true,
    ProjectionExpression: 'n',
    KeyConditionExpression: condition,
    ExpressionAttributeValues: { ':k': { S: 'KEY' }, ...values },
    ...extra,
  },
];
const queryResult = (...sortKeys: string[]): object => {
  return {
    Items: sortKeys.map((N) => ({ n: { N } })),
    Count: sortKeys.length,
    ScannedCount: sortKeys.length,
  };
};
const docPage = 'API_Query';
/** These characters are in ascending order in UTF-8, but not in UTF-16. */
const characters = ['\uff21', '\u{1f600}', '\u{1f601}'];

export const reads: readonly Case[] = [
  {
    title:
      'DynamoDB collates and compares strings using the bytes of the underlying UTF-8 string encoding',
    docPage: 'HowItWorks.NamingRulesDataTypes',
    steps: [
      ...characters.map((S): Step => [
        'PutItem',
        { TableName: 'texts', Item: { ...key, s: { S } } },
      ]),
      [
        'Query',
        {
          TableName: 'texts',
          ConsistentRead: true,
          KeyConditionExpression: 'k = :k AND s < :s',
          ExpressionAttributeValues: { ':k': { S: 'KEY' }, ':s': { S: characters[2] } },
          ExclusiveStartKey: { ...key, s: { S: characters[0] } },
        },
      ],
    ],
    response: { Items: [{ ...key, s: { S: characters[1] } }], Count: 1, ScannedCount: 1 },
  },
  {
    title: 'If the data type of the sort key is Number, the results are returned in numeric order',
    docPage,
    steps: [...putNumbers, query('k = :k', {})],
    response: queryResult('-20', '-1', '0.5', '9', '10'),
  },
  {
    title:
      'If ScanIndexForward is false, DynamoDB reads the results in reverse order by sort key value',
    docPage,
    steps: [
      ...putNumbers,
      query('k = :k AND n < :n', { ':n': { N: '9' } }, { ScanIndexForward: false }),
    ],
    response: queryResult('0.5', '-1', '-20'),
  },
  {
    title:
      'sortKeyName BETWEEN :sortkeyval1 AND :sortkeyval2 - true if the sort key value is greater than or equal to :sortkeyval1, and less than or equal to :sortkeyval2.',
    docPage,
    steps: [
      ...putNumbers,
      query('k = :k AND n BETWEEN :a AND :b', { ':a': { N: '-1' }, ':b': { N: '9' } }),
    ],
    response: queryResult('-1', '0.5', '9'),
  },
  {
    title:
      'If DynamoDB processes the number of items up to the limit while processing the results, it stops the operation and returns the matching values up to that point, and a key in LastEvaluatedKey',
    docPage,
    steps: [...putNumbers, query('k = :k', {}, { Limit: 2 })],
    response: { ...queryResult('-20', '-1'), LastEvaluatedKey: { ...key, n: { N: '-1' } } },
  },
  {
    title: 'Use the value that was returned for LastEvaluatedKey in the previous operation.',
    docPage,
    steps: [...putNumbers, query('k = :k', {}, { ExclusiveStartKey: { ...key, n: { N: '-1' } } })],
    response: queryResult('0.5', '9', '10'),
  },
  {
    title: 'A FilterExpression is applied after the items have already been read',
    docPage,
    steps: [
      ...putNumbers,
      query('k = :k', { ':yes': { BOOL: true } }, { FilterExpression: 'odd = :yes' }),
    ],
    response: { ...queryResult('9'), ScannedCount: 5 },
  },
  {
    title:
      'COUNT - Returns the number of matching items, rather than the matching items themselves.',
    docPage,
    steps: [
      ...putNumbers,
      [
        'Query',
        {
          TableName: 'numbers',
          Select: 'COUNT',
          KeyConditionExpression: 'k = :k',
          ConsistentRead: true,
          ExpressionAttributeValues: { ':k': { S: 'KEY' } },
        },
      ],
    ],
    response: { Count: 5, ScannedCount: 5 },
  },
  {
    title: 'You must specify the partition key name and value as an equality condition.',
    docPage: 'Query.KeyConditionExpressions',
    steps: [query('n = :n AND k > :k', { ':n': { N: '9' } })],
    expectedError: ['ValidationException', 'Query key condition not supported'],
  },
  {
    title:
      'Whenever DynamoDB compares binary values, it treats each byte of the binary data as unsigned.',
    docPage: 'HowItWorks.NamingRulesDataTypes',
    steps: [
      ...['gA==', 'fw==', 'fwA=', '/w=='].map((B): Step => {
        return ['PutItem', { TableName: 'bytes', Item: { ...key, b: { B } } }];
      }),
      [
        'Query',
        {
          TableName: 'bytes',
          ConsistentRead: true,
          ProjectionExpression: 'b',
          KeyConditionExpression: 'k = :k AND begins_with(b, :b)',
          ExpressionAttributeValues: { ':k': { S: 'KEY' }, ':b': { B: 'fw==' } },
        },
      ],
    ],
    response: { Items: [{ b: { B: 'fw==' } }, { b: { B: 'fwA=' } }], Count: 2, ScannedCount: 2 },
  },
  {
    title: 'BatchGetItem: If a requested item does not exist, it is not returned in the result.',
    docPage: 'API_BatchGetItem',
    steps: [
      putNumbers[0]!,
      [
        'BatchGetItem',
        {
          RequestItems: {
            numbers: {
              ConsistentRead: true,
              ProjectionExpression: 'n',
              Keys: [
                { ...key, n: { N: '10' } },
                { ...key, n: { N: '11' } },
              ],
            },
          },
        },
      ],
    ],
    response: { Responses: { numbers: [{ n: { N: '10' } }] }, UnprocessedKeys: {} },
  },
  {
    title:
      'You try to perform multiple operations on the same item in the same BatchWriteItem request.',
    docPage: 'API_BatchWriteItem',
    steps: [
      [
        'BatchWriteItem',
        {
          RequestItems: {
            numbers: [
              { PutRequest: { Item: { ...key, n: { N: '1' } } } },
              { DeleteRequest: { Key: { ...key, n: { N: '1.0' } } } },
            ],
          },
        },
      ],
    ],
    expectedError: ['ValidationException', 'Provided list of item keys contains duplicates'],
  },
  {
    title:
      'For a composite primary key, you must provide values for both the partition key and the sort key.',
    docPage: 'API_GetItem',
    steps: [['GetItem', { TableName: 'numbers', Key: key }]],
    expectedError: ['ValidationException', 'The provided key element does not match the schema'],
  },
  {
    title:
      'TableName: You can also provide the Amazon Resource Name (ARN) of the table in this parameter.',
    docPage: 'API_GetItem',
    steps: [
      put({ a: { N: '1' } }),
      get({ TableName: arn, ProjectionExpression: 'a', ReturnConsumedCapacity: 'TOTAL' }),
    ],
    response: {
      Item: { a: { N: '1' } },
      ConsumedCapacity: { TableName: arn, CapacityUnits: 1 },
    },
  },
  {
    title: 'BatchGetItem: A map of one or more table names or table ARNs',
    docPage: 'API_BatchGetItem',
    steps: [
      put({}),
      ['BatchGetItem', { RequestItems: { [arn]: { Keys: [key], ConsistentRead: true } } }],
    ],
    response: { Responses: { [arn]: [key] }, UnprocessedKeys: {} },
  },
];
