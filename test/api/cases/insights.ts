/** Cases for enabling, disabling, describing and listing contributor insights. */
import { expect } from 'vitest';
import type { Case, Step } from './case.ts';

const keyOf = (AttributeName: string, KeyType = 'HASH'): object => ({ AttributeName, KeyType });
const make = (TableName: string): Step => [
  'CreateTable',
  {
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: ['k', 's'].map((AttributeName) => ({
      AttributeName,
      AttributeType: 'S',
    })),
    KeySchema: [keyOf('k'), keyOf('s', 'RANGE')],
    GlobalSecondaryIndexes: [
      { IndexName: 'by-s', KeySchema: [keyOf('s')], Projection: { ProjectionType: 'ALL' } },
    ],
  },
];
const TableName = 'insights';
const update = (ContributorInsightsAction: string, more: object = {}): Step => [
  'UpdateContributorInsights',
  { TableName, ContributorInsightsAction, ...more },
];
const describe = (more: object = {}): Step => [
  'DescribeContributorInsights',
  { TableName, ...more },
];
const list = (more: object = {}): Step => ['ListContributorInsights', { TableName, ...more }];

const all = { ContributorInsightsMode: 'ACCESSED_AND_THROTTLED_KEYS' };
const throttled = { ContributorInsightsMode: 'THROTTLED_KEYS' };
const index = { IndexName: 'by-s' };
const is = (ContributorInsightsStatus: string): object => ({
  TableName,
  ContributorInsightsStatus,
});
const rules = (owner: string, ...kinds: string[]): object => ({
  ContributorInsightsRuleList: kinds.map(
    (kind) =>
      expect.stringMatching(`^DynamoDBContributorInsights-${kind}-${owner}-\\d+$`) as unknown,
  ),
});
const both = [update('ENABLE'), update('ENABLE', { ...index, ...throttled })];
const page = 'API_UpdateContributorInsights';

export const insights: readonly Case[] = [
  {
    says: 'a new table has insights disabled',
    page,
    steps: [make(TableName), describe()],
    answer: is('DISABLED'),
  },
  {
    says: 'a new table has no insights to list',
    page,
    steps: [list()],
    answer: { ContributorInsightsSummaries: [] },
  },
  {
    says: 'all keys are counted unless a mode is given',
    page,
    steps: [update('ENABLE')],
    answer: { ...is('ENABLING'), ...all },
  },
  {
    says: 'List of names of the associated contributor insights rules.',
    page,
    steps: [update('ENABLE'), describe()],
    part: {
      ...is('ENABLED'),
      ...all,
      ...rules(TableName, 'PKC', 'SKC', 'PKT', 'SKT'),
      LastUpdateDateTime: expect.any(Number) as unknown,
    },
  },
  {
    says: 'an index has its own mode',
    page,
    steps: [...both, describe(index)],
    part: { ...is('ENABLED'), ...index, ...throttled, ...rules('insights-by-s', 'PKT') },
  },
  {
    says: 'a list of ContributorInsightsSummary for a table and all its global secondary indexes',
    page,
    steps: [...both, list()],
    answer: {
      ContributorInsightsSummaries: [
        { ...is('ENABLED'), ...all },
        { ...is('ENABLED'), ...index, ...throttled },
      ],
    },
  },
  {
    says: 'A token to go to the next page if there is one.',
    page,
    steps: [...both, list({ MaxResults: 1 })],
    part: { ContributorInsightsSummaries: [all], NextToken: expect.any(String) as unknown },
  },
  {
    says: 'insights can be disabled again',
    page,
    steps: [update('ENABLE'), update('DISABLE'), describe()],
    part: is('DISABLED'),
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
