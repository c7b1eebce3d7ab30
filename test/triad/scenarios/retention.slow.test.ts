/**
 * Removal of expired stream records, backups and jobs, when an endpoint's clock is ahead or one
 * removal fails.
 *
 * `first` and `second` are the region's two endpoints. `aheadMs` offsets an endpoint's wall clock.
 * `regionMs` returns the time by the clocks of the region's nodes, which an endpoint checks before
 * it removes anything.
 */
import { expect, it, vi } from 'vitest';
import { runRetentionPass } from '../../../src/api/maintenance/retention.ts';
import { addRetainedStream, listRetainedStreams } from '../../../src/api/stream/retainedStreams.ts';
import { shardReaderFor } from '../../../src/api/stream/streams.ts';
import { arnOf } from '../../../src/api/table/tableArn.ts';
import { Unavailable } from '../../../src/services/requests/client.ts';
import { bankTable as TableName, streamArnOf } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { recoverableBank } from '../../simulation/recoverableBank.ts';
import { StreamReader } from '../../simulation/streamReader.ts';

const dayMs = 86_400_000;

/**
 * Kills both endpoints and restarts the first, which trims streams as soon as it starts. Its clock
 * is `aheadMs` ahead, while the region's time is correct.
 */
function restartWithClockAhead({ first, second, region }: RegionFixture, aheadMs: number) {
  const regionMs = vi.fn<() => Promise<number>>();
  second.kill();
  first.kill();
  first.aheadMs = aheadMs;
  first.extraOptions = (proc) => ({
    regionMs: regionMs.mockImplementation(async () => proc.wallMs()),
  });
  first.start();
  return {
    regionMs,
    tableObjects: () => [...region.objects.all.keys()].filter((name) => name.startsWith('table-')),
  };
}

it('does not trim an enabled or disabled stream when the endpoint clock is ahead of the region', () =>
  withRegionFixture(async (fixture) => {
    const { ask } = await recoverableBank(fixture);
    const StreamArn = streamArnOf(await ask('DescribeTable', { TableName }));
    const countRecords = async (): Promise<number> => {
      const { regionMs } = restartWithClockAhead(fixture, 2 * dayMs);
      await fixture.seconds(1);
      expect(regionMs).toHaveBeenCalled();
      fixture.first.aheadMs = 0;
      const reader = new StreamReader(
        async (...args) => (await fixture.first.ask(...args)).json,
        StreamArn,
      );
      while (await reader.poll(100));
      return reader.records.length;
    };
    expect(await countRecords()).toBe(20);
    const StreamSpecification = { StreamEnabled: false };
    await fixture.first.ask('UpdateTable', { TableName, StreamSpecification });
    await fixture.seconds(1.5);
    expect(await countRecords()).toBe(20);
  }));

it('keeps the objects, jobs and client tokens of a deleted table until they expire by the region time', () =>
  withRegionFixture(async (fixture) => {
    const { ask, until } = await recoverableBank(fixture);
    const exportRequest = { TableArn: arnOf(TableName), S3Bucket: 'files', ClientToken: 'once' };
    const { ExportDescription } = await ask('ExportTableToPointInTime', exportRequest);
    const { ExportArn } = ExportDescription as { ExportArn: string };
    await ask('DeleteTable', { TableName });
    await until('DescribeTable', { TableName }, 'ResourceNotFound');
    const { regionMs, tableObjects } = restartWithClockAhead(fixture, 0);
    const { first } = fixture;
    const objectsBefore = tableObjects();
    await runRetentionPass(first.context);
    expect(regionMs).not.toHaveBeenCalled();

    first.aheadMs = 91 * dayMs;
    await runRetentionPass(first.context);
    const retried = await first.ask('ExportTableToPointInTime', exportRequest);
    expect(retried.json).toMatchObject({ ExportDescription: { ExportArn } });
    const logFailure = vi.spyOn(first.context, 'reportError').mockReturnValue();
    regionMs.mockRejectedValue(new Error('nobody answers'));
    await runRetentionPass(first.context);
    expect([tableObjects(), logFailure.mock.calls.length]).toEqual([objectsBefore, 3]);

    regionMs.mockResolvedValue(first.context.nowMs());
    await runRetentionPass(first.context);
    expect(tableObjects()).toEqual([]);
  }));

it('trims the other groups of a table while one group is unavailable', () =>
  withRegionFixture(async (fixture) => {
    await recoverableBank(fixture);
    const { regionMs } = restartWithClockAhead(fixture, 2 * dayMs);
    const { context } = fixture.first;
    regionMs.mockResolvedValue(Infinity);
    const fetchRange = context.items.fetchRange.bind(context.items);
    let unavailableGroup: number | undefined;
    vi.spyOn(context.items, 'fetchRange').mockImplementation((group) =>
      group === (unavailableGroup ??= group)
        ? Promise.reject(new Unavailable('away'))
        : fetchRange(group),
    );
    await fixture.seconds(1);
    const table = await context.tables.get(TableName);
    const reader = shardReaderFor(context, table, table.streams![0]!);
    const remainingRecords = table.parts!.map(
      async ({ group }) => (await reader.readOldest(group, 1)).records,
    );
    expect(await Promise.all(remainingRecords)).toEqual([[expect.anything()], []]);
  }));

it('removes the streams of other deleted tables when one removal fails', () =>
  withRegionFixture(async (fixture) => {
    await recoverableBank(fixture);
    const { context } = fixture.first;
    const table = await context.tables.get(TableName);
    const stream = { ...table.streams![0]!, endedMs: context.nowMs() };
    for (const name of ['a', 'b'])
      await addRetainedStream(context, { table: { ...table, name }, stream, shards: '' });
    vi.spyOn(context, 'reportError').mockReturnValue();
    vi.spyOn(context.archive!.objects, 'remove').mockRejectedValueOnce(new Error('denied'));
    fixture.first.aheadMs = 2 * dayMs;
    await runRetentionPass(context);
    fixture.first.aheadMs = 0;
    expect(await listRetainedStreams(context, undefined)).toMatchObject([{ table: { name: 'a' } }]);
  }));
