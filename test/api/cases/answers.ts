/** Cases for the contents of responses: return values, consumed capacity and pagination. */
import { attributes, get, key, put, update } from './case.ts';
import type { Case, Step } from './case.ts';
import { one, queryNumbers as query } from './builders.ts';

const two = { N: '2' };
const stringOfSize = (bytes: number): object => ({ S: 'x'.repeat(bytes) });
const returnTotal = { ReturnConsumedCapacity: 'TOTAL' };

const capacityCase = (
  title: string,
  steps: readonly Step[],
  CapacityUnits: number,
  table = 'plain',
): Case => ({
  ...{ says: title, page: 'CapacityUnitCalculations', steps },
  partialResponse: { ConsumedCapacity: { TableName: table, CapacityUnits } },
});
const remove = (extra: object = {}): Step => [
  'DeleteItem',
  { TableName: 'plain', Key: key, ...extra },
];
const putNumbered = (n: number, extra: object = {}): Step => [
  'PutItem',
  { TableName: 'numbers', Item: { ...key, n: { N: String(n) }, ...extra } },
];
const capacity: readonly Case[] = [
  capacityCase('A write of up to 1 KB costs one unit', [put({}, returnTotal)], 1),
  capacityCase(
    'A write of 1.6 KB costs two units',
    [put({ a: stringOfSize(1600) }, returnTotal)],
    2,
  ),
  capacityCase(
    'A put is charged for the larger of the old and the new item',
    [put({ a: stringOfSize(2500) }), put({}, returnTotal)],
    3,
  ),
  capacityCase(
    'An update is charged for the larger of the old and the new item',
    [put({ a: stringOfSize(2500) }), update('REMOVE a', undefined, returnTotal)],
    3,
  ),
  capacityCase(
    'A delete is charged for the size of the deleted item',
    [put({ a: stringOfSize(1600) }), remove(returnTotal)],
    2,
  ),
  capacityCase('Deleting a nonexistent item costs one unit', [remove(returnTotal)], 1),
  capacityCase(
    'A strongly consistent read of up to 4 KB costs one unit',
    [put({ a: stringOfSize(3500) }), get(returnTotal)],
    1,
  ),
  capacityCase(
    'A read of 10 KB is rounded up to 12 KB',
    [put({ a: stringOfSize(10_000) }), get(returnTotal)],
    3,
  ),
  capacityCase(
    'A read is charged for the whole item, regardless of the projection',
    [put({ a: stringOfSize(10_000), b: one }), get({ ...returnTotal, ProjectionExpression: 'b' })],
    3,
  ),
  capacityCase('Reading a nonexistent item costs one unit', [get(returnTotal)], 1),
  capacityCase(
    'An eventually consistent read costs half as much',
    [get({ ...returnTotal, ConsistentRead: false })],
    0.5,
  ),
  capacityCase(
    'A query is charged as one read of the total size of its items',
    [
      putNumbered(1, { a: stringOfSize(3000) }),
      putNumbered(2, { a: stringOfSize(3000) }),
      query(returnTotal),
    ],
    2,
    'numbers',
  ),
  capacityCase(
    'A filter does not reduce the cost of a query',
    [
      putNumbered(1, { a: stringOfSize(5000) }),
      query({ ...returnTotal, FilterExpression: 'attribute_exists(b)' }),
    ],
    2,
    'numbers',
  ),
  capacityCase('A query that finds nothing costs one unit', [query(returnTotal)], 1, 'numbers'),
  {
    ...{ says: 'INDEXES also reports the capacity of the table', page: 'API_GetItem' },
    steps: [get({ ReturnConsumedCapacity: 'INDEXES' })],
    response: {
      ConsumedCapacity: { TableName: 'plain', CapacityUnits: 1, Table: { CapacityUnits: 1 } },
    },
  },
  {
    ...{ says: 'NONE reports no consumed capacity', page: 'API_GetItem' },
    steps: [get({ ReturnConsumedCapacity: 'NONE' })],
    response: {},
  },
  {
    ...{ says: 'BatchGetItem rounds each item', page: 'CapacityUnitCalculations' },
    steps: [
      putNumbered(1, { a: stringOfSize(1500) }),
      putNumbered(2, { a: stringOfSize(6500) }),
      [
        'BatchGetItem',
        {
          ...returnTotal,
          RequestItems: {
            numbers: {
              ConsistentRead: true,
              Keys: [
                { ...key, n: one },
                { ...key, n: two },
              ],
            },
          },
        },
      ],
    ],
    partialResponse: { ConsumedCapacity: [{ TableName: 'numbers', CapacityUnits: 3 }] },
  },
  {
    ...{ says: 'BatchWriteItem rounds each item', page: 'CapacityUnitCalculations' },
    steps: [
      [
        'BatchWriteItem',
        {
          ...returnTotal,
          RequestItems: {
            numbers: [
              { PutRequest: { Item: { ...key, n: one, a: stringOfSize(500) } } },
              { PutRequest: { Item: { ...key, n: two, a: stringOfSize(3500) } } },
            ],
          },
        },
      ],
    ],
    response: {
      UnprocessedItems: {},
      ConsumedCapacity: [{ TableName: 'numbers', CapacityUnits: 5 }],
    },
  },
];

const returnValuesCase = (ReturnValues: string, answer: object): Case => ({
  ...{ says: `UpdateItem returns ${ReturnValues}`, page: 'API_UpdateItem' },
  steps: [
    put({ a: one, b: one, m: { M: { x: one, y: one } } }),
    update('SET a = :a, m.x = :a REMOVE b', { ':a': two }, { ReturnValues }),
  ],
  response: answer,
});
const oldAttributes = { a: one, b: one, m: { M: { x: one, y: one } } };
const invalidReturnValuesCase = (step: Step): Case => ({
  ...{
    says: `${step[0]} does not recognize any values other than NONE or ALL_OLD`,
    page: `API_${step[0]}`,
  },
  steps: [step],
  refused: ['ValidationException', 'ReturnValues can only be ALL_OLD or NONE'],
});
const returnValues: readonly Case[] = [
  returnValuesCase('NONE', {}),
  returnValuesCase('ALL_OLD', attributes(oldAttributes)),
  returnValuesCase('ALL_NEW', attributes({ a: two, m: { M: { x: two, y: one } } })),
  returnValuesCase('UPDATED_OLD', { Attributes: { a: one, b: one, m: { M: { x: one } } } }),
  returnValuesCase('UPDATED_NEW', { Attributes: { a: two, m: { M: { x: two } } } }),
  ...['ALL_NEW', 'UPDATED_OLD', 'UPDATED_NEW'].flatMap((ReturnValues) => [
    invalidReturnValuesCase(put({}, { ReturnValues })),
    invalidReturnValuesCase(remove({ ReturnValues })),
  ]),
  {
    ...{ says: 'PutItem with ALL_OLD returns nothing for a new item', page: 'API_PutItem' },
    steps: [put({}, { ReturnValues: 'ALL_OLD' })],
    response: {},
  },
  {
    ...{ says: 'DeleteItem with ALL_OLD returns the deleted item', page: 'API_DeleteItem' },
    steps: [put({ a: one }), remove({ ReturnValues: 'ALL_OLD' })],
    response: attributes({ a: one }),
  },
  {
    ...{ says: 'DeleteItem is idempotent', page: 'API_DeleteItem' },
    steps: [put({}), remove(), remove()],
    response: {},
  },
  {
    ...{ says: 'ReturnValuesOnConditionCheckFailure: ALL_OLD', page: 'API_PutItem' },
    steps: [
      put({ a: one }),
      put(
        {},
        {
          ConditionExpression: 'attribute_not_exists(k)',
          ReturnValuesOnConditionCheckFailure: 'ALL_OLD',
        },
      ),
    ],
    refused: ['ConditionalCheckFailedException', 'The conditional request failed'],
    partialResponse: { Item: { a: one } },
  },
];

const queryResult = (...sortKeys: number[]): object => ({
  Items: sortKeys.map((n) => ({ ...key, n: { N: String(n) } })),
  ...{ Count: sortKeys.length, ScannedCount: sortKeys.length },
});
const lastEvaluatedKey = (n: number): object => ({
  LastEvaluatedKey: { ...key, n: { N: String(n) } },
});
const putThreeItems = [3, 1, 2].map((n) => putNumbered(n));
const startKey = (n: number): object => ({ ExclusiveStartKey: { ...key, n: { N: String(n) } } });
const page = 'Query.Pagination';
const pagination: readonly Case[] = [
  {
    ...{ says: 'A full page has a LastEvaluatedKey even if no items remain', page },
    steps: [...putThreeItems, query({ Limit: 3 })],
    response: { ...queryResult(1, 2, 3), ...lastEvaluatedKey(3) },
  },
  {
    ...{ says: 'The page after the last item is empty', page },
    steps: [...putThreeItems, query({ Limit: 3, ...startKey(3) })],
    response: queryResult(),
  },
  {
    ...{ says: 'A page that is not full has no LastEvaluatedKey', page },
    steps: [...putThreeItems, query({ Limit: 4 })],
    response: queryResult(1, 2, 3),
  },
  {
    ...{ says: 'Pagination works in descending order', page },
    steps: [...putThreeItems, query({ Limit: 1, ScanIndexForward: false, ...startKey(3) })],
    response: { ...queryResult(2), ...lastEvaluatedKey(2) },
  },
  {
    ...{ says: 'A page can start from a key that does not exist', page },
    steps: [...putThreeItems, query(startKey(1.5))],
    response: queryResult(2, 3),
  },
  {
    ...{
      says: 'An empty result set and a LastEvaluatedKey if all items were filtered out',
      page: 'API_Query',
    },
    steps: [...putThreeItems, query({ Limit: 2, FilterExpression: 'attribute_exists(a)' })],
    response: { Items: [], Count: 0, ScannedCount: 2, ...lastEvaluatedKey(2) },
  },
  {
    ...{ says: 'COUNT is paginated too', page },
    steps: [...putThreeItems, query({ Limit: 2, Select: 'COUNT' })],
    response: { Count: 2, ScannedCount: 2, ...lastEvaluatedKey(2) },
  },
];

export const answers: readonly Case[] = [...capacity, ...returnValues, ...pagination];
