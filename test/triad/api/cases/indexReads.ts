/** Cases for valid and invalid queries of secondary indexes. */
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { invalidValuesPrefix, one, S } from './builders.ts';

const index = (IndexName: string, keys: readonly string[], ProjectionType: string): object => ({
  IndexName,
  KeySchema: keys.map((AttributeName, i) => ({
    AttributeName,
    KeyType: i === 0 ? 'HASH' : 'RANGE',
  })),
  Projection: { ProjectionType },
});

export const sharedGlobalIndexTables = [
  {
    TableName: 'with-global',
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: ['k', 's', 'g', 't'].map((AttributeName) => {
      return { AttributeName, AttributeType: 'S' };
    }),
    KeySchema: [
      { AttributeName: 'k', KeyType: 'HASH' },
      { AttributeName: 's', KeyType: 'RANGE' },
    ],
    GlobalSecondaryIndexes: [
      index('keys-only', ['g'], 'KEYS_ONLY'),
      index('whole', ['g', 't'], 'ALL'),
    ],
    LocalSecondaryIndexes: [index('local', ['k', 't'], 'KEYS_ONLY')],
  },
];

const queryIndex = (IndexName: string, extra: object): Step => [
  'Query',
  {
    TableName: 'with-global',
    IndexName,
    KeyConditionExpression: `${IndexName === 'local' ? 'k' : 'g'} = :k`,
    ExpressionAttributeValues: { ':k': key.k },
    ...extra,
  },
];
const errorCase = (IndexName: string, extra: object, message: string): Case => ({
  title: `${IndexName}: ${JSON.stringify(extra)}`,
  docPage: 'SecondaryIndexes',
  steps: [queryIndex(IndexName, extra)],
  expectedError: ['ValidationException', message],
});
const filter = { FilterExpression: 'attribute_exists(a) OR b = a' };
const startKey = { ...key, s: S('x') };
const errors: readonly Case[] = [
  errorCase('keys-only', { ConsistentRead: true }, 'Consistent reads are not supported on global'),
  errorCase(
    'keys-only',
    { Select: 'ALL_ATTRIBUTES' },
    `${invalidValuesPrefix}Select type ALL_ATTRIBUTES is not supported for global secondary index keys-only because its projection type is not ALL`,
  ),
  errorCase(
    'keys-only',
    { ProjectionExpression: 'k, a, b.c' },
    `${invalidValuesPrefix}Global secondary index keys-only does not project [a, b]`,
  ),
  ...['keys-only', 'local'].map((name) =>
    errorCase(
      name,
      filter,
      `${invalidValuesPrefix}Secondary index ${name} does not project one or more filter attributes: [a, b]`,
    ),
  ),
  errorCase(
    'whole',
    { FilterExpression: 't = :k' },
    'Filter Expression can only contain non-primary key attributes: Primary key attribute: t',
  ),
  errorCase('whole', { ExclusiveStartKey: startKey }, 'The provided starting key is invalid'),
  errorCase(
    'whole',
    { ExclusiveStartKey: { ...startKey, g: S('other'), t: S('x') } },
    'The provided starting key is outside query boundaries based on provided conditions',
  ),
  errorCase(
    'whole',
    { ExclusiveStartKey: { ...key, s: one, g: key.k, t: S('x') } },
    'The provided starting key is invalid: The provided key element does not match the schema',
  ),
  errorCase('none', {}, 'The table does not have the specified index: none'),
];

const put = (s: string, extra: object): Step => [
  'PutItem',
  { TableName: 'with-global', Item: { ...key, s: S(s), ...extra } },
];
const fetchCase: Case = {
  title: 'For every matching item, DynamoDB must perform an additional read of the table: a fetch.',
  docPage: 'LSI',
  steps: [
    put('1', { t: S('1'), a: one }),
    put('2', { t: S('2'), a: S('x'.repeat(5_000)) }),
    queryIndex('local', {
      ProjectionExpression: 's, a',
      Limit: 1,
      ReturnConsumedCapacity: 'INDEXES',
    }),
  ],
  response: {
    Items: [{ s: S('1'), a: one }],
    Count: 1,
    ScannedCount: 1,
    LastEvaluatedKey: { ...key, s: S('1'), t: S('1') },
    ConsumedCapacity: {
      TableName: 'with-global',
      CapacityUnits: 1,
      Table: { CapacityUnits: 0.5 },
      LocalSecondaryIndexes: { local: { CapacityUnits: 0.5 } },
    },
  },
};

export const indexReads: readonly Case[] = [...errors, fetchCase];
