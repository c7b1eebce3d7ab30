/** The logs of all three nodes are corrupted on disk, in records of the same group. */
import { expect, it } from 'vitest';
import { noReplicaReason } from '../../../src/services/control/recovery/forcedRecoveryPlan.ts';
import { findGroupsToRecover } from '../../../src/services/control/recovery/pendingRecoveries.ts';
import { noopAgeMs } from '../../../src/services/node/archiving/archiver.ts';
import { nodeHealth } from '../../../src/services/node/status/nodeHealth.ts';
import { nodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import type { NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import { defaultLimits } from '../../../src/services/replica/limits.ts';
import type { Client } from '../../../src/services/requests/client.ts';
import { tear } from '../services/node/tear.ts';
import { faultFreeTimes, withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';

const logCheckSeconds = 20;
const times = {
  ...faultFreeTimes,
  limits: { ...defaultLimits, logScrubPauseMs: logCheckSeconds * 1_000 },
};
const keys = Array.from({ length: 10 }, (_, i) => `k${i}`);

const inRegion = (work: (fixture: RegionFixture, client: Client) => Promise<void>): Promise<void> =>
  withRegionFixture(
    (fixture) => work(fixture, fixture.region.clientOn('c0', 10_000).client),
    undefined,
    1,
    times,
  );

/**
 * Writes each key with its own name as the value, and then corrupts one record on each storage
 * node. `slots` gives the slot of that record for each node.
 */
async function writeAndCorrupt(
  { region, seconds }: RegionFixture,
  client: Client,
  { slots = [4, 5, 6], part = 'body' }: { slots?: number[]; part?: 'header' | 'body' } = {},
): Promise<void> {
  for (const key of keys) await client.put(key, key);
  await seconds(10);
  for (const [i, id] of storageNodes.entries()) {
    const { disk } = region.machine(id);
    Object.assign(region.machine(id), { isDiskDamaged: true, isLogDamaged: true });
    await tear(disk, ({ group, slot }) => group === 1 && slot === slots[i], part);
    const file = await disk.open(
      (await disk.list()).find((name) => name.endsWith('.wal'))!,
      'existing',
    );
    await file.sync();
  }
}

function statuses({ region }: RegionFixture): readonly NodeStatus[] {
  return [...region.machines.values()].map(({ node, healthContext }) => {
    return nodeStatus(node!, nodeHealth(node!, healthContext!));
  });
}

const healthReasons = (fixture: RegionFixture): readonly string[] =>
  statuses(fixture).flatMap(({ reasons }) => reasons ?? []);

function losePower({ region }: RegionFixture): void {
  for (const host of region.hosts) region.powerOff(host);
  region.startAll();
}

const readAll = (client: Client): Promise<unknown> =>
  Promise.all(keys.map((key) => client.get(key)));

it('repairs the damage while the nodes run, so that they can all restart together', () =>
  inRegion(async (fixture, client) => {
    await writeAndCorrupt(fixture, client);
    await fixture.seconds(noopAgeMs / 1_000 + 10);
    const findings = storageNodes.map((id) => fixture.region.machine(id).node!.logFindings);
    expect(findings).toMatchObject(storageNodes.map(() => ({ found: 1, corruptFiles: [] })));
    losePower(fixture);
    expect(await readAll(client)).toEqual(keys);
    expect(statuses(fixture).flatMap(({ damaged }) => damaged)).toEqual([]);
  }));

it(
  'reports the damage if the archive is down, and repairs it in a rolling restart',
  { tags: 'full' },
  () =>
    inRegion(async (fixture, client) => {
      const { region, seconds } = fixture;
      await seconds(1);
      region.objects.times = { ...times.objects, failureRate: 1 };
      await writeAndCorrupt(fixture, client);
      await seconds(logCheckSeconds);
      const countReports = (): number =>
        healthReasons(fixture).filter((reason) => /log is damaged on disk/.test(reason)).length;
      for (const [repairedCount, id] of storageNodes.entries()) {
        expect(countReports()).toBe(storageNodes.length - repairedCount);
        expect([...region.machines.values()].every(({ ready }) => ready)).toBe(true);
        region.close(id);
        region.start(id);
        await seconds(10);
      }
      await seconds(logCheckSeconds);
      expect(countReports()).toBe(0);
      losePower(fixture);
      expect(await readAll(client)).toEqual(keys);
    }),
);

it.each([
  { from: 'the other nodes', part: 'body', slots: [4, 5, 6], isArchiveUp: false },
  { from: 'the archive', part: 'body', slots: [4, 4, 4], isArchiveUp: true },
  {
    from: 'the body behind a damaged header',
    part: 'header',
    slots: [4, 4, 4],
    isArchiveUp: false,
  },
] as const)(
  'repairs the damage from $from when all nodes start with it',
  ({ part, slots, isArchiveUp }) =>
    inRegion(async (fixture, client) => {
      const { region, seconds } = fixture;
      await seconds(1);
      if (!isArchiveUp) region.objects.times = { ...times.objects, failureRate: 1 };
      await writeAndCorrupt(fixture, client, { part, slots: [...slots] });
      losePower(fixture);
      await seconds(1);
      expect(statuses(fixture).flatMap(({ damaged }) => damaged)).toEqual([1, 1, 1]);
      await seconds(10);
      expect(await readAll(client)).toEqual(keys);
      expect(statuses(fixture).flatMap(({ damaged }) => damaged)).toEqual([]);
      losePower(fixture);
      expect(await readAll(client)).toEqual(keys);
    }),
);

it(
  'stops the group and discards nothing if no intact copy of a record is left',
  { tags: 'full' },
  () =>
    inRegion(async (fixture, client) => {
      const { region, seconds } = fixture;
      await seconds(1);
      region.objects.times = { ...times.objects, failureRate: 1 };
      await writeAndCorrupt(fixture, client, { slots: [4, 4, 4] });
      losePower(fixture);
      await seconds(1);
      const machines = storageNodes.map((id) => region.machine(id));
      const diskState = (): unknown =>
        machines.map(({ log, disk }) => ({ damage: log!.damage, files: [...disk.files.keys()] }));
      const initialDiskState = diskState();
      expect(initialDiskState).toMatchObject(
        [4, 4, 4].map((slot) => ({ damage: [{ group: 1, slot, reason: 'corrupt' }] })),
      );
      const requests = [client.get('k0'), client.eventualGet('k0'), client.put('k0', 'other')];
      const outcomes = await Promise.allSettled(requests);
      expect(outcomes.map(({ status }) => status)).toEqual(requests.map(() => 'rejected'));
      await seconds(20);
      expect(diskState()).toEqual(initialDiskState);
      const damaged = expect.stringContaining('for group 1 is damaged');
      const allStatuses = statuses(fixture);
      expect(allStatuses.slice(0, 3).map(({ reasons }) => reasons?.[0])).toEqual([
        damaged,
        damaged,
        damaged,
      ]);
      expect(findGroupsToRecover(region.config, allStatuses).stuck).toEqual([
        { group: 1, why: noReplicaReason },
      ]);
    }),
);
