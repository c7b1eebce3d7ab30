/**
 * Cases for enabling and disabling time to live. test/api/expiry.test.ts tests the expiry of items.
 */
import type { Case, Step } from './case.ts';

const createTable = (TableName: string): Step => [
  'CreateTable',
  {
    ...{ TableName, BillingMode: 'PAY_PER_REQUEST' },
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  },
];
const update = (TableName: string, Enabled: boolean, AttributeName = 'until'): Step => [
  'UpdateTimeToLive',
  { TableName, TimeToLiveSpecification: { Enabled, AttributeName } },
];
const describe = (TableName: string): Step => ['DescribeTimeToLive', { TableName }];

export const timeToLive: readonly Case[] = [
  {
    says: 'A successful UpdateTimeToLive call returns the current TimeToLiveSpecification.',
    page: 'API_UpdateTimeToLive',
    steps: [createTable('timed1'), update('timed1', true)],
    response: { TimeToLiveSpecification: { Enabled: true, AttributeName: 'until' } },
  },
  {
    says: 'AttributeName: The name of the TTL attribute for items in the table.',
    page: 'API_TimeToLiveDescription',
    steps: [createTable('timed2'), update('timed2', true), describe('timed2')],
    response: { TimeToLiveDescription: { TimeToLiveStatus: 'ENABLED', AttributeName: 'until' } },
  },
  {
    says: 'Any additional UpdateTimeToLive calls during this one hour duration result in a ValidationException.',
    page: 'API_UpdateTimeToLive',
    steps: [createTable('timed3'), update('timed3', true), update('timed3', false)],
    refused: ['ValidationException', 'Time to live has been modified multiple times'],
  },
  {
    says: 'Enabling time to live fails if it is already enabled.',
    page: 'API_UpdateTimeToLive',
    steps: [createTable('timed4'), update('timed4', true), update('timed4', true)],
    refused: ['ValidationException', 'TimeToLive is already enabled'],
  },
  {
    says: 'Disabling time to live fails if it is already disabled.',
    page: 'API_UpdateTimeToLive',
    steps: [update('plain', false)],
    refused: ['ValidationException', 'TimeToLive is already disabled'],
  },
  {
    says: 'Disabling time to live requires the name of the current TTL attribute.',
    page: 'API_UpdateTimeToLive',
    steps: [createTable('timed5'), update('timed5', true), update('timed5', false, 'other')],
    refused: ['ValidationException', 'TimeToLive is active on a different AttributeName: current'],
  },
  {
    says: 'AttributeName: Length Constraints: Minimum length of 1. Maximum length of 255.',
    page: 'API_TimeToLiveSpecification',
    steps: [update('plain', true, '')],
    refused: [
      'ValidationException',
      "1 validation error detected: Value '' at 'timeToLiveSpecification.attributeName' failed to satisfy constraint: Member must have length greater than or equal to 1",
    ],
  },
  {
    says: 'TimeToLiveSpecification: Required: Yes',
    page: 'API_UpdateTimeToLive',
    steps: [['UpdateTimeToLive', { TableName: 'plain' }]],
    refused: [
      'ValidationException',
      "1 validation error detected: Value null at 'timeToLiveSpecification' failed",
    ],
  },
  {
    says: 'The operation tried to access a nonexistent table or index.',
    page: 'API_DescribeTimeToLive',
    steps: [describe('constructor')],
    refused: ['ResourceNotFoundException', 'Requested resource not found: Table: constructor'],
  },
];
