/** Cases for the limits on changing a table's settings, and for server-side encryption. */
import { expect } from 'vitest';
import type { Case, Step } from './case.ts';
import { invalid } from './parts.ts';

const units = (count: number): object => ({
  ProvisionedThroughput: { ReadCapacityUnits: count, WriteCapacityUnits: count },
});
const onDemand = { BillingMode: 'PAY_PER_REQUEST' };
const KeySchema = [{ AttributeName: 'k', KeyType: 'HASH' }];
const make = (TableName: string, more: object): Step => [
  'CreateTable',
  {
    TableName,
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema,
    ...more,
  },
];
const update = (TableName: string, more: object): Step => ['UpdateTable', { TableName, ...more }];
const describe = (TableName: string): Step => ['DescribeTable', { TableName }];

const page = 'ServiceQuotas';
const tells = (says: string, steps: readonly Step[], Table: object): Case => {
  return { says, page, steps, part: { Table } };
};
const refuses = (
  says: string,
  steps: readonly Step[],
  message = invalid,
  name = 'Validation',
): Case => {
  return { says, page, steps, refused: [`${name}Exception`, message] };
};

const index = { IndexName: 'again', KeySchema, Projection: { ProjectionType: 'ALL' } };
const lowered = {
  ProvisionedThroughput: {
    LastDecreaseDateTime: expect.any(Number) as unknown,
    NumberOfDecreasesToday: 1,
  },
};
const classes = ['STANDARD_INFREQUENT_ACCESS', 'STANDARD', 'STANDARD_INFREQUENT_ACCESS'];
const warm = (more: object): object => ({ WarmThroughput: more });
const most = (more: object): object => ({ OnDemandThroughput: more });
const readyFor = (ReadUnitsPerSecond: number, WriteUnitsPerSecond: number): object =>
  warm({ ReadUnitsPerSecond, WriteUnitsPerSecond });
const withIndexUnits = (count: number): object => ({
  ...units(count),
  GlobalSecondaryIndexUpdates: [{ Update: { IndexName: 'again', ...units(count) } }],
});

const throughput: readonly Case[] = [
  tells(
    'NumberOfDecreasesToday: The number of provisioned throughput decreases during this UTC calendar day.',
    [
      make('limits1', { ...units(9), GlobalSecondaryIndexes: [{ ...index, ...units(9) }] }),
      update('limits1', withIndexUnits(8)),
      describe('limits1'),
    ],
    { ...lowered, GlobalSecondaryIndexes: [lowered] },
  ),
  refuses(
    'No more than two table class updates are allowed in a 30-day trailing period.',
    [make('limits2', onDemand), ...classes.map((TableClass) => update('limits2', { TableClass }))],
    'Subscriber limit exceeded: Updates to TableClass',
    'LimitExceeded',
  ),
  tells(
    'an update keeps the on-demand limits and warm throughput that it does not specify',
    [
      make('limits3', {
        ...onDemand,
        ...most({ MaxReadRequestUnits: 10 }),
        ...warm({ ReadUnitsPerSecond: 13_000 }),
      }),
      update('limits3', {
        ...most({ MaxWriteRequestUnits: 20 }),
        ...warm({ WriteUnitsPerSecond: 5_000 }),
      }),
      describe('limits3'),
    ],
    {
      ...most({ MaxReadRequestUnits: 10, MaxWriteRequestUnits: 20 }),
      ...warm({ ReadUnitsPerSecond: 13_000, WriteUnitsPerSecond: 5_000 }),
    },
  ),
  tells(
    'a table that switches to on-demand keeps its provisioned units as warm throughput',
    [make('limits3a', units(20_000)), update('limits3a', onDemand), describe('limits3a')],
    warm({ ReadUnitsPerSecond: 20_000, WriteUnitsPerSecond: 20_000 }),
  ),
  tells(
    'decreasing the units of a table and an index leaves their warm throughput unchanged',
    [
      make('limits3b', { ...units(9), GlobalSecondaryIndexes: [{ ...index, ...units(7) }] }),
      update('limits3b', withIndexUnits(2)),
      describe('limits3b'),
    ],
    { ...readyFor(9, 9), GlobalSecondaryIndexes: [readyFor(7, 7)] },
  ),
  tells(
    'switching a table and an index to provisioned does not reduce their warm throughput',
    [
      make('limits3c', { ...onDemand, GlobalSecondaryIndexes: [index] }),
      update('limits3c', { BillingMode: 'PROVISIONED', ...withIndexUnits(5_000) }),
      describe('limits3c'),
    ],
    { ...readyFor(12_000, 5_000), GlobalSecondaryIndexes: [readyFor(12_000, 5_000)] },
  ),
  tells(
    'an index that is switched to provisioned has no OnDemandThroughput any more',
    [
      make('limits3d', {
        ...onDemand,
        GlobalSecondaryIndexes: [{ ...index, ...most({ MaxReadRequestUnits: 10 }) }],
      }),
      update('limits3d', { BillingMode: 'PROVISIONED', ...withIndexUnits(2) }),
      describe('limits3d'),
    ],
    {
      GlobalSecondaryIndexes: [expect.toSatisfy((told: object) => !('OnDemandThroughput' in told))],
    },
  ),
  refuses('warm throughput cannot be decreased', [
    update('plain', warm({ ReadUnitsPerSecond: 11_999 })),
  ]),
  refuses('you must specify MaxReadRequestUnits, MaxWriteRequestUnits, or both', [
    update('plain', most({})),
  ]),
  refuses('MaxReadRequestUnits must be at least 1, or -1', [
    update('plain', most({ MaxReadRequestUnits: 0 })),
  ]),
  refuses('OnDemandThroughput requires an on-demand table', [
    make('limits4', { ...units(1), ...most({ MaxReadRequestUnits: 1 }) }),
  ]),
  refuses('provisioned units have an upper limit', [make('limits4', units(2e12))], 'Given value 2000000000000'),
  tells(
    'You can also provide the ARN of the table to create.',
    [make('arn:aws:dynamodb:local:000000000000:table/limits5', onDemand), describe('limits5')],
    { TableName: 'limits5' },
  ),
  refuses('CreateTable rejects the ARN of another service', [make('arn:aws:s3:::limits6', onDemand)], ''),
];

const definitions: readonly Case[] = [
  refuses(
    'an attribute cannot be defined twice',
    [
      make('limits7', {
        ...onDemand,
        AttributeDefinitions: ['S', 'N'].map((AttributeType) => ({
          AttributeName: 'k',
          AttributeType,
        })),
      }),
    ],
    'Cannot have two attributes with the same name',
  ),
  refuses('an index update must specify a change', [
    update('limits1', { GlobalSecondaryIndexUpdates: [{ Update: { IndexName: 'again' } }] }),
  ]),
  ...[
    { Key: 'a<b', Value: '' },
    { Key: 'a', Value: '#' },
  ].map((tag) =>
    refuses(
      `The allowed characters are letters, white space, numbers and + - = . _ : /, not ${JSON.stringify(tag)}`,
      [make('limits8', { ...onDemand, Tags: [tag] })],
      'The Tag ',
    ),
  ),
  {
    says: 'Each read statement in a BatchExecuteStatement must specify an equality condition on all key attributes, and cannot read an index',
    page: 'API_BatchExecuteStatement',
    steps: [
      [
        'BatchExecuteStatement',
        { Statements: [{ Statement: `SELECT * FROM limits1.again WHERE k = 'a'` }] },
      ],
    ],
    part: { Responses: [{ Error: { Code: 'ValidationError' } }] },
  },
];

const sse = (SSESpecification: object): object => ({ ...onDemand, SSESpecification });
const keyArn = 'arn:aws:kms:local:000000000000:key/1234abcd-12ab-34cd-56ef-1234567890ab';
const encrypted = (KMSMasterKeyArn: unknown): object => ({
  SSEDescription: { Status: 'ENABLED', SSEType: 'KMS', KMSMasterKeyArn },
});

const encryption: readonly Case[] = [
  tells(
    'If enabled, the type is set to KMS and an AWS managed key is used',
    [make('sse1', sse({ Enabled: true })), describe('sse1')],
    encrypted(expect.stringMatching(/^arn:aws:kms:.*:key\//)),
  ),
  tells(
    'To specify a key, use its key ID',
    [
      make('sse2', sse({ Enabled: false })),
      update('sse2', {
        SSESpecification: { Enabled: true, SSEType: 'KMS', KMSMasterKeyId: keyArn.split('/')[1] },
      }),
      describe('sse2'),
    ],
    encrypted(keyArn),
  ),
  {
    says: 'To enable server-side encryption: the table stays ACTIVE',
    page: 'cli/update-table',
    steps: [make('sse5', onDemand), update('sse5', { SSESpecification: { Enabled: true } })],
    part: { TableDescription: { TableStatus: 'ACTIVE', SSEDescription: { Status: 'UPDATING' } } },
  },
  tells(
    'If disabled, an AWS owned key is used',
    [
      make('sse3', sse({ Enabled: true })),
      update('sse3', { SSESpecification: { Enabled: false } }),
      describe('sse3'),
    ],
    expect.toSatisfy((table: object) => !('SSEDescription' in table)) as object,
  ),
  ...[
    { Enabled: true, SSEType: 'AES256' },
    { Enabled: true, KMSMasterKeyId: keyArn },
    { Enabled: false, SSEType: 'KMS' },
  ].map((wrong) =>
    refuses(`rejects an invalid SSESpecification: ${JSON.stringify(wrong)}`, [make('sse4', sse(wrong))]),
  ),
];

export const tableLimits: readonly Case[] = [...throughput, ...definitions, ...encryption];
