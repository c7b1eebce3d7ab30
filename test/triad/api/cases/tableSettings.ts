/**
 * Cases for table settings: billing mode, table class, deletion protection and tags. Most titles
 * are quotations from AWS's documentation. The table 'constructor' does not exist, but its name is
 * a property of every JavaScript object.
 */
import { expect } from 'vitest';
import type { Case, Step } from './case.ts';

const createTable = (TableName: string, settings: object = {}): Step => [
  'CreateTable',
  {
    TableName,
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
    ...('BillingMode' in settings ? {} : { ProvisionedThroughput: units(5, 5) }),
    ...settings,
  },
];
const units = (ReadCapacityUnits: number, WriteCapacityUnits: number): object => ({
  ReadCapacityUnits,
  WriteCapacityUnits,
});
const update = (TableName: string, settings: object): Step => [
  'UpdateTable',
  { TableName, ...settings },
];
const describeTable = (TableName: string): Step => ['DescribeTable', { TableName }];
const onDemand = { BillingMode: 'PAY_PER_REQUEST' };

const arn = (name: string): string => `arn:aws:dynamodb:local:000000000000:table/${name}`;
const tag = (name: string, Tags: readonly object[]): Step => [
  'TagResource',
  { ResourceArn: arn(name), Tags },
];
const untag = (name: string, TagKeys: readonly string[]): Step => [
  'UntagResource',
  { ResourceArn: arn(name), TagKeys },
];
const listTags = (name: string): Step => ['ListTagsOfResource', { ResourceArn: arn(name) }];
const tagEntry = (Key: string, Value: string): object => ({ Key, Value });
const manyTags = (count: number): readonly object[] =>
  Array.from({ length: count }, (_, i) => tagEntry(`key ${i}`, ''));

const billing: readonly Case[] = [
  {
    title:
      'ProvisionedThroughput: The new provisioned throughput settings for the specified table or index.',
    docPage: 'API_UpdateTable',
    steps: [
      createTable('settings1'),
      update('settings1', { ProvisionedThroughput: units(7, 3) }),
      describeTable('settings1'),
    ],
    partialResponse: {
      Table: {
        TableStatus: 'ACTIVE',
        ProvisionedThroughput: {
          ...units(7, 3),
          LastIncreaseDateTime: expect.any(Number),
          LastDecreaseDateTime: expect.any(Number),
        },
      },
    },
  },
  {
    title: 'An update that leaves the throughput unchanged is rejected.',
    docPage: 'API_UpdateTable',
    steps: [createTable('settings2'), update('settings2', { ProvisionedThroughput: units(5, 5) })],
    expectedError: [
      'ValidationException',
      'The provisioned throughput for the table will not change. The requested value equals the current value.',
    ],
  },
  {
    title: 'PAY_PER_REQUEST sets the billing mode to On-demand capacity mode.',
    docPage: 'API_UpdateTable',
    steps: [createTable('settings3'), update('settings3', onDemand), describeTable('settings3')],
    partialResponse: {
      Table: {
        ProvisionedThroughput: units(0, 0),
        BillingModeSummary: { BillingMode: 'PAY_PER_REQUEST' },
      },
    },
  },
  {
    title:
      'When switching from pay-per-request to provisioned capacity, initial provisioned capacity values must be set.',
    docPage: 'API_UpdateTable',
    steps: [
      createTable('settings4', onDemand),
      update('settings4', { BillingMode: 'PROVISIONED' }),
    ],
    expectedError: [
      'ValidationException',
      'One or more parameter values were invalid: ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is PROVISIONED',
    ],
  },
  {
    title:
      'LastUpdateToPayPerRequestDateTime: Represents the time when PAY_PER_REQUEST was last set as the read/write capacity mode.',
    docPage: 'API_BillingModeSummary',
    steps: [
      createTable('settings5', onDemand),
      update('settings5', { BillingMode: 'PROVISIONED', ProvisionedThroughput: units(1, 2) }),
      describeTable('settings5'),
    ],
    partialResponse: {
      Table: {
        ProvisionedThroughput: units(1, 2),
        BillingModeSummary: {
          BillingMode: 'PROVISIONED',
          LastUpdateToPayPerRequestDateTime: expect.any(Number),
        },
      },
    },
  },
  {
    title:
      'Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST',
    docPage: 'API_UpdateTable',
    steps: [
      createTable('settings6', onDemand),
      update('settings6', { ProvisionedThroughput: units(1, 2) }),
    ],
    expectedError: ['ValidationException', 'One or more parameter values were invalid: Neither'],
  },
];

const otherSettingCases: readonly Case[] = [
  {
    title: 'TableClass: The table class of the table to be updated.',
    docPage: 'API_UpdateTable',
    steps: [
      createTable('settings7'),
      update('settings7', { TableClass: 'STANDARD_INFREQUENT_ACCESS' }),
      describeTable('settings7'),
    ],
    partialResponse: { Table: { TableClassSummary: { TableClass: 'STANDARD_INFREQUENT_ACCESS' } } },
  },
  {
    title: 'TableId: Pattern: [0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}',
    docPage: 'API_SourceTableDetails',
    steps: [describeTable('plain')],
    partialResponse: {
      Table: {
        TableArn: arn('plain'),
        TableId: expect.stringMatching(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/),
      },
    },
  },
  {
    title: 'UpdateTable needs something to update.',
    docPage: 'API_UpdateTable',
    steps: [update('plain', {})],
    expectedError: ['ValidationException', 'At least one of ProvisionedThroughput, BillingMode'],
  },
  {
    title: 'The operation tried to access a nonexistent table or index.',
    docPage: 'API_UpdateTable',
    steps: [update('constructor', onDemand)],
    expectedError: [
      'ResourceNotFoundException',
      'Requested resource not found: Table: constructor',
    ],
  },
  {
    title:
      'You receive a ValidationException if you try to disable a stream on a table that does not have a stream.',
    docPage: 'API_UpdateTable',
    steps: [update('plain', { StreamSpecification: { StreamEnabled: false } })],
    expectedError: ['ValidationException', 'The table does not have a stream to disable'],
  },
  {
    title: 'A request that disables a stream cannot specify a view type',
    docPage: 'github.com/hashicorp/terraform-provider-aws/issues/1134',
    steps: [
      update('plain', {
        StreamSpecification: { StreamEnabled: false, StreamViewType: 'NEW_IMAGE' },
      }),
    ],
    expectedError: [
      'ValidationException',
      'One or more parameter values were invalid: If stream is being disabled, then UpdateViewType must not be specified',
    ],
  },
  {
    title: 'Deletion protection keeps a table from being deleted.',
    docPage: 'WorkingWithTables.Basics',
    steps: [
      createTable('settings8'),
      update('settings8', { DeletionProtectionEnabled: true }),
      ['DeleteTable', { TableName: 'settings8' }],
    ],
    expectedError: [
      'ValidationException',
      'Resource cannot be deleted as it is currently protected',
    ],
  },
  {
    title: 'A table whose protection was switched off can be deleted.',
    docPage: 'WorkingWithTables.Basics',
    steps: [
      createTable('settings9', { DeletionProtectionEnabled: true }),
      update('settings9', { DeletionProtectionEnabled: false }),
      ['DeleteTable', { TableName: 'settings9' }],
    ],
    partialResponse: {
      TableDescription: { TableStatus: 'DELETING', DeletionProtectionEnabled: false },
    },
  },
  {
    title: 'ContinuousBackupsStatus can be one of the following states: ENABLED, DISABLED',
    docPage: 'API_DescribeContinuousBackups',
    steps: [['DescribeContinuousBackups', { TableName: 'plain' }]],
    response: {
      ContinuousBackupsDescription: {
        ContinuousBackupsStatus: 'ENABLED',
        PointInTimeRecoveryDescription: { PointInTimeRecoveryStatus: 'DISABLED' },
      },
    },
  },
  {
    title:
      'TableNotFoundException: A source table with the name TableName does not currently exist',
    docPage: 'API_DescribeContinuousBackups',
    steps: [['DescribeContinuousBackups', { TableName: 'constructor' }]],
    expectedError: ['TableNotFoundException', 'Table not found: constructor'],
  },
];

const tags: readonly Case[] = [
  {
    title:
      'If you try to add an existing tag (same key), the existing tag value will be updated to the new value.',
    docPage: 'API_Tag',
    steps: [
      createTable('tagged1', { Tags: [tagEntry('a', 'one'), tagEntry('b', 'two')] }),
      tag('tagged1', [tagEntry('b', 'three'), tagEntry('A', '')]),
      listTags('tagged1'),
    ],
    response: { Tags: [tagEntry('a', 'one'), tagEntry('b', 'three'), tagEntry('A', '')] },
  },
  {
    title: 'UntagResource removes the association of tags from an Amazon DynamoDB resource.',
    docPage: 'API_UntagResource',
    steps: [
      createTable('tagged2', { Tags: [tagEntry('a', 'one'), tagEntry('b', 'two')] }),
      untag('tagged2', ['a', 'none']),
      listTags('tagged2'),
    ],
    response: { Tags: [tagEntry('b', 'two')] },
  },
  {
    title: 'You can add up to 50 tags to a single DynamoDB table.',
    docPage: 'API_Tag',
    steps: [
      createTable('tagged3', { Tags: manyTags(50) }),
      tag('tagged3', [tagEntry('one more', '')]),
    ],
    expectedError: ['ValidationException'],
  },
  {
    title:
      'AWS-assigned tag names and values are automatically assigned the aws: prefix, which the user cannot assign.',
    docPage: 'API_Tag',
    steps: [tag('plain', [tagEntry('aws:mine', 'a')])],
    expectedError: ['ValidationException'],
  },
  {
    title: 'Key: Length Constraints: Minimum length of 1. Maximum length of 128.',
    docPage: 'API_Tag',
    steps: [tag('plain', [tagEntry('', 'a')])],
    expectedError: [
      'ValidationException',
      "1 validation error detected: Value '' at 'tags.1.member.key' failed to satisfy constraint: Member must have length greater than or equal to 1",
    ],
  },
  {
    title: 'TagResource requires at least one tag',
    docPage: 'API_TagResource',
    steps: [tag('plain', [])],
    expectedError: ['ValidationException', 'Atleast one Tag needs to be provided as Input.'],
  },
  {
    title: 'TagKeys: A list of tag keys. Required: Yes',
    docPage: 'API_UntagResource',
    steps: [['UntagResource', { ResourceArn: arn('plain') }]],
    expectedError: ['ValidationException', "1 validation error detected: Value null at 'tagKeys'"],
  },
  {
    title: 'ListTagsOfResource fails for a nonexistent table',
    docPage: 'API_ListTagsOfResource',
    steps: [listTags('constructor')],
    expectedError: [
      'ResourceNotFoundException',
      'Requested resource not found: ResourcArn: arn:aws:',
    ],
  },
  {
    title: 'ResourceArn: This value is an Amazon Resource Name (ARN).',
    docPage: 'API_ListTagsOfResource',
    steps: [['ListTagsOfResource', { ResourceArn: 'plain' }]],
    expectedError: [
      'ValidationException',
      'Invalid TableArn: Invalid ResourceArn provided as input plain',
    ],
  },
];

export const tableSettings: readonly Case[] = [...billing, ...otherSettingCases, ...tags];
