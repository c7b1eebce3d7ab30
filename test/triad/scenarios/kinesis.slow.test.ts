/**
 * Kinesis streaming destinations while groups split, endpoints are killed and Kinesis fails.
 * `booking(account, id, amount)` is an update of one account in the table `bank`. `aheadMs` offsets
 * an endpoint's wall clock.
 */
import { expect, it, vi } from 'vitest';
import { keyOfItem } from '../../../src/api/table/itemKeys.ts';
import { KinesisFailed } from '../../../src/services/kinesis/kinesis.ts';
import type { Kinesis } from '../../../src/services/kinesis/kinesis.ts';
import { Unavailable } from '../../../src/services/requests/client.ts';
import { keyHashAtFraction } from '../../../src/storage/placement.ts';
import { bankTable as TableName, booking, createBank } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import type { SimulatedProcess } from '../../simulation/simulatedProcess.ts';
import { StreamReader } from '../../simulation/streamReader.ts';
import type { ChangeRecord } from '../../simulation/streamReader.ts';

const destination = { TableName, StreamArn: 'arn:aws:kinesis:local:000000000000:stream/changes' };

async function setUpDestination(fixture: RegionFixture) {
  const delivered: ChangeRecord<unknown>[] = [];
  const warnings: unknown[] = [];
  /**
   * The state of the fake Kinesis. When `unavailablePartition`, it refuses connections. When
   * `silent`, it accepts records but its responses are lost. When `busy`, it accepts two records
   * per request. It rejects every request whose first record contains the text in `rejectedText`.
   */
  const service = {
    mode: 'healthy' as 'healthy' | 'unavailable' | 'silent' | 'busy',
    rejectedText: '\n',
  };
  const fakeKinesis = (proc: SimulatedProcess): Kinesis => ({
    check: () => Promise.resolve(),
    async put(_, records) {
      await proc.wait(20_000);
      if (service.mode === 'unavailable') throw new KinesisFailed('ECONNREFUSED');
      if (Buffer.from(records[0]!.Data).includes(service.rejectedText)) return records;
      const count = service.mode === 'busy' ? 2 : records.length;
      for (const { Data } of records.slice(0, count))
        delivered.push(JSON.parse(Buffer.from(Data).toString()) as ChangeRecord<unknown>);
      await proc.wait(20_000);
      if (service.mode === 'silent') throw new KinesisFailed('no answer');
      return records.slice(count);
    },
    close: () => undefined,
  });
  // The region's time as the endpoints see it. They use the earlier of this time and their own
  // clock, so Infinity has no effect.
  const regionTime = { ms: Infinity };
  const restart = (): void => {
    for (const endpoint of fixture.endpoints.all) {
      endpoint.kill();
      endpoint.extraOptions = (proc) => ({
        kinesis: fakeKinesis(proc),
        regionMs: async () => regionTime.ms,
      });
      endpoint.start();
      vi.spyOn(endpoint.context, 'reportError').mockImplementation((error) => warnings.push(error));
    }
  };
  const ask = fixture.endpoints.askUntilDone.bind(fixture.endpoints);
  const describeDestination = async () =>
    JSON.stringify(await fixture.first.ask('DescribeKinesisStreamingDestination', { TableName }));
  const waitForText = async (text: string): Promise<void> => {
    while (!(await describeDestination()).includes(text)) await fixture.seconds(1);
  };
  restart();
  await ask('CreateTable', { ...createBank, StreamSpecification: undefined });
  await ask('EnableKinesisStreamingDestination', destination);
  return {
    ask,
    delivered,
    warnings,
    service,
    restart,
    describeDestination,
    waitForText,
    regionTime,
  };
}

it('delivers each change at least once, with first deliveries in order, until the table is deleted', () =>
  withRegionFixture(async (fixture) => {
    const { ask, delivered, service, restart, waitForText } = await setUpDestination(fixture);
    let writeCount = 0;
    for (const [i, mode] of (
      ['healthy', 'unavailable', 'silent', 'unavailable', 'busy'] as const
    ).entries()) {
      service.mode = mode;
      for (let k = 0; k < 20; k += 1)
        await ask('UpdateItem', booking(`a${k % 15}`, (writeCount += 1), 0));
      expect(
        await fixture.region.controls[0]!.split(
          TableName,
          keyHashAtFraction(1 + ((i * 4) % 10), 11),
        ),
      ).toBe(true);
      await fixture.seconds(3);
      if (mode === 'silent') restart();
    }
    await ask('TransactWriteItems', {
      TransactItems: ['a1', 'a2'].map((k) => ({ Update: booking(k, (writeCount += 1), 0) })),
    });
    const { Items } = await ask('Scan', { TableName, ConsistentRead: true });
    await ask('DeleteTable', { TableName });
    await waitForText('ResourceNotFound');
    const reader = new StreamReader(ask, '');
    reader.records.push(...new Map(delivered.map((record) => [record.eventID, record])).values());
    expect(delivered.length).toBeGreaterThan(writeCount);
    expect(reader.records).toHaveLength(writeCount);
    expect(reader.judge(Items as unknown[])).toBeUndefined();
  }));

it('reports why Kinesis accepts no records, and can still be disabled', () =>
  withRegionFixture(async (fixture) => {
    const { ask, delivered, warnings, service, describeDestination, waitForText } =
      await setUpDestination(fixture);
    service.mode = 'unavailable';
    await ask('UpdateItem', booking('a', 1, 0));
    await waitForText('ECONNREFUSED');
    await fixture.seconds(5);
    expect(warnings).toHaveLength(1);
    await ask('DisableKinesisStreamingDestination', destination);
    await fixture.seconds(5);
    expect(await describeDestination()).toContain('DISABLING');
    for (const endpoint of fixture.endpoints.all) endpoint.aheadMs = 60_000;
    await waitForText('"DISABLED"');
    expect(await describeDestination()).toContain('given up');
    expect(delivered).toEqual([]);
  }));

/** Unlike a booking, this does not make the item grow. */
const versionOf = (k: string, version: number): object => ({
  TableName,
  Item: { k: { S: k }, version: { N: `${version}` } },
});

it(
  'does not give up on undelivered records after a single failure that occurs long after the destination was disabled',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      const { ask, delivered, service, waitForText } = await setUpDestination(fixture);
      // Kinesis accepts so few records per request that delivery takes over a minute.
      service.mode = 'busy';
      const writeCount = 400;
      for (let k = 1; k <= writeCount; k += 1) await ask('PutItem', versionOf('a', k));
      await ask('DisableKinesisStreamingDestination', destination);
      await fixture.seconds(61);
      expect(delivered.length).toBeLessThan(writeCount);
      service.mode = 'unavailable';
      await waitForText('ECONNREFUSED');
      service.mode = 'healthy';
      await waitForText('"DISABLED"');
      expect(new Set(delivered.map(({ eventID }) => eventID)).size).toBe(writeCount);
    }),
);

it(
  'still delivers the records of other groups when Kinesis keeps rejecting one record',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      const { ask, delivered, service, describeDestination, waitForText } =
        await setUpDestination(fixture);
      const { items, tables } = fixture.first.context;
      const table = await tables.get(TableName);
      const groupOf = (value: string): number =>
        items.groupOf(keyOfItem(table, new Map([['k', { type: 'S', value }]])));
      const keyInOtherGroup = [...'abcdefgh'].find((k) => groupOf(k) !== groupOf('refused'))!;
      Object.assign(service, { mode: 'unavailable', rejectedText: 'refused' });
      await ask('UpdateItem', booking('refused', 0, 0));
      const writeCount = 300;
      for (let k = 1; k <= writeCount; k += 1) await ask('PutItem', versionOf(keyInOtherGroup, k));
      await ask('DisableKinesisStreamingDestination', destination);
      service.mode = 'busy';
      await waitForText('"DISABLED"');
      expect(await describeDestination()).toContain('given up');
      expect(new Set(delivered.map(({ eventID }) => eventID)).size).toBe(writeCount);
    }),
);

it('does not drop records as expired when the endpoint clocks are ahead of the region', () =>
  withRegionFixture(async (fixture) => {
    const { ask, delivered, service, waitForText, regionTime } = await setUpDestination(fixture);
    service.mode = 'unavailable';
    await ask('UpdateItem', booking('a', 1, 0));
    await waitForText('ECONNREFUSED');
    await ask('DisableKinesisStreamingDestination', destination);
    regionTime.ms = fixture.first.context.nowMs();
    for (const endpoint of fixture.endpoints.all) endpoint.aheadMs = 8 * 86_400_000;
    await fixture.seconds(3);
    service.mode = 'healthy';
    await waitForText('"DISABLED"');
    expect(delivered.length).toBeGreaterThan(0);
  }));

it('delivers the records of other groups while one group is unavailable, and the rest when it is back', () =>
  withRegionFixture(async (fixture) => {
    const { ask, delivered, service, waitForText } = await setUpDestination(fixture);
    await waitForText('"ACTIVE"');
    const [unavailablePartition] = (await fixture.first.context.tables.get(TableName)).parts!;
    service.mode = 'unavailable';
    const accounts = [...'abcdefgh'];
    for (const account of accounts) await ask('UpdateItem', booking(account, 1, 0));
    const spies = fixture.endpoints.all.map(({ context: { items } }) => {
      const get = items.get.bind(items);
      return vi
        .spyOn(items, 'get')
        .mockImplementation((key, isEventual, group, charge) =>
          group === unavailablePartition!.group
            ? Promise.reject(new Unavailable('away'))
            : get(key, isEventual, group, charge),
        );
    });
    await fixture.seconds(0.5);
    service.mode = 'healthy';
    await fixture.seconds(3);
    expect(delivered.length).toBeGreaterThan(0);
    expect(delivered.length).toBeLessThan(accounts.length);
    for (const spy of spies) spy.mockRestore();
    await fixture.seconds(2);
    expect(delivered).toHaveLength(accounts.length);
  }));
