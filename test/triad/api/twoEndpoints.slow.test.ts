/**
 * Tests two endpoints of one region: each must notice when the other creates or deletes a table.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

let endpoint: StartedEndpoint;
let otherUrl: string;
beforeAll(async () => {
  endpoint = await startedEndpoint();
  otherUrl = await endpoint.startSecond();
});
afterAll(() => endpoint.close());

const TableName = 'again';
const table = {
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
};
const itemKey = { k: { S: 'one' } };

const send = async (url: string, operation: string, request: object) =>
  (await sendRequest(url, operation, JSON.stringify(request))).json;

it('keeps a write to a table that another endpoint deleted and recreated', async () => {
  await send(endpoint.url, 'CreateTable', table);
  // This request makes the other endpoint cache the table's metadata.
  await send(otherUrl, 'PutItem', { TableName, Item: itemKey });
  await send(endpoint.url, 'DeleteTable', { TableName });
  let createResponse: object = {};
  while (!('TableDescription' in createResponse))
    createResponse = await send(endpoint.url, 'CreateTable', table);
  expect(
    await send(otherUrl, 'PutItem', { TableName, Item: { ...itemKey, n: { N: '2' } } }),
  ).toEqual({});
  const found = await send(endpoint.url, 'GetItem', {
    TableName,
    Key: itemKey,
    ConsistentRead: true,
  });
  expect(found).toEqual({ Item: { ...itemKey, n: { N: '2' } } });
});

it(
  'leaves no items in a table that is deleted while both endpoints write to it',
  { timeout: 30_000 },
  async () => {
    let written = 0;
    const writeUntilRejected = async (url: string): Promise<unknown> => {
      for (;;) {
        const Item = { k: { S: `k${(written += 1)}` } };
        const { __type: errorType } = await send(url, 'PutItem', { TableName, Item });
        if (errorType === undefined) continue;
        // A write that was in flight when its group was deleted has an unknown outcome. The AWS SDK
        // would retry it.
        const isUnknown = (errorType as string).endsWith('#InternalServerError');
        return isUnknown ? (await send(url, 'PutItem', { TableName, Item }))['__type'] : errorType;
      }
    };
    const writers = [endpoint.url, otherUrl, otherUrl].map(writeUntilRejected);
    await expect.poll(() => written, { timeout: 20_000 }).toBeGreaterThan(10);
    await send(endpoint.url, 'DeleteTable', { TableName });
    for (const errorType of await Promise.all(writers))
      expect(errorType).toMatch(/#ResourceNotFoundException$/);
    let createResponse: object = {};
    while (!('TableDescription' in createResponse))
      createResponse = await send(endpoint.url, 'CreateTable', table);
    expect(await send(otherUrl, 'Scan', { TableName, ConsistentRead: true })).toMatchObject({
      Count: 0,
    });
    expect(endpoint.warnings).toEqual([]);
    // This timeout is half the time for which an endpoint would keep retrying a deleted group.
  },
);

it('completes a deletion after the endpoint that started it has stopped permanently', async () => {
  await send(endpoint.url, 'DeleteTable', { TableName });
  await endpoint.stopFirst();
  await expect
    .poll(() => send(otherUrl, 'ListTables', {}), { timeout: 20_000 })
    .toEqual({ TableNames: [] });
}, 30_000);
