/**
 * Cases for local secondary indexes, which are strongly consistent and order a partition's items by
 * another sort key. Most titles are quotations from AWS's documentation.
 */
import type { Case, Step } from './case.ts';

const index = (IndexName: string, sortKey: string, Projection: object, hash = 'k'): object => ({
  IndexName,
  KeySchema: [
    { AttributeName: hash, KeyType: 'HASH' },
    { AttributeName: sortKey, KeyType: 'RANGE' },
  ],
  Projection,
});

const table = (TableName: string, LocalSecondaryIndexes: readonly object[]): object => ({
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  LocalSecondaryIndexes,
  AttributeDefinitions: [
    { AttributeName: 'k', AttributeType: 'S' },
    { AttributeName: 's', AttributeType: 'S' },
    { AttributeName: 'n', AttributeType: 'N' },
    { AttributeName: 't', AttributeType: 'S' },
  ],
  KeySchema: [
    { AttributeName: 'k', KeyType: 'HASH' },
    { AttributeName: 's', KeyType: 'RANGE' },
  ],
});

const indexes = [
  index('by-n', 'n', { ProjectionType: 'ALL' }),
  index('by-t', 't', { ProjectionType: 'KEYS_ONLY' }),
  index('by-n-with-a', 'n', { ProjectionType: 'INCLUDE', NonKeyAttributes: ['a'] }),
];
export const sharedLocalIndexTables = [table('with-local', indexes)];

const item = (s: string, extra: object): object => ({ k: { S: 'KEY' }, s: { S: s }, ...extra });
const put = (s: string, extra: object): Step => [
  'PutItem',
  { TableName: 'with-local', Item: item(s, extra) },
];
const query = (IndexName: string, extra: object = {}): Step => [
  'Query',
  {
    TableName: 'with-local',
    IndexName,
    ConsistentRead: true,
    KeyConditionExpression: 'k = :k',
    ExpressionAttributeValues: { ':k': { S: 'KEY' } },
    ...extra,
  },
];
const queryResult = (...Items: readonly object[]): object => ({
  Items,
  Count: Items.length,
  ScannedCount: Items.length,
});

const putItems = [
  put('a', { n: { N: '10' }, a: { S: 'x' }, b: { S: 'y' } }),
  put('b', { n: { N: '-2' }, t: { S: 'ü' } }),
  put('c', { n: { N: '9' }, t: { S: 'u\u0000' } }),
  put('d', { t: { S: 'u' } }),
];
const [itemA, itemB, itemC] = [
  item('a', { n: { N: '10' }, a: { S: 'x' }, b: { S: 'y' } }),
  item('b', { n: { N: '-2' }, t: { S: 'ü' } }),
  item('c', { n: { N: '9' }, t: { S: 'u\u0000' } }),
];
const lsiDocPage = 'LSI';

export const localIndexes: readonly Case[] = [
  {
    title:
      'The data in a local secondary index is organized by the same partition key as the base table, but with a different sort key.',
    docPage: lsiDocPage,
    steps: [...putItems, query('by-n')],
    response: queryResult(itemB, itemC, itemA),
  },
  {
    title:
      'KEYS_ONLY – Each item in the index consists only of the table partition key and sort key values, plus the index key values.',
    docPage: lsiDocPage,
    steps: [...putItems, query('by-t')],
    response: queryResult(
      item('d', { t: { S: 'u' } }),
      item('c', { t: { S: 'u\u0000' } }),
      item('b', { t: { S: 'ü' } }),
    ),
  },
  {
    title:
      'INCLUDE – In addition to the attributes described in KEYS_ONLY, the secondary index will include other non-key attributes that you specify.',
    docPage: lsiDocPage,
    steps: [...putItems, query('by-n-with-a', { ScanIndexForward: false, Limit: 1 })],
    response: {
      ...queryResult(item('a', { n: { N: '10' }, a: { S: 'x' } })),
      LastEvaluatedKey: item('a', { n: { N: '10' } }),
    },
  },
  {
    title:
      'If you query a local secondary index, you can request attributes that are not projected into the index. DynamoDB automatically fetches those attributes from the table.',
    docPage: lsiDocPage,
    steps: [...putItems, query('by-n-with-a', { ProjectionExpression: 'b' })],
    response: queryResult({}, {}, { b: { S: 'y' } }),
  },
  {
    title:
      'ALL_ATTRIBUTES - If you query a local secondary index, then for each matching item in the index, DynamoDB fetches the entire item from the parent table.',
    docPage: 'API_Query',
    steps: [...putItems, query('by-n-with-a', { Select: 'ALL_ATTRIBUTES' })],
    response: queryResult(itemB, itemC, itemA),
  },
  {
    title:
      'The number of capacity units consumed will also be the same whether or not you use a FilterExpression.',
    docPage: 'API_Query',
    steps: [
      ...putItems,
      query('by-n-with-a', {
        Select: 'ALL_ATTRIBUTES',
        FilterExpression: 'attribute_exists(a)',
        ReturnConsumedCapacity: 'INDEXES',
      }),
    ],
    partialResponse: {
      Count: 1,
      ConsumedCapacity: { CapacityUnits: 4, Table: { CapacityUnits: 3 } },
    },
  },
  {
    title:
      'When you add, modify, or delete an item, all of the local secondary indexes are updated: a modified sort key.',
    docPage: lsiDocPage,
    steps: [
      ...putItems,
      [
        'UpdateItem',
        {
          TableName: 'with-local',
          Key: item('a', {}),
          UpdateExpression: 'ADD n :n REMOVE a, b',
          ExpressionAttributeValues: { ':n': { N: '-1.5' } },
        },
      ],
      query('by-n'),
    ],
    response: queryResult(itemB, item('a', { n: { N: '8.5' } }), itemC),
  },
  {
    title: 'The index is sparse: an item appears in it only if its sort key attribute is there.',
    docPage: lsiDocPage,
    steps: [
      ...putItems,
      ['DeleteItem', { TableName: 'with-local', Key: item('b', {}) }],
      put('a', { a: { S: 'x' } }),
      query('by-n'),
    ],
    response: queryResult(itemC),
  },
  {
    title: 'A key condition can use BETWEEN on the sort key of the index.',
    docPage: 'API_Query',
    steps: [
      ...putItems,
      query('by-n', {
        KeyConditionExpression: 'k = :k AND n BETWEEN :a AND :b',
        ExpressionAttributeValues: { ':k': { S: 'KEY' }, ':a': { N: '-2' }, ':b': { N: '9' } },
      }),
    ],
    response: queryResult(itemB, itemC),
  },
  ...(
    [
      ['t = :t', ['d']],
      ['t > :t', ['c', 'b']],
      ['t <= :t', ['d']],
      ['t < :t', []],
      ['begins_with(t, :t)', ['d', 'c']],
    ] as const
  ).map(([condition, sortKeys]): Case => ({
    title: `A string sorts before the strings that it is a prefix of: ${condition}`,
    docPage: 'API_Query',
    steps: [
      ...putItems,
      query('by-t', {
        KeyConditionExpression: `k = :k AND ${condition}`,
        ExpressionAttributeValues: { ':k': { S: 'KEY' }, ':t': { S: 'u' } },
        ProjectionExpression: 's',
      }),
    ],
    response: queryResult(...sortKeys.map((s) => ({ s: { S: s } }))),
  })),
  {
    title: 'ExclusiveStartKey of an index has the keys of the table and of the index.',
    docPage: 'API_Query',
    steps: [
      ...putItems,
      query('by-n', {
        ExclusiveStartKey: item('b', { n: { N: '-2' } }),
        ProjectionExpression: 's',
      }),
    ],
    response: queryResult({ s: { S: 'c' } }, { s: { S: 'a' } }),
  },
  {
    title: 'The data type of an index key attribute must be the defined one.',
    docPage: lsiDocPage,
    steps: [put('a', { n: { S: '1' } })],
    expectedError: [
      'ValidationException',
      'One or more parameter values were invalid: Type mismatch for Index Key n Expected: N Actual: S IndexName: by-n',
    ],
  },
  {
    title: 'An update must also give an index key attribute the defined type.',
    docPage: lsiDocPage,
    steps: [
      put('a', {}),
      [
        'UpdateItem',
        {
          TableName: 'with-local',
          Key: item('a', {}),
          UpdateExpression: 'SET n = :n',
          ExpressionAttributeValues: { ':n': { S: 'x' } },
        },
      ],
    ],
    expectedError: [
      'ValidationException',
      'One or more parameter values were invalid: Type mismatch',
    ],
  },
  {
    title: 'Select ALL_PROJECTED_ATTRIBUTES is for indexes.',
    docPage: 'API_Query',
    steps: [...putItems, query('by-t', { Select: 'ALL_PROJECTED_ATTRIBUTES', Limit: 1 })],
    response: {
      ...queryResult(item('d', { t: { S: 'u' } })),
      LastEvaluatedKey: item('d', { t: { S: 'u' } }),
    },
  },
  {
    title: 'IndexName must name an index of the table.',
    docPage: 'API_Query',
    steps: [query('other')],
    expectedError: ['ValidationException', 'The table does not have the specified index: other'],
  },
  {
    title: 'The key schema must begin with the same partition key as the table.',
    docPage: 'API_LocalSecondaryIndex',
    steps: [
      [
        'CreateTable',
        table('more', [index('bad', 's', { ProjectionType: 'ALL' }, 't'), ...indexes]),
      ],
    ],
    expectedError: [
      'ValidationException',
      'One or more parameter values were invalid: Index KeySchema does not have the same leading hash key',
    ],
  },
  {
    title: 'You can define a maximum of five local secondary indexes.',
    docPage: 'API_CreateTable',
    steps: [
      [
        'CreateTable',
        table(
          'more',
          ['i-1', 'i-2', 'i-3', 'i-4', 'i-5', 'i-6'].map((name) =>
            index(name, name === 'i-1' ? 't' : 'n', { ProjectionType: 'ALL' }),
          ),
        ),
      ],
    ],
    expectedError: [
      'ValidationException',
      'One or more parameter values were invalid: Number of LocalSecondaryIndexes exceeds',
    ],
  },
  {
    title: 'The name of an index must be unique among all other indexes on this table.',
    docPage: 'API_LocalSecondaryIndex',
    steps: [['CreateTable', table('more', [...indexes, indexes[0]!])]],
    expectedError: [
      'ValidationException',
      'One or more parameter values were invalid: Duplicate index name: by-n',
    ],
  },
];
