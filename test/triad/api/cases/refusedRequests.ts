/** Cases for invalid requests, and for the order in which their errors are detected. */
import { key, put } from './case.ts';
import type { Case, Step } from './case.ts';
import { one, queryNumbers as query } from './builders.ts';

const errorCase = (
  title: string,
  step: Step,
  message: string,
  name = 'ValidationException',
): Case => ({
  title,
  docPage: `API_${step[0]}`,
  steps: [step],
  expectedError: [name, message],
});
const validationPrefix = '1 validation error detected: Value ';
const memberMust = 'failed to satisfy constraint: Member must ';
const tableOperations: readonly Step[] = [
  ['GetItem', { Key: key }],
  ['PutItem', { Item: key }],
  ['UpdateItem', { Key: key }],
  ['DeleteItem', { Key: key }],
  ['Scan', {}],
  ['Query', { KeyConditionExpression: 'k = :k', ExpressionAttributeValues: { ':k': one } }],
];
const scan = (extra: object): Step => ['Scan', { TableName: 'plain', ...extra }];
const numberedKeys = (count: number): readonly object[] =>
  Array.from({ length: count }, (_, i) => ({ ...key, n: { N: String(i) } }));
const missingTable = { TableName: 'no-such-table' };
const errors: readonly Case[] = [
  ...tableOperations.flatMap(([operation, extra]) => [
    errorCase(
      `${operation} rejects a nonexistent table`,
      [operation, { ...extra, ...missingTable }],
      'Requested resource not found',
      'ResourceNotFoundException',
    ),
    errorCase(
      `${operation} requires a table name`,
      [operation, extra],
      `${validationPrefix}null at 'tableName' ${memberMust}not be null`,
    ),
    errorCase(
      `${operation} rejects an invalid table name`,
      [operation, { ...extra, TableName: 'a/b' }],
      `${validationPrefix}'a/b' at 'tableName' ${memberMust}satisfy regular expression pattern: [a-zA-Z0-9_.-]+`,
    ),
    errorCase(
      `${operation} rejects an invalid ReturnConsumedCapacity`,
      [operation, { ...extra, ...missingTable, ReturnConsumedCapacity: 'ALL' }],
      `${validationPrefix}'ALL' at 'returnConsumedCapacity' ${memberMust}satisfy enum value set: [INDEXES, TOTAL, NONE]`,
    ),
  ]),
  errorCase(
    'Expressions are validated before the table is looked up',
    ['GetItem', { ...missingTable, Key: key, ProjectionExpression: 'a,,b' }],
    'Invalid ProjectionExpression: Syntax error; token: ","',
  ),
  errorCase(
    'An invalid ReturnItemCollectionMetrics is rejected',
    put({}, { ReturnItemCollectionMetrics: 'ALL' }),
    `${validationPrefix}'ALL' at 'returnItemCollectionMetrics' ${memberMust}satisfy enum value set: [SIZE, NONE]`,
  ),
  errorCase(
    'Limit must be at least 1',
    scan({ Limit: 0 }),
    `${validationPrefix}'0' at 'limit' ${memberMust}have value greater than or equal to 1`,
  ),
  errorCase(
    'An invalid Select is rejected',
    scan({ Select: 'ALL' }),
    `${validationPrefix}'ALL' at 'select' ${memberMust}satisfy enum value set: [SPECIFIC_ATTRIBUTES, COUNT, ALL_ATTRIBUTES, ALL_PROJECTED_ATTRIBUTES]`,
  ),
  errorCase(
    'With ProjectionExpression Select can only be SPECIFIC_ATTRIBUTES',
    scan({ Select: 'ALL_ATTRIBUTES', ProjectionExpression: 'a' }),
    'Cannot specify the ProjectionExpression when choosing to get ALL_ATTRIBUTES',
  ),
  errorCase(
    'If you provide Segment, you must also provide TotalSegments',
    scan({ Segment: 0 }),
    'The TotalSegments parameter is required but was not present in the request when Segment parameter is present',
  ),
  errorCase(
    'If you specify TotalSegments, you must also specify Segment',
    scan({ TotalSegments: 2 }),
    'The Segment parameter is required but was not present in the request when parameter TotalSegments is present',
  ),
  errorCase(
    'Segment must be less than TotalSegments',
    scan({ Segment: 2, TotalSegments: 2 }),
    'The Segment parameter is zero-based and must be less than parameter TotalSegments: Segment: 2 is not less than TotalSegments: 2',
  ),
  errorCase(
    'TotalSegments: Maximum value of 1000000',
    scan({ Segment: 0, TotalSegments: 1_000_001 }),
    `${validationPrefix}'1000001' at 'totalSegments' ${memberMust}have value less than or equal to 1000000`,
  ),
  errorCase(
    'A starting key must match the key schema: Scan',
    scan({ ExclusiveStartKey: { a: one } }),
    'The provided starting key is invalid: The provided key element does not match the schema',
  ),
  errorCase(
    'A starting key must match the key schema: Query',
    query({ ExclusiveStartKey: key }),
    'The provided starting key is invalid',
  ),
  errorCase(
    'A starting key must be in the queried partition',
    query({ ExclusiveStartKey: { k: { S: 'x' }, n: one } }),
    'The provided starting key is outside query boundaries based on provided conditions',
  ),
  errorCase(
    'A FilterExpression does not allow key attributes.',
    query({ FilterExpression: 'n > :n', ExpressionAttributeValues: { ':k': key.k, ':n': one } }),
    'Filter Expression can only contain non-primary key attributes: Primary key attribute: n',
  ),
  errorCase(
    'A query requires a key condition',
    ['Query', { TableName: 'plain' }],
    'Either the KeyConditions or KeyConditionExpression parameter must be specified in the request.',
  ),
  errorCase(
    'BatchGetItem allows at most 100 items',
    ['BatchGetItem', { RequestItems: { numbers: { Keys: numberedKeys(101) } } }],
    `${validationPrefix}at 'RequestItems.numbers.member.Keys'`,
  ),
  errorCase(
    'BatchGetItem allows at most 100 items across all tables',
    [
      'BatchGetItem',
      { RequestItems: { numbers: { Keys: numberedKeys(100) }, plain: { Keys: [key] } } },
    ],
    'Too many items requested for the BatchGetItem call',
  ),
  errorCase(
    'BatchGetItem rejects duplicate keys',
    ['BatchGetItem', { RequestItems: { 'no-such-table': { Keys: [key, key] } } }],
    'Provided list of item keys contains duplicates',
  ),
  errorCase(
    'BatchGetItem rejects a nonexistent table',
    ['BatchGetItem', { RequestItems: { 'no-such-table': { Keys: [key] } } }],
    'Requested resource not found',
    'ResourceNotFoundException',
  ),
  errorCase(
    'BatchWriteItem allows at most 25 requests',
    [
      'BatchWriteItem',
      { RequestItems: { numbers: numberedKeys(26).map((Item) => ({ PutRequest: { Item } })) } },
    ],
    `${validationPrefix}at 'RequestItems'`,
  ),
  errorCase(
    'BatchWriteItem allows at most 25 requests across all tables',
    [
      'BatchWriteItem',
      {
        RequestItems: {
          numbers: numberedKeys(25).map((Item) => ({ PutRequest: { Item } })),
          plain: [{ PutRequest: { Item: key } }],
        },
      },
    ],
    'Too many items requested for the BatchWriteItem call',
  ),
  errorCase(
    'BatchWriteItem rejects a nonexistent table',
    ['BatchWriteItem', { RequestItems: { 'no-such-table': [{ PutRequest: { Item: key } }] } }],
    'Requested resource not found',
    'ResourceNotFoundException',
  ),
  errorCase(
    'ListTables allows at most 100 names',
    ['ListTables', { Limit: 101 }],
    `${validationPrefix}'101' at 'limit' ${memberMust}have value less than or equal to 100`,
  ),
  errorCase(
    'DescribeTable rejects a nonexistent table',
    ['DescribeTable', missingTable],
    'Requested resource not found: Table: no-such-table not found',
    'ResourceNotFoundException',
  ),
];

export const refusedRequests: readonly Case[] = errors;
