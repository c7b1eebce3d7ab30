/**
 * Removal of expired stream records, backups and jobs, when an endpoint's clock is ahead or one
 * removal fails.
 */
import { expect, it, vi } from 'vitest';
import { removeAged } from '../../../src/api/maintenance/ageing.ts';
import { addKept, listKept } from '../../../src/api/stream/keptStreams.ts';
import { readerOf } from '../../../src/api/stream/streams.ts';
import { arnOf } from '../../../src/api/table/tableArn.ts';
import { Unavailable } from '../../../src/services/requests/client.ts';
import { bankTable as TableName, streamIn } from '../bankCalls.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';
import { recoverableBank } from '../recoverableBank.ts';
import { StreamReader } from '../streamReader.ts';

const dayMs = 86_400_000;

/**
 * Kills both endpoints and restarts the first, which trims streams as soon as it starts. Its clock
 * is `aheadMs` ahead, while the region's time is correct.
 */
function restart({ first, second, region }: Calm, aheadMs: number) {
  const regionMs = vi.fn<() => Promise<number>>();
  second.kill();
  first.kill();
  first.aheadMs = aheadMs;
  first.more = (life) => ({ regionMs: regionMs.mockImplementation(async () => life.wallMs()) });
  first.start();
  return {
    regionMs,
    tableObjects: () => [...region.objects.all.keys()].filter((name) => name.startsWith('table-')),
  };
}

it('does not trim an enabled or disabled stream when the endpoint clock is ahead of the region', () =>
  inCalmRegion(async (calm) => {
    const { ask } = await recoverableBank(calm);
    const StreamArn = streamIn(await ask('DescribeTable', { TableName }));
    const recordsLeft = async (): Promise<number> => {
      const { regionMs } = restart(calm, 2 * dayMs);
      await calm.seconds(1);
      expect(regionMs).toHaveBeenCalled();
      calm.first.aheadMs = 0;
      const reader = new StreamReader(
        async (...asked) => (await calm.first.ask(...asked)).json,
        StreamArn,
      );
      while (await reader.round(100));
      return reader.records.length;
    };
    expect(await recordsLeft()).toBe(20);
    const StreamSpecification = { StreamEnabled: false };
    await calm.first.ask('UpdateTable', { TableName, StreamSpecification });
    await calm.seconds(1.5);
    expect(await recordsLeft()).toBe(20);
  }));

it('keeps the objects, jobs and client tokens of a deleted table until they expire by the region time', () =>
  inCalmRegion(async (calm) => {
    const { ask, until } = await recoverableBank(calm);
    const exportOf = { TableArn: arnOf(TableName), S3Bucket: 'files', ClientToken: 'once' };
    const { ExportDescription } = await ask('ExportTableToPointInTime', exportOf);
    const { ExportArn } = ExportDescription as { ExportArn: string };
    await ask('DeleteTable', { TableName });
    await until('DescribeTable', { TableName }, 'ResourceNotFound');
    const { regionMs, tableObjects } = restart(calm, 0);
    const { first } = calm;
    const before = tableObjects();
    await removeAged(first.context);
    expect(regionMs).not.toHaveBeenCalled();

    first.aheadMs = 91 * dayMs;
    await removeAged(first.context);
    const again = await first.ask('ExportTableToPointInTime', exportOf);
    expect(again.json).toMatchObject({ ExportDescription: { ExportArn } });
    const failed = vi.spyOn(first.context, 'failed').mockReturnValue();
    regionMs.mockRejectedValue(new Error('nobody answers'));
    await removeAged(first.context);
    expect([tableObjects(), failed.mock.calls.length]).toEqual([before, 3]);

    regionMs.mockResolvedValue(first.context.nowMs());
    await removeAged(first.context);
    expect(tableObjects()).toEqual([]);
  }));

it('trims the other groups of a table while one group is unavailable', () =>
  inCalmRegion(async (calm) => {
    await recoverableBank(calm);
    const { regionMs } = restart(calm, 2 * dayMs);
    const { context } = calm.first;
    regionMs.mockResolvedValue(Infinity);
    const look = context.items.look.bind(context.items);
    let away: number | undefined;
    vi.spyOn(context.items, 'look').mockImplementation((group) =>
      group === (away ??= group) ? Promise.reject(new Unavailable('away')) : look(group),
    );
    await calm.seconds(1);
    const table = await context.tables.get(TableName);
    const reader = readerOf(context, table, table.streams![0]!);
    const left = table.parts!.map(async ({ group }) => (await reader.oldest(group, 1)).records);
    expect(await Promise.all(left)).toEqual([[expect.anything()], []]);
  }));

it('removes the streams of other deleted tables when one removal fails', () =>
  inCalmRegion(async (calm) => {
    await recoverableBank(calm);
    const { context } = calm.first;
    const table = await context.tables.get(TableName);
    const stream = { ...table.streams![0]!, endedMs: context.nowMs() };
    for (const name of ['a', 'b'])
      await addKept(context, { table: { ...table, name }, stream, shards: '' });
    vi.spyOn(context, 'failed').mockReturnValue();
    vi.spyOn(context.archive!.objects, 'remove').mockRejectedValueOnce(new Error('denied'));
    calm.first.aheadMs = 2 * dayMs;
    await removeAged(context);
    calm.first.aheadMs = 0;
    expect(await listKept(context, undefined)).toMatchObject([{ table: { name: 'a' } }]);
  }));
