/**
 * Tests that global secondary indexes converge to their tables, whichever endpoint's background
 * workers copy the changes.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

type Json = Readonly<Record<string, unknown>>;

let endpoint: StartedEndpoint;
const index = (IndexName: string, keys: readonly string[], Projection: object): object => ({
  IndexName,
  Projection,
  KeySchema: keys.map((AttributeName, i) => {
    return { AttributeName, KeyType: i === 0 ? 'HASH' : 'RANGE' };
  }),
});
const table = {
  TableName: 'global',
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [
    { AttributeName: 'k', AttributeType: 'S' },
    { AttributeName: 'g', AttributeType: 'S' },
    { AttributeName: 'n', AttributeType: 'N' },
  ],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  GlobalSecondaryIndexes: [
    index('by-g', ['g', 'n'], { ProjectionType: 'ALL' }),
    index('by-n', ['n'], { ProjectionType: 'KEYS_ONLY' }),
  ],
};

const call = async (operation: string, request: object): Promise<Json> =>
  (await sendRequest(endpoint.url, operation, JSON.stringify(request))).json;
const put = (k: string, extra: object): Promise<Json> =>
  call('PutItem', { TableName: 'global', Item: { k: { S: k }, ...extra } });
const query = (g: string, extra: object = {}): Promise<Json> =>
  call('Query', {
    TableName: 'global',
    IndexName: 'by-g',
    KeyConditionExpression: 'g = :g',
    ExpressionAttributeValues: { ':g': { S: g } },
    ...extra,
  });

/** Waits until the endpoint reports no index lag three times in a row. */
async function waitForNoLag(): Promise<void> {
  const lag = async (): Promise<unknown> =>
    ((await (await fetch(`${endpoint.url}health`)).json()) as Json)['indexLagMs'];
  for (
    let zeroLagCount = 0;
    zeroLagCount < 3;
    zeroLagCount = (await lag()) === 0 ? zeroLagCount + 1 : 0
  )
    await pause(50);
}

beforeAll(async () => {
  endpoint = await startedEndpoint();
  expect(await call('CreateTable', table)).not.toHaveProperty('__type');
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

it('an index reflects puts, updates and deletes, in sort key order', async () => {
  const items = [
    { g: { S: 'x' }, n: { N: '2' }, a: { S: 'a' } },
    { g: { S: 'x' }, n: { N: '-1' } },
    { g: { S: 'x' }, n: { N: '10' } },
    { g: { S: 'x' } },
  ];
  await Promise.all(items.map((item, i) => put(`i${i}`, item)));
  await call('DeleteItem', { TableName: 'global', Key: { k: { S: 'i2' } } });
  await call('UpdateItem', {
    TableName: 'global',
    Key: { k: { S: 'i1' } },
    UpdateExpression: 'SET n = :n',
    ExpressionAttributeValues: { ':n': { N: '3' } },
  });
  await expect
    .poll(() => query('x'), { timeout: 20_000 })
    .toEqual({
      Items: [
        { k: { S: 'i0' }, ...items[0] },
        { k: { S: 'i1' }, g: { S: 'x' }, n: { N: '3' } },
      ],
      Count: 2,
      ScannedCount: 2,
    });
  const attributeNames = async (): Promise<unknown> => {
    const scanned = await call('Scan', { TableName: 'global', IndexName: 'by-n' });
    return (scanned['Items'] as Json[]).map((item) => Object.keys(item).sort());
  };
  await expect.poll(attributeNames, { timeout: 20_000 }).toEqual([
    ['k', 'n'],
    ['k', 'n'],
  ]);
});

it('an index consumes its own capacity', async () => {
  const written = await call('PutItem', {
    TableName: 'global',
    ReturnConsumedCapacity: 'INDEXES',
    Item: { k: { S: 'c' }, n: { N: '1' } },
  });
  expect(written['ConsumedCapacity']).toEqual({
    TableName: 'global',
    CapacityUnits: 2,
    Table: { CapacityUnits: 1 },
    GlobalSecondaryIndexes: { 'by-n': { CapacityUnits: 1 } },
  });
  const moved = await call('UpdateItem', {
    TableName: 'global',
    ReturnConsumedCapacity: 'INDEXES',
    Key: { k: { S: 'c' } },
    UpdateExpression: 'SET n = :n, g = :g',
    ExpressionAttributeValues: { ':n': { N: '2' }, ':g': { S: 'c' } },
  });
  expect(moved['ConsumedCapacity']).toEqual({
    TableName: 'global',
    CapacityUnits: 4,
    Table: { CapacityUnits: 1 },
    GlobalSecondaryIndexes: { 'by-g': { CapacityUnits: 1 }, 'by-n': { CapacityUnits: 2 } },
  });
  const read = await query('none', { ReturnConsumedCapacity: 'INDEXES' });
  expect(read['ConsumedCapacity']).toEqual({
    TableName: 'global',
    CapacityUnits: 0.5,
    Table: { CapacityUnits: 0 },
    GlobalSecondaryIndexes: { 'by-g': { CapacityUnits: 0.5 } },
  });
  await call('DeleteItem', { TableName: 'global', Key: { k: { S: 'c' } } });
});

it('an index rejects a projection of attributes that it does not have', async () => {
  const scanOptions = { IndexName: 'by-n', ProjectionExpression: 'k, a' };
  expect(await call('Scan', { TableName: 'global', ...scanOptions })).toMatchObject({
    message:
      'One or more parameter values were invalid: Global secondary index by-n does not project [a]',
  });
});

it('an index rejects consistent reads', async () => {
  expect(await query('x', { ConsistentRead: true })).toMatchObject({
    message: 'Consistent reads are not supported on global secondary indexes',
  });
});

it(
  'an index converges to its table while two endpoints write to the table and update the index',
  { tags: 'full', timeout: 60_000 },
  async () => {
    const otherUrl = await endpoint.startSecond();
    const urls = [endpoint.url, otherUrl];
    const write = (i: number): Promise<unknown> => {
      const Key = { k: { S: `w${i % 5}` } };
      const n = { N: String(i) };
      const url = urls[i % 2]!;
      if (i % 7 === 3)
        return sendRequest(url, 'DeleteItem', JSON.stringify({ TableName: 'global', Key }));
      const Item = { ...Key, g: { S: `g${i % 3}` }, n };
      return sendRequest(url, 'PutItem', JSON.stringify({ TableName: 'global', Item }));
    };
    for (let i = 0; i < 120; i += 6) {
      await Promise.all(Array.from({ length: 6 }, (_, j) => write(i + j)));
    }
    await waitForNoLag();
    const scan = async (extra: object): Promise<Json[]> => {
      const { Items } = await call('Scan', { TableName: 'global', ...extra });
      return (Items as Json[]).filter(({ g, n }) => g !== undefined && n !== undefined);
    };
    const sortedJson = (items: readonly Json[]): string[] =>
      items.map((item) => JSON.stringify(item)).sort();
    const expected = sortedJson(await scan({ ConsistentRead: true }));
    await expect
      .poll(async () => sortedJson(await scan({ IndexName: 'by-g' })), { timeout: 20_000 })
      .toEqual(expected);
  },
);
