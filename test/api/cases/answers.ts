/** Cases for the contents of responses: return values, consumed capacity and pagination. */
import { attributes, get, key, put, update } from './case.ts';
import type { Case, Step } from './case.ts';
import { one, queryNumbers as query } from './parts.ts';

const two = { N: '2' };
const text = (bytes: number): object => ({ S: 'x'.repeat(bytes) });
const total = { ReturnConsumedCapacity: 'TOTAL' };

const costs = (
  says: string,
  steps: readonly Step[],
  CapacityUnits: number,
  table = 'plain',
): Case => ({
  ...{ says, page: 'CapacityUnitCalculations', steps },
  part: { ConsumedCapacity: { TableName: table, CapacityUnits } },
});
const remove = (more: object = {}): Step => [
  'DeleteItem',
  { TableName: 'plain', Key: key, ...more },
];
const sorted = (n: number, more: object = {}): Step => [
  'PutItem',
  { TableName: 'numbers', Item: { ...key, n: { N: String(n) }, ...more } },
];
const capacity: readonly Case[] = [
  costs('A write of up to 1 KB costs one unit', [put({}, total)], 1),
  costs('A write of 1.6 KB costs two units', [put({ a: text(1600) }, total)], 2),
  costs(
    'A put is charged for the larger of the old and the new item',
    [put({ a: text(2500) }), put({}, total)],
    3,
  ),
  costs(
    'An update is charged for the larger of the old and the new item',
    [put({ a: text(2500) }), update('REMOVE a', undefined, total)],
    3,
  ),
  costs('A delete is charged for the size of the deleted item', [put({ a: text(1600) }), remove(total)], 2),
  costs('Deleting a nonexistent item costs one unit', [remove(total)], 1),
  costs('A strongly consistent read of up to 4 KB costs one unit', [put({ a: text(3500) }), get(total)], 1),
  costs('A read of 10 KB is rounded up to 12 KB', [put({ a: text(10_000) }), get(total)], 3),
  costs(
    'A read is charged for the whole item, regardless of the projection',
    [put({ a: text(10_000), b: one }), get({ ...total, ProjectionExpression: 'b' })],
    3,
  ),
  costs('Reading a nonexistent item costs one unit', [get(total)], 1),
  costs('An eventually consistent read costs half as much', [get({ ...total, ConsistentRead: false })], 0.5),
  costs(
    'A query is charged as one read of the total size of its items',
    [sorted(1, { a: text(3000) }), sorted(2, { a: text(3000) }), query(total)],
    2,
    'numbers',
  ),
  costs(
    'A filter does not reduce the cost of a query',
    [sorted(1, { a: text(5000) }), query({ ...total, FilterExpression: 'attribute_exists(b)' })],
    2,
    'numbers',
  ),
  costs('A query that finds nothing costs one unit', [query(total)], 1, 'numbers'),
  {
    ...{ says: 'INDEXES also reports the capacity of the table', page: 'API_GetItem' },
    steps: [get({ ReturnConsumedCapacity: 'INDEXES' })],
    answer: {
      ConsumedCapacity: { TableName: 'plain', CapacityUnits: 1, Table: { CapacityUnits: 1 } },
    },
  },
  {
    ...{ says: 'NONE reports no consumed capacity', page: 'API_GetItem' },
    steps: [get({ ReturnConsumedCapacity: 'NONE' })],
    answer: {},
  },
  {
    ...{ says: 'BatchGetItem rounds each item', page: 'CapacityUnitCalculations' },
    steps: [
      sorted(1, { a: text(1500) }),
      sorted(2, { a: text(6500) }),
      [
        'BatchGetItem',
        {
          ...total,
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
    part: { ConsumedCapacity: [{ TableName: 'numbers', CapacityUnits: 3 }] },
  },
  {
    ...{ says: 'BatchWriteItem rounds each item', page: 'CapacityUnitCalculations' },
    steps: [
      [
        'BatchWriteItem',
        {
          ...total,
          RequestItems: {
            numbers: [
              { PutRequest: { Item: { ...key, n: one, a: text(500) } } },
              { PutRequest: { Item: { ...key, n: two, a: text(3500) } } },
            ],
          },
        },
      ],
    ],
    answer: {
      UnprocessedItems: {},
      ConsumedCapacity: [{ TableName: 'numbers', CapacityUnits: 5 }],
    },
  },
];

const returned = (ReturnValues: string, answer: object): Case => ({
  ...{ says: `UpdateItem returns ${ReturnValues}`, page: 'API_UpdateItem' },
  steps: [
    put({ a: one, b: one, m: { M: { x: one, y: one } } }),
    update('SET a = :a, m.x = :a REMOVE b', { ':a': two }, { ReturnValues }),
  ],
  answer,
});
const old = { a: one, b: one, m: { M: { x: one, y: one } } };
const wrongReturn = (step: Step): Case => ({
  ...{
    says: `${step[0]} does not recognize any values other than NONE or ALL_OLD`,
    page: `API_${step[0]}`,
  },
  steps: [step],
  refused: ['ValidationException', 'ReturnValues can only be ALL_OLD or NONE'],
});
const values: readonly Case[] = [
  returned('NONE', {}),
  returned('ALL_OLD', attributes(old)),
  returned('ALL_NEW', attributes({ a: two, m: { M: { x: two, y: one } } })),
  returned('UPDATED_OLD', { Attributes: { a: one, b: one, m: { M: { x: one } } } }),
  returned('UPDATED_NEW', { Attributes: { a: two, m: { M: { x: two } } } }),
  ...['ALL_NEW', 'UPDATED_OLD', 'UPDATED_NEW'].flatMap((ReturnValues) => [
    wrongReturn(put({}, { ReturnValues })),
    wrongReturn(remove({ ReturnValues })),
  ]),
  {
    ...{ says: 'PutItem with ALL_OLD returns nothing for a new item', page: 'API_PutItem' },
    steps: [put({}, { ReturnValues: 'ALL_OLD' })],
    answer: {},
  },
  {
    ...{ says: 'DeleteItem with ALL_OLD returns the deleted item', page: 'API_DeleteItem' },
    steps: [put({ a: one }), remove({ ReturnValues: 'ALL_OLD' })],
    answer: attributes({ a: one }),
  },
  {
    ...{ says: 'DeleteItem is idempotent', page: 'API_DeleteItem' },
    steps: [put({}), remove(), remove()],
    answer: {},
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
    part: { Item: { a: one } },
  },
];

const found = (...all: number[]): object => ({
  Items: all.map((n) => ({ ...key, n: { N: String(n) } })),
  ...{ Count: all.length, ScannedCount: all.length },
});
const last = (n: number): object => ({ LastEvaluatedKey: { ...key, n: { N: String(n) } } });
const three = [3, 1, 2].map((n) => sorted(n));
const start = (n: number): object => ({ ExclusiveStartKey: { ...key, n: { N: String(n) } } });
const page = 'Query.Pagination';
const pages: readonly Case[] = [
  {
    ...{ says: 'A full page has a LastEvaluatedKey even if no items remain', page },
    steps: [...three, query({ Limit: 3 })],
    answer: { ...found(1, 2, 3), ...last(3) },
  },
  {
    ...{ says: 'The page after the last item is empty', page },
    steps: [...three, query({ Limit: 3, ...start(3) })],
    answer: found(),
  },
  {
    ...{ says: 'A page that is not full has no LastEvaluatedKey', page },
    steps: [...three, query({ Limit: 4 })],
    answer: found(1, 2, 3),
  },
  {
    ...{ says: 'Pagination works in descending order', page },
    steps: [...three, query({ Limit: 1, ScanIndexForward: false, ...start(3) })],
    answer: { ...found(2), ...last(2) },
  },
  {
    ...{ says: 'A page can start from a key that does not exist', page },
    steps: [...three, query(start(1.5))],
    answer: found(2, 3),
  },
  {
    ...{
      says: 'An empty result set and a LastEvaluatedKey if all items were filtered out',
      page: 'API_Query',
    },
    steps: [...three, query({ Limit: 2, FilterExpression: 'attribute_exists(a)' })],
    answer: { Items: [], Count: 0, ScannedCount: 2, ...last(2) },
  },
  {
    ...{ says: 'COUNT is paginated too', page },
    steps: [...three, query({ Limit: 2, Select: 'COUNT' })],
    answer: { Count: 2, ScannedCount: 2, ...last(2) },
  },
];

export const answers: readonly Case[] = [...capacity, ...values, ...pages];
