/**
 * Tests DynamoDB Streams through the official client. Scenarios that need splits or days of virtual
 * time are in test/simulation.
 */
import type { DynamoDB, StreamViewType } from '@aws-sdk/client-dynamodb';
import { DynamoDBStreams } from '@aws-sdk/client-dynamodb-streams';
import type { _Record, ShardIteratorType } from '@aws-sdk/client-dynamodb-streams';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { wallMs } from '../../../src/platform/clock.ts';
import { clientConfig, officialClient, plainTable } from './officialClient.ts';
import { startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';

/** How far the endpoint's wall clock is ahead. */
let clockOffsetMs = 0;
let endpoint: StartedEndpoint;
let db: DynamoDB;
let streams: DynamoDBStreams;
beforeAll(async () => {
  endpoint = await startedEndpoint({ nowMs: () => wallMs() + clockOffsetMs });
  db = officialClient(endpoint.url);
  streams = new DynamoDBStreams(clientConfig(endpoint.url));
});
afterAll(async () => {
  db.destroy();
  streams.destroy();
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

const Key = { k: { S: 'a' } };
const item = (n: number) => ({ ...Key, n: { N: String(n) } });
const numbersIn = ({ Records = [] }: { Records?: _Record[] | undefined }): number[] =>
  Records.map(({ dynamodb }) => Number(dynamodb?.NewImage?.['n']?.N));
const withStream = (StreamViewType: StreamViewType = 'NEW_IMAGE') => ({
  StreamSpecification: { StreamEnabled: true, StreamViewType },
});

/** Creates a table with one group, and therefore one shard. Returns the ARN of its stream. */
async function createSingleShardTable(name: string, extra: object): Promise<string> {
  const ProvisionedThroughput = { ReadCapacityUnits: 1, WriteCapacityUnits: 1 };
  const created = await db.createTable({
    ...plainTable(name),
    BillingMode: 'PROVISIONED',
    ProvisionedThroughput,
    ...extra,
  });
  return created.TableDescription!.LatestStreamArn!;
}

async function getShardIterator(
  StreamArn: string,
  ShardIteratorType: ShardIteratorType = 'TRIM_HORIZON',
  SequenceNumber?: string,
  Timestamp?: Date,
) {
  const { ShardId } = (await streams.describeStream({ StreamArn })).StreamDescription!.Shards![0]!;
  const { ShardIterator } = await streams.getShardIterator({
    StreamArn,
    ShardId,
    ShardIteratorType,
    SequenceNumber,
    Timestamp,
  });
  return { ShardIterator };
}

it.each([
  ['KEYS_ONLY', undefined, undefined],
  ['NEW_IMAGE', undefined, item(2)],
  ['OLD_IMAGE', item(1), undefined],
  ['NEW_AND_OLD_IMAGES', item(1), item(2)],
] as const)(
  'a %s stream records changes, and omits writes that change nothing',
  { tags: 'full' },
  async (TableName, before, after) => {
    const arn = await createSingleShardTable(TableName, withStream(TableName));
    for (const n of [1, 1, 2]) await db.putItem({ TableName, Item: item(n) });
    for (let i = 0; i < 2; i += 1) await db.deleteItem({ TableName, Key });
    const { Records = [] } = await streams.getRecords(await getShardIterator(arn));
    expect(Records.map(({ eventName }) => eventName)).toEqual(['INSERT', 'MODIFY', 'REMOVE']);
    const { Keys, OldImage, NewImage, StreamViewType } = Records[1]!.dynamodb!;
    expect([Keys, OldImage, NewImage, StreamViewType]).toEqual([Key, before, after, TableName]);
  },
);

it('a stream can be read from any record, page by page', async () => {
  const TableName = 'pages';
  const arn = await createSingleShardTable(TableName, withStream());
  for (const n of [1, 2, 3]) await db.putItem({ TableName, Item: item(n) });
  const latest = await getShardIterator(arn, 'LATEST');
  await db.putItem({ TableName, Item: item(4) });
  const page = await streams.getRecords({ ...(await getShardIterator(arn)), Limit: 2 });
  const second = page.Records![1]!.dynamodb!.SequenceNumber;
  const iterators = [
    { ShardIterator: page.NextShardIterator },
    await getShardIterator(arn, 'AT_SEQUENCE_NUMBER', second),
    await getShardIterator(arn, 'AFTER_SEQUENCE_NUMBER', second),
    latest,
  ];
  const pages = await Promise.all(iterators.map((each) => streams.getRecords(each)));
  expect([page, ...pages].map(numbersIn)).toEqual([[1, 2], [3, 4], [2, 3, 4], [3, 4], [4]]);
});

it('a stream can be read from a timestamp', async () => {
  const TableName = 'timed';
  const arn = await createSingleShardTable(TableName, withStream());
  for (const n of [1, 2, 3]) {
    await db.putItem({ TableName, Item: item(n) });
    clockOffsetMs += 2_000;
  }
  const { Records = [] } = await streams.getRecords(await getShardIterator(arn));
  const [, second = 0, third = 0] = Records.map(({ dynamodb }) =>
    Number(dynamodb!.ApproximateCreationDateTime),
  );
  const readFrom = async (atMs: number): Promise<number[]> =>
    numbersIn(
      await streams.getRecords(
        await getShardIterator(arn, 'AT_TIMESTAMP', undefined, new Date(atMs)),
      ),
    );
  const pages = await Promise.all([0, second, second + 1, third + 1].map(readFrom));
  expect(pages).toEqual([[1, 2, 3], [2, 3], [3], []]);
  await expect(readFrom(third + 86_400_000)).rejects.toThrow('future');
  await expect(getShardIterator(arn, 'AT_TIMESTAMP')).rejects.toThrow('Must specify a Timestamp');
});

it('a stream has every write of a committed transaction, and none of a cancelled one', async () => {
  const TableName = 'transacted';
  const arn = await createSingleShardTable(TableName, withStream());
  const put = (S: string, n: number) => ({
    Put: {
      TableName,
      Item: { ...item(n), k: { S } },
      ConditionExpression: 'attribute_not_exists(k)',
    },
  });
  await db.transactWriteItems({ TransactItems: [put('a', 1), put('b', 2)] });
  await expect(
    db.transactWriteItems({ TransactItems: [put('c', 3), put('b', 4)] }),
  ).rejects.toThrow('cancelled');
  expect(
    numbersIn(await streams.getRecords(await getShardIterator(arn))).sort((a, b) => a - b),
  ).toEqual([1, 2]);
});

it('a stream can be enabled, disabled and replaced while another endpoint writes to the table', async () => {
  const TableName = 'later';
  const otherClient = officialClient(await endpoint.startSecond());
  const updateTableAndWrite = async (extra: object, n: number): Promise<string> => {
    const { TableDescription } = await db.updateTable({ TableName, ...extra });
    await otherClient.putItem({ TableName, Item: item(n) });
    return TableDescription!.LatestStreamArn!;
  };
  await createSingleShardTable(TableName, {});
  await otherClient.putItem({ TableName, Item: item(1) });
  const first = await updateTableAndWrite(withStream(), 2);
  await expect(updateTableAndWrite(withStream(), 0)).rejects.toThrow(
    'already has an enabled stream',
  );
  await updateTableAndWrite({ StreamSpecification: { StreamEnabled: false } }, 3);
  const second = await updateTableAndWrite(withStream(), 4);
  otherClient.destroy();
  const disabledStream = await streams.getRecords(await getShardIterator(first));
  expect([numbersIn(disabledStream), disabledStream.NextShardIterator]).toEqual([[2], undefined]);
  expect(numbersIn(await streams.getRecords(await getShardIterator(second)))).toEqual([4]);
  expect(await streams.listStreams({ TableName, Limit: 1 })).toMatchObject({
    LastEvaluatedStreamArn: first,
  });
  expect(
    (await streams.listStreams({ TableName, ExclusiveStartStreamArn: first })).Streams,
  ).toMatchObject([{ StreamArn: second }]);
});

it('rejects an invalid stream, shard, sequence number or iterator', async () => {
  const StreamArn = await createSingleShardTable('refusing', withStream());
  await expect(streams.describeStream({ StreamArn: `${StreamArn}0` })).rejects.toThrow('not found');
  await expect(
    streams.getShardIterator({ StreamArn, ShardId: 'x'.repeat(30), ShardIteratorType: 'LATEST' }),
  ).rejects.toThrow('Shard does not exist');
  await expect(getShardIterator(StreamArn, 'AT_SEQUENCE_NUMBER')).rejects.toThrow(
    'Must either specify',
  );
  await expect(getShardIterator(StreamArn, 'AT_SEQUENCE_NUMBER', 'x'.repeat(21))).rejects.toThrow(
    'Invalid SequenceNumber',
  );
  await expect(streams.getRecords({ ShardIterator: 'x' })).rejects.toThrow('Invalid ShardIterator');
  await expect(
    createSingleShardTable('blind', { StreamSpecification: { StreamEnabled: true } }),
  ).rejects.toThrow('StreamViewType');
});
