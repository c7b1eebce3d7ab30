/** Tests the item counts and sizes that `DescribeTable` reports after the periodic count. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { wallMs } from '../../../src/platform/clock.ts';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

let clockOffsetMs = 0;
let endpoint: StartedEndpoint;
beforeAll(async () => {
  endpoint = await startedEndpoint({ nowMs: () => wallMs() + clockOffsetMs });
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

const TableName = 'counted';
const send = async (operation: string, request: object) =>
  (await sendRequest(endpoint.url, operation, JSON.stringify({ TableName, ...request }))).json;
const index = { KeySchema: [{ AttributeName: 'g', KeyType: 'HASH' }] };

it('counts the items and bytes of a table and its indexes', async () => {
  const table = {
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [
      { AttributeName: 'k', AttributeType: 'S' },
      { AttributeName: 'g', AttributeType: 'S' },
    ],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
    GlobalSecondaryIndexes: [
      { IndexName: 'by-g', ...index, Projection: { ProjectionType: 'KEYS_ONLY' } },
    ],
  };
  await expect
    .poll(() => send('CreateTable', table), { timeout: 60_000 })
    .toHaveProperty('TableDescription');
  await send('PutItem', { Item: { k: { S: 'one' }, g: { S: 'x' }, more: { S: '12345' } } });
  await send('PutItem', { Item: { k: { S: 'two' } } });
  expect(await send('DescribeTable', {})).toMatchObject({ Table: { ItemCount: 0 } });
  clockOffsetMs += 60_000;
  await expect
    .poll(() => send('DescribeTable', {}), { timeout: 100_000 })
    .toMatchObject({
      Table: {
        // Attribute names count towards the size.
        ItemCount: 2,
        TableSizeBytes: 4 + 2 + 9 + 4,
        GlobalSecondaryIndexes: [{ ItemCount: 1, IndexSizeBytes: 4 + 2 }],
      },
    });
  await send('DeleteItem', { Key: { k: { S: 'one' } } });
  clockOffsetMs += 60_000;
  await expect
    .poll(() => send('DescribeTable', {}), { timeout: 100_000 })
    .toMatchObject({ Table: { ItemCount: 1, GlobalSecondaryIndexes: [{ ItemCount: 0 }] } });
}, 280_000);
