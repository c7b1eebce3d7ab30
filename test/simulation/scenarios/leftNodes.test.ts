/** Nodes that were taken away stay in the config, and never answer again. */
import { expect, it } from 'vitest';
import { placedAfter } from '../../../src/storage/placement.ts';
import { bankTable, createBank } from '../bankCalls.ts';
import { calmTimes, inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';

const TableName = bankTable;
const times = { ...calmTimes, left: ['old1', 'old2'] };

/** The name of the error with which a read of a group ends. */
function errorOf({ region }: Calm, group: number): Promise<string | undefined> {
  const { client } = region.clientOn('reader', 5_000);
  return client.ask(group, 'k', { kind: 'item', isEventual: false }).then(
    () => undefined,
    ({ name }: Error) => name,
  );
}

it('keep no table from being deleted, and no client from hearing that', () => {
  const work = async (calm: Calm): Promise<void> => {
    const { region, endpoints, first, seconds } = calm;
    await endpoints.insist('CreateTable', createBank);
    await endpoints.insist('Scan', { TableName });
    const before = region.groups;
    await endpoints.insist('DeleteTable', { TableName });
    await seconds(10);
    const described = await first.ask('DescribeTable', { TableName });
    const dropped = before.find((group) => !region.groups.includes(group))!;
    // Of this one nobody says that it was dropped: it may stand on those that are silent.
    const unheard = placedAfter + 1_000;
    expect([described.error, await errorOf(calm, dropped), await errorOf(calm, unheard)]).toEqual([
      ...['ResourceNotFound', 'GroupGone', 'Unavailable'],
    ]);
  };
  return inCalmRegion(work, undefined, 1, times);
});
