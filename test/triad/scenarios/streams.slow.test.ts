/**
 * DynamoDB Streams over days, and over many splits. With BISIM_LONG=1 a node and an endpoint are
 * killed at each split. `booking(account, id, amount)` is an update of one account in the table
 * `bank`.
 */
import { expect, it, vi } from 'vitest';
import { dispatchRequest } from '../../../src/api/dispatch.ts';
import { Unavailable } from '../../../src/services/requests/client.ts';
import { keyHashAtFraction } from '../../../src/storage/placement.ts';
import {
  bankTable as TableName,
  booking,
  createBank,
  streamArnOf,
} from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { StreamReader } from '../../simulation/streamReader.ts';
import { isLong } from '../../tier.ts';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const [splitCount, splitsPerKill] = isLong ? [20, 1] : [6, 3];

async function createStreamedTable({ endpoints }: RegionFixture) {
  const ask = endpoints.askUntilDone.bind(endpoints);
  await ask('CreateTable', createBank);
  const StreamArn = streamArnOf(await ask('DescribeTable', { TableName }));
  const setClocksAhead = (aheadMs: number): void =>
    endpoints.all.forEach((each) => (each.aheadMs = aheadMs));
  const readAll = async () => {
    const reader = new StreamReader(ask, StreamArn);
    while (await reader.poll(100));
    return reader.records;
  };
  return { ask, StreamArn, setClocksAhead, readAll };
}

it(
  'delivers every record once and in order, across splits and kills',
  { tags: 'full', timeout: 1_800_000 },
  () =>
    withRegionFixture(async (fixture) => {
      const { region, seconds } = fixture;
      const { ask, StreamArn } = await createStreamedTable(fixture);
      const reader = new StreamReader(ask, StreamArn);
      let isOver = false;
      const repeat = async (
        work: (i: number) => Promise<unknown>,
        pauseSeconds: number,
      ): Promise<void> => {
        for (let i = 0; !isOver; i += 1) await work(i).then(() => seconds(pauseSeconds));
      };
      const clients = [
        repeat((i) => ask('UpdateItem', booking(`a${i % 30}`, i, 0)), 0.01),
        repeat(() => reader.poll(5), 0.3),
      ];
      for (let i = 1; i <= splitCount; i += 1) {
        while (!(await region.controls[0]!.split(TableName, keyHashAtFraction((i * 7) % 23, 23))))
          await seconds(1);
        const node = `n${1 + (i % 3)}`;
        const endpoint = fixture.endpoints.all[i % 2]!;
        const isKilled = i % splitsPerKill === 0;
        if (isKilled) {
          region.powerOff(node);
          endpoint.kill();
        }
        await seconds(0.3);
        region.start(node);
        if (isKilled) endpoint.start();
      }
      while (reader.records.length <= 200) await seconds(0.3);
      isOver = true;
      await Promise.all(clients);
      while (await reader.poll(100));
      const { Items } = await ask('Scan', { TableName, ConsistentRead: true });
      expect(reader.judge(Items as unknown[])).toBeUndefined();
      expect(reader.records.length).toBeGreaterThan(200);
      expect(await ask('DescribeStream', { StreamArn })).toHaveProperty(
        'StreamDescription.Shards.length',
        2 + 2 * splitCount,
      );
    }),
);

it('retains records for a day and iterators for 15 minutes, and returns an error after that', () =>
  withRegionFixture(async (fixture) => {
    const { ask, StreamArn, setClocksAhead, readAll } = await createStreamedTable(fixture);
    for (const account of 'abcdefgh') await ask('UpdateItem', booking(account, 1, 0));
    setClocksAhead(23.9 * hourMs);
    await ask('UpdateItem', booking('a', 2, 0));
    await fixture.seconds(61);
    expect(await readAll()).toHaveLength(9);
    const { StreamDescription } = await ask('DescribeStream', { StreamArn });
    const [shard] = (StreamDescription as { Shards: object[] }).Shards;
    const iterator = await ask('GetShardIterator', {
      StreamArn,
      ...shard,
      ShardIteratorType: 'TRIM_HORIZON',
    });
    setClocksAhead(24 * hourMs);
    await fixture.seconds(61);
    expect(await readAll()).toMatchObject([{ eventName: 'MODIFY' }]);
    expect((await fixture.first.ask('GetRecords', iterator)).error).toBe('TrimmedDataAccess');
    const latest = await ask('GetShardIterator', {
      StreamArn,
      ...shard,
      ShardIteratorType: 'LATEST',
    });
    setClocksAhead(24 * hourMs + 14.9 * minuteMs);
    expect(await ask('GetRecords', latest)).toMatchObject({ Records: [] });
    setClocksAhead(24 * hourMs + 15.1 * minuteMs);
    expect((await fixture.first.ask('GetRecords', latest)).error).toBe('ExpiredIterator');
    await ask('UpdateTable', { TableName, StreamSpecification: { StreamEnabled: false } });
    setClocksAhead(49 * hourMs);
    expect((await fixture.first.ask('GetRecords', iterator)).error).toBe('ExpiredIterator');
    await fixture.seconds(61);
    expect(await ask('ListStreams', {})).toEqual({ Streams: [] });
  }));

it('a stream attributes the removal of an expired item to the service', () =>
  withRegionFixture(async (fixture) => {
    const { ask, readAll } = await createStreamedTable(fixture);
    const expiryTime = { N: String(Math.floor(fixture.first.context.nowMs() / 1_000) - 10) };
    await ask('PutItem', { TableName, Item: { k: { S: 'a' }, ends: expiryTime } });
    await ask('UpdateTimeToLive', {
      TableName,
      TimeToLiveSpecification: { Enabled: true, AttributeName: 'ends' },
    });
    await fixture.seconds(65);
    expect((await readAll())[1]).toMatchObject({
      eventName: 'REMOVE',
      userIdentity: { Type: 'Service' },
    });
  }));

it('a stream stays readable to its end for a day after its table is deleted', () =>
  withRegionFixture(async (fixture) => {
    const { ask, StreamArn, setClocksAhead, readAll } = await createStreamedTable(fixture);
    const reader = new StreamReader(ask, StreamArn);
    for (let i = 0; i < 30; i += 1) {
      await ask('UpdateItem', booking(`a${i % 10}`, i, 0));
      if (i === 10) await reader.poll(2);
      if (i === 15) await fixture.region.controls[0]!.split(TableName, 'A');
    }
    const { Items } = await ask('Scan', { TableName, ConsistentRead: true });
    await ask('DeleteTable', { TableName });
    await reader.poll(2);
    while ((await fixture.first.ask('DescribeTable', { TableName })).error === undefined)
      await fixture.seconds(0.5);
    expect(await ask('ListStreams', { TableName })).toMatchObject({ Streams: [{ StreamArn }] });
    await ask('CreateTable', createBank);
    while (await reader.poll(2));
    expect(reader.records).toHaveLength(30);
    expect(reader.judge(Items as unknown[])).toBeUndefined();
    expect(await ask('DescribeStream', { StreamArn })).toHaveProperty(
      'StreamDescription.StreamStatus',
      'DISABLED',
    );
    setClocksAhead(23.9 * hourMs);
    expect(await readAll()).toHaveLength(30);
    expect(await ask('ListStreams', {})).toHaveProperty('Streams.length', 2);
    setClocksAhead(24.1 * hourMs);
    expect((await fixture.first.ask('DescribeStream', { StreamArn })).error).toBe(
      'ResourceNotFound',
    );
    expect(await ask('ListStreams', {})).toHaveProperty('Streams.length', 1);
  }));

it('a stream keeps its resource policy after its table is deleted', () =>
  withRegionFixture(async (fixture) => {
    const { ask, StreamArn } = await createStreamedTable(fixture);
    const denyStatement = {
      Effect: 'Deny',
      Principal: '*',
      Action: 'dynamodb:DescribeStream',
      Resource: StreamArn,
    };
    await ask('PutResourcePolicy', {
      ResourceArn: StreamArn,
      Policy: JSON.stringify({ Statement: [denyStatement] }),
    });
    await ask('DeleteTable', { TableName });
    const describe = () =>
      dispatchRequest('DescribeStream', { StreamArn }, fixture.first.context, {
        keyId: 'ANY',
        isSecure: false,
      });
    while ((await fixture.first.ask('DescribeTable', { TableName })).error === undefined)
      await fixture.seconds(0.5);
    await expect(describe()).rejects.toThrow('explicit deny');
    await ask('CreateTable', createBank);
    await ask('DescribeTable', { TableName });
    await expect(describe()).rejects.toThrow('explicit deny');
  }));

interface TimedRecord {
  readonly eventID: string;
  readonly dynamodb: { readonly ApproximateCreationDateTime: number };
}

it(
  'an AT_TIMESTAMP iterator starts at the first record at or after its timestamp, even if timestamps are out of order',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      const { ask, StreamArn } = await createStreamedTable(fixture);
      for (let i = 0; i < 40; i += 1) {
        // Backdate most writes, as if they had waited for a leader.
        fixture.first.aheadMs = i % 4 === 1 ? 0 : -5_000;
        await fixture.first.ask('UpdateItem', booking('a0', i, 0));
        await fixture.seconds(0.5);
      }
      fixture.first.aheadMs = 0;
      const { StreamDescription } = await ask('DescribeStream', { StreamArn });
      const { Shards } = StreamDescription as { Shards: { ShardId: string }[] };
      const readFrom = async (position: object): Promise<readonly TimedRecord[]> => {
        const pages = Shards.map(async ({ ShardId }) =>
          ask('GetRecords', await ask('GetShardIterator', { StreamArn, ShardId, ...position })),
        );
        return (await Promise.all(pages)).flatMap(({ Records }) => Records as TimedRecord[]);
      };
      const allRecords = await readFrom({ ShardIteratorType: 'TRIM_HORIZON' });
      const times = allRecords.map(({ dynamodb }) => dynamodb.ApproximateCreationDateTime);
      expect(allRecords).toHaveLength(40);
      for (const Timestamp of new Set(times)) {
        const first = times.findIndex((time) => time >= Timestamp);
        expect(await readFrom({ ShardIteratorType: 'AT_TIMESTAMP', Timestamp })).toEqual(
          allRecords.slice(first),
        );
      }
    }),
);

/**
 * Makes all groups of a table unreachable for the endpoints, until the returned function is called.
 */
async function makeTableUnavailable(
  { endpoints, first }: RegionFixture,
  name: string,
): Promise<() => void> {
  const { parts: partitions = [] } = (await first.context.tables.findWhenCreated(name))!;
  const spies = endpoints.all.map(({ context: { items } }) => {
    const get = items.get.bind(items);
    return vi
      .spyOn(items, 'get')
      .mockImplementation((key, isEventual, group, charge) =>
        partitions.some((part) => part.group === group)
          ? Promise.reject(new Unavailable('away'))
          : get(key, isEventual, group, charge),
      );
  });
  return () => spies.forEach((spy) => spy.mockRestore());
}

it('keeps the table UPDATING until all its groups know of the stream change', () =>
  withRegionFixture(async (fixture) => {
    const { ask } = await createStreamedTable(fixture);
    const restoreTable = await makeTableUnavailable(fixture, TableName);
    await ask('UpdateTable', { TableName, StreamSpecification: { StreamEnabled: false } });
    const status = (): Promise<unknown> => ask('DescribeTable', { TableName });
    await fixture.seconds(3);
    expect(await status()).toHaveProperty('Table.TableStatus', 'UPDATING');
    restoreTable();
    await fixture.seconds(3);
    expect(await status()).toHaveProperty('Table.TableStatus', 'ACTIVE');
  }));

it('a stream is trimmed while the groups of another table are unavailable', { tags: 'full' }, () =>
  withRegionFixture(async (fixture) => {
    const { ask, setClocksAhead, readAll } = await createStreamedTable(fixture);
    await ask('CreateTable', { ...createBank, TableName: 'aaa' });
    await ask('UpdateItem', booking('a0', 1, 0));
    await makeTableUnavailable(fixture, 'aaa');
    expect(await readAll()).toHaveLength(1);
    setClocksAhead(25 * hourMs);
    await fixture.seconds(61);
    expect(await readAll()).toEqual([]);
  }),
);
