/**
 * Cases for enabling and disabling time to live. test/triad/api/expiry.slow.test.ts tests the expiry of items.
 */
import type { Case, Step } from './case.ts';

const createTable = (TableName: string): Step => [
  'CreateTable',
  {
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  },
];
const update = (TableName: string, Enabled: boolean, AttributeName = 'until'): Step => [
  'UpdateTimeToLive',
  { TableName, TimeToLiveSpecification: { Enabled, AttributeName } },
];
const describeTimeToLive = (TableName: string): Step => ['DescribeTimeToLive', { TableName }];

export const timeToLive: readonly Case[] = [
  {
    title: 'A successful UpdateTimeToLive call returns the current TimeToLiveSpecification.',
    docPage: 'API_UpdateTimeToLive',
    steps: [createTable('timed1'), update('timed1', true)],
    response: { TimeToLiveSpecification: { Enabled: true, AttributeName: 'until' } },
  },
  {
    title: 'AttributeName: The name of the TTL attribute for items in the table.',
    docPage: 'API_TimeToLiveDescription',
    steps: [createTable('timed2'), update('timed2', true), describeTimeToLive('timed2')],
    response: { TimeToLiveDescription: { TimeToLiveStatus: 'ENABLED', AttributeName: 'until' } },
  },
  {
    title:
      'Any additional UpdateTimeToLive calls during this one hour duration result in a ValidationException.',
    docPage: 'API_UpdateTimeToLive',
    steps: [createTable('timed3'), update('timed3', true), update('timed3', false)],
    expectedError: ['ValidationException', 'Time to live has been modified multiple times'],
  },
  {
    title: 'Enabling time to live fails if it is already enabled.',
    docPage: 'API_UpdateTimeToLive',
    steps: [createTable('timed4'), update('timed4', true), update('timed4', true)],
    expectedError: ['ValidationException', 'TimeToLive is already enabled'],
  },
  {
    title: 'Disabling time to live fails if it is already disabled.',
    docPage: 'API_UpdateTimeToLive',
    steps: [update('plain', false)],
    expectedError: ['ValidationException', 'TimeToLive is already disabled'],
  },
  {
    title: 'Disabling time to live requires the name of the current TTL attribute.',
    docPage: 'API_UpdateTimeToLive',
    steps: [createTable('timed5'), update('timed5', true), update('timed5', false, 'other')],
    expectedError: [
      'ValidationException',
      'TimeToLive is active on a different AttributeName: current',
    ],
  },
  {
    title: 'AttributeName: Length Constraints: Minimum length of 1. Maximum length of 255.',
    docPage: 'API_TimeToLiveSpecification',
    steps: [update('plain', true, '')],
    expectedError: [
      'ValidationException',
      "1 validation error detected: Value '' at 'timeToLiveSpecification.attributeName' failed to satisfy constraint: Member must have length greater than or equal to 1",
    ],
  },
  {
    title: 'TimeToLiveSpecification: Required: Yes',
    docPage: 'API_UpdateTimeToLive',
    steps: [['UpdateTimeToLive', { TableName: 'plain' }]],
    expectedError: [
      'ValidationException',
      "1 validation error detected: Value null at 'timeToLiveSpecification' failed",
    ],
  },
  {
    title: 'The operation tried to access a nonexistent table or index.',
    docPage: 'API_DescribeTimeToLive',
    steps: [describeTimeToLive('constructor')],
    expectedError: [
      'ResourceNotFoundException',
      'Requested resource not found: Table: constructor',
    ],
  },
];
