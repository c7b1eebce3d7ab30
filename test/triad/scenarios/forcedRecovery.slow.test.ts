/**
 * Forced recovery (`triad recover --lost`) after two outages, when a node that was replaced in the
 * first outage is back with its old data. The storage nodes are n1 to n3, and l1 hosts only log
 * replicas, which store no items.
 */
import { expect, it } from 'vitest';
import { bankTable, booking, createBank } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { forceRecovery } from '../../simulation/operator.ts';

/** l1 replaces n1; then the disks of n3 and l1 are lost, and n2 has the only current copy. */
async function causeTwoOutages({ region, endpoints, seconds }: RegionFixture): Promise<void> {
  await endpoints.askUntilDone('CreateTable', createBank);
  await endpoints.askUntilDone('UpdateItem', booking('before', 0, 0));
  region.kill('n1');
  await seconds(10);
  await endpoints.askUntilDone('UpdateItem', booking('meanwhile', 1, 0));
  await seconds(1);
  for (const id of ['n3', 'l1']) {
    region.kill(id);
    region.machine(id).wipe();
  }
  await seconds(3);
}

it.each([
  { others: 'empty nodes', started: ['n1', 'n3', 'l1'] },
  { others: 'no other node', started: ['n1'] },
])('recovers every group when the replaced node is running with $others', ({ started }) =>
  withRegionFixture(async (fixture) => {
    const { region, first, seconds } = fixture;
    await causeTwoOutages(fixture);
    for (const id of started) region.start(id);
    await seconds(5);
    expect(region.machine('n1').node!.replicas.get(1)!.stateWithoutLeases.epoch).toBe(1);

    const recovered = await forceRecovery(region, ['n3', 'l1']);
    expect(recovered).toHaveLength(region.groups.length);
    // `why` is set only for a group that could not be recovered.
    expect(recovered.filter(({ why }) => why !== undefined)).toEqual([]);
    await seconds(5);
    const { json } = await first.ask('Scan', { TableName: bankTable, ConsistentRead: true });
    expect(json['Count']).toBe(2);
  }),
);
