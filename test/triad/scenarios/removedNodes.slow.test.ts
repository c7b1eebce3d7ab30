/**
 * Decommissioned nodes stay in the config, and never respond again. The simulator's option `left`
 * lists them.
 */
import { expect, it } from 'vitest';
import { configuredGroupsMax } from '../../../src/storage/placement.ts';
import { bankTable, createBank } from '../../simulation/bankRequests.ts';
import { faultFreeTimes, withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';

const TableName = bankTable;
const times = { ...faultFreeTimes, left: ['old1', 'old2'] };

/** Reads from the group, and returns the name of the error, if any. */
function readError({ region }: RegionFixture, group: number): Promise<string | undefined> {
  const { client } = region.clientOn('reader', 5_000);
  return client.ask(group, 'k', { kind: 'item', isEventual: false }).then(
    () => undefined,
    ({ name }: Error) => name,
  );
}

it('deletes a table and reports its groups as gone despite decommissioned nodes', () => {
  const work = async (fixture: RegionFixture): Promise<void> => {
    const { region, endpoints, first: endpoint, seconds } = fixture;
    await endpoints.askUntilDone('CreateTable', createBank);
    await endpoints.askUntilDone('Scan', { TableName });
    const groupsBefore = region.groups;
    await endpoints.askUntilDone('DeleteTable', { TableName });
    await seconds(10);
    const described = await endpoint.ask('DescribeTable', { TableName });
    const droppedGroup = groupsBefore.find((group) => !region.groups.includes(group))!;
    // No node reports this group as dropped, so it might be hosted on the unresponsive nodes.
    const unknownGroup = configuredGroupsMax + 1_000;
    expect([
      described.error,
      await readError(fixture, droppedGroup),
      await readError(fixture, unknownGroup),
    ]).toEqual(['ResourceNotFound', 'GroupGone', 'Unavailable']);
  };
  return withRegionFixture(work, undefined, 1, times);
});
