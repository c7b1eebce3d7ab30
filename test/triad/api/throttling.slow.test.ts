/**
 * Tests throttling as clients see it: which requests are throttled, with which errors, and which
 * items of a batch remain unprocessed.
 */
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { AdmissionClient } from '../../../src/services/admission/admissionClient.ts';
import { ItemClient } from '../../../src/services/requests/itemClient.ts';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { ApiResponse, StartedEndpoint } from './startedEndpoint.ts';

let endpoint: StartedEndpoint;
beforeAll(async () => {
  endpoint = await startedEndpoint({ admission: { isEnforced: true, serverTimeoutMs: 60_000 } });
});
afterAll(() => endpoint.close());

const send = (operation: string, request: object): Promise<ApiResponse> =>
  sendRequest(endpoint.url, operation, JSON.stringify(request));

const keys = {
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
};

async function createProvisionedTable(TableName: string, units: number): Promise<void> {
  const ProvisionedThroughput = { ReadCapacityUnits: units, WriteCapacityUnits: units };
  await send('CreateTable', { TableName, ...keys, ProvisionedThroughput });
}

const itemOf = (k: string, bytes = 1) => ({ k: { S: k }, text: { S: 'x'.repeat(bytes) } });

/** Writes items one at a time until the table throttles a write. */
async function exhaustWriteCapacity(
  TableName: string,
): Promise<{ served: number; throttledResponse: ApiResponse }> {
  // Each write costs 30 units.
  const Item = itemOf('large', 30_000);
  for (let served = 0; ; served += 1) {
    const response = await send('PutItem', { TableName, Item });
    if (response.status !== 200) return { served, throttledResponse: response };
  }
}

it(
  'gives a new table 300 seconds of burst capacity, then throttles it as AWS does',
  { tags: 'full' },
  async () => {
    const startMs = performance.now();
    await createProvisionedTable('small', 1);
    const { served, throttledResponse } = await exhaustWriteCapacity('small');
    // The table gains one unit per second, and the last write may overdraw its capacity.
    const units = 300 + (performance.now() - startMs) / 1_000;
    expect(served).toBeGreaterThanOrEqual(10);
    expect(served).toBeLessThanOrEqual(units / 30 + 2);
    expect(throttledResponse.status).toBe(400);
    expect(throttledResponse.json).toEqual({
      __type: 'com.amazonaws.dynamodb.v20120810#ProvisionedThroughputExceededException',
      message:
        'The level of configured provisioned throughput for the table was exceeded. Consider increasing ' +
        'your provisioning level with the UpdateTable API.',
      ThrottlingReasons: [
        {
          reason: 'TableWriteProvisionedThroughputExceeded',
          resource: 'arn:aws:dynamodb:local:000000000000:table/small',
        },
      ],
    });
  },
);

it('returns the throttled items of a batch as unprocessed, and fails a batch that is throttled entirely', async () => {
  await createProvisionedTable('first', 1);
  await createProvisionedTable('second', 1);
  // This write overdraws the capacity for more than a minute.
  await send('PutItem', { TableName: 'first', Item: itemOf('large', 400_000) });
  const writesOf = (k: string) => [{ PutRequest: { Item: itemOf(k) } }];
  const mixedBatch = { RequestItems: { first: writesOf('a'), second: writesOf('a') } };
  const written = await send('BatchWriteItem', mixedBatch);
  expect(written.json).toEqual({ UnprocessedItems: { first: writesOf('a') } });
  const throttledBatch = await send('BatchWriteItem', { RequestItems: { first: writesOf('a') } });
  expect(throttledBatch.json['__type']).toMatch('ProvisionedThroughputExceededException');
  // Reads have separate capacity.
  const RequestItems = { first: { Keys: [{ k: { S: 'large' } }] } };
  expect((await send('BatchGetItem', { RequestItems })).json['UnprocessedKeys']).toEqual({});
});

it('charges a read for the data that it actually reads', async () => {
  await createProvisionedTable('read', 1);
  for (let i = 0; i < 5; i += 1)
    await send('PutItem', { TableName: 'read', Item: itemOf(`${i}`, 30_000) });
  let served = 0;
  // A strongly consistent scan of five 30 KB items consumes 37 of the 300 available units.
  const scan = { TableName: 'read', ConsistentRead: true };
  while ((await send('Scan', scan)).status === 200) served += 1;
  expect(served).toBeGreaterThanOrEqual(8);
  expect(served).toBeLessThanOrEqual(10);
});

it('charges an update for the whole item, even if the response does not include it', async () => {
  await createProvisionedTable('changed', 1);
  await send('PutItem', { TableName: 'changed', Item: itemOf('a', 30_000) });
  const change = {
    TableName: 'changed',
    Key: { k: { S: 'a' } },
    ReturnValues: 'UPDATED_NEW',
    UpdateExpression: 'SET n = :n',
    ExpressionAttributeValues: { ':n': { N: '1' } },
  };
  let served = 0;
  while (served < 50 && (await send('UpdateItem', change)).status === 200) served += 1;
  // Each update consumes 30 of the remaining 270 units.
  expect(served).toBeGreaterThanOrEqual(9);
  expect(served).toBeLessThanOrEqual(12);
});

it.each([
  ['DeleteItem', { Key: { k: { S: 'a' } } }],
  ['PutItem', { Item: itemOf('a') }],
])('charges a plain %s for the larger item that it replaces', async (operation, request) => {
  const TableName = `replaced-by-${operation}`;
  await createProvisionedTable(TableName, 1);
  // This write and the next each cost 196 of the 300 available units.
  await send('PutItem', { TableName, Item: itemOf('a', 200_000) });
  expect((await send(operation, { TableName, ...request })).status).toBe(200);
  const { json } = await send('PutItem', { TableName, Item: itemOf('b') });
  expect(json['__type']).toMatch('ProvisionedThroughputExceededException');
});

it('charges a write afterwards if its leader applied it beyond its limit', async () => {
  const TableName = 'upgrading';
  await createProvisionedTable(TableName, 1);
  await send('PutItem', { TableName, Item: itemOf('a', 200_000) });
  const change = Reflect.get(ItemClient.prototype, 'change');
  const spy = vi.spyOn(ItemClient.prototype, 'change');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: ItemClient, key, text, ...rest) {
    const withoutLimit = { ...(JSON.parse(text) as object), limit: undefined };
    return change.call(this, key, JSON.stringify(withoutLimit), ...rest);
  });
  expect((await send('DeleteItem', { TableName, Key: { k: { S: 'a' } } })).status).toBe(200);
  expect((await send('PutItem', { TableName, Item: itemOf('b') })).status).toBe(400);
});

it('applies none of the concurrent writes that it throttles, and overdraws by one at most', async () => {
  const TableName = 'crowded';
  await createProvisionedTable(TableName, 1);
  const startMs = performance.now();
  await send('PutItem', { TableName, Item: itemOf('a', 102_000) });
  const Key = { k: { S: 'a' } };
  const ExpressionAttributeValues = { ':one': { N: '1' } };
  const update = { TableName, Key, UpdateExpression: 'ADD n :one', ExpressionAttributeValues };
  const responses = await Promise.all(Array.from({ length: 20 }, () => send('UpdateItem', update)));
  const served = responses.filter(({ status }) => status === 200).length;
  // Each write costs 100 units. The table has its burst, its refill, and one second of credit.
  const units = 301 + (performance.now() - startMs) / 1_000;
  expect(100 * (1 + served)).toBeLessThanOrEqual(units + 100);
  const { json } = await send('GetItem', { TableName, Key, ConsistentRead: true });
  expect(json['Item']).toMatchObject({ n: { N: `${served}` } });
});

it('does not throttle an on-demand table under a typical test load', { tags: 'full' }, async () => {
  await send('CreateTable', { TableName: 'demand', ...keys, BillingMode: 'PAY_PER_REQUEST' });
  const writes = Array.from({ length: 200 }, (_, i) =>
    send('PutItem', { TableName: 'demand', Item: itemOf(`${i}`) }),
  );
  const statuses = (await Promise.all(writes)).map(({ status }) => status);
  expect(new Set(statuses)).toEqual(new Set([200]));
  expect(endpoint.warnings).toEqual([]);
});

it('treats a maximum throughput of -1 as unlimited', async () => {
  const OnDemandThroughput = { MaxReadRequestUnits: -1, MaxWriteRequestUnits: -1 };
  const onDemand = { BillingMode: 'PAY_PER_REQUEST', OnDemandThroughput };
  await send('CreateTable', { TableName: 'endless', ...keys, ...onDemand });
  for (let i = 0; i < 5; i += 1)
    expect((await send('PutItem', { TableName: 'endless', Item: itemOf('a') })).json).toEqual({});
});

it('cancels a transaction if one of its tables has no capacity left', async () => {
  await createProvisionedTable('rich', 1);
  await createProvisionedTable('poor', 1);
  await exhaustWriteCapacity('poor');
  const TransactItems = ['rich', 'poor'].map((TableName) => ({
    Put: { TableName, Item: itemOf('a', 30_000) },
  }));
  const { json } = await send('TransactWriteItems', { TransactItems });
  expect(json['CancellationReasons']).toMatchObject([
    { Code: 'None' },
    { Code: 'ProvisionedThroughputExceeded' },
  ]);
  expect((await send('Scan', { TableName: 'rich', ConsistentRead: true })).json['Count']).toBe(0);
});

it('serves a transaction that costs more than the ceiling of its one partition', async () => {
  const TableName = 'beyond';
  await createProvisionedTable(TableName, 10);
  // Each item costs about 600 of a partition's 1,000 units a second.
  const TransactItems = ['a', 'b', 'c'].map((k) => ({
    Put: { TableName, Item: itemOf(k, 300_000) },
  }));
  const startMs = performance.now();
  expect((await send('TransactWriteItems', { TransactItems })).status).toBe(200);
  for (;;) {
    const { status, json } = await send('PutItem', { TableName, Item: itemOf('d') });
    if (status === 200) break;
    expect(json['__type']).toMatch('ProvisionedThroughputExceededException');
  }
  // The partition first repays about 760 units. A slow machine may have taken that long anyway.
  expect(performance.now() - startMs).toBeGreaterThan(700);
});

it('acknowledges a transaction retried with its token, even if the write capacity is exhausted', async () => {
  await createProvisionedTable('spent', 1);
  const request = {
    TransactItems: [{ Put: { TableName: 'spent', Item: itemOf('a', 30_000) } }],
    ClientRequestToken: 'spent',
    ReturnConsumedCapacity: 'TOTAL',
  };
  expect((await send('TransactWriteItems', request)).status).toBe(200);
  await exhaustWriteCapacity('spent');
  expect((await send('TransactWriteItems', request)).json).toEqual({
    ConsumedCapacity: [{ TableName: 'spent', CapacityUnits: 16, ReadCapacityUnits: 16 }],
  });
});

it('requests read capacity once per table for a retried transaction, however many items it has', async () => {
  await createProvisionedTable('again', 1_000);
  const TransactItems = ['a', 'b', 'c'].map((k) => ({
    Put: { TableName: 'again', Item: itemOf(k) },
  }));
  const request = { TransactItems, ClientRequestToken: 'again' };
  await send('TransactWriteItems', request);
  const takeSpy = vi.spyOn(AdmissionClient.prototype, 'take');
  onTestFinished(() => takeSpy.mockRestore());
  expect((await send('TransactWriteItems', request)).json).toEqual({});
  expect(takeSpy.mock.calls.filter(([{ kind }]) => kind === 'read')).toHaveLength(1);
});

it('cancels a transaction with the AWS error message when an on-demand index is throttled', async () => {
  const index = {
    IndexName: 'narrow',
    KeySchema: keys.KeySchema,
    Projection: { ProjectionType: 'ALL' },
    OnDemandThroughput: { MaxWriteRequestUnits: 1 },
  };
  const table = { TableName: 'indexed', ...keys, BillingMode: 'PAY_PER_REQUEST' };
  await send('CreateTable', { ...table, GlobalSecondaryIndexes: [index] });
  let bytes = 300_000;
  const reasons = async (): Promise<unknown> => {
    const Put = { TableName: 'indexed', Item: itemOf('a', (bytes += 1)) };
    const { json } = await send('TransactWriteItems', { TransactItems: [{ Put }] });
    return json['CancellationReasons'];
  };
  await expect.poll(reasons, { timeout: 60_000 }).toEqual([
    {
      Code: 'ThrottlingError',
      Message:
        'Throughput exceeds the current capacity for one or more global secondary indexes. DynamoDB is ' +
        'automatically scaling your index so please try again shortly.',
    },
  ]);
});

it('deletes expired items even if the table has no capacity left', async () => {
  const TableName = 'expiring';
  await createProvisionedTable(TableName, 1);
  await send('PutItem', {
    TableName,
    Item: { ...itemOf('a'), ends: { N: `${Math.floor(Date.now() / 1_000) - 10}` } },
  });
  // This write overdraws the capacity for more than a minute.
  await send('PutItem', { TableName, Item: itemOf('large', 400_000) });
  await send('UpdateTimeToLive', {
    TableName,
    TimeToLiveSpecification: { Enabled: true, AttributeName: 'ends' },
  });
  const read = async () => (await send('GetItem', { TableName, Key: { k: { S: 'a' } } })).json;
  await expect.poll(read, { timeout: 20_000, interval: 200 }).toEqual({});
});
