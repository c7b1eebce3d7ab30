/** Cases for enabling, disabling, describing and listing contributor insights. */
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
const describe = (extra: object = {}): Step => [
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
const page = 'API_UpdateContributorInsights';

export const insights: readonly Case[] = [
  {
    says: 'a new table has insights disabled',
    page,
    steps: [createTable(TableName), describe()],
    response: withStatus('DISABLED'),
  },
  {
    says: 'a new table has no insights to list',
    page,
    steps: [list()],
    response: { ContributorInsightsSummaries: [] },
  },
  {
    says: 'all keys are counted unless a mode is given',
    page,
    steps: [update('ENABLE')],
    response: { ...withStatus('ENABLING'), ...allKeysMode },
  },
  {
    says: 'List of names of the associated contributor insights rules.',
    page,
    steps: [update('ENABLE'), describe()],
    partialResponse: {
      ...withStatus('ENABLED'),
      ...allKeysMode,
      ...rules(TableName, 'PKC', 'SKC', 'PKT', 'SKT'),
      LastUpdateDateTime: expect.any(Number) as unknown,
    },
  },
  {
    says: 'an index has its own mode',
    page,
    steps: [...enableTableAndIndex, describe(index)],
    partialResponse: {
      ...withStatus('ENABLED'),
      ...index,
      ...throttledKeysMode,
      ...rules('insights-by-s', 'PKT'),
    },
  },
  {
    says: 'a list of ContributorInsightsSummary for a table and all its global secondary indexes',
    page,
    steps: [...enableTableAndIndex, list()],
    response: {
      ContributorInsightsSummaries: [
        { ...withStatus('ENABLED'), ...allKeysMode },
        { ...withStatus('ENABLED'), ...index, ...throttledKeysMode },
      ],
    },
  },
  {
    says: 'A token to go to the next page if there is one.',
    page,
    steps: [...enableTableAndIndex, list({ MaxResults: 1 })],
    partialResponse: {
      ContributorInsightsSummaries: [allKeysMode],
      NextToken: expect.any(String) as unknown,
    },
  },
  {
    says: 'insights can be disabled again',
    page,
    steps: [update('ENABLE'), update('DISABLE'), describe()],
    partialResponse: withStatus('DISABLED'),
  },
  ...[
    describe({ IndexName: 'none' }),
    update('ENABLE', { IndexName: 'none' }),
    update('ENABLE', { TableName: 'none' }),
    list({ TableName: 'none' }),
  ].map((step): Case => {
    return {
      says: `rejects a nonexistent table or index: ${JSON.stringify(step)}`,
      page,
      steps: [step],
      refused: ['ResourceNotFoundException'],
    };
  }),
  ...[
    update('ENABLE', { ContributorInsightsMode: 'ALL' }),
    list({ MaxResults: 101 }),
    list({ NextToken: '?' }),
  ].map((step): Case => {
    return {
      says: `rejects an invalid parameter: ${JSON.stringify(step)}`,
      page,
      steps: [step],
      refused: ['ValidationException'],
    };
  }),
];
