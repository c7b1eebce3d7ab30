/**
 * Cases for creating, updating and deleting global secondary indexes with `UpdateTable`. Most
 * titles are quotations from AWS's documentation.
 */
import { expect } from 'vitest';
import type { Case, Step } from './case.ts';

const onDemand = { BillingMode: 'PAY_PER_REQUEST' };
const units = { ReadCapacityUnits: 2, WriteCapacityUnits: 3 };
const index = (IndexName: string, extra: object = {}): object => ({
  IndexName,
  Projection: { ProjectionType: 'ALL' },
  KeySchema: [{ AttributeName: 'g', KeyType: 'HASH' }],
  ...extra,
});
const attributeDefinitions = (...names: string[]): object => ({
  AttributeDefinitions: names.map((AttributeName) => ({ AttributeName, AttributeType: 'S' })),
});
const createTable = (TableName: string, extra: object = onDemand): Step => [
  'CreateTable',
  {
    TableName,
    ...attributeDefinitions('k'),
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
    ...extra,
  },
];
const createIndexedTable = (
  TableName: string,
  extra: object = onDemand,
  indexSettings: object = {},
): Step =>
  createTable(TableName, {
    ...attributeDefinitions('k', 'g'),
    GlobalSecondaryIndexes: [index('by-g', indexSettings)],
    ...extra,
  });
const update = (
  TableName: string,
  updates: readonly object[],
  extra: object = attributeDefinitions('g'),
): Step => ['UpdateTable', { TableName, GlobalSecondaryIndexUpdates: updates, ...extra }];
const createIndexAction = (name: string, extra: object = {}): object => ({
  Create: index(name, extra),
});
const remove = (IndexName: string): object => ({ Delete: { IndexName } });
const provisioned = { ProvisionedThroughput: units };

const acceptedCases: readonly Case[] = [
  {
    title:
      'When switching from pay-per-request to provisioned capacity, initial provisioned capacity values must be set, even if the request also creates an index.',
    docPage: 'API_UpdateTable',
    steps: [
      createTable('indexed-switch'),
      update('indexed-switch', [createIndexAction('by-g', provisioned)], {
        ...attributeDefinitions('g'),
        BillingMode: 'PROVISIONED',
        ...provisioned,
      }),
    ],
    partialResponse: {
      TableDescription: { GlobalSecondaryIndexes: [{ IndexStatus: 'CREATING' }] },
    },
  },
  {
    title:
      'CREATING - The index is being created. Backfilling: Indicates whether the index is currently backfilling.',
    docPage: 'API_GlobalSecondaryIndexDescription',
    steps: [createTable('indexed1'), update('indexed1', [createIndexAction('by-g')])],
    partialResponse: {
      TableDescription: {
        TableStatus: 'UPDATING',
        GlobalSecondaryIndexes: [
          { IndexName: 'by-g', IndexStatus: 'CREATING', Backfilling: false, ItemCount: 0 },
        ],
      },
    },
  },
  {
    title: 'UPDATING - The index is being updated.',
    docPage: 'API_GlobalSecondaryIndexDescription',
    steps: [
      createIndexedTable('indexed-anew', provisioned, provisioned),
      update(
        'indexed-anew',
        [
          {
            Update: {
              IndexName: 'by-g',
              ProvisionedThroughput: { ...units, ReadCapacityUnits: 9 },
            },
          },
        ],
        {},
      ),
    ],
    partialResponse: {
      TableDescription: { GlobalSecondaryIndexes: [{ IndexStatus: 'UPDATING' }] },
    },
  },
  {
    title: 'DELETING - The index is being deleted.',
    docPage: 'API_GlobalSecondaryIndexDescription',
    steps: [createIndexedTable('indexed2'), update('indexed2', [remove('by-g')], {})],
    partialResponse: {
      TableDescription: { GlobalSecondaryIndexes: [{ IndexStatus: 'DELETING' }] },
    },
  },
  {
    title:
      'Update: The name of an existing global secondary index, along with new provisioned throughput settings',
    docPage: 'API_GlobalSecondaryIndexUpdate',
    steps: [
      createIndexedTable('indexed3', provisioned, provisioned),
      update('indexed3', [
        {
          Update: {
            IndexName: 'by-g',
            ProvisionedThroughput: { ReadCapacityUnits: 9, WriteCapacityUnits: 8 },
          },
        },
      ]),
      ['DescribeTable', { TableName: 'indexed3' }],
    ],
    partialResponse: {
      Table: {
        GlobalSecondaryIndexes: [
          {
            IndexStatus: 'ACTIVE',
            ProvisionedThroughput: { ReadCapacityUnits: 9, WriteCapacityUnits: 8 },
          },
        ],
      },
    },
  },
  {
    title:
      'For indexes that were created during a CreateTable operation, the Backfilling attribute does not appear in the DescribeTable output.',
    docPage: 'API_GlobalSecondaryIndexDescription',
    steps: [createIndexedTable('indexed4'), ['DescribeTable', { TableName: 'indexed4' }]],
    partialResponse: {
      Table: { GlobalSecondaryIndexes: [expect.not.objectContaining({ Backfilling: false })] },
    },
  },
  {
    title: 'Global secondary indexes inherit the read/write capacity mode from the base table.',
    docPage: 'GSI.OnlineOps',
    steps: [
      createIndexedTable('indexed5', provisioned, provisioned),
      ['UpdateTable', { TableName: 'indexed5', ...onDemand }],
      ['UpdateTable', { TableName: 'indexed5', BillingMode: 'PROVISIONED', ...provisioned }],
    ],
    expectedError: [
      'ValidationException',
      'One or more parameter values were invalid: ProvisionedThroughput must be specified for index: by-g',
    ],
  },
];

const rejectedCases: readonly Case[] = [
  ...Object.entries({ create: createIndexAction('two', provisioned), remove: remove('by-g') }).map(
    ([name, action]): Case => ({
      title: `You can only perform one of the following operations at once: modify the provisioned throughput, ${name} an index.`,
      docPage: 'API_UpdateTable',
      steps: [
        createIndexedTable(`indexed-${name}`, provisioned, provisioned),
        update(`indexed-${name}`, [action], {
          ...attributeDefinitions('g'),
          ProvisionedThroughput: { ...units, ReadCapacityUnits: 9 },
        }),
      ],
      expectedError: [
        'ValidationException',
        'One or more parameter values were invalid: You cannot create or delete index while updating table IOPS',
      ],
    }),
  ),
  {
    title: 'You can create or delete only one global secondary index per UpdateTable operation.',
    docPage: 'API_UpdateTable',
    steps: [
      createTable('indexed6'),
      update('indexed6', [createIndexAction('one'), createIndexAction('two')]),
    ],
    expectedError: [
      'LimitExceededException',
      'Subscriber limit exceeded: Only 1 online index can be created or deleted simultaneously per table',
    ],
  },
  {
    title: 'One action for each index can be requested.',
    docPage: 'API_UpdateTable',
    steps: [
      createIndexedTable('indexed7'),
      update('indexed7', [remove('by-g'), createIndexAction('by-g')]),
    ],
    expectedError: [
      'ValidationException',
      'One or more parameter values were invalid: Only one global',
    ],
  },
  {
    title: 'AttributeDefinitions must include the key element(s) of the new index.',
    docPage: 'API_UpdateTable',
    steps: [createTable('indexed8'), update('indexed8', [createIndexAction('by-g')], {})],
    expectedError: ['ValidationException', 'Invalid KeySchema: Some index key attribute have no'],
  },
  {
    title: 'The operation tried to access a nonexistent table or index.',
    docPage: 'API_UpdateTable',
    steps: [createTable('indexed9'), update('indexed9', [remove('by-g')], {})],
    expectedError: ['ResourceNotFoundException', 'Requested resource not found'],
  },
  {
    title: 'The name must be unique among all other indexes on this table.',
    docPage: 'API_CreateGlobalSecondaryIndexAction',
    steps: [createIndexedTable('indexed10'), update('indexed10', [createIndexAction('by-g')])],
    expectedError: ['ValidationException'],
  },
  {
    title:
      'If using provisioned mode, you must provide ProvisionedThroughput settings for the index',
    docPage: 'GSI.OnlineOps',
    steps: [
      createTable('indexed11', provisioned),
      update('indexed11', [createIndexAction('by-g')]),
    ],
    expectedError: [
      'ValidationException',
      'One or more parameter values were invalid: Both ReadCapacityUnits and WriteCapacityUnits must be specified for index: by-g',
    ],
  },
  {
    title: 'An attribute must have the same type in all keys of a table and its indexes.',
    docPage: 'API_AttributeDefinition',
    steps: [
      createTable('indexed12'),
      update('indexed12', [createIndexAction('by-g')], {
        AttributeDefinitions: [
          { AttributeName: 'k', AttributeType: 'N' },
          { AttributeName: 'g', AttributeType: 'S' },
        ],
      }),
    ],
    expectedError: ['ValidationException'],
  },
  {
    title: 'For each index in the array, you can request one action',
    docPage: 'API_UpdateTable',
    steps: [
      createIndexedTable('indexed13'),
      update('indexed13', [{ ...remove('by-g'), ...createIndexAction('two') }]),
    ],
    expectedError: ['ValidationException'],
  },
  {
    title: 'An update that leaves the throughput of an index unchanged is rejected.',
    docPage: 'API_UpdateTable',
    steps: [
      createIndexedTable('indexed14', provisioned, provisioned),
      update('indexed14', [{ Update: { IndexName: 'by-g', ...provisioned } }]),
    ],
    expectedError: [
      'ValidationException',
      'The provisioned throughput for the index by-g will not change. The requested value equals',
    ],
  },
];

export const indexUpdates: readonly Case[] = [...acceptedCases, ...rejectedCases];
