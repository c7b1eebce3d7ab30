/**
 * Cases for the contents of responses: return values, consumed capacity and pagination. Each case
 * sends its `steps` in order, and checks the response to the last one.
 */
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
  title,
  docPage: 'CapacityUnitCalculations',
  steps,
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
    title: 'INDEXES also reports the capacity of the table',
    docPage: 'API_GetItem',
    steps: [get({ ReturnConsumedCapacity: 'INDEXES' })],
    response: {
      ConsumedCapacity: { TableName: 'plain', CapacityUnits: 1, Table: { CapacityUnits: 1 } },
    },
  },
  {
    title: 'NONE reports no consumed capacity',
    docPage: 'API_GetItem',
    steps: [get({ ReturnConsumedCapacity: 'NONE' })],
    response: {},
  },
  {
    title: 'BatchGetItem rounds each item',
    docPage: 'CapacityUnitCalculations',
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
    title: 'BatchWriteItem rounds each item',
    docPage: 'CapacityUnitCalculations',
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

const returnValuesCase = (ReturnValues: string, expectedResponse: object): Case => ({
  title: `UpdateItem returns ${ReturnValues}`,
  docPage: 'API_UpdateItem',
  steps: [
    put({ a: one, b: one, m: { M: { x: one, y: one } } }),
    update('SET a = :a, m.x = :a REMOVE b', { ':a': two }, { ReturnValues }),
  ],
  response: expectedResponse,
});
const oldAttributes = { a: one, b: one, m: { M: { x: one, y: one } } };
const invalidReturnValuesCase = (step: Step): Case => ({
  title: `${step[0]} does not recognize any values other than NONE or ALL_OLD`,
  docPage: `API_${step[0]}`,
  steps: [step],
  expectedError: ['ValidationException', 'ReturnValues can only be ALL_OLD or NONE'],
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
    title: 'PutItem with ALL_OLD returns nothing for a new item',
    docPage: 'API_PutItem',
    steps: [put({}, { ReturnValues: 'ALL_OLD' })],
    response: {},
  },
  {
    title: 'DeleteItem with ALL_OLD returns the deleted item',
    docPage: 'API_DeleteItem',
    steps: [put({ a: one }), remove({ ReturnValues: 'ALL_OLD' })],
    response: attributes({ a: one }),
  },
  {
    title: 'DeleteItem is idempotent',
    docPage: 'API_DeleteItem',
    steps: [put({}), remove(), remove()],
    response: {},
  },
  {
    title: 'ReturnValuesOnConditionCheckFailure: ALL_OLD',
    docPage: 'API_PutItem',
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
    expectedError: ['ConditionalCheckFailedException', 'The conditional request failed'],
    partialResponse: { Item: { a: one } },
  },
];

const queryResult = (...sortKeys: number[]): object => ({
  Items: sortKeys.map((n) => ({ ...key, n: { N: String(n) } })),
  Count: sortKeys.length,
  ScannedCount: sortKeys.length,
});
const lastEvaluatedKey = (n: number): object => ({
  LastEvaluatedKey: { ...key, n: { N: String(n) } },
});
const putThreeItems = [3, 1, 2].map((n) => putNumbered(n));
const startKey = (n: number): object => ({ ExclusiveStartKey: { ...key, n: { N: String(n) } } });
const docPage = 'Query.Pagination';
const pagination: readonly Case[] = [
  {
    title: 'A full page has a LastEvaluatedKey even if no items remain',
    docPage,
    steps: [...putThreeItems, query({ Limit: 3 })],
    response: { ...queryResult(1, 2, 3), ...lastEvaluatedKey(3) },
  },
  {
    title: 'The page after the last item is empty',
    docPage,
    steps: [...putThreeItems, query({ Limit: 3, ...startKey(3) })],
    response: queryResult(),
  },
  {
    title: 'A page that is not full has no LastEvaluatedKey',
    docPage,
    steps: [...putThreeItems, query({ Limit: 4 })],
    response: queryResult(1, 2, 3),
  },
  {
    title: 'Pagination works in descending order',
    docPage,
    steps: [...putThreeItems, query({ Limit: 1, ScanIndexForward: false, ...startKey(3) })],
    response: { ...queryResult(2), ...lastEvaluatedKey(2) },
  },
  {
    title: 'A page can start from a key that does not exist',
    docPage,
    steps: [...putThreeItems, query(startKey(1.5))],
    response: queryResult(2, 3),
  },
  {
    title: 'An empty result set and a LastEvaluatedKey if all items were filtered out',
    docPage: 'API_Query',
    steps: [...putThreeItems, query({ Limit: 2, FilterExpression: 'attribute_exists(a)' })],
    response: { Items: [], Count: 0, ScannedCount: 2, ...lastEvaluatedKey(2) },
  },
  {
    title: 'COUNT is paginated too',
    docPage,
    steps: [...putThreeItems, query({ Limit: 2, Select: 'COUNT' })],
    response: { Count: 2, ScannedCount: 2, ...lastEvaluatedKey(2) },
  },
];

export const answers: readonly Case[] = [...capacity, ...returnValues, ...pagination];
