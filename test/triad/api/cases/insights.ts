/**
 * Cases for enabling, disabling, describing and listing contributor insights, DynamoDB's statistics
 * of the most accessed and most throttled keys.
 */
import { expect } from 'vitest';
import type { Case, Step } from './case.ts';

const keyElement = (AttributeName: string, KeyType = 'HASH'): object => ({
  AttributeName,
  KeyType,
});
const createTable = (TableName: string): Step => [
  'CreateTable',
  {
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: ['k', 's'].map((AttributeName) => ({
      AttributeName,
      AttributeType: 'S',
    })),
    KeySchema: [keyElement('k'), keyElement('s', 'RANGE')],
    GlobalSecondaryIndexes: [
      { IndexName: 'by-s', KeySchema: [keyElement('s')], Projection: { ProjectionType: 'ALL' } },
    ],
  },
];
const TableName = 'insights';
const update = (ContributorInsightsAction: string, extra: object = {}): Step => [
  'UpdateContributorInsights',
  { TableName, ContributorInsightsAction, ...extra },
];
const describeInsights = (extra: object = {}): Step => [
  'DescribeContributorInsights',
  { TableName, ...extra },
];
const list = (extra: object = {}): Step => ['ListContributorInsights', { TableName, ...extra }];

const allKeysMode = { ContributorInsightsMode: 'ACCESSED_AND_THROTTLED_KEYS' };
const throttledKeysMode = { ContributorInsightsMode: 'THROTTLED_KEYS' };
const index = { IndexName: 'by-s' };
const withStatus = (ContributorInsightsStatus: string): object => ({
  TableName,
  ContributorInsightsStatus,
});
/**
 * The expected rule names. A kind is PK or SK (partition or sort key), followed by C (consumed
 * capacity) or T (throttles).
 */
const rules = (owner: string, ...kinds: string[]): object => ({
  ContributorInsightsRuleList: kinds.map(
    (kind) =>
      expect.stringMatching(`^DynamoDBContributorInsights-${kind}-${owner}-\\d+$`) as unknown,
  ),
});
const enableTableAndIndex = [
  update('ENABLE'),
  update('ENABLE', { ...index, ...throttledKeysMode }),
];
const docPage = 'API_UpdateContributorInsights';

export const insights: readonly Case[] = [
  {
    title: 'a new table has insights disabled',
    docPage,
    steps: [createTable(TableName), describeInsights()],
    response: withStatus('DISABLED'),
  },
  {
    title: 'a new table has no insights to list',
    docPage,
    steps: [list()],
    response: { ContributorInsightsSummaries: [] },
  },
  {
    title: 'all keys are counted unless a mode is given',
    docPage,
    steps: [update('ENABLE')],
    response: { ...withStatus('ENABLING'), ...allKeysMode },
  },
  {
    title: 'List of names of the associated contributor insights rules.',
    docPage,
    steps: [update('ENABLE'), describeInsights()],
    partialResponse: {
      ...withStatus('ENABLED'),
      ...allKeysMode,
      ...rules(TableName, 'PKC', 'SKC', 'PKT', 'SKT'),
      LastUpdateDateTime: expect.any(Number) as unknown,
    },
  },
  {
    title: 'an index has its own mode',
    docPage,
    steps: [...enableTableAndIndex, describeInsights(index)],
    partialResponse: {
      ...withStatus('ENABLED'),
      ...index,
      ...throttledKeysMode,
      ...rules('insights-by-s', 'PKT'),
    },
  },
  {
    title: 'a list of ContributorInsightsSummary for a table and all its global secondary indexes',
    docPage,
    steps: [...enableTableAndIndex, list()],
    response: {
      ContributorInsightsSummaries: [
        { ...withStatus('ENABLED'), ...allKeysMode },
        { ...withStatus('ENABLED'), ...index, ...throttledKeysMode },
      ],
    },
  },
  {
    title: 'A token to go to the next page if there is one.',
    docPage,
    steps: [...enableTableAndIndex, list({ MaxResults: 1 })],
    partialResponse: {
      ContributorInsightsSummaries: [allKeysMode],
      NextToken: expect.any(String) as unknown,
    },
  },
  {
    title: 'insights can be disabled again',
    docPage,
    steps: [update('ENABLE'), update('DISABLE'), describeInsights()],
    partialResponse: withStatus('DISABLED'),
  },
  ...[
    describeInsights({ IndexName: 'none' }),
    update('ENABLE', { IndexName: 'none' }),
    update('ENABLE', { TableName: 'none' }),
    list({ TableName: 'none' }),
  ].map((step): Case => {
    return {
      title: `rejects a nonexistent table or index: ${JSON.stringify(step)}`,
      docPage,
      steps: [step],
      expectedError: ['ResourceNotFoundException'],
    };
  }),
  ...[
    update('ENABLE', { ContributorInsightsMode: 'ALL' }),
    list({ MaxResults: 101 }),
    list({ NextToken: '?' }),
  ].map((step): Case => {
    return {
      title: `rejects an invalid parameter: ${JSON.stringify(step)}`,
      docPage,
      steps: [step],
      expectedError: ['ValidationException'],
    };
  }),
];
