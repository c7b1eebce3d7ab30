/** Cases for table settings: billing mode, table class, deletion protection and tags. */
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
const describe = (TableName: string): Step => ['DescribeTable', { TableName }];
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
    says: 'ProvisionedThroughput: The new provisioned throughput settings for the specified table or index.',
    page: 'API_UpdateTable',
    steps: [
      createTable('settings1'),
      update('settings1', { ProvisionedThroughput: units(7, 3) }),
      describe('settings1'),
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
    says: 'The requested value equals the current value.',
    page: 'API_UpdateTable',
    steps: [createTable('settings2'), update('settings2', { ProvisionedThroughput: units(5, 5) })],
    refused: [
      'ValidationException',
      'The provisioned throughput for the table will not change. The requested value equals the current value.',
    ],
  },
  {
    says: 'PAY_PER_REQUEST sets the billing mode to On-demand capacity mode.',
    page: 'API_UpdateTable',
    steps: [createTable('settings3'), update('settings3', onDemand), describe('settings3')],
    partialResponse: {
      Table: {
        ProvisionedThroughput: units(0, 0),
        BillingModeSummary: { BillingMode: 'PAY_PER_REQUEST' },
      },
    },
  },
  {
    says: 'When switching from pay-per-request to provisioned capacity, initial provisioned capacity values must be set.',
    page: 'API_UpdateTable',
    steps: [
      createTable('settings4', onDemand),
      update('settings4', { BillingMode: 'PROVISIONED' }),
    ],
    refused: [
      'ValidationException',
      'One or more parameter values were invalid: ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is PROVISIONED',
    ],
  },
  {
    says: 'LastUpdateToPayPerRequestDateTime: Represents the time when PAY_PER_REQUEST was last set as the read/write capacity mode.',
    page: 'API_BillingModeSummary',
    steps: [
      createTable('settings5', onDemand),
      update('settings5', { BillingMode: 'PROVISIONED', ProvisionedThroughput: units(1, 2) }),
      describe('settings5'),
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
    says: 'Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST',
    page: 'API_UpdateTable',
    steps: [
      createTable('settings6', onDemand),
      update('settings6', { ProvisionedThroughput: units(1, 2) }),
    ],
    refused: ['ValidationException', 'One or more parameter values were invalid: Neither'],
  },
];

const others: readonly Case[] = [
  {
    says: 'TableClass: The table class of the table to be updated.',
    page: 'API_UpdateTable',
    steps: [
      createTable('settings7'),
      update('settings7', { TableClass: 'STANDARD_INFREQUENT_ACCESS' }),
      describe('settings7'),
    ],
    partialResponse: { Table: { TableClassSummary: { TableClass: 'STANDARD_INFREQUENT_ACCESS' } } },
  },
  {
    says: 'TableId: Pattern: [0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}',
    page: 'API_SourceTableDetails',
    steps: [describe('plain')],
    partialResponse: {
      Table: {
        TableArn: arn('plain'),
        TableId: expect.stringMatching(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/),
      },
    },
  },
  {
    says: 'UpdateTable needs something to update.',
    page: 'API_UpdateTable',
    steps: [update('plain', {})],
    refused: ['ValidationException', 'At least one of ProvisionedThroughput, BillingMode'],
  },
  {
    says: 'The operation tried to access a nonexistent table or index.',
    page: 'API_UpdateTable',
    steps: [update('constructor', onDemand)],
    refused: ['ResourceNotFoundException', 'Requested resource not found: Table: constructor'],
  },
  {
    says: 'You receive a ValidationException if you try to disable a stream on a table that does not have a stream.',
    page: 'API_UpdateTable',
    steps: [update('plain', { StreamSpecification: { StreamEnabled: false } })],
    refused: ['ValidationException', 'The table does not have a stream to disable'],
  },
  {
    says: 'A request that disables a stream cannot specify a view type',
    page: 'github.com/hashicorp/terraform-provider-aws/issues/1134',
    steps: [
      update('plain', {
        StreamSpecification: { StreamEnabled: false, StreamViewType: 'NEW_IMAGE' },
      }),
    ],
    refused: [
      'ValidationException',
      'One or more parameter values were invalid: If stream is being disabled, then UpdateViewType must not be specified',
    ],
  },
  {
    says: 'Deletion protection keeps a table from being deleted.',
    page: 'WorkingWithTables.Basics',
    steps: [
      createTable('settings8'),
      update('settings8', { DeletionProtectionEnabled: true }),
      ['DeleteTable', { TableName: 'settings8' }],
    ],
    refused: ['ValidationException', 'Resource cannot be deleted as it is currently protected'],
  },
  {
    says: 'A table whose protection was switched off can be deleted.',
    page: 'WorkingWithTables.Basics',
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
    says: 'ContinuousBackupsStatus can be one of the following states: ENABLED, DISABLED',
    page: 'API_DescribeContinuousBackups',
    steps: [['DescribeContinuousBackups', { TableName: 'plain' }]],
    response: {
      ContinuousBackupsDescription: {
        ContinuousBackupsStatus: 'ENABLED',
        PointInTimeRecoveryDescription: { PointInTimeRecoveryStatus: 'DISABLED' },
      },
    },
  },
  {
    says: 'TableNotFoundException: A source table with the name TableName does not currently exist',
    page: 'API_DescribeContinuousBackups',
    steps: [['DescribeContinuousBackups', { TableName: 'constructor' }]],
    refused: ['TableNotFoundException', 'Table not found: constructor'],
  },
];

const tags: readonly Case[] = [
  {
    says: 'If you try to add an existing tag (same key), the existing tag value will be updated to the new value.',
    page: 'API_Tag',
    steps: [
      createTable('tagged1', { Tags: [tagEntry('a', 'one'), tagEntry('b', 'two')] }),
      tag('tagged1', [tagEntry('b', 'three'), tagEntry('A', '')]),
      listTags('tagged1'),
    ],
    response: { Tags: [tagEntry('a', 'one'), tagEntry('b', 'three'), tagEntry('A', '')] },
  },
  {
    says: 'UntagResource removes the association of tags from an Amazon DynamoDB resource.',
    page: 'API_UntagResource',
    steps: [
      createTable('tagged2', { Tags: [tagEntry('a', 'one'), tagEntry('b', 'two')] }),
      untag('tagged2', ['a', 'none']),
      listTags('tagged2'),
    ],
    response: { Tags: [tagEntry('b', 'two')] },
  },
  {
    says: 'You can add up to 50 tags to a single DynamoDB table.',
    page: 'API_Tag',
    steps: [
      createTable('tagged3', { Tags: manyTags(50) }),
      tag('tagged3', [tagEntry('one more', '')]),
    ],
    refused: ['ValidationException'],
  },
  {
    says: 'AWS-assigned tag names and values are automatically assigned the aws: prefix, which the user cannot assign.',
    page: 'API_Tag',
    steps: [tag('plain', [tagEntry('aws:mine', 'a')])],
    refused: ['ValidationException'],
  },
  {
    says: 'Key: Length Constraints: Minimum length of 1. Maximum length of 128.',
    page: 'API_Tag',
    steps: [tag('plain', [tagEntry('', 'a')])],
    refused: [
      'ValidationException',
      "1 validation error detected: Value '' at 'tags.1.member.key' failed to satisfy constraint: Member must have length greater than or equal to 1",
    ],
  },
  {
    says: 'Tags: The tags to be assigned to the Amazon DynamoDB resource.',
    page: 'API_TagResource',
    steps: [tag('plain', [])],
    refused: ['ValidationException', 'Atleast one Tag needs to be provided as Input.'],
  },
  {
    says: 'TagKeys: A list of tag keys. Required: Yes',
    page: 'API_UntagResource',
    steps: [['UntagResource', { ResourceArn: arn('plain') }]],
    refused: ['ValidationException', "1 validation error detected: Value null at 'tagKeys'"],
  },
  {
    says: 'The resource might not be specified correctly',
    page: 'API_ListTagsOfResource',
    steps: [listTags('constructor')],
    refused: ['ResourceNotFoundException', 'Requested resource not found: ResourcArn: arn:aws:'],
  },
  {
    says: 'ResourceArn: This value is an Amazon Resource Name (ARN).',
    page: 'API_ListTagsOfResource',
    steps: [['ListTagsOfResource', { ResourceArn: 'plain' }]],
    refused: [
      'ValidationException',
      'Invalid TableArn: Invalid ResourceArn provided as input plain',
    ],
  },
];

export const tableSettings: readonly Case[] = [...billing, ...others, ...tags];
