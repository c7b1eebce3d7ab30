/** Cases for valid and invalid queries of secondary indexes. */
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { invalid, one, S } from './parts.ts';

const index = (IndexName: string, keys: readonly string[], ProjectionType: string): object => ({
  IndexName,
  KeySchema: keys.map((AttributeName, i) => ({
    AttributeName,
    KeyType: i === 0 ? 'HASH' : 'RANGE',
  })),
  Projection: { ProjectionType },
});

export const sharedGlobal = [
  {
    ...{ TableName: 'with-global', BillingMode: 'PAY_PER_REQUEST' },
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

const queried = (IndexName: string, more: object): Step => [
  'Query',
  {
    ...{ TableName: 'with-global', IndexName },
    KeyConditionExpression: `${IndexName === 'local' ? 'k' : 'g'} = :k`,
    ExpressionAttributeValues: { ':k': key.k },
    ...more,
  },
];
const refused = (IndexName: string, more: object, message: string): Case => ({
  says: `${IndexName}: ${JSON.stringify(more)}`,
  ...{ page: 'SecondaryIndexes', steps: [queried(IndexName, more)] },
  refused: ['ValidationException', message],
});
const filter = { FilterExpression: 'attribute_exists(a) OR b = a' };
const start = { ...key, s: S('x') };
const faults: readonly Case[] = [
  refused('keys-only', { ConsistentRead: true }, 'Consistent reads are not supported on global'),
  refused(
    'keys-only',
    { Select: 'ALL_ATTRIBUTES' },
    `${invalid}Select type ALL_ATTRIBUTES is not supported for global secondary index keys-only because its projection type is not ALL`,
  ),
  refused(
    'keys-only',
    { ProjectionExpression: 'k, a, b.c' },
    `${invalid}Global secondary index keys-only does not project [a, b]`,
  ),
  ...['keys-only', 'local'].map((name) =>
    refused(
      name,
      filter,
      `${invalid}Secondary index ${name} does not project one or more filter attributes: [a, b]`,
    ),
  ),
  refused(
    'whole',
    { FilterExpression: 't = :k' },
    'Filter Expression can only contain non-primary key attributes: Primary key attribute: t',
  ),
  refused('whole', { ExclusiveStartKey: start }, 'The provided starting key is invalid'),
  refused(
    'whole',
    { ExclusiveStartKey: { ...start, g: S('other'), t: S('x') } },
    'The provided starting key is outside query boundaries based on provided conditions',
  ),
  refused(
    'whole',
    { ExclusiveStartKey: { ...key, s: one, g: key.k, t: S('x') } },
    'The provided starting key is invalid: The provided key element does not match the schema',
  ),
  refused('none', {}, 'The table does not have the specified index: none'),
];

const put = (s: string, more: object): Step => [
  'PutItem',
  { TableName: 'with-global', Item: { ...key, s: S(s), ...more } },
];
const fetched: Case = {
  says: 'For every matching item, DynamoDB must perform an additional read of the table: a fetch.',
  page: 'LSI',
  steps: [
    put('1', { t: S('1'), a: one }),
    put('2', { t: S('2'), a: S('x'.repeat(5_000)) }),
    queried('local', { ProjectionExpression: 's, a', Limit: 1, ReturnConsumedCapacity: 'INDEXES' }),
  ],
  answer: {
    Items: [{ s: S('1'), a: one }],
    ...{ Count: 1, ScannedCount: 1, LastEvaluatedKey: { ...key, s: S('1'), t: S('1') } },
    ConsumedCapacity: {
      ...{ TableName: 'with-global', CapacityUnits: 1, Table: { CapacityUnits: 0.5 } },
      LocalSecondaryIndexes: { local: { CapacityUnits: 0.5 } },
    },
  },
};

export const indexReads: readonly Case[] = [...faults, fetched];
