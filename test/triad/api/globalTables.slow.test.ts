/** Tests global tables through the official client, with three regions connected over HTTP. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import type {
  DynamoDBServiceException,
  TableDescription,
  UpdateTableInput,
} from '@aws-sdk/client-dynamodb';
import { DynamoDBStreams } from '@aws-sdk/client-dynamodb-streams';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { keyOfItem } from '../../../src/api/table/itemKeys.ts';
import { Tables } from '../../../src/api/table/tables.ts';
import { encodeChange } from '../../../src/item/change.ts';
import { parseAttributeMap } from '../../../src/item/json.ts';
import { HttpRegions } from '../../../src/services/global/httpRegions.ts';
import { TableGroups } from '../../../src/services/metadata/tableGroups.ts';
import { realClock, wallMs } from '../../../src/platform/clock.ts';
import { clientConfig, plainTable } from './officialClient.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

const names = ['east', 'west', 'north'];
const config = { current: { secrets: ['s'.repeat(32)], regions: {} as Record<string, string[]> } };
const transports = names.map((own) => new HttpRegions({ own, config, nowMs: wallMs }));
const endpoints: StartedEndpoint[] = [];
let east: DynamoDB, west: DynamoDB, north: DynamoDB;

beforeAll(async () => {
  for (const regions of transports) {
    endpoints.push(await startedEndpoint({ regions }));
    config.current.regions[regions.own] = [endpoints.at(-1)!.url];
  }
  // The clients retry, because on a slow machine a region can appear to be unavailable.
  [east, west, north] = endpoints.map(
    ({ url }) => new DynamoDB({ ...clientConfig(url), maxAttempts: 8 }),
  ) as [DynamoDB, DynamoDB, DynamoDB];
});

afterAll(async () => {
  for (const each of [...endpoints, ...transports]) await each.close();
  expect(endpoints.flatMap(({ warnings }) => warnings)).toEqual([]);
});

const eventually = <T>(check: () => Promise<T>): Promise<T> =>
  vi.waitFor(check, { timeout: 120_000, interval: 200 });
const describeTable = async (client: DynamoDB, TableName: string): Promise<TableDescription> =>
  (await client.describeTable({ TableName })).Table!;
const errorOf = (pending: Promise<unknown>): Promise<string> =>
  pending.then(
    () => 'none',
    ({ name, message }: Error) => `${name}: ${message}`,
  );
const Key = { k: { S: 'a' } };
const Item = { ...Key, v: { S: 'b' } };
const streamSpecification = { StreamEnabled: true, StreamViewType: 'NEW_AND_OLD_IMAGES' } as const;
const createUpdates = (...regions: string[]) =>
  regions.map((RegionName) => ({ Create: { RegionName } }));
const deleteUpdates = (...regions: string[]) =>
  regions.map((RegionName) => ({ Delete: { RegionName } }));

async function waitUntilActive(TableName: string, ...clients: DynamoDB[]): Promise<void> {
  for (const client of clients)
    await eventually(async () =>
      expect(await describeTable(client, TableName)).toMatchObject({ TableStatus: 'ACTIVE' }),
    );
}

/**
 * Sends a request that is not idempotent. If a region appeared unavailable, the client retries, and
 * the retry can fail because the first attempt succeeded or has not been rolled back yet. Returns
 * undefined if the first attempt succeeded but its response was lost.
 */
function sendNonIdempotent<T>(
  send: () => Promise<T>,
  isDone: () => Promise<boolean>,
): Promise<T | undefined> {
  return send().catch((error: DynamoDBServiceException) => {
    if (error.$metadata.attempts === 1) throw error;
    return eventually(async () => ((await isDone()) ? undefined : send()));
  });
}

/**
 * Updates the table in the region 'east'. `regions` are the other regions that have a replica
 * afterwards.
 */
const changeReplicas = (request: UpdateTableInput, ...regions: string[]) =>
  sendNonIdempotent(
    () => east.updateTable(request),
    async () => {
      const { Replicas = [] } = await describeTable(east, request.TableName!);
      const remaining = Replicas.filter(({ ReplicaStatus }) => ReplicaStatus !== 'DELETING');
      return remaining.length === regions.length;
    },
  );

async function recordsIn(url: string, StreamArn: string | undefined): Promise<readonly unknown[]> {
  const streams = new DynamoDBStreams(clientConfig(url));
  const records: unknown[] = [];
  for (const { ShardId } of (await streams.describeStream({ StreamArn })).StreamDescription!
    .Shards!) {
    const { ShardIterator } = await streams.getShardIterator({
      StreamArn,
      ShardId,
      ShardIteratorType: 'TRIM_HORIZON',
    });
    records.push(...(await streams.getRecords({ ShardIterator })).Records!);
  }
  return records;
}

it.concurrent('copies the items, indexes, stream and settings of a table to a replica, and deletes the replica', async () => {
  const TableName = 'music';
  const ProvisionedThroughput = { ReadCapacityUnits: 5, WriteCapacityUnits: 6 };
  await east.createTable({
    ...plainTable(TableName),
    BillingMode: 'PROVISIONED',
    ProvisionedThroughput,
    StreamSpecification: streamSpecification,
  });
  await east.putItem({ TableName, Item });
  const override = {
    RegionName: 'west',
    ProvisionedThroughputOverride: { ReadCapacityUnits: 9 },
  };
  const updated = await changeReplicas(
    { TableName, ReplicaUpdates: [{ Create: override }] },
    'west',
  );
  expect(updated?.TableDescription ?? (await describeTable(east, TableName))).toMatchObject({
    GlobalTableVersion: '2019.11.21',
    GlobalTableSettingsReplicationMode: 'ENABLED_WITH_OVERRIDES',
    Replicas: [
      {
        ...override,
        ...(updated && { ReplicaStatus: 'CREATING' }),
        GlobalTableSettingsReplicationMode: 'ENABLED_WITH_OVERRIDES',
      },
    ],
  });
  await waitUntilActive(TableName, east, west);
  const { LatestStreamArn } = await describeTable(west, TableName);
  expect(await recordsIn(endpoints[1]!.url, LatestStreamArn)).toMatchObject([
    { eventName: 'INSERT', dynamodb: { NewImage: Item } },
  ]);

  await east.updateTable({
    TableName,
    ProvisionedThroughput: { ...ProvisionedThroughput, WriteCapacityUnits: 7 },
  });
  await east.updateTable({
    TableName,
    AttributeDefinitions: [{ AttributeName: 'v', AttributeType: 'S' }],
    GlobalSecondaryIndexUpdates: [
      {
        Create: {
          IndexName: 'byV',
          KeySchema: [{ AttributeName: 'v', KeyType: 'HASH' }],
          Projection: { ProjectionType: 'ALL' },
          ProvisionedThroughput,
        },
      },
    ],
  });
  await east.updateTimeToLive({
    TableName,
    TimeToLiveSpecification: { Enabled: true, AttributeName: 'ends' },
  });
  await eventually(async () =>
    expect(await west.describeTimeToLive({ TableName })).toMatchObject({
      TimeToLiveDescription: { AttributeName: 'ends' },
    }),
  );
  await east.updateTable({
    TableName,
    ReplicaUpdates: [
      { Update: { RegionName: 'west', TableClassOverride: 'STANDARD_INFREQUENT_ACCESS' } },
    ],
  });
  await eventually(async () =>
    expect(await describeTable(west, TableName)).toMatchObject({
      ProvisionedThroughput: { ReadCapacityUnits: 9, WriteCapacityUnits: 7 },
      GlobalSecondaryIndexes: [{ IndexName: 'byV', IndexStatus: 'ACTIVE' }],
      TableClassSummary: { TableClass: 'STANDARD_INFREQUENT_ACCESS' },
    }),
  );
  await east.putItem({ TableName, Item: { k: { S: 'c' }, v: { S: 'd' } } });
  await eventually(async () =>
    expect(await west.scan({ TableName, IndexName: 'byV' })).toMatchObject({ Count: 2 }),
  );

  const scaling = { TableName, ProvisionedWriteCapacityAutoScalingUpdate: { MaximumUnits: 10 } };
  expect(await errorOf(east.updateTableReplicaAutoScaling(scaling))).toMatch(
    /Auto scaling is not supported/,
  );
  expect(
    (await east.describeTableReplicaAutoScaling({ TableName })).TableAutoScalingDescription
      ?.Replicas,
  ).toHaveLength(2);

  await west.deleteItem({ TableName, Key });
  await changeReplicas({ TableName, ReplicaUpdates: deleteUpdates('west') });
  await eventually(async () =>
    expect(await errorOf(describeTable(west, TableName))).toMatch(/^ResourceNotFound/),
  );
  await eventually(async () =>
    expect(await describeTable(east, TableName)).not.toHaveProperty('Replicas'),
  );
  expect(await east.getItem({ TableName, Key, ConsistentRead: true })).not.toHaveProperty('Item');
});

it.concurrent('turns a disassociated replica into an independent table', async () => {
  const TableName = 'parted';
  await east.createTable(plainTable(TableName));
  await changeReplicas({ TableName, ReplicaUpdates: createUpdates('north') }, 'north');
  await waitUntilActive(TableName, north);
  const Disassociate = { RegionName: 'north', DisassociationMode: 'WAIT_FOR_REPLICATION' } as const;
  const disassociate = () => north.updateTable({ TableName, ReplicaUpdates: [{ Disassociate }] });
  expect(await errorOf(disassociate())).toMatch(/protected against disassociation/);
  await north.updateTable({ TableName, DisassociationProtectionEnabled: false });
  await north.putItem({ TableName, Item });
  await disassociate();
  for (const client of [north, east]) {
    await eventually(async () =>
      expect(await describeTable(client, TableName)).not.toHaveProperty('Replicas'),
    );
    expect(await client.scan({ TableName, ConsistentRead: true })).toMatchObject({ Items: [Item] });
  }
});

it.concurrent('makes a strongly consistent write visible in every region at once, and rejects what AWS rejects', async () => {
  const TableName = 'strong';
  const strong = { TableName, MultiRegionConsistency: 'STRONG' } as const;
  await east.createTable(plainTable(TableName));
  expect(
    await errorOf(east.updateTable({ ...strong, ReplicaUpdates: createUpdates('west') })),
  ).toMatch(/two more replicas/);
  await changeReplicas(
    { ...strong, ReplicaUpdates: createUpdates('west', 'north') },
    'west',
    'north',
  );
  await waitUntilActive(TableName, east, west, north);
  const largeItem = { ...Key, v: { S: '"\u0001'.repeat(200_000) } };
  const conditionalPut = {
    TableName,
    Item: largeItem,
    ConditionExpression: 'attribute_not_exists(k)',
  };
  await sendNonIdempotent(
    () => west.putItem(conditionalPut),
    async () => (await west.getItem({ TableName, Key, ConsistentRead: true })).Item !== undefined,
  );
  expect(await errorOf(north.putItem(conditionalPut))).toMatch(/^ConditionalCheckFailed/);
  const { Responses } = await east.batchGetItem({
    RequestItems: { strong: { Keys: [Key], ConsistentRead: true } },
  });
  expect(Responses).toEqual({ strong: [largeItem] });
  for (const unsupportedCall of [
    () => east.transactWriteItems({ TransactItems: [{ Put: { TableName, Item } }] }),
    () =>
      east.updateTimeToLive({
        TableName,
        TimeToLiveSpecification: { Enabled: true, AttributeName: 'ends' },
      }),
    () => east.updateTable({ TableName, ReplicaUpdates: deleteUpdates('west') }),
    () => east.deleteTable({ TableName }),
  ])
    expect(await errorOf(unsupportedCall())).toMatch(/^ValidationException: .*STRONG/);
  await north.putItem({ TableName, Item });
  await changeReplicas({ TableName, ReplicaUpdates: deleteUpdates('west', 'north') });
  await eventually(async () =>
    expect(await describeTable(east, TableName)).not.toHaveProperty('Replicas'),
  );
  expect(await east.getItem({ TableName, Key, ConsistentRead: true })).toMatchObject({ Item });
});

it.concurrent('joins empty tables with the legacy (2017) operations', async () => {
  const [TableName, GlobalTableName] = ['older', 'older'];
  const ReplicationGroup = [{ RegionName: 'east' }, { RegionName: 'west' }];
  const create = () => east.createGlobalTable({ GlobalTableName, ReplicationGroup });
  const table = { ...plainTable(TableName), StreamSpecification: streamSpecification };
  await east.createTable(table);
  expect(await errorOf(create())).toMatch(/^TableNotFoundException/);
  await Promise.all([west.createTable(table), north.createTable(table)]);
  await waitUntilActive(TableName, west, north);
  const isMember = async (client: DynamoDB): Promise<boolean> =>
    (await errorOf(client.describeGlobalTable({ GlobalTableName }))) === 'none';
  await sendNonIdempotent(create, async () => (await isMember(east)) && isMember(west));
  expect(await errorOf(create())).toMatch(/^GlobalTableAlreadyExists/);
  expect(await west.listGlobalTables({})).toMatchObject({
    GlobalTables: [{ GlobalTableName, ReplicationGroup }],
  });
  await west.putItem({ TableName, Item });
  const update = (ReplicaUpdates: object[]) =>
    west.updateGlobalTable({ GlobalTableName, ReplicaUpdates });
  expect(await errorOf(update(createUpdates('east')))).toMatch(/^ReplicaAlreadyExists/);
  expect(await errorOf(update(deleteUpdates('north')))).toMatch(/^ReplicaNotFound/);
  await sendNonIdempotent(
    () => update([...createUpdates('north'), ...deleteUpdates('east')]),
    async () => !(await isMember(east)),
  );
  await eventually(async () =>
    expect(await north.getItem({ TableName, Key })).toMatchObject({ Item }),
  );
  await eventually(async () =>
    expect(await errorOf(east.describeGlobalTable({ GlobalTableName }))).toMatch(
      /^GlobalTableNotFound/,
    ),
  );
  const { ReplicaSettings } = await west.updateGlobalTableSettings({
    GlobalTableName,
    GlobalTableBillingMode: 'PROVISIONED',
    GlobalTableProvisionedWriteCapacityUnits: 4,
    ReplicaSettingsUpdate: ['north', 'west'].map((RegionName, i) => ({
      RegionName,
      ReplicaProvisionedReadCapacityUnits: i + 1,
    })),
  });
  expect(ReplicaSettings).toMatchObject(
    [1, 2].map((units) => ({
      ReplicaProvisionedReadCapacityUnits: units,
      ReplicaProvisionedWriteCapacityUnits: 4,
    })),
  );
});

it('rejects an inter-region call that is unsigned, wrongly signed, expired or misaddressed', async () => {
  // A 'look' call asks another region about a table. The answer is null if it has no such table.
  const call = JSON.stringify({ is: 'look', table: 'none', asked: {} });
  const url = endpoints[0]!.url;
  expect(await transports[1]!.call('east', call)).toBe('{"is":"answer","answer":null}');
  expect((await fetch(`${url}regions`, { method: 'POST', body: Buffer.from(call) })).status).toBe(
    400,
  );
  const current = { ...config.current, regions: { east: [url], north: [url] } };
  const validOptions = { own: 'west', config: { current }, nowMs: wallMs };
  for (const [to, overrides] of [
    ['east', { config: { current: { ...current, secrets: Array.of('other') } } }],
    ['east', { nowMs: () => wallMs() - 600_000 }],
    ['east', { own: 'south' }],
    ['north', {}],
  ] as const) {
    const transport = new HttpRegions({ ...validOptions, ...overrides });
    await expect(transport.call(to, call)).rejects.toThrow('status 400');
    await transport.close();
  }
});

it('fails over to the next endpoint of a region after one returns a server error', async () => {
  const reply = { is: 'error', status: 503, body: { message: 'no node answers' } };
  const failingServer = createServer((_, response) => response.end(JSON.stringify(reply)));
  await once(failingServer.listen(0, '127.0.0.1'), 'listening');
  const { port } = failingServer.address() as AddressInfo;
  const regions = { east: [`http://127.0.0.1:${port}`, endpoints[0]!.url] };
  const current = { ...config.current, regions };
  const transport = new HttpRegions({ own: 'west', config: { current }, nowMs: wallMs });
  const call = JSON.stringify({ is: 'look', table: 'none', asked: {} });
  expect(JSON.parse(await transport.call('east', call))).toEqual(reply);
  expect(JSON.parse(await transport.call('east', call))).toEqual({ is: 'answer', answer: null });
  await transport.close();
  failingServer.close();
});

it(
  'replicates an item that an earlier release stored with 32 nested maps',
  { tags: 'full', timeout: 240_000 },
  async () => {
    const TableName = 'deep';
    const nestedMaps = (n: number): object =>
      n === 0 ? { N: '0' } : { M: { a: nestedMaps(n - 1) } };
    const deepItem = { ...Key, doc: nestedMaps(32) };
    await east.createTable({ ...plainTable(TableName), StreamSpecification: streamSpecification });
    await waitUntilActive(TableName, east);
    // PutItem now rejects such an item, so it is written to the storage nodes directly. A starting
    // depth of -1 lets the parser accept one more level.
    const { items } = endpoints[0]!;
    const groups = new TableGroups(items, { onDemandGroupCount: 1, wake: () => undefined });
    const tables = new Tables({ items, groups, clock: realClock, nowMs: wallMs });
    const item = parseAttributeMap(deepItem, -1);
    const key = keyOfItem(await tables.get(TableName), item);
    await items.change(key, encodeChange({ kind: 'put', item, values: new Map() }));

    await changeReplicas({ TableName, ReplicaUpdates: createUpdates('west') }, 'west');
    await eventually(async () =>
      expect((await west.getItem({ TableName, Key })).Item).toEqual(deepItem),
    );
    await west.updateItem({ TableName, Key, UpdateExpression: 'SET b = k' });
    await eventually(async () =>
      expect((await east.getItem({ TableName, Key })).Item).toEqual({ ...deepItem, b: Key.k }),
    );
  },
);
