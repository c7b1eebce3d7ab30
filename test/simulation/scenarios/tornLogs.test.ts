/** A log whose end a power failure has torn bears no new groups. That ends by itself, also where nobody writes. */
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

/** These machines lose power in the middle of writes, until so many logs are torn. */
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

it('makes tables and splits groups again soon after all machines lost power', () =>
  inCalmRegion(async (calm) => {
    const { region, endpoints } = calm;
    await tear(calm, region.hosts, 2);
    await calm.seconds(60);
    expect(tornIn(calm)).toBe(0);
    expect(await region.controls[0]!.split(bankTable, 'A')).toBe(true);
    await endpoints.insist('CreateTable', { ...createBank, TableName: 'later' });
    await endpoints.insist('Scan', { TableName: 'later' });
  }));

it('waits for no member that was away when its group was made', () =>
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

/** A table has come and gone, and another one is written to; then the process of n1 ends. */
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

it('is whole again where it tells of groups that have ended', () =>
  inCalmRegion(async (calm) => {
    const machine = await stoppedAfterDeletion(calm);
    await tearRecord(machine.disk);
    calm.region.start('n1');
    await calm.seconds(1);
    expect(machine.log!.damage).toEqual([{ position: expect.any(Number), reason: 'torn' }]);
    await calm.seconds(60);
    expect(machine.node!.mode).toBe('up');
  }));

it('is whole again after durable records were lost of which nothing tells the owner', () =>
  inCalmRegion(async (calm) => {
    const machine = await stoppedAfterDeletion(calm);
    const name = machine.node!.hosting!.disk;
    machine.harmed = true;
    for (const back of [10, 11, 12])
      await tearRecord(machine.disk, (one, last) => one.position === last.position - back);
    calm.region.start('n1');
    await calm.seconds(1);
    expect(machine.log!.damage[0]).toEqual({ position: expect.any(Number), reason: 'corrupt' });
    // A member that was meant for the disk as it was may have begun there, and voted.
    expect(machine.node!.hosting!.disk).not.toBe(name);
    expect(await readIdentity(machine.disk)).toMatchObject({ hasForgotten: true });
    await calm.seconds(60);
    expect([machine.node!.mode, machine.ready]).toEqual(['up', true]);
  }));

/** One that does not lead is back at once with a torn log; gives whether it is in doubt still. */
async function tornFollower({ region, ground }: BadDay, node: string): Promise<() => boolean> {
  const machine = region.machine(node);
  machine.harmed = true;
  region.kill(node);
  await tearRecord(machine.disk);
  region.start(node);
  const isInDoubt = (): boolean => machine.node?.hosting?.doubts.replicaOf(1) !== undefined;
  await ground.reach(isInDoubt, 'no doubt begins');
  return isInDoubt;
}

const followersOf = ({ region }: BadDay): readonly string[] =>
  storageNodes.filter((node) => node !== region.leader);

it.each([1_000, 2_000])(
  'is taken back by the leader that it had joined, with a pause of one election at a lease of %i ms',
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

it('costs no leader its place where the third disk is full, and reads go on', async () => {
  await badDays(1, async (day) => {
    const { ground, region } = day;
    const [full, torn] = followersOf(day) as [string, string];
    const values = await ground.write();
    // It would have the full one replaced.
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
