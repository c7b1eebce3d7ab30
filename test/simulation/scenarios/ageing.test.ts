/** What leaves after a time, where the clock of an endpoint is ahead, or something else cannot leave. */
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

/** One endpoint is left, and begins again: it trims at once. Its region has the right time. */
function restart({ first, second, region }: Calm, aheadMs: number) {
  const regionMs = vi.fn<() => Promise<number>>();
  second.kill();
  first.kill();
  first.aheadMs = aheadMs;
  first.more = (life) => ({ regionMs: regionMs.mockImplementation(async () => life.wallMs()) });
  first.start();
  return {
    regionMs,
    objects: () => [...region.objects.all.keys()].filter((name) => name.startsWith('table-')),
  };
}

it('trims no stream, live or ended, by a clock that is ahead of the region', () =>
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

it('keeps what a deleted table left, its jobs and their tokens until the region agrees', () =>
  inCalmRegion(async (calm) => {
    const { ask, until } = await recoverableBank(calm);
    const exportOf = { TableArn: arnOf(TableName), S3Bucket: 'files', ClientToken: 'once' };
    const { ExportDescription } = await ask('ExportTableToPointInTime', exportOf);
    const { ExportArn } = ExportDescription as { ExportArn: string };
    await ask('DeleteTable', { TableName });
    await until('DescribeTable', { TableName }, 'ResourceNotFound');
    const { regionMs, objects } = restart(calm, 0);
    const { first } = calm;
    const before = objects();
    await removeAged(first.context);
    expect(regionMs).not.toHaveBeenCalled();

    first.aheadMs = 91 * dayMs;
    await removeAged(first.context);
    const again = await first.ask('ExportTableToPointInTime', exportOf);
    expect(again.json).toMatchObject({ ExportDescription: { ExportArn } });
    const failed = vi.spyOn(first.context, 'failed').mockReturnValue();
    regionMs.mockRejectedValue(new Error('nobody answers'));
    await removeAged(first.context);
    expect([objects(), failed.mock.calls.length]).toEqual([before, 3]);

    regionMs.mockResolvedValue(first.context.nowMs());
    await removeAged(first.context);
    expect(objects()).toEqual([]);
  }));

it('trims the other groups of a table while one is away', () =>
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

it('removes the streams of deleted tables beyond one that cannot be removed', () =>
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
