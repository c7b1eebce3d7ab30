/** Cases for invalid requests, and for the order in which their errors are detected. */
import { key, put } from './case.ts';
import type { Case, Step } from './case.ts';
import { one, queryNumbers as query } from './parts.ts';

const refused = (
  says: string,
  step: Step,
  message: string,
  name = 'ValidationException',
): Case => ({
  ...{ says, page: `API_${step[0]}`, steps: [step] },
  refused: [name, message],
});
const constraint = '1 validation error detected: Value ';
const failed = 'failed to satisfy constraint: Member must ';
const tables: readonly Step[] = [
  ['GetItem', { Key: key }],
  ['PutItem', { Item: key }],
  ['UpdateItem', { Key: key }],
  ['DeleteItem', { Key: key }],
  ['Scan', {}],
  ['Query', { KeyConditionExpression: 'k = :k', ExpressionAttributeValues: { ':k': one } }],
];
const scan = (more: object): Step => ['Scan', { TableName: 'plain', ...more }];
const many = (count: number): readonly object[] =>
  Array.from({ length: count }, (_, i) => ({ ...key, n: { N: String(i) } }));
const gone = { TableName: 'no-such-table' };
const errors: readonly Case[] = [
  ...tables.flatMap(([operation, more]) => [
    refused(
      `${operation} rejects a nonexistent table`,
      [operation, { ...more, ...gone }],
      'Requested resource not found',
      'ResourceNotFoundException',
    ),
    refused(
      `${operation} requires a table name`,
      [operation, more],
      `${constraint}null at 'tableName' ${failed}not be null`,
    ),
    refused(
      `${operation} rejects an invalid table name`,
      [operation, { ...more, TableName: 'a/b' }],
      `${constraint}'a/b' at 'tableName' ${failed}satisfy regular expression pattern: [a-zA-Z0-9_.-]+`,
    ),
    refused(
      `${operation} rejects an invalid ReturnConsumedCapacity`,
      [operation, { ...more, ...gone, ReturnConsumedCapacity: 'ALL' }],
      `${constraint}'ALL' at 'returnConsumedCapacity' ${failed}satisfy enum value set: [INDEXES, TOTAL, NONE]`,
    ),
  ]),
  refused(
    'Expressions are validated before the table is looked up',
    ['GetItem', { ...gone, Key: key, ProjectionExpression: 'a,,b' }],
    'Invalid ProjectionExpression: Syntax error; token: ","',
  ),
  refused(
    'An invalid ReturnItemCollectionMetrics is rejected',
    put({}, { ReturnItemCollectionMetrics: 'ALL' }),
    `${constraint}'ALL' at 'returnItemCollectionMetrics' ${failed}satisfy enum value set: [SIZE, NONE]`,
  ),
  refused(
    'Limit must be at least 1',
    scan({ Limit: 0 }),
    `${constraint}'0' at 'limit' ${failed}have value greater than or equal to 1`,
  ),
  refused(
    'An invalid Select is rejected',
    scan({ Select: 'ALL' }),
    `${constraint}'ALL' at 'select' ${failed}satisfy enum value set: [SPECIFIC_ATTRIBUTES, COUNT, ALL_ATTRIBUTES, ALL_PROJECTED_ATTRIBUTES]`,
  ),
  refused(
    'With ProjectionExpression Select can only be SPECIFIC_ATTRIBUTES',
    scan({ Select: 'ALL_ATTRIBUTES', ProjectionExpression: 'a' }),
    'Cannot specify the ProjectionExpression when choosing to get ALL_ATTRIBUTES',
  ),
  refused(
    'If you provide Segment, you must also provide TotalSegments',
    scan({ Segment: 0 }),
    'The TotalSegments parameter is required but was not present in the request when Segment parameter is present',
  ),
  refused(
    'If you specify TotalSegments, you must also specify Segment',
    scan({ TotalSegments: 2 }),
    'The Segment parameter is required but was not present in the request when parameter TotalSegments is present',
  ),
  refused(
    'Segment must be less than TotalSegments',
    scan({ Segment: 2, TotalSegments: 2 }),
    'The Segment parameter is zero-based and must be less than parameter TotalSegments: Segment: 2 is not less than TotalSegments: 2',
  ),
  refused(
    'TotalSegments: Maximum value of 1000000',
    scan({ Segment: 0, TotalSegments: 1_000_001 }),
    `${constraint}'1000001' at 'totalSegments' ${failed}have value less than or equal to 1000000`,
  ),
  refused(
    'A starting key must match the key schema: Scan',
    scan({ ExclusiveStartKey: { a: one } }),
    'The provided starting key is invalid: The provided key element does not match the schema',
  ),
  refused(
    'A starting key must match the key schema: Query',
    query({ ExclusiveStartKey: key }),
    'The provided starting key is invalid',
  ),
  refused(
    'A starting key must be in the queried partition',
    query({ ExclusiveStartKey: { k: { S: 'x' }, n: one } }),
    'The provided starting key is outside query boundaries based on provided conditions',
  ),
  refused(
    'A FilterExpression does not allow key attributes.',
    query({ FilterExpression: 'n > :n', ExpressionAttributeValues: { ':k': key.k, ':n': one } }),
    'Filter Expression can only contain non-primary key attributes: Primary key attribute: n',
  ),
  refused(
    'A query requires a key condition',
    ['Query', { TableName: 'plain' }],
    'Either the KeyConditions or KeyConditionExpression parameter must be specified in the request.',
  ),
  refused(
    'BatchGetItem allows at most 100 items',
    ['BatchGetItem', { RequestItems: { numbers: { Keys: many(101) } } }],
    `${constraint}at 'RequestItems.numbers.member.Keys'`,
  ),
  refused(
    'BatchGetItem allows at most 100 items across all tables',
    ['BatchGetItem', { RequestItems: { numbers: { Keys: many(100) }, plain: { Keys: [key] } } }],
    'Too many items requested for the BatchGetItem call',
  ),
  refused(
    'BatchGetItem rejects duplicate keys',
    ['BatchGetItem', { RequestItems: { 'no-such-table': { Keys: [key, key] } } }],
    'Provided list of item keys contains duplicates',
  ),
  refused(
    'BatchGetItem rejects a nonexistent table',
    ['BatchGetItem', { RequestItems: { 'no-such-table': { Keys: [key] } } }],
    'Requested resource not found',
    'ResourceNotFoundException',
  ),
  refused(
    'BatchWriteItem allows at most 25 requests',
    [
      'BatchWriteItem',
      { RequestItems: { numbers: many(26).map((Item) => ({ PutRequest: { Item } })) } },
    ],
    `${constraint}at 'RequestItems'`,
  ),
  refused(
    'BatchWriteItem allows at most 25 requests across all tables',
    [
      'BatchWriteItem',
      {
        RequestItems: {
          numbers: many(25).map((Item) => ({ PutRequest: { Item } })),
          plain: [{ PutRequest: { Item: key } }],
        },
      },
    ],
    'Too many items requested for the BatchWriteItem call',
  ),
  refused(
    'BatchWriteItem rejects a nonexistent table',
    ['BatchWriteItem', { RequestItems: { 'no-such-table': [{ PutRequest: { Item: key } }] } }],
    'Requested resource not found',
    'ResourceNotFoundException',
  ),
  refused(
    'ListTables allows at most 100 names',
    ['ListTables', { Limit: 101 }],
    `${constraint}'101' at 'limit' ${failed}have value less than or equal to 100`,
  ),
  refused(
    'DescribeTable rejects a nonexistent table',
    ['DescribeTable', gone],
    'Requested resource not found: Table: no-such-table not found',
    'ResourceNotFoundException',
  ),
];

export const refusedRequests: readonly Case[] = errors;
