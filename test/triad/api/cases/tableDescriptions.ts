/**
 * Cases for table descriptions in each status, invalid table definitions, and item collection
 * metrics. Most titles are quotations from AWS's documentation.
 */
import { key } from './case.ts';
import type { Case, Step } from './case.ts';
import { invalidValuesPrefix } from './builders.ts';

const attributeDefinitions = (...names: readonly string[]): readonly object[] =>
  names.map((AttributeName) => ({ AttributeName, AttributeType: 'S' }));
const schema = (HASH: string, RANGE?: string): readonly object[] => [
  { AttributeName: HASH, KeyType: 'HASH' },
  ...(RANGE === undefined ? [] : [{ AttributeName: RANGE, KeyType: 'RANGE' }]),
];
const createTable = (TableName: string, extra: object = {}): Step => [
  'CreateTable',
  {
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: attributeDefinitions('k'),
    KeySchema: schema('k'),
    ...extra,
  },
];
const describeTable = (TableName: string): Step => ['DescribeTable', { TableName }];
const index = (IndexName: string, KeySchema: readonly object[], extra: object = {}): object => ({
  IndexName,
  KeySchema,
  Projection: { ProjectionType: 'ALL' },
  ...extra,
});
const units = { ReadCapacityUnits: 5, WriteCapacityUnits: 5 };
const docPage = 'API_TableDescription';

const descriptions: readonly Case[] = [
  {
    title: 'CREATING - The table is being created.',
    docPage,
    steps: [
      createTable('described1', {
        AttributeDefinitions: attributeDefinitions('z', 'k', 'g'),
        KeySchema: schema('z', 'k'),
        GlobalSecondaryIndexes: [index('by-g', schema('g'))],
      }),
    ],
    partialResponse: {
      TableDescription: {
        AttributeDefinitions: attributeDefinitions('g', 'k', 'z'),
        TableStatus: 'CREATING',
        BillingModeSummary: { BillingMode: 'PAY_PER_REQUEST' },
        ProvisionedThroughput: {
          NumberOfDecreasesToday: 0,
          ReadCapacityUnits: 0,
          WriteCapacityUnits: 0,
        },
        GlobalSecondaryIndexes: [{ IndexName: 'by-g', IndexStatus: 'CREATING' }],
      },
    },
  },
  {
    title: 'ACTIVE - The table is ready for use.',
    docPage,
    steps: [
      createTable('described2', { OnDemandThroughput: { MaxReadRequestUnits: 10 } }),
      describeTable('described2'),
    ],
    partialResponse: {
      Table: {
        TableStatus: 'ACTIVE',
        OnDemandThroughput: { MaxReadRequestUnits: 10, MaxWriteRequestUnits: -1 },
        WarmThroughput: {
          ReadUnitsPerSecond: 12_000,
          WriteUnitsPerSecond: 4_000,
          Status: 'ACTIVE',
        },
        DeletionProtectionEnabled: false,
      },
    },
  },
  {
    title: 'If table is already in the DELETING state, no error is returned.',
    docPage: 'API_DeleteTable',
    steps: [
      createTable('described3', { BillingMode: 'PROVISIONED', ProvisionedThroughput: units }),
      ['DeleteTable', { TableName: 'described3' }],
      ['DeleteTable', { TableName: 'described3' }],
    ],
    partialResponse: {
      TableDescription: {
        TableName: 'described3',
        TableStatus: 'DELETING',
        ItemCount: 0,
        TableSizeBytes: 0,
        ProvisionedThroughput: { NumberOfDecreasesToday: 0, ...units },
      },
    },
  },
  {
    title: 'UPDATING - The table/index configuration is being updated.',
    docPage,
    steps: [
      createTable('described4', { BillingMode: 'PROVISIONED', ProvisionedThroughput: units }),
      [
        'UpdateTable',
        {
          TableName: 'described4',
          ProvisionedThroughput: { ReadCapacityUnits: 6, WriteCapacityUnits: 5 },
        },
      ],
    ],
    partialResponse: {
      TableDescription: { TableStatus: 'UPDATING', ProvisionedThroughput: units },
    },
  },
];

const errorCase = (title: string, extra: object, message: string): Case => ({
  title,
  docPage: 'API_CreateTable',
  steps: [createTable('refused', extra)],
  expectedError: ['ValidationException', message],
});
const localIndex = (KeySchema: readonly object[]): object => ({
  LocalSecondaryIndexes: [index('loc', KeySchema)],
});
const errors: readonly Case[] = [
  errorCase(
    'The attributes in KeySchema must also be defined in the AttributeDefinitions array: sort key',
    { KeySchema: schema('k', 's') },
    'Invalid KeySchema: Some index key attribute have no definition',
  ),
  errorCase(
    'The attributes in KeySchema must also be defined in the AttributeDefinitions array',
    { KeySchema: schema('x') },
    `${invalidValuesPrefix}Some index key attributes are not defined in AttributeDefinitions. Keys: [x], AttributeDefinitions: [k]`,
  ),
  errorCase(
    'AttributeDefinitions cannot define an attribute that no key uses',
    { AttributeDefinitions: attributeDefinitions('k', 'x') },
    `${invalidValuesPrefix}Number of attributes in KeySchema does not exactly match number of attributes defined in AttributeDefinitions`,
  ),
  errorCase(
    'A PROVISIONED table must specify ProvisionedThroughput',
    { BillingMode: 'PROVISIONED', KeySchema: schema('x') },
    `${invalidValuesPrefix}ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is PROVISIONED`,
  ),
  errorCase(
    'A PAY_PER_REQUEST table cannot specify ProvisionedThroughput',
    { ProvisionedThroughput: units },
    `${invalidValuesPrefix}Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST`,
  ),
  {
    ...errorCase(
      'A global index of a PROVISIONED table must specify its own throughput',
      {
        BillingMode: 'PROVISIONED',
        ProvisionedThroughput: units,
        AttributeDefinitions: attributeDefinitions('k', 'g'),
        GlobalSecondaryIndexes: [index('by-g', schema('g'))],
      },
      `${invalidValuesPrefix}ProvisionedThroughput is not specified for index: by-g`,
    ),
    docPage: 'github.com/awsdocs/amazon-dynamodb-developer-guide/issues/246',
  },
  errorCase(
    'AttributeDefinitions must also define the keys of indexes',
    { GlobalSecondaryIndexes: [index('by-g', schema('k', 'g'))] },
    `${invalidValuesPrefix}Some index key attributes are not defined in AttributeDefinitions. Keys: [k, g], AttributeDefinitions: [k]`,
  ),
  errorCase(
    'One or more global secondary indexes (the maximum is 20)',
    { GlobalSecondaryIndexes: Array.from({ length: 21 }, (_, i) => index(`by-${i}`, schema('k'))) },
    `${invalidValuesPrefix}GlobalSecondaryIndex count exceeds the per-table limit of 20`,
  ),
  errorCase(
    'A local secondary index requires a table with a sort key',
    { AttributeDefinitions: attributeDefinitions('k', 's'), ...localIndex(schema('k', 's')) },
    `${invalidValuesPrefix}Table KeySchema does not have a range key, which is required when specifying a LocalSecondaryIndex`,
  ),
];

const collection = { ItemCollectionKey: key, SizeEstimateRangeGB: [0, 1] };
const collectionsTable = 'collected';
const item = (s: string): object => ({ ...key, s: { S: s } });
const returnMetrics = { ReturnItemCollectionMetrics: 'SIZE' };
const collections: readonly Case[] = [
  {
    title:
      'ItemCollectionMetrics is only returned if the ReturnItemCollectionMetrics parameter was specified.',
    docPage: 'API_PutItem',
    steps: [
      createTable(collectionsTable, {
        AttributeDefinitions: attributeDefinitions('k', 's', 'l'),
        KeySchema: schema('k', 's'),
        ...localIndex(schema('k', 'l')),
      }),
      ['PutItem', { TableName: collectionsTable, Item: item('a'), ...returnMetrics }],
    ],
    response: { ItemCollectionMetrics: collection },
  },
  {
    title:
      'If the table does not have any local secondary indexes, this information is not returned in the response.',
    docPage: 'API_PutItem',
    steps: [['PutItem', { TableName: 'plain', Item: key, ...returnMetrics }]],
    response: {},
  },
  {
    title: 'Each entry consists of: ItemCollectionKey, SizeEstimateRangeGB',
    docPage: 'API_BatchWriteItem',
    steps: [
      [
        'BatchWriteItem',
        {
          ...returnMetrics,
          RequestItems: {
            [collectionsTable]: [
              { PutRequest: { Item: item('a') } },
              { DeleteRequest: { Key: item('b') } },
            ],
          },
        },
      ],
    ],
    response: { UnprocessedItems: {}, ItemCollectionMetrics: { [collectionsTable]: [collection] } },
  },
  {
    title:
      'One or more items in the BatchWriteItem request are not valid: the whole batch is rejected',
    docPage: 'API_BatchWriteItem',
    steps: [
      [
        'BatchWriteItem',
        {
          RequestItems: {
            [collectionsTable]: [{ PutRequest: { Item: { ...item('a'), l: { N: '1' } } } }],
          },
        },
      ],
    ],
    expectedError: [
      'ValidationException',
      `${invalidValuesPrefix}Type mismatch for Index Key l Expected: S Actual: N`,
    ],
  },
];

export const tableDescriptions: readonly Case[] = [...descriptions, ...errors, ...collections];
