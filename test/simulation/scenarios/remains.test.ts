/**
 * A node discards damaged state of a group that no longer needs the node, because nothing would
 * ever rebuild that replica there.
 */
import { expect, it, vi } from 'vitest';
import { placedAfter } from '../../../src/storage/placement.ts';
import { tear } from '../../services/node/tear.ts';
import { bankTable, booking, createBank } from '../bankCalls.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';
import type { Machine } from '../machine.ts';

const isWell = ({ node }: Machine): unknown => [node!.mode, node!.damagedGroups];
const well = ['up', []];

/** Creates two tables, and returns a group of the table named `deleted`. */
async function tableToDelete({ region, endpoints, seconds }: Calm): Promise<number> {
  await endpoints.insist('CreateTable', createBank);
  await endpoints.insist('CreateTable', { ...createBank, TableName: 'deleted' });
  await endpoints.insist('Scan', { TableName: 'deleted' });
  await seconds(5);
  return Math.max(...region.machine('n1').node!.replicas.keys());
}

it('discards a torn log tail of a group that the node never hosted', () =>
  inCalmRegion(async (calm) => {
    const { region, endpoints, seconds } = calm;
    await tableToDelete(calm);
    await endpoints.insist('DeleteTable', { TableName: 'deleted' });
    await seconds(10);
    region.kill('l1');
    const machine = region.machine('l1');
    await tear(machine.disk, (one, last) => one === last, 'body');
    region.start('l1');
    await seconds(0.1);
    expect(machine.log!.damage).toMatchObject([{ reason: 'torn', group: expect.any(Number) }]);
    await seconds(15);
    expect(isWell(machine)).toEqual(well);
    await endpoints.insist('Scan', { TableName: bankTable });
    expect(await region.controls[0]!.split(bankTable, 'A')).toBe(true);
  }));

it('discards a damaged replica of a table that was deleted while the node was down', () =>
  inCalmRegion(async (calm) => {
    const { region, endpoints, seconds } = calm;
    const number = await tableToDelete(calm);
    for (let id = 0; id < 5; id += 1) await endpoints.insist('UpdateItem', booking('a', id, 0));
    region.kill('n1');
    const machine = region.machine('n1');
    await endpoints.insist('DeleteTable', { TableName: 'deleted' });
    await seconds(15);
    machine.harmed = true;
    await tear(machine.disk, ({ group }) => group === number, 'body');
    region.start('n1');
    await seconds(0.1);
    expect(machine.node!.damagedGroups).toEqual([number]);
    await seconds(20);
    expect(isWell(machine)).toEqual(well);
  }));

/** The log replica on l1 replaces n1. Then l1 is killed, and n1 rejoins. Returns the machine l1. */
async function replacedWhileAway({ region, seconds }: Calm): Promise<Machine> {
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
  inCalmRegion(async (calm) => {
    const { region, seconds } = calm;
    const machine = await replacedWhileAway(calm);
    // Make every other copy of the damaged record unreachable, or it would be repaired.
    const others = ['n1', 'n2', 'n3'];
    for (const host of others) region.kill(host);
    region.objects.times = { ...region.objects.times, failing: 1 };
    machine.harmed = true;
    await tear(
      machine.disk,
      ({ group, position }, last) => group === 1 && position <= last.through,
      'body',
    );
    region.start('l1');
    await seconds(15);
    expect(isWell(machine)).toEqual(['quarantined', [1]]);
    for (const host of others) region.start(host);
    await seconds(15);
    expect(isWell(machine)).toEqual(well);
  }));

it('discards an in-doubt member that was replaced, even after its wait has timed out', () =>
  inCalmRegion(async (calm) => {
    const { region, seconds } = calm;
    const machine = await replacedWhileAway(calm);
    region.controls[0]!.life.end(true);
    await tear(machine.disk);
    region.start('l1');
    await seconds(20);
    expect(machine.node!.hosting!.doubts.overdue.map(({ group }) => group)).toContain(1);
    region.startHealers();
    region.controls[1]!.place();
    await seconds(20);
    expect(isWell(machine)).toEqual(well);
  }));

it('does not reuse the number of a leftover group for a new table or a split', () =>
  inCalmRegion(async ({ region, endpoints, seconds }) => {
    await seconds(1);
    const remains = vi.spyOn(region.machine('l1').node!.hosting!, 'remains', 'get');
    const newest = (): number => Math.max(...region.machine('n1').node!.replicas.keys());
    remains.mockReturnValue([placedAfter + 100]);
    await endpoints.insist('CreateTable', createBank);
    await endpoints.insist('Scan', { TableName: bankTable });
    await seconds(2);
    expect(newest()).toBeGreaterThan(placedAfter + 100);
    remains.mockReturnValue([placedAfter + 200]);
    expect(await region.controls[0]!.split(bankTable, 'A')).toBe(true);
    await seconds(1);
    expect(newest()).toBe(placedAfter + 201);
  }));
