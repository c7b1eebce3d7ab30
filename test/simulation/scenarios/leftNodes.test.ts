/** Decommissioned nodes stay in the config, and never respond again. */
import { expect, it } from 'vitest';
import { placedAfter } from '../../../src/storage/placement.ts';
import { bankTable, createBank } from '../bankCalls.ts';
import { calmTimes, inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';

const TableName = bankTable;
const times = { ...calmTimes, left: ['old1', 'old2'] };

/** Reads from the group, and returns the name of the error, if any. */
function errorOf({ region }: Calm, group: number): Promise<string | undefined> {
  const { client } = region.clientOn('reader', 5_000);
  return client.ask(group, 'k', { kind: 'item', isEventual: false }).then(
    () => undefined,
    ({ name }: Error) => name,
  );
}

it('deletes a table and reports its groups as gone despite decommissioned nodes', () => {
  const work = async (calm: Calm): Promise<void> => {
    const { region, endpoints, first, seconds } = calm;
    await endpoints.insist('CreateTable', createBank);
    await endpoints.insist('Scan', { TableName });
    const before = region.groups;
    await endpoints.insist('DeleteTable', { TableName });
    await seconds(10);
    const described = await first.ask('DescribeTable', { TableName });
    const dropped = before.find((group) => !region.groups.includes(group))!;
    // No node reports this group as dropped, so it might be hosted on the unresponsive nodes.
    const unheard = placedAfter + 1_000;
    expect([described.error, await errorOf(calm, dropped), await errorOf(calm, unheard)]).toEqual([
      ...['ResourceNotFound', 'GroupGone', 'Unavailable'],
    ]);
  };
  return inCalmRegion(work, undefined, 1, times);
});
