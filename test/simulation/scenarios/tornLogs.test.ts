/**
 * A node whose log tail was torn by a power failure is quarantined and accepts no new groups. The
 * quarantine ends by itself, even if no client writes.
 */
import { expect, it } from 'vitest';
import { readIdentity } from '../../../src/storage/identity.ts';
import { tear as tearRecord } from '../../services/node/tear.ts';
import { badDays } from '../badDay.ts';
import type { BadDay } from '../badDay.ts';
import { bankTable, booking, createBank } from '../bankCalls.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';
import type { Machine } from '../machine.ts';
import { storageNodes } from '../simulatedRegion.ts';

const tornIn = ({ region }: Calm): number =>
  [...region.machines.values()].filter(({ node }) => node?.mode === 'quarantined').length;

/**
 * Cuts the power of `hosts` in the middle of writes, repeatedly, until the given number of logs are
 * torn.
 */
async function tear(calm: Calm, hosts: readonly string[], logs: number): Promise<void> {
  const { region, endpoints, seconds } = calm;
  await endpoints.insist('CreateTable', createBank);
  await endpoints.insist('UpdateItem', booking('a', 0, 0));
  for (let round = 0; tornIn(calm) < logs; round += 1) {
    expect(round).toBeLessThan(100);
    const writes = Array.from({ length: 40 }, (_, i) =>
      endpoints.ask('UpdateItem', booking(`a${i}`, round, 0)),
    );
    await seconds(0.0015 + 0.0003 * (round % 12));
    for (const host of hosts) region.powerOff(host);
    for (const host of hosts) region.start(host);
    for (const { error } of await Promise.all(writes)) expect(error).not.toBe('ResourceNotFound');
  }
}

it('creates tables and splits groups again soon after all machines lost power', () =>
  inCalmRegion(async (calm) => {
    const { region, endpoints } = calm;
    await tear(calm, region.hosts, 2);
    await calm.seconds(60);
    expect(tornIn(calm)).toBe(0);
    expect(await region.controls[0]!.split(bankTable, 'A')).toBe(true);
    await endpoints.insist('CreateTable', { ...createBank, TableName: 'later' });
    await endpoints.insist('Scan', { TableName: 'later' });
  }));

it('does not wait for a member that was down when its group was created', () =>
  inCalmRegion(async (calm) => {
    const away = ['n2', 'l1'];
    await calm.seconds(5);
    for (const host of away) calm.region.kill(host);
    await tear(calm, ['n1', 'n3'], 1);
    for (const host of away) calm.region.start(host);
    await calm.seconds(20);
    const { error } = await calm.first.ask('Scan', { TableName: bankTable, ConsistentRead: true });
    expect(error).toBeUndefined();
  }));

/** Creates and deletes one table, writes to another, and then kills n1. */
async function stoppedAfterDeletion({ region, endpoints, seconds }: Calm): Promise<Machine> {
  await endpoints.insist('CreateTable', createBank);
  await endpoints.insist('CreateTable', { ...createBank, TableName: 'deleted' });
  await endpoints.insist('Scan', { TableName: 'deleted' });
  await endpoints.insist('DeleteTable', { TableName: 'deleted' });
  await seconds(10);
  for (let id = 0; id < 30; id += 1) await endpoints.insist('UpdateItem', booking('a', id, 0));
  region.kill('n1');
  return region.machine('n1');
}

it('recovers a torn log that contains records of dropped groups', () =>
  inCalmRegion(async (calm) => {
    const machine = await stoppedAfterDeletion(calm);
    await tearRecord(machine.disk);
    calm.region.start('n1');
    await calm.seconds(1);
    expect(machine.log!.damage).toEqual([{ position: expect.any(Number), reason: 'torn' }]);
    await calm.seconds(60);
    expect(machine.node!.mode).toBe('up');
  }));

it('recovers after losing durable records whose group cannot be identified', () =>
  inCalmRegion(async (calm) => {
    const machine = await stoppedAfterDeletion(calm);
    const name = machine.node!.hosting!.disk;
    machine.harmed = true;
    for (const back of [10, 11, 12])
      await tearRecord(machine.disk, (one, last) => one.position === last.position - back);
    calm.region.start('n1');
    await calm.seconds(1);
    expect(machine.log!.damage[0]).toEqual({ position: expect.any(Number), reason: 'corrupt' });
    // The disk needs a new id, because a member assigned to the old id may already have started and
    // voted.
    expect(machine.node!.hosting!.disk).not.toBe(name);
    expect(await readIdentity(machine.disk)).toMatchObject({ hasForgotten: true });
    await calm.seconds(60);
    expect([machine.node!.mode, machine.ready]).toEqual(['up', true]);
  }));

/**
 * Restarts a follower immediately with a torn log. Returns a function that reports whether it is
 * still in doubt.
 */
async function tornFollower({ region, ground }: BadDay, node: string): Promise<() => boolean> {
  const machine = region.machine(node);
  machine.harmed = true;
  region.kill(node);
  await tearRecord(machine.disk);
  region.start(node);
  const isInDoubt = (): boolean => machine.node?.hosting?.doubts.replicaOf(1) !== undefined;
  await ground.reach(isInDoubt, 'the follower is not in doubt');
  return isInDoubt;
}

const followersOf = ({ region }: BadDay): readonly string[] =>
  storageNodes.filter((node) => node !== region.leader);

it.each([1_000, 2_000])(
  'readmits a torn follower under the same leader, pausing for only one election, with a lease of %i ms',
  async (leaseMs) => {
    const rounds = await badDays(
      4,
      async (day, round) => {
        const follower = followersOf(day)[round % 2]!;
        const beganMs = day.nowMs;
        const isInDoubt = await tornFollower(day, follower);
        let pauseMs = 0;
        while (isInDoubt()) pauseMs = Math.max(pauseMs, await day.pauseMs());
        const doubtMs = day.nowMs - beganMs;
        pauseMs = Math.max(pauseMs, await day.pauseMs());
        const { epoch } = day.region.machine(follower).node!.replicas.get(1)!.lasting;
        return { doubtMs, pauseMs, epoch };
      },
      { leaseMs },
    );
    for (const { doubtMs, pauseMs, epoch } of rounds) {
      expect(epoch).toBe(1);
      expect(doubtMs).toBeLessThan(leaseMs + 1_500);
      expect(pauseMs).toBeLessThan(500);
    }
  },
);

it('keeps the leader and serves reads when one follower is torn and the disk of the other is full', async () => {
  await badDays(1, async (day) => {
    const { ground, region } = day;
    const [full, torn] = followersOf(day) as [string, string];
    const values = await ground.write();
    // Pause the control planes, which would replace the node with the full disk.
    for (const { life } of region.controls) life.stop();
    const end = ground.befall('fullDisk', full, 60_000_000);
    await ground.reach(() => region.machine(full).node?.mode === 'readOnly', 'no disk is full');
    await tornFollower(day, torn);
    await ground.pass(3 * ground.leaseUs);
    await ground.holds(values);
    end();
    for (const { life } of region.controls) life.goOn();
  });
});
