/**
 * The control plane's periodic search for groups that need to split, under faults.
 *
 * `startSplitting` takes the size in bytes at which a group splits, and the splitter's `loads`
 * measures a table's groups. In a table's record, `parts` lists its initial partitions and `owners`
 * its current ones.
 */
import { expect, it, vi } from 'vitest';
import { SplitRefused } from '../../../src/services/control/splits/splitter.ts';
import type { TableRoutingRecord } from '../../../src/services/metadata/tableRecords.ts';
import { middleKeyHash } from '../../../src/storage/placement.ts';
import { booking, createBank } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';

async function createTables(
  { endpoints, first }: RegionFixture,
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

it(
  'the control plane checks each table for splits every half minute while a node is unresponsive',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      await createTables(fixture, 4);
      const loads = vi.spyOn(fixture.region.controls[0]!.startSplitting(1e10), 'measureGroups');
      fixture.region.powerOff('n3');
      await fixture.seconds(65);
      expect(loads.mock.calls.filter(([{ name }]) => name === 'table3').length).toBeGreaterThan(1);
    }),
);

it('the splitter measures the other groups of a table when one has no leader, and does not split on an outdated measurement', () =>
  withRegionFixture(async (fixture) => {
    const table = await createTables(fixture, 1);
    const splitter = fixture.region.controls[0]!.startSplitting(1e10);
    await fixture.seconds(3);
    const [leaderlessGroup, otherGroup] = table.parts!.map(({ group }) => group);
    const statuses = (await splitter.statuses()).map(
      (status) =>
        status && {
          ...status,
          groups: status.groups.filter(({ group }) => group !== leaderlessGroup),
        },
    );
    const loads = await splitter.measureGroups(table, 0, statuses);
    expect(loads.map(({ range }) => range.group)).toEqual([otherGroup]);
    const { range } = loads[0]!;
    const middle = middleKeyHash(range.from, range.until)!;
    await splitter.splitMeasured(table, range, middle);
    const outdatedSplit = splitter.splitMeasured(table, range, middleKeyHash(range.from, middle)!);
    await expect(outdatedSplit).rejects.toThrow(SplitRefused);
  }));

it('the control plane reports the new partitions of a table that it has split, without waiting for its next check', () =>
  withRegionFixture(async ({ region, endpoints, seconds }) => {
    await endpoints.askUntilDone('CreateTable', createBank);
    for (let id = 0; id < 20; id += 1)
      await endpoints.askUntilDone('UpdateItem', booking(`a${id}`, id, 0));
    const control = region.controls[0]!;
    const split = vi.spyOn(control.startSplitting(1), 'splitMeasured');
    await seconds(9);
    const [{ parts, owners }] = control.autoSplitter!.tables as [TableRoutingRecord];
    expect(split).toHaveBeenCalled();
    expect(owners).toHaveLength(parts!.length + split.mock.calls.length);
  }));
