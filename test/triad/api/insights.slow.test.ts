/** Tests that Contributor Insights reports the keys that clients access, across all endpoints. */
import type { DynamoDB } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Contributors, windowMs } from '../../../src/api/insights/contributors.ts';
import { readRankings } from '../../../src/api/insights/reports.ts';
import { topContributors, TopKeys } from '../../../src/api/insights/topKeys.ts';
import type { Table } from '../../../src/api/table/table.ts';
import { officialClient, plainTable } from './officialClient.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

/** The clock runs ten times slower, so that no counts expire during a test. */
const startMs = Date.now();
const nowMs = (): number => startMs + Math.floor((Date.now() - startMs) / 10);

let endpoint: StartedEndpoint;
let client: DynamoDB;
beforeAll(async () => {
  endpoint = await startedEndpoint({ admission: { isEnforced: true }, nowMs });
  client = officialClient(endpoint.url);
});
afterAll(async () => {
  client.destroy();
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

const ContributorInsightsAction = 'ENABLE';
const polling = { timeout: 60_000 };
/** The rule `PKC` ranks partition keys by consumed capacity, and `PKT` by throttled requests. */
const rankingsOf = async (TableName: string): Promise<unknown> =>
  (await readRankings(endpoint.items, nowMs())).filter(({ table }) => table === TableName);

it('sums the capacity that every kind of request consumes at two endpoints', async () => {
  const TableName = 'music';
  await client.createTable(plainTable(TableName));
  const Key = { k: { S: 'hot' } };
  await client.putItem({ TableName, Item: { k: { S: 'before' } } });
  await client.updateContributorInsights({ TableName, ContributorInsightsAction });
  const otherClient = officialClient(await endpoint.startSecond());

  await client.putItem({ TableName, Item: Key });
  await otherClient.getItem({ TableName, Key, ConsistentRead: true });
  await client.batchGetItem({ RequestItems: { music: { Keys: [Key, { k: { S: 'cold' } }] } } });
  await client.executeStatement({ Statement: `SELECT * FROM music WHERE k = 'hot'` });
  await otherClient.transactWriteItems({ TransactItems: [{ Delete: { TableName, Key } }] });
  await client.scan({ TableName });

  const top = [
    ['k="hot"', 3 + 1 + 0.5 + 0.5 + 6],
    ['k="cold"', 0.5],
  ];
  await expect
    .poll(() => rankingsOf(TableName), polling)
    .toEqual([{ table: TableName, rule: 'PKC', top }]);
  otherClient.destroy();
}, 120_000);

it('throttles a table whose index is out of capacity, and reports the throttled key', async () => {
  const [TableName, IndexName] = ['narrow', 'by-g'];
  const units = (count: number) => ({ ReadCapacityUnits: count, WriteCapacityUnits: count });
  await client.createTable({
    ...plainTable(TableName),
    BillingMode: 'PROVISIONED',
    ProvisionedThroughput: units(500),
    AttributeDefinitions: ['k', 'g'].map((AttributeName) => ({
      AttributeName,
      AttributeType: 'S',
    })),
    GlobalSecondaryIndexes: [
      {
        IndexName,
        KeySchema: [{ AttributeName: 'g', KeyType: 'HASH' }],
        Projection: { ProjectionType: 'ALL' },
        ProvisionedThroughput: units(1),
      },
    ],
  });
  await client.updateContributorInsights({
    TableName,
    IndexName,
    ContributorInsightsAction,
    ContributorInsightsMode: 'THROTTLED_KEYS',
  });
  const put = (i: number) =>
    client.putItem({
      TableName,
      Item: { k: { S: `${i}` }, g: { S: 'all' }, text: { S: 'x'.repeat(100_000) } },
    });
  // The index starts with 300 units, and each put consumes 98.
  let acceptedPuts = 0;
  const exhaust = async (): Promise<void> => {
    for (; acceptedPuts < 20; acceptedPuts += 1) await put(acceptedPuts);
  };

  await expect(exhaust()).rejects.toMatchObject({
    name: 'ProvisionedThroughputExceededException',
    ThrottlingReasons: [
      {
        reason: 'IndexWriteProvisionedThroughputExceeded',
        resource: expect.stringMatching(/index\/by-g$/) as unknown,
      },
    ],
  });

  expect(acceptedPuts).toBeGreaterThanOrEqual(3);
  await expect
    .poll(() => rankingsOf(TableName), polling)
    .toEqual([{ table: TableName, index: IndexName, rule: 'PKT', top: [['g="all"', 1]] }]);
}, 120_000);

it('paginates ListContributorInsights', async () => {
  const first = await client.listContributorInsights({ MaxResults: 1 });
  const second = await client.listContributorInsights({
    MaxResults: 1,
    NextToken: first.NextToken,
  });
  expect([first, second].map((page) => page.ContributorInsightsSummaries?.[0]?.TableName)).toEqual([
    'music',
    'narrow',
  ]);
  expect(second.NextToken).toBeUndefined();
});

it('finds a hot key that appears late among many others, without overcounting', () => {
  const top = new TopKeys();
  for (let i = 0; i < 20_000; i += 1) top.add(i >= 10_000 && i % 10 === 0 ? 'hot' : `${i}`, 1);
  expect(top.counts()).toHaveLength(100);
  expect(topContributors(top.counts(), 2)).toEqual([
    ['hot', 1_000],
    [expect.any(String), 1],
  ]);
});

it('retains only the counts of the current and the previous minute', () => {
  let atMs = 0;
  const contributors = new Contributors(() => atMs);
  const insights = { mode: 'THROTTLED_KEYS', changedMs: 0 };
  const table = { name: 't', id: 't', partition: { name: 'k', type: 'N' }, insights } as Table;
  const tops = [1, 1, 0, 0].map((count) => {
    if (count > 0)
      contributors.recordThrottled({ table, key: new Map([['k', { type: 'N', value: '7' }]]) });
    const top = contributors.rankings()[0]?.top;
    atMs += windowMs;
    return top;
  });
  expect(tops).toEqual([[['k=7', 1]], [['k=7', 2]], [['k=7', 1]], undefined]);
});
