/**
 * The largest allowed items and values, against the limits of the path between an endpoint and the
 * nodes. The partition key is named `p`, the sort key `s`, and the sort key of the local index `h`.
 */
import { expect, it } from 'vitest';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';

const TableName = 'large';
const keySchema = (sort: string) => [
  { AttributeName: 'p', KeyType: 'HASH' },
  { AttributeName: sort, KeyType: 'RANGE' },
];
const p = { S: 'p' };

const withTable = (work: (fixture: RegionFixture) => Promise<void>) => (): Promise<void> =>
  withRegionFixture(async (fixture) => {
    await fixture.endpoints.askUntilDone('CreateTable', {
      TableName,
      BillingMode: 'PAY_PER_REQUEST',
      AttributeDefinitions: [...'psh'].map((AttributeName) => ({
        AttributeName,
        AttributeType: 'S',
      })),
      KeySchema: keySchema('s'),
      LocalSecondaryIndexes: [
        {
          IndexName: 'keys',
          KeySchema: keySchema('h'),
          Projection: { ProjectionType: 'KEYS_ONLY' },
        },
      ],
    });
    await work(fixture);
  });

it(
  'accepts a large item of zeros with a condition on the same value, and rejects a larger request immediately',
  { tags: 'full' },
  withTable(async ({ first: endpoint }) => {
    const v = { B: Buffer.alloc(400_000).toString('base64') };
    const put = { TableName, Item: { p, s: p, v } };
    const putIf = async (...names: string[]) => {
      const ConditionExpression = `v IN (${names.join()})`;
      const ExpressionAttributeValues = Object.fromEntries(names.map((name) => [name, v]));
      return (
        await endpoint.ask('PutItem', { ...put, ConditionExpression, ExpressionAttributeValues })
      ).error;
    };
    await endpoint.ask('PutItem', put);
    expect([await putIf(':a'), await putIf(':a', ':b', ':c')]).toEqual([undefined, 'Validation']);
  }),
);

it(
  'counts the items that a local index query fetches from the table towards the page size',
  withTable(async ({ endpoints }) => {
    const v = { S: 'x'.repeat(400_000) };
    for (const S of 'abcde')
      await endpoints.askUntilDone('PutItem', { TableName, Item: { p, s: { S }, h: p, v } });
    const query = {
      TableName,
      IndexName: 'keys',
      KeyConditionExpression: 'p = :p',
      ExpressionAttributeValues: { ':p': p },
      ConsistentRead: true,
    };
    const fullPage = await endpoints.askUntilDone('Query', { ...query, Select: 'ALL_ATTRIBUTES' });
    expect([fullPage['Count'], fullPage['LastEvaluatedKey']]).toEqual([
      3,
      { p, s: { S: 'c' }, h: p },
    ]);
    expect((await endpoints.askUntilDone('Query', query))['Count']).toBe(5);
  }),
);

it('deletes a global index whose entries have the longest keys', { tags: 'full' }, () =>
  withRegionFixture(async ({ endpoints, seconds }) => {
    const sortKeyNames = [...'abcd'];
    await endpoints.askUntilDone('CreateTable', {
      TableName,
      BillingMode: 'PAY_PER_REQUEST',
      AttributeDefinitions: [...'ps', ...sortKeyNames].map((AttributeName) => ({
        AttributeName,
        AttributeType: 'S',
      })),
      KeySchema: keySchema('s'),
      GlobalSecondaryIndexes: [
        {
          IndexName: 'long',
          KeySchema: [keySchema('')[0], ...sortKeyNames.map((name) => keySchema(name)[1])],
          Projection: { ProjectionType: 'KEYS_ONLY' },
        },
      ],
    });
    const longZeroKey = (end = '') => ({ S: end.padStart(1_024, '\0') });
    const longKeys = Object.fromEntries(sortKeyNames.map((name) => [name, longZeroKey()]));
    for (let i = 0; i < 100; i += 1)
      await endpoints.askUntilDone('PutItem', {
        TableName,
        Item: { p, s: longZeroKey(`${i}`), ...longKeys },
      });
    await seconds(3);
    const GlobalSecondaryIndexUpdates = [{ Delete: { IndexName: 'long' } }];
    await endpoints.askUntilDone('UpdateTable', { TableName, GlobalSecondaryIndexUpdates });
    await seconds(15);
    const { Table } = await endpoints.askUntilDone('DescribeTable', { TableName });
    expect(Table).not.toHaveProperty('GlobalSecondaryIndexes');
  }),
);
