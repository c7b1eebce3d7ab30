/**
 * Cases for table descriptions in each status, invalid table definitions, and item collection
 * metrics.
 */
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { invalid } from './parts.ts';

const defined = (...names: readonly string[]): readonly object[] =>
  names.map((AttributeName) => ({ AttributeName, AttributeType: 'S' }));
const schema = (HASH: string, RANGE?: string): readonly object[] => [
  { AttributeName: HASH, KeyType: 'HASH' },
  ...(RANGE === undefined ? [] : [{ AttributeName: RANGE, KeyType: 'RANGE' }]),
];
const make = (TableName: string, more: object = {}): Step => [
  'CreateTable',
  {
    ...{ TableName, BillingMode: 'PAY_PER_REQUEST' },
    ...{ AttributeDefinitions: defined('k'), KeySchema: schema('k'), ...more },
  },
];
const describe = (TableName: string): Step => ['DescribeTable', { TableName }];
const index = (IndexName: string, KeySchema: readonly object[], more: object = {}): object => ({
  ...{ IndexName, KeySchema, Projection: { ProjectionType: 'ALL' }, ...more },
});
const units = { ReadCapacityUnits: 5, WriteCapacityUnits: 5 };
const page = 'API_TableDescription';

const descriptions: readonly Case[] = [
  {
    ...{ says: 'CREATING - The table is being created.', page },
    steps: [
      make('described1', {
        AttributeDefinitions: defined('z', 'k', 'g'),
        KeySchema: schema('z', 'k'),
        GlobalSecondaryIndexes: [index('by-g', schema('g'))],
      }),
    ],
    part: {
      TableDescription: {
        AttributeDefinitions: defined('g', 'k', 'z'),
        TableStatus: 'CREATING',
        BillingModeSummary: { BillingMode: 'PAY_PER_REQUEST' },
        ProvisionedThroughput: {
          ...{ NumberOfDecreasesToday: 0, ReadCapacityUnits: 0, WriteCapacityUnits: 0 },
        },
        GlobalSecondaryIndexes: [{ IndexName: 'by-g', IndexStatus: 'CREATING' }],
      },
    },
  },
  {
    ...{ says: 'ACTIVE - The table is ready for use.', page },
    steps: [
      make('described2', { OnDemandThroughput: { MaxReadRequestUnits: 10 } }),
      describe('described2'),
    ],
    part: {
      Table: {
        TableStatus: 'ACTIVE',
        OnDemandThroughput: { MaxReadRequestUnits: 10, MaxWriteRequestUnits: -1 },
        WarmThroughput: {
          ...{ ReadUnitsPerSecond: 12_000, WriteUnitsPerSecond: 4_000, Status: 'ACTIVE' },
        },
        DeletionProtectionEnabled: false,
      },
    },
  },
  {
    says: 'If table is already in the DELETING state, no error is returned.',
    page: 'API_DeleteTable',
    steps: [
      make('described3', { BillingMode: 'PROVISIONED', ProvisionedThroughput: units }),
      ['DeleteTable', { TableName: 'described3' }],
      ['DeleteTable', { TableName: 'described3' }],
    ],
    part: {
      TableDescription: {
        ...{ TableName: 'described3', TableStatus: 'DELETING', ItemCount: 0, TableSizeBytes: 0 },
        ProvisionedThroughput: { NumberOfDecreasesToday: 0, ...units },
      },
    },
  },
  {
    says: 'UPDATING - The table/index configuration is being updated.',
    page,
    steps: [
      make('described4', { BillingMode: 'PROVISIONED', ProvisionedThroughput: units }),
      [
        'UpdateTable',
        {
          TableName: 'described4',
          ProvisionedThroughput: { ReadCapacityUnits: 6, WriteCapacityUnits: 5 },
        },
      ],
    ],
    part: { TableDescription: { TableStatus: 'UPDATING', ProvisionedThroughput: units } },
  },
];

const refused = (says: string, more: object, message: string): Case => ({
  ...{ says, page: 'API_CreateTable', steps: [make('refused', more)] },
  refused: ['ValidationException', message],
});
const local = (KeySchema: readonly object[]): object => ({
  LocalSecondaryIndexes: [index('loc', KeySchema)],
});
const errors: readonly Case[] = [
  refused(
    'The attributes in KeySchema must also be defined in the AttributeDefinitions array: sort key',
    { KeySchema: schema('k', 's') },
    'Invalid KeySchema: Some index key attribute have no definition',
  ),
  refused(
    'The attributes in KeySchema must also be defined in the AttributeDefinitions array',
    { KeySchema: schema('x') },
    `${invalid}Some index key attributes are not defined in AttributeDefinitions. Keys: [x], AttributeDefinitions: [k]`,
  ),
  refused(
    'An array of attributes that describe the key schema for the table and indexes.',
    { AttributeDefinitions: defined('k', 'x') },
    `${invalid}Number of attributes in KeySchema does not exactly match number of attributes defined in AttributeDefinitions`,
  ),
  refused(
    'If you set BillingMode as PROVISIONED, you must specify this property.',
    { BillingMode: 'PROVISIONED', KeySchema: schema('x') },
    `${invalid}ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is PROVISIONED`,
  ),
  refused(
    'If you set BillingMode as PAY_PER_REQUEST, you cannot specify this property.',
    { ProvisionedThroughput: units },
    `${invalid}Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST`,
  ),
  {
    ...refused(
      'The provisioned throughput settings for the global secondary index',
      {
        BillingMode: 'PROVISIONED',
        ProvisionedThroughput: units,
        AttributeDefinitions: defined('k', 'g'),
        GlobalSecondaryIndexes: [index('by-g', schema('g'))],
      },
      `${invalid}ProvisionedThroughput is not specified for index: by-g`,
    ),
    page: 'github.com/awsdocs/amazon-dynamodb-developer-guide/issues/246',
  },
  refused(
    'An array of attributes that describe the key schema for the table and indexes: index keys must be defined too',
    { GlobalSecondaryIndexes: [index('by-g', schema('k', 'g'))] },
    `${invalid}Some index key attributes are not defined in AttributeDefinitions. Keys: [k, g], AttributeDefinitions: [k]`,
  ),
  refused(
    'One or more global secondary indexes (the maximum is 20)',
    { GlobalSecondaryIndexes: Array.from({ length: 21 }, (_, i) => index(`by-${i}`, schema('k'))) },
    `${invalid}GlobalSecondaryIndex count exceeds the per-table limit of 20`,
  ),
  refused(
    'A local secondary index requires a table with a sort key',
    { AttributeDefinitions: defined('k', 's'), ...local(schema('k', 's')) },
    `${invalid}Table KeySchema does not have a range key, which is required when specifying a LocalSecondaryIndex`,
  ),
];

const collection = { ItemCollectionKey: key, SizeEstimateRangeGB: [0, 1] };
const collected = 'collected';
const item = (s: string): object => ({ ...key, s: { S: s } });
const asked = { ReturnItemCollectionMetrics: 'SIZE' };
const collections: readonly Case[] = [
  {
    says: 'ItemCollectionMetrics is only returned if the ReturnItemCollectionMetrics parameter was specified.',
    page: 'API_PutItem',
    steps: [
      make(collected, {
        AttributeDefinitions: defined('k', 's', 'l'),
        ...{ KeySchema: schema('k', 's'), ...local(schema('k', 'l')) },
      }),
      ['PutItem', { TableName: collected, Item: item('a'), ...asked }],
    ],
    answer: { ItemCollectionMetrics: collection },
  },
  {
    says: 'If the table does not have any local secondary indexes, this information is not returned in the response.',
    page: 'API_PutItem',
    steps: [['PutItem', { TableName: 'plain', Item: key, ...asked }]],
    answer: {},
  },
  {
    says: 'Each entry consists of: ItemCollectionKey, SizeEstimateRangeGB',
    page: 'API_BatchWriteItem',
    steps: [
      [
        'BatchWriteItem',
        {
          ...asked,
          RequestItems: {
            [collected]: [
              { PutRequest: { Item: item('a') } },
              { DeleteRequest: { Key: item('b') } },
            ],
          },
        },
      ],
    ],
    answer: { UnprocessedItems: {}, ItemCollectionMetrics: { [collected]: [collection] } },
  },
  {
    says: 'One or more items in the BatchWriteItem request are not valid: the whole batch is rejected',
    page: 'API_BatchWriteItem',
    steps: [
      [
        'BatchWriteItem',
        {
          RequestItems: {
            [collected]: [{ PutRequest: { Item: { ...item('a'), l: { N: '1' } } } }],
          },
        },
      ],
    ],
    refused: [
      'ValidationException',
      `${invalid}Type mismatch for Index Key l Expected: S Actual: N`,
    ],
  },
];

export const tableDescriptions: readonly Case[] = [...descriptions, ...errors, ...collections];
