/**
 * A node whose log tail was torn by a power failure is quarantined and accepts no new groups. The
 * quarantine ends by itself, even if no client writes. The storage nodes are n1 to n3, and l1 hosts
 * only log replicas, which store no items. `booking(account, id, amount)` is an update of one
 * account in the table `bank`.
 */
import { expect, it } from 'vitest';
import { readIdentity } from '../../../src/storage/identity.ts';
import { tear as tearRecord } from '../services/node/tear.ts';
import { repeatFault } from '../../simulation/faultTrial.ts';
import type { FaultTrial } from '../../simulation/faultTrial.ts';
import { bankTable, booking, createBank } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import type { Machine } from '../../simulation/machine.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';

const countQuarantined = ({ region }: RegionFixture): number =>
  [...region.machines.values()].filter(({ node }) => node?.mode === 'quarantined').length;

/**
 * Cuts the power of `hosts` in the middle of writes, repeatedly, until the given number of logs are
 * torn.
 */
async function tearLogs(
  fixture: RegionFixture,
  hosts: readonly string[],
  logCount: number,
): Promise<void> {
  const { region, endpoints, seconds } = fixture;
  await endpoints.askUntilDone('CreateTable', createBank);
  await endpoints.askUntilDone('UpdateItem', booking('a', 0, 0));
  for (let round = 0; countQuarantined(fixture) < logCount; round += 1) {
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

it(
  'creates tables and splits groups again soon after all machines lost power',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      const { region, endpoints } = fixture;
      await tearLogs(fixture, region.hosts, 2);
      await fixture.seconds(60);
      expect(countQuarantined(fixture)).toBe(0);
      expect(await region.controls[0]!.split(bankTable, 'A')).toBe(true);
      await endpoints.askUntilDone('CreateTable', { ...createBank, TableName: 'later' });
      await endpoints.askUntilDone('Scan', { TableName: 'later' });
    }),
);

it('does not wait for a member that was down when its group was created', { tags: 'full' }, () =>
  withRegionFixture(async (fixture) => {
    const downHosts = ['n2', 'l1'];
    await fixture.seconds(5);
    for (const host of downHosts) fixture.region.kill(host);
    await tearLogs(fixture, ['n1', 'n3'], 1);
    for (const host of downHosts) fixture.region.start(host);
    await fixture.seconds(20);
    const { error } = await fixture.first.ask('Scan', {
      TableName: bankTable,
      ConsistentRead: true,
    });
    expect(error).toBeUndefined();
  }),
);

/** Creates and deletes one table, writes to another, and then kills n1. */
async function killAfterDeletion({ region, endpoints, seconds }: RegionFixture): Promise<Machine> {
  await endpoints.askUntilDone('CreateTable', createBank);
  await endpoints.askUntilDone('CreateTable', { ...createBank, TableName: 'deleted' });
  await endpoints.askUntilDone('Scan', { TableName: 'deleted' });
  await endpoints.askUntilDone('DeleteTable', { TableName: 'deleted' });
  await seconds(10);
  for (let id = 0; id < 30; id += 1)
    await endpoints.askUntilDone('UpdateItem', booking('a', id, 0));
  region.kill('n1');
  return region.machine('n1');
}

it('recovers a torn log that contains records of dropped groups', { tags: 'full' }, () =>
  withRegionFixture(async (fixture) => {
    const machine = await killAfterDeletion(fixture);
    await tearRecord(machine.disk);
    fixture.region.start('n1');
    await fixture.seconds(1);
    expect(machine.log!.damage).toEqual([{ position: expect.any(Number), reason: 'torn' }]);
    await fixture.seconds(60);
    expect(machine.node!.mode).toBe('up');
  }),
);

it('recovers after losing durable records whose group cannot be identified', { tags: 'full' }, () =>
  withRegionFixture(async (fixture) => {
    const machine = await killAfterDeletion(fixture);
    const diskId = machine.node!.hosting!.disk;
    machine.isDiskDamaged = machine.isLogDamaged = true;
    for (const offset of [10, 11, 12])
      await tearRecord(machine.disk, (record, last) => record.position === last.position - offset);
    fixture.region.start('n1');
    await fixture.seconds(1);
    expect(machine.log!.damage[0]).toEqual({ position: expect.any(Number), reason: 'corrupt' });
    // The disk needs a new id, because a member assigned to the old id may already have started and
    // voted.
    expect(machine.node!.hosting!.disk).not.toBe(diskId);
    expect(await readIdentity(machine.disk)).toMatchObject({ hasForgotten: true });
    await fixture.seconds(60);
    expect([machine.node!.mode, machine.ready]).toEqual(['up', true]);
  }),
);

/**
 * Restarts a follower immediately with a torn log. Returns a function that reports whether the
 * follower is still in doubt, which means that it may have lost durable state and so does not vote.
 */
async function restartWithTornLog(
  { region, context }: FaultTrial,
  node: string,
): Promise<() => boolean> {
  const machine = region.machine(node);
  machine.isDiskDamaged = machine.isLogDamaged = true;
  region.kill(node);
  await tearRecord(machine.disk);
  region.start(node);
  const isInDoubt = (): boolean => machine.node?.hosting?.doubts.replicaOf(1) !== undefined;
  await context.waitFor(isInDoubt, 'the follower is not in doubt');
  return isInDoubt;
}

const followersOf = ({ region }: FaultTrial): readonly string[] =>
  storageNodes.filter((node) => node !== region.leader);

it.each([2_000, 1_000])(
  'readmits a follower with a torn log under the same leader, pausing for only one election, with a lease of %i ms',
  { tags: 'full' },
  async (leaseMs) => {
    const rounds = await repeatFault(
      4,
      async (trial, round) => {
        const follower = followersOf(trial)[round % 2]!;
        const startMs = trial.nowMs;
        const isInDoubt = await restartWithTornLog(trial, follower);
        let pauseMs = 0;
        while (isInDoubt()) pauseMs = Math.max(pauseMs, await trial.measureWriteOutageMs());
        const doubtMs = trial.nowMs - startMs;
        pauseMs = Math.max(pauseMs, await trial.measureWriteOutageMs());
        const { epoch } = trial.region.machine(follower).node!.replicas.get(1)!.stateWithoutLeases;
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

it('keeps the leader and serves reads when one follower has a torn log and the other has a full disk', async () => {
  await repeatFault(1, async (trial) => {
    const { context, region } = trial;
    const [fullDiskNode, tornLogNode] = followersOf(trial) as [string, string];
    const values = await context.writeKeys();
    // Pause the control planes, which would replace the node with the full disk.
    for (const { proc } of region.controls) proc.pause();
    const endFault = context.injectFault('fullDisk', fullDiskNode, 60_000_000);
    await context.waitFor(
      () => region.machine(fullDiskNode).node?.mode === 'readOnly',
      'no disk is full',
    );
    await restartWithTornLog(trial, tornLogNode);
    await context.advance(3 * context.leaseUs);
    await context.expectValues(values);
    endFault();
    for (const { proc } of region.controls) proc.resume();
  });
});
