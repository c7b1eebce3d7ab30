/** Cases for the limits on changing a table's settings, and for server-side encryption. */
import { expect } from 'vitest';
import type { Case, Step } from './case.ts';
import { invalidValuesPrefix } from './builders.ts';

const units = (count: number): object => ({
  ProvisionedThroughput: { ReadCapacityUnits: count, WriteCapacityUnits: count },
});
const onDemand = { BillingMode: 'PAY_PER_REQUEST' };
const KeySchema = [{ AttributeName: 'k', KeyType: 'HASH' }];
const createTable = (TableName: string, settings: object): Step => [
  'CreateTable',
  {
    TableName,
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema,
    ...settings,
  },
];
const update = (TableName: string, settings: object): Step => [
  'UpdateTable',
  { TableName, ...settings },
];
const describeTable = (TableName: string): Step => ['DescribeTable', { TableName }];

const docPage = 'ServiceQuotas';
const descriptionCase = (title: string, steps: readonly Step[], Table: object): Case => {
  return { title, docPage, steps, partialResponse: { Table } };
};
const errorCase = (
  title: string,
  steps: readonly Step[],
  message = invalidValuesPrefix,
  name = 'Validation',
): Case => {
  return { title, docPage, steps, expectedError: [`${name}Exception`, message] };
};

const index = { IndexName: 'again', KeySchema, Projection: { ProjectionType: 'ALL' } };
const decreasedOnce = {
  ProvisionedThroughput: {
    LastDecreaseDateTime: expect.any(Number) as unknown,
    NumberOfDecreasesToday: 1,
  },
};
const tableClasses = ['STANDARD_INFREQUENT_ACCESS', 'STANDARD', 'STANDARD_INFREQUENT_ACCESS'];
const warmThroughput = (settings: object): object => ({ WarmThroughput: settings });
const onDemandLimits = (settings: object): object => ({ OnDemandThroughput: settings });
const warmUnits = (ReadUnitsPerSecond: number, WriteUnitsPerSecond: number): object =>
  warmThroughput({ ReadUnitsPerSecond, WriteUnitsPerSecond });
const withIndexUnits = (count: number): object => ({
  ...units(count),
  GlobalSecondaryIndexUpdates: [{ Update: { IndexName: 'again', ...units(count) } }],
});

const throughput: readonly Case[] = [
  descriptionCase(
    'NumberOfDecreasesToday: The number of provisioned throughput decreases during this UTC calendar day.',
    [
      createTable('limits1', { ...units(9), GlobalSecondaryIndexes: [{ ...index, ...units(9) }] }),
      update('limits1', withIndexUnits(8)),
      describeTable('limits1'),
    ],
    { ...decreasedOnce, GlobalSecondaryIndexes: [decreasedOnce] },
  ),
  errorCase(
    'No more than two table class updates are allowed in a 30-day trailing period.',
    [
      createTable('limits2', onDemand),
      ...tableClasses.map((TableClass) => update('limits2', { TableClass })),
    ],
    'Subscriber limit exceeded: Updates to TableClass',
    'LimitExceeded',
  ),
  descriptionCase(
    'an update keeps the on-demand limits and warm throughput that it does not specify',
    [
      createTable('limits3', {
        ...onDemand,
        ...onDemandLimits({ MaxReadRequestUnits: 10 }),
        ...warmThroughput({ ReadUnitsPerSecond: 13_000 }),
      }),
      update('limits3', {
        ...onDemandLimits({ MaxWriteRequestUnits: 20 }),
        ...warmThroughput({ WriteUnitsPerSecond: 5_000 }),
      }),
      describeTable('limits3'),
    ],
    {
      ...onDemandLimits({ MaxReadRequestUnits: 10, MaxWriteRequestUnits: 20 }),
      ...warmThroughput({ ReadUnitsPerSecond: 13_000, WriteUnitsPerSecond: 5_000 }),
    },
  ),
  descriptionCase(
    'a table that switches to on-demand keeps its provisioned units as warm throughput',
    [
      createTable('limits3a', units(20_000)),
      update('limits3a', onDemand),
      describeTable('limits3a'),
    ],
    warmThroughput({ ReadUnitsPerSecond: 20_000, WriteUnitsPerSecond: 20_000 }),
  ),
  descriptionCase(
    'decreasing the units of a table and an index leaves their warm throughput unchanged',
    [
      createTable('limits3b', { ...units(9), GlobalSecondaryIndexes: [{ ...index, ...units(7) }] }),
      update('limits3b', withIndexUnits(2)),
      describeTable('limits3b'),
    ],
    { ...warmUnits(9, 9), GlobalSecondaryIndexes: [warmUnits(7, 7)] },
  ),
  descriptionCase(
    'switching a table and an index to provisioned does not reduce their warm throughput',
    [
      createTable('limits3c', { ...onDemand, GlobalSecondaryIndexes: [index] }),
      update('limits3c', { BillingMode: 'PROVISIONED', ...withIndexUnits(5_000) }),
      describeTable('limits3c'),
    ],
    { ...warmUnits(12_000, 5_000), GlobalSecondaryIndexes: [warmUnits(12_000, 5_000)] },
  ),
  descriptionCase(
    'an index that is switched to provisioned has no OnDemandThroughput any more',
    [
      createTable('limits3d', {
        ...onDemand,
        GlobalSecondaryIndexes: [{ ...index, ...onDemandLimits({ MaxReadRequestUnits: 10 }) }],
      }),
      update('limits3d', { BillingMode: 'PROVISIONED', ...withIndexUnits(2) }),
      describeTable('limits3d'),
    ],
    {
      GlobalSecondaryIndexes: [
        expect.toSatisfy((description: object) => !('OnDemandThroughput' in description)),
      ],
    },
  ),
  errorCase('warm throughput cannot be decreased', [
    update('plain', warmThroughput({ ReadUnitsPerSecond: 11_999 })),
  ]),
  errorCase('you must specify MaxReadRequestUnits, MaxWriteRequestUnits, or both', [
    update('plain', onDemandLimits({})),
  ]),
  errorCase('MaxReadRequestUnits must be at least 1, or -1', [
    update('plain', onDemandLimits({ MaxReadRequestUnits: 0 })),
  ]),
  errorCase('OnDemandThroughput requires an on-demand table', [
    createTable('limits4', { ...units(1), ...onDemandLimits({ MaxReadRequestUnits: 1 }) }),
  ]),
  errorCase(
    'provisioned units have an upper limit',
    [createTable('limits4', units(2e12))],
    'Given value 2000000000000',
  ),
  descriptionCase(
    'You can also provide the ARN of the table to create.',
    [
      createTable('arn:aws:dynamodb:local:000000000000:table/limits5', onDemand),
      describeTable('limits5'),
    ],
    { TableName: 'limits5' },
  ),
  errorCase(
    'CreateTable rejects the ARN of another service',
    [createTable('arn:aws:s3:::limits6', onDemand)],
    '',
  ),
];

const definitions: readonly Case[] = [
  errorCase(
    'an attribute cannot be defined twice',
    [
      createTable('limits7', {
        ...onDemand,
        AttributeDefinitions: ['S', 'N'].map((AttributeType) => ({
          AttributeName: 'k',
          AttributeType,
        })),
      }),
    ],
    'Cannot have two attributes with the same name',
  ),
  errorCase('an index update must specify a change', [
    update('limits1', { GlobalSecondaryIndexUpdates: [{ Update: { IndexName: 'again' } }] }),
  ]),
  ...[
    { Key: 'a<b', Value: '' },
    { Key: 'a', Value: '#' },
  ].map((tag) =>
    errorCase(
      `The allowed characters are letters, white space, numbers and + - = . _ : /, not ${JSON.stringify(tag)}`,
      [createTable('limits8', { ...onDemand, Tags: [tag] })],
      'The Tag ',
    ),
  ),
  {
    title:
      'Each read statement in a BatchExecuteStatement must specify an equality condition on all key attributes, and cannot read an index',
    docPage: 'API_BatchExecuteStatement',
    steps: [
      [
        'BatchExecuteStatement',
        { Statements: [{ Statement: `SELECT * FROM limits1.again WHERE k = 'a'` }] },
      ],
    ],
    partialResponse: { Responses: [{ Error: { Code: 'ValidationError' } }] },
  },
];

const withEncryption = (SSESpecification: object): object => ({ ...onDemand, SSESpecification });
const keyArn = 'arn:aws:kms:local:000000000000:key/1234abcd-12ab-34cd-56ef-1234567890ab';
const encryptionDescription = (KMSMasterKeyArn: unknown): object => ({
  SSEDescription: { Status: 'ENABLED', SSEType: 'KMS', KMSMasterKeyArn },
});

const encryption: readonly Case[] = [
  descriptionCase(
    'If enabled, the type is set to KMS and an AWS managed key is used',
    [createTable('sse1', withEncryption({ Enabled: true })), describeTable('sse1')],
    encryptionDescription(expect.stringMatching(/^arn:aws:kms:.*:key\//)),
  ),
  descriptionCase(
    'To specify a key, use its key ID',
    [
      createTable('sse2', withEncryption({ Enabled: false })),
      update('sse2', {
        SSESpecification: { Enabled: true, SSEType: 'KMS', KMSMasterKeyId: keyArn.split('/')[1] },
      }),
      describeTable('sse2'),
    ],
    encryptionDescription(keyArn),
  ),
  {
    title: 'To enable server-side encryption: the table stays ACTIVE',
    docPage: 'cli/update-table',
    steps: [createTable('sse5', onDemand), update('sse5', { SSESpecification: { Enabled: true } })],
    partialResponse: {
      TableDescription: { TableStatus: 'ACTIVE', SSEDescription: { Status: 'UPDATING' } },
    },
  },
  descriptionCase(
    'If disabled, an AWS owned key is used',
    [
      createTable('sse3', withEncryption({ Enabled: true })),
      update('sse3', { SSESpecification: { Enabled: false } }),
      describeTable('sse3'),
    ],
    expect.toSatisfy((table: object) => !('SSEDescription' in table)) as object,
  ),
  ...[
    { Enabled: true, SSEType: 'AES256' },
    { Enabled: true, KMSMasterKeyId: keyArn },
    { Enabled: false, SSEType: 'KMS' },
  ].map((specification) =>
    errorCase(`rejects an invalid SSESpecification: ${JSON.stringify(specification)}`, [
      createTable('sse4', withEncryption(specification)),
    ]),
  ),
];

export const tableLimits: readonly Case[] = [...throughput, ...definitions, ...encryption];
