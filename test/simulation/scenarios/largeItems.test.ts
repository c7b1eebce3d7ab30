/**
 * The largest allowed items and values, against the limits of the path between an endpoint and the
 * nodes.
 */
import { expect, it } from 'vitest';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';

const TableName = 'large';
const keys = (sort: string) => [
  { AttributeName: 'p', KeyType: 'HASH' },
  { AttributeName: sort, KeyType: 'RANGE' },
];
const p = { S: 'p' };

const inTable = (work: (calm: Calm) => Promise<void>) => (): Promise<void> =>
  inCalmRegion(async (calm) => {
    await calm.endpoints.insist('CreateTable', {
      TableName,
      BillingMode: 'PAY_PER_REQUEST',
      AttributeDefinitions: [...'psh'].map((AttributeName) => ({
        AttributeName,
        AttributeType: 'S',
      })),
      KeySchema: keys('s'),
      LocalSecondaryIndexes: [
        { IndexName: 'keys', KeySchema: keys('h'), Projection: { ProjectionType: 'KEYS_ONLY' } },
      ],
    });
    await work(calm);
  });

it(
  'accepts a large item of zeros with a condition on the same value, and rejects a larger request immediately',
  inTable(async ({ first }) => {
    const v = { B: Buffer.alloc(400_000).toString('base64') };
    const put = { TableName, Item: { p, s: p, v } };
    const putIf = async (...names: string[]) => {
      const ConditionExpression = `v IN (${names.join()})`;
      const ExpressionAttributeValues = Object.fromEntries(names.map((name) => [name, v]));
      return (
        await first.ask('PutItem', { ...put, ConditionExpression, ExpressionAttributeValues })
      ).error;
    };
    await first.ask('PutItem', put);
    expect([await putIf(':a'), await putIf(':a', ':b', ':c')]).toEqual([undefined, 'Validation']);
  }),
);

it(
  'counts the items that a local index query fetches from the table towards the page size',
  inTable(async ({ endpoints }) => {
    const v = { S: 'x'.repeat(400_000) };
    for (const S of 'abcde')
      await endpoints.insist('PutItem', { TableName, Item: { p, s: { S }, h: p, v } });
    const query = {
      TableName,
      IndexName: 'keys',
      KeyConditionExpression: 'p = :p',
      ExpressionAttributeValues: { ':p': p },
      ConsistentRead: true,
    };
    const whole = await endpoints.insist('Query', { ...query, Select: 'ALL_ATTRIBUTES' });
    expect([whole['Count'], whole['LastEvaluatedKey']]).toEqual([3, { p, s: { S: 'c' }, h: p }]);
    expect((await endpoints.insist('Query', query))['Count']).toBe(5);
  }),
);

it('deletes a global index whose entries have the longest keys', () =>
  inCalmRegion(async ({ endpoints, seconds }) => {
    const sorts = [...'abcd'];
    await endpoints.insist('CreateTable', {
      TableName,
      BillingMode: 'PAY_PER_REQUEST',
      AttributeDefinitions: [...'ps', ...sorts].map((AttributeName) => ({
        AttributeName,
        AttributeType: 'S',
      })),
      KeySchema: keys('s'),
      GlobalSecondaryIndexes: [
        {
          IndexName: 'long',
          KeySchema: [keys('')[0], ...sorts.map((name) => keys(name)[1])],
          Projection: { ProjectionType: 'KEYS_ONLY' },
        },
      ],
    });
    const zeros = (end = '') => ({ S: end.padStart(1_024, '\0') });
    const long = Object.fromEntries(sorts.map((name) => [name, zeros()]));
    for (let i = 0; i < 100; i += 1)
      await endpoints.insist('PutItem', { TableName, Item: { p, s: zeros(`${i}`), ...long } });
    await seconds(3);
    const GlobalSecondaryIndexUpdates = [{ Delete: { IndexName: 'long' } }];
    await endpoints.insist('UpdateTable', { TableName, GlobalSecondaryIndexUpdates });
    await seconds(15);
    const { Table } = await endpoints.insist('DescribeTable', { TableName });
    expect(Table).not.toHaveProperty('GlobalSecondaryIndexes');
  }));
