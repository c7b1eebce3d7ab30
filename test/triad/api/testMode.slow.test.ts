/**
 * Tests the test server, an in-process DynamoDB for applications' own tests, through the AWS SDK.
 * Its changes take effect before it responds, so no test here waits or retries. The option `stale`
 * is a seed that makes eventually consistent reads return old data on purpose.
 */
import { randomUUID } from 'node:crypto';
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import type { AttributeValue, GlobalSecondaryIndex } from '@aws-sdk/client-dynamodb';
import { DynamoDBStreams } from '@aws-sdk/client-dynamodb-streams';
import { describe, expect, it, onTestFinished } from 'vitest';
import { startTestServer } from '../../../src/main/testServer.ts';
import type { TestServer, TestServerOptions } from '../../../src/main/testServer.ts';
import { clientConfig, plainTable } from './officialClient.ts';

type Item = Record<string, AttributeValue>;

const TableName = 'things';
const IndexName = 'byOwner';
const Key = { k: { S: 'key' } };
const AttributeDefinitions = ['k', 'o'].map((AttributeName) => ({
  AttributeName,
  AttributeType: 'S' as const,
}));
const index = {
  IndexName,
  KeySchema: [{ AttributeName: 'o', KeyType: 'HASH' }],
  Projection: { ProjectionType: 'ALL' },
} satisfies GlobalSecondaryIndex;
const indexedTable = {
  ...plainTable(TableName),
  AttributeDefinitions,
  GlobalSecondaryIndexes: [index],
};

const version = (n: number): Item => ({ ...Key, o: { S: 'ann' }, n: { N: String(n) } });
const versionOf = (item: Item | undefined): number => Number(item?.['n']?.N ?? 0);

async function startWithTable(
  options?: TestServerOptions,
): Promise<{ db: DynamoDB; server: TestServer }> {
  const server = await startTestServer(options);
  onTestFinished(server.close);
  const credentials = { accessKeyId: 'any', secretAccessKey: 'thing' };
  const db = new DynamoDB({ ...clientConfig(server.endpoint), credentials });
  await db.createTable(indexedTable);
  return { db, server };
}

const ownedByAnn = {
  KeyConditionExpression: 'o = :o',
  ExpressionAttributeValues: { ':o': { S: 'ann' } },
};

const reads: Record<string, (db: DynamoDB) => Promise<Item | undefined>> = {
  GetItem: async (db) => (await db.getItem({ TableName, Key })).Item,
  Scan: async (db) => (await db.scan({ TableName })).Items![0],
  'an index query': async (db) =>
    (await db.query({ TableName, IndexName, ...ownedByAnn })).Items![0],
  BatchGetItem: async (db) =>
    (await db.batchGetItem({ RequestItems: { [TableName]: { Keys: [Key] } } })).Responses![
      TableName
    ]![0],
  SELECT: async (db) =>
    (await db.executeStatement({ Statement: `SELECT * FROM ${TableName} WHERE k = 'key'` }))
      .Items![0],
};

const update = (n: number): string => `UPDATE ${TableName} SET n = ${n} WHERE k = 'key'`;

const writes: readonly ((db: DynamoDB, n: number) => Promise<unknown>)[] = [
  (db, n) => db.putItem({ TableName, Item: version(n) }),
  (db, n) =>
    db.batchWriteItem({ RequestItems: { [TableName]: [{ PutRequest: { Item: version(n) } }] } }),
  (db, n) => db.transactWriteItems({ TransactItems: [{ Put: { TableName, Item: version(n) } }] }),
  (db, n) => db.executeStatement({ Statement: update(n) }),
  (db, n) => db.executeTransaction({ TransactStatements: [{ Statement: update(n) }] }),
];

describe('test mode', () => {
  it('shows every kind of write to every kind of read', { tags: 'full' }, async () => {
    const { db } = await startWithTable();
    let n = 0;
    for (const write of writes)
      for (const [name, read] of Object.entries(reads)) {
        await write(db, (n += 1));
        expect(versionOf(await read(db)), name).toBe(n);
      }
  });

  it('creates, counts and deletes a table before it responds', async () => {
    const { db } = await startWithTable();
    await db.putItem({ TableName, Item: version(1) });
    expect((await db.describeTable({ TableName })).Table).toMatchObject({
      TableStatus: 'ACTIVE',
      ItemCount: 1,
      GlobalSecondaryIndexes: [{ IndexStatus: 'ACTIVE', ItemCount: 1 }],
    });
    await db.deleteTable({ TableName });
    expect((await db.listTables({})).TableNames).toEqual([]);
    await db.createTable(indexedTable);
    for (const read of Object.values(reads)) expect(await read(db)).toBeUndefined();
  });

  it('drops and backfills an index before it responds', async () => {
    const { db } = await startWithTable();
    await db.updateTable({ TableName, GlobalSecondaryIndexUpdates: [{ Delete: { IndexName } }] });
    await db.putItem({ TableName, Item: version(1) });
    await db.updateTable({
      TableName,
      AttributeDefinitions,
      GlobalSecondaryIndexUpdates: [{ Create: index }],
    });
    expect((await db.scan({ TableName, IndexName })).Items).toEqual([version(1)]);
  });

  it('has a stream record as soon as the write is acknowledged', async () => {
    const { db, server } = await startWithTable();
    const streams = new DynamoDBStreams(clientConfig(server.endpoint));
    await db.updateTable({
      TableName,
      StreamSpecification: { StreamEnabled: true, StreamViewType: 'NEW_IMAGE' },
    });
    await db.putItem({ TableName, Item: version(1) });
    const { StreamArn } = (await streams.listStreams({})).Streams![0]!;
    const { ShardId } = (await streams.describeStream({ StreamArn })).StreamDescription!
      .Shards![0]!;
    const { ShardIterator } = await streams.getShardIterator({
      StreamArn,
      ShardId,
      ShardIteratorType: 'TRIM_HORIZON',
    });
    expect((await streams.getRecords({ ShardIterator })).Records).toMatchObject([
      { dynamodb: { NewImage: version(1) } },
    ]);
  });

  it(
    'runs concurrent transactions and writes on one item without conflicts',
    { tags: 'full' },
    async () => {
      const { db } = await startWithTable();
      const Update = {
        TableName,
        Key,
        UpdateExpression: 'ADD n :one',
        ExpressionAttributeValues: { ':one': { N: '1' } },
      };
      await Promise.all(
        Array.from({ length: 40 }, (_, i) =>
          i % 4 === 0
            ? db.updateItem(Update)
            : db.transactWriteItems({ TransactItems: [{ Update }] }),
        ),
      );
      expect(versionOf((await db.getItem({ TableName, Key })).Item)).toBe(40);
    },
  );

  it('keeps regions separate, unless they share a database', async () => {
    const otherRegionClient = ({ endpoint }: TestServer): DynamoDB =>
      new DynamoDB({ ...clientConfig(endpoint), region: 'eu-west-1' });
    const { db, server } = await startWithTable();
    await otherRegionClient(server).createTable(indexedTable);
    await otherRegionClient(server).putItem({ TableName, Item: version(1) });
    expect((await otherRegionClient(server).scan({ TableName, IndexName })).Count).toBe(1);
    expect((await db.scan({ TableName })).Count).toBe(0);
    const sharedDbServer = await startWithTable({ sharedDb: true });
    expect((await otherRegionClient(sharedDbServer.server).listTables({})).TableNames).toEqual([
      TableName,
    ]);
  });

  it('sorts sets, but not lists', async () => {
    const { db } = await startWithTable();
    const [low, high] = [Uint8Array.of(0), Uint8Array.of(255)];
    const L = [{ SS: ['b', 'a'] }, { NS: ['10', '9'] }, { BS: [high, low] }];
    await db.putItem({ TableName, Item: { ...Key, SS: { L } } });
    expect((await db.getItem({ TableName, Key })).Item!['SS']).toEqual({
      L: [{ SS: ['a', 'b'] }, { NS: ['9', '10'] }, { BS: [low, high] }],
    });
  });

  it('reports its port, holds it until closed, and retains no data afterwards', async () => {
    const { db, server } = await startWithTable();
    const { port } = server;
    expect((await db.describeEndpoints({})).Endpoints![0]!.Address).toBe(`127.0.0.1:${port}`);
    await expect(startTestServer({ port })).rejects.toThrow('is in use');
    await server.close();
    // Starting the server creates the same table again, which would fail if the data had survived.
    expect((await startWithTable({ port })).server.port).toBe(port);
  });

  it.each([
    [{ host: '0.0.0.0' }, '--allow-remote'],
    [{ host: '' }, '--allow-remote'],
    [{ port: 'file' as unknown as number }, 'port must be'],
    [{ stale: NaN }, 'stale must be'],
  ])('rejects the options %o', async (options, message) => {
    await expect(startTestServer(options)).rejects.toThrow(message);
  });
});

describe('stale reads', () => {
  it.each(Object.entries(reads))(
    '%s misses a write up to three times, and never returns an older version afterwards',
    { tags: 'full' },
    async (_, read) => {
      const { db } = await startWithTable({ stale: 1 });
      const lags: string[] = [];
      for (const [i, write] of writes.entries()) {
        await write(db, i + 1);
        // One digit for each of four reads: the number of writes by which that read is behind.
        let lag = '';
        while (lag.length < 4) lag += String(i + 1 - versionOf(await read(db)));
        expect(lag).toMatch(/^1*0+$/);
        lags.push(lag);
      }
      expect(new Set(lags).size).toBeGreaterThan(1);
    },
  );

  it('does not affect consistent reads, conditions or transactions', async () => {
    const { db } = await startWithTable({ stale: 1 });
    for (let n = 1; n <= 10; n += 1) {
      const Expected = { n: n === 1 ? { Exists: false } : { Value: { N: String(n - 1) } } };
      await db.putItem({ TableName, Item: version(n), Expected });
      const seen = [
        (await db.getItem({ TableName, Key, ConsistentRead: true })).Item,
        (await db.scan({ TableName, ConsistentRead: true })).Items![0],
        (await db.transactGetItems({ TransactItems: [{ Get: { TableName, Key } }] })).Responses![0]!
          .Item,
      ];
      expect(seen.map(versionOf)).toEqual([n, n, n]);
    }
    // Only the last eight writes can be hidden.
    expect((await db.scan({ TableName })).Items!.map(versionOf)[0]).toBeGreaterThanOrEqual(2);
  });

  it(
    'staleness depends on the seed, but not on names, keys or other tables',
    { tags: 'full' },
    async () => {
      const counts = async (db: DynamoDB): Promise<readonly number[]> => {
        const ownTable = { TableName: randomUUID() };
        await db.createTable({ ...indexedTable, ...ownTable });
        const seen: number[] = [];
        for (let n = 0; n < 10; n += 1) {
          await db.putItem({ ...ownTable, Item: { ...version(n), k: { S: randomUUID() } } });
          seen.push((await db.scan({ ...ownTable, IndexName })).Count!);
        }
        await db.deleteTable(ownTable);
        return seen;
      };
      const first = await counts((await startWithTable({ stale: 0 })).db);
      const { db } = await startWithTable({ stale: 0 });
      expect(await Promise.all([counts(db), counts(db)])).toEqual([first, first]);
      expect(await counts((await startWithTable({ stale: 1 })).db)).not.toEqual(first);
    },
  );
});
