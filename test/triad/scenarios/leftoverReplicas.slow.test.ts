/**
 * A node discards damaged state of a group that no longer needs the node, because nothing would
 * ever rebuild that replica there.
 *
 * The storage nodes are n1 to n3, and l1 hosts only log replicas, which store no items. `tear`
 * corrupts the last log record that matches its predicate, or the very last one.
 */
import { expect, it, vi } from 'vitest';
import { configuredGroupsMax } from '../../../src/storage/placement.ts';
import { tear } from '../services/node/tear.ts';
import { bankTable, booking, createBank } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import type { Machine } from '../../simulation/machine.ts';

const healthOf = ({ node }: Machine): unknown => [node!.mode, node!.damagedGroups];
const healthy = ['up', []];

/** Creates two tables, and returns a group of the table named `deleted`. */
async function createTableToDelete({ region, endpoints, seconds }: RegionFixture): Promise<number> {
  await endpoints.askUntilDone('CreateTable', createBank);
  await endpoints.askUntilDone('CreateTable', { ...createBank, TableName: 'deleted' });
  await endpoints.askUntilDone('Scan', { TableName: 'deleted' });
  await seconds(5);
  return Math.max(...region.machine('n1').node!.replicas.keys());
}

it('discards a torn log tail of a group that the node never hosted', { tags: 'full' }, () =>
  withRegionFixture(async (fixture) => {
    const { region, endpoints, seconds } = fixture;
    await createTableToDelete(fixture);
    await endpoints.askUntilDone('DeleteTable', { TableName: 'deleted' });
    await seconds(10);
    region.kill('l1');
    const machine = region.machine('l1');
    await tear(machine.disk, (record, last) => record === last, 'body');
    region.start('l1');
    await seconds(0.1);
    expect(machine.log!.damage).toMatchObject([{ reason: 'torn', group: expect.any(Number) }]);
    await seconds(15);
    expect(healthOf(machine)).toEqual(healthy);
    await endpoints.askUntilDone('Scan', { TableName: bankTable });
    expect(await region.controls[0]!.split(bankTable, 'A')).toBe(true);
  }),
);

it(
  'discards a damaged replica of a table that was deleted while the node was down',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      const { region, endpoints, seconds } = fixture;
      const deletedGroup = await createTableToDelete(fixture);
      for (let id = 0; id < 5; id += 1)
        await endpoints.askUntilDone('UpdateItem', booking('a', id, 0));
      region.kill('n1');
      const machine = region.machine('n1');
      await endpoints.askUntilDone('DeleteTable', { TableName: 'deleted' });
      await seconds(15);
      machine.isDiskDamaged = machine.isLogDamaged = true;
      await tear(machine.disk, ({ group }) => group === deletedGroup, 'body');
      region.start('n1');
      await seconds(0.1);
      expect(machine.node!.damagedGroups).toEqual([deletedGroup]);
      await seconds(20);
      expect(healthOf(machine)).toEqual(healthy);
    }),
);

/** The log replica on l1 replaces n1. Then l1 is killed, and n1 rejoins. Returns the machine l1. */
async function replaceLogReplicaWhileDown({ region, seconds }: RegionFixture): Promise<Machine> {
  await seconds(5);
  region.kill('n1');
  await seconds(10);
  const machine = region.machine('l1');
  expect(machine.node!.replicas.get(1)!.state.epoch).toBe(2);
  region.kill('l1');
  region.start('n1');
  await seconds(15);
  return machine;
}

it('discards a damaged log once its group has replaced the member, and not before', () =>
  withRegionFixture(async (fixture) => {
    const { region, seconds } = fixture;
    const machine = await replaceLogReplicaWhileDown(fixture);
    // Make every other copy of the damaged record unreachable, or it would be repaired.
    const storageHosts = ['n1', 'n2', 'n3'];
    for (const host of storageHosts) region.kill(host);
    region.objects.times = { ...region.objects.times, failureRate: 1 };
    machine.isDiskDamaged = machine.isLogDamaged = true;
    await tear(
      machine.disk,
      ({ group, position }, last) => group === 1 && position <= last.durableThrough,
      'body',
    );
    region.start('l1');
    await seconds(15);
    expect(healthOf(machine)).toEqual(['quarantined', [1]]);
    for (const host of storageHosts) region.start(host);
    await seconds(15);
    expect(healthOf(machine)).toEqual(healthy);
  }));

it('discards a replaced member that may have lost durable state, even after its wait to rejoin has timed out', () =>
  withRegionFixture(async (fixture) => {
    const { region, seconds } = fixture;
    const machine = await replaceLogReplicaWhileDown(fixture);
    region.controls[0]!.proc.exit(true);
    await tear(machine.disk);
    region.start('l1');
    await seconds(20);
    // These are the replicas that may have lost state and whose wait to rejoin has timed out.
    expect(machine.node!.hosting!.doubts.overdue.map(({ group }) => group)).toContain(1);
    region.startControlPlanes();
    region.controls[1]!.startPlacement();
    await seconds(20);
    expect(healthOf(machine)).toEqual(healthy);
  }));

it('does not give a new table or a split the number of a group of which a node still has damaged data', () =>
  withRegionFixture(async ({ region, endpoints, seconds }) => {
    await seconds(1);
    const orphanedDamageSpy = vi.spyOn(
      region.machine('l1').node!.hosting!,
      'orphanedDamage',
      'get',
    );
    const newestGroup = (): number => Math.max(...region.machine('n1').node!.replicas.keys());
    orphanedDamageSpy.mockReturnValue([configuredGroupsMax + 100]);
    await endpoints.askUntilDone('CreateTable', createBank);
    await endpoints.askUntilDone('Scan', { TableName: bankTable });
    await seconds(2);
    expect(newestGroup()).toBeGreaterThan(configuredGroupsMax + 100);
    orphanedDamageSpy.mockReturnValue([configuredGroupsMax + 200]);
    expect(await region.controls[0]!.split(bankTable, 'A')).toBe(true);
    await seconds(1);
    expect(newestGroup()).toBe(configuredGroupsMax + 201);
  }));
