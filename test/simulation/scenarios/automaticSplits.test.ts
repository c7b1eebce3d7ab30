/** The control plane's periodic search for groups that need to split, under faults. */
import { expect, it, vi } from 'vitest';
import { SplitRefused } from '../../../src/services/control/splitter.ts';
import type { TableRoutingRecord } from '../../../src/services/metadata/tableRecords.ts';
import { middleKeyHash } from '../../../src/storage/placement.ts';
import { booking, createBank } from '../bankRequests.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { CalmRegion } from '../calmRegion.ts';

async function createTables(
  { endpoints, first }: CalmRegion,
  count: number,
): Promise<TableRoutingRecord> {
  const names = Array.from({ length: count }, (_, i) => `table${i}`);
  for (const TableName of names)
    await endpoints.askUntilDone('CreateTable', { ...createBank, TableName });
  const [table] = await Promise.all(
    names.map((name) => first.context.tables.findWhenCreated(name)),
  );
  return table as TableRoutingRecord;
}

it('checks each table every half minute while a node is unresponsive', () =>
  inCalmRegion(async (calm) => {
    await createTables(calm, 4);
    const loads = vi.spyOn(calm.region.controls[0]!.startSplitting(1e10), 'loads');
    calm.region.powerOff('n3');
    await calm.seconds(65);
    expect(loads.mock.calls.filter(([{ name }]) => name === 'table3').length).toBeGreaterThan(1);
  }));

it('measures the other groups of a table when one has no leader, and does not split on an outdated measurement', () =>
  inCalmRegion(async (calm) => {
    const table = await createTables(calm, 1);
    const splitter = calm.region.controls[0]!.startSplitting(1e10);
    await calm.seconds(3);
    const [leaderless, other] = table.parts!.map(({ group }) => group);
    const statuses = (await splitter.statuses()).map(
      (status) =>
        status && { ...status, groups: status.groups.filter(({ group }) => group !== leaderless) },
    );
    const loads = await splitter.loads(table, 0, statuses);
    expect(loads.map(({ range }) => range.group)).toEqual([other]);
    const { range } = loads[0]!;
    const middle = middleKeyHash(range.from, range.until)!;
    await splitter.splitMeasured(table, range, middle);
    const outdatedSplit = splitter.splitMeasured(table, range, middleKeyHash(range.from, middle)!);
    await expect(outdatedSplit).rejects.toThrow(SplitRefused);
  }));

it('reports the new partitions of a table that it has split before its next check', () =>
  inCalmRegion(async ({ region, endpoints, seconds }) => {
    await endpoints.askUntilDone('CreateTable', createBank);
    for (let id = 0; id < 20; id += 1)
      await endpoints.askUntilDone('UpdateItem', booking(`a${id}`, id, 0));
    const control = region.controls[0]!;
    const split = vi.spyOn(control.startSplitting(1), 'splitMeasured');
    await seconds(9);
    const [{ parts, owners }] = control.splitting!.tables as [TableRoutingRecord];
    expect(split).toHaveBeenCalled();
    expect(owners).toHaveLength(parts!.length + split.mock.calls.length);
  }));
