/** Replicas whose item stores have lost data vote with their logs, and rebuild their items. */
import { describe, expect, it } from 'vitest';
import { regionStatus, statusText } from '../../../src/services/control/status/regionStatus.ts';
import type { RegionStatus } from '../../../src/services/control/status/regionStatus.ts';
import { findGroupsToRecover } from '../../../src/services/control/recovery/pendingRecoveries.ts';
import { nodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import type { NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import { defaultLimits } from '../../../src/services/replica/limits.ts';
import type { Client } from '../../../src/services/requests/client.ts';
import { ItemsDamaged } from '../../../src/storage/items/itemCodec.ts';
import { keyHashAtFraction, rangeKey } from '../../../src/storage/placement.ts';
import { bankTable, booking, createBank } from '../../simulation/bankRequests.ts';
import { faultFreeTimes, withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';
import type { SimulatedRegion } from '../../simulation/simulatedRegion.ts';

const limits = {
  ...defaultLimits,
  truncateAfterSlots: 4,
  archiveBytes: 1,
  floorMs: 100,
  commitMs: 100,
};
const keys = ['a', 'b', 'c', 'd', 'e', 'f'];

/** Runs `work` once the keys are written and truncated from every log. */
function withTruncatedLogs(
  work: (fixture: RegionFixture, client: Client) => Promise<void>,
): Promise<void> {
  const run = async (fixture: RegionFixture): Promise<void> => {
    const { client } = fixture.region.clientOn('c0', 20_000);
    for (const key of keys) await client.put(key, key);
    await fixture.seconds(3);
    for (const id of storageNodes)
      expect(replicaOn(fixture.region, id).state.log.base).toBeGreaterThan(0);
    await work(fixture, client);
  };
  return withRegionFixture(run, 120_000_000, 1, { ...faultFreeTimes, leaseMs: 500, limits });
}

const replicaOn = (region: SimulatedRegion, id: string) => region.machine(id).replica(1)!;
const readAll = (client: Client) => Promise.all(keys.map((key) => client.get(key)));

function restartWithoutItems(region: SimulatedRegion, ids: readonly string[]): void {
  for (const id of ids) {
    region.kill(id);
    region.machine(id).setItemsAside();
    region.start(id);
  }
}

/** Takes every permit of a node, which then sends no snapshot until the result is called. */
function withholdSnapshots(region: SimulatedRegion, id: string): () => void {
  const { outgoing } = region.machine(id).node!.hosting!.copies;
  const permits = Array.from({ length: 99 }, () => outgoing.createPermit());
  for (const permit of permits) permit.acquire(() => undefined);
  return () => {
    for (const permit of permits) permit.release();
  };
}

function statusesOf(region: SimulatedRegion): (NodeStatus | undefined)[] {
  const health = { ready: true, reasons: [], notes: [] };
  return [...region.machines.values()].map(({ isRunning, node }) =>
    isRunning && node !== undefined ? nodeStatus(node, health) : undefined,
  );
}

const statusOf = (region: SimulatedRegion): RegionStatus =>
  regionStatus(region.config, statusesOf(region));

describe('a group whose members have lost their items', () => {
  it.each([1, 2, 3])('serves every item again with the same members, if %i have', (count) =>
    withTruncatedLogs(async ({ region, seconds }, client) => {
      restartWithoutItems(region, storageNodes.slice(0, count));
      expect(await readAll(client)).toEqual(keys);
      await seconds(3);
      for (const id of storageNodes) {
        expect(region.machine(id).ready).toBe(true);
        expect(replicaOn(region, id).state.epoch).toBe(1);
      }
      region.powerOff(region.leader);
      expect(await readAll(client)).toEqual(keys);
    }),
  );

  it('commits writes with their votes, and reads none of their items, until they are rebuilt', () =>
    withTruncatedLogs(async ({ region, seconds }, client) => {
      const followers = storageNodes.filter((id) => id !== region.leader);
      const sendSnapshots = withholdSnapshots(region, region.leader);
      restartWithoutItems(region, followers);
      await client.put('new', 'value');
      for (let i = 0; i < 10; i += 1) expect(await client.eventualGet('a')).toBe('a');
      const rebuilding = statusesOf(region).filter((status) => status?.rebuilding?.includes(1));
      expect(rebuilding.map((status) => status?.node)).toEqual(followers);
      expect(followers.map((id) => region.machine(id).ready)).toEqual([false, false]);
      expect(statusOf(region).stuck).toBeUndefined();
      expect(findGroupsToRecover(region.config, statusesOf(region)).plans).toEqual([]);
      sendSnapshots();
      await seconds(5);
      expect(followers.map((id) => replicaOn(region, id).hasItems)).toEqual([true, true]);
    }));

  it('chooses a split, even in a new ballot, only with members that start the child', () =>
    withTruncatedLogs(async ({ region, endpoints, seconds }) => {
      await endpoints.askUntilDone('CreateTable', createBank);
      for (const key of keys) await endpoints.askUntilDone('UpdateItem', booking(key, 1, 0));
      const { splitter } = region.controls[0]!;
      const { child: group } = await splitter.split(bankTable, keyHashAtFraction(1, 4));
      for (const key of [...keys, ...keys.map((key) => key + key)])
        await endpoints.askUntilDone('UpdateItem', booking(key, 2, 0));
      await seconds(3);
      const leaderNode = storageNodes.find((id) => region.machine(id).replica(group)!.serving)!;
      const machine = region.machine(leaderNode);
      const leader = machine.replica(group)!;
      const followers = storageNodes.filter((id) => id !== leaderNode);
      // The splitter has not yet heard that the followers are rebuilding.
      const statuses = await splitter.statuses();
      const sendSnapshots = withholdSnapshots(region, leaderNode);
      restartWithoutItems(region, followers);
      const splitting = splitter.split(bankTable, keyHashAtFraction(3, 8), statuses);
      const isProposed = (): boolean =>
        leader.state.log
          .slice(leader.state.commit + 1)
          .some((command) => command.kind === 'write' && command.key === rangeKey);
      expect(await Promise.race([splitting, seconds(2)])).toBeUndefined();
      expect(isProposed()).toBe(true);
      const { round } = leader.state.ballot;
      machine.proc!.runNow(() => leader.campaign());
      await seconds(2);
      expect(leader.state.ballot.round).toBeGreaterThan(round);
      expect(followers.filter((id) => region.machine(id).replica(group)!.hasItems)).toEqual([]);
      expect(isProposed()).toBe(true);
      sendSnapshots();
      const { child } = await splitting;
      await seconds(5);
      expect(storageNodes.some((id) => region.machine(id).replica(child)?.serving)).toBe(true);
    }));

  it('is reported as stuck while the archive cannot be read, and heals afterwards', () =>
    withTruncatedLogs(async ({ region, seconds }, client) => {
      const { objects } = region;
      objects.times = { ...objects.baseTimes, failureRate: 1 };
      restartWithoutItems(region, storageNodes);
      await seconds(4);
      const status = statusOf(region);
      expect(status.stuck).toMatchObject([{ groups: [1], kind: 'itemsLost', nodes: storageNodes }]);
      expect(statusText(status)).toContain('triad restore');
      objects.times = objects.baseTimes;
      expect(await readAll(client)).toEqual(keys);
      expect(statusOf(region).stuck).toBeUndefined();
    }));
});

describe('a member', () => {
  it('keeps its commit index if its item store returns to an earlier state', () =>
    withTruncatedLogs(async ({ region, seconds }, client) => {
      const machine = region.machine(storageNodes.find((id) => id !== region.leader)!);
      const { itemEngine } = machine.copy();
      await client.put('a', 'newer');
      await seconds(1);
      const { commit } = replicaOn(region, machine.id).state;
      for (const id of storageNodes) region.kill(id);
      machine.itemEngine = itemEngine;
      region.start(machine.id);
      await seconds(0.5);
      expect(replicaOn(region, machine.id).state.commit).toBe(commit);
    }));

  it.each(['kept', 'lost'])(
    'is reported and replaced if it lacks truncated slots and has %s its items',
    (items) =>
      withTruncatedLogs(async ({ region, seconds }, client) => {
        const machine = region.machine(storageNodes.find((id) => id !== region.leader)!);
        // The member lacks the next writes, but the leader is told that it has them.
        const leader = replicaOn(region, region.leader);
        const { id } = replicaOn(region, machine.id).state.group;
        region.kill(machine.id);
        for (const key of keys) await client.put(key, key);
        const { ballot, commit, epoch } = leader.state;
        const leaderProcess = region.machine(region.leader).proc!;
        leaderProcess.runNow(() => {
          const nowMs = leaderProcess.clock.nowMs();
          leader.receive({ type: 'accepted', ballot, from: id, length: commit }, machine.id, nowMs);
          leader.receive({ type: 'kept', epoch, from: id, kept: commit }, machine.id, nowMs);
        });
        await seconds(1);
        const sendSnapshots = withholdSnapshots(region, region.leader);
        if (items === 'lost') machine.setItemsAside();
        region.start(machine.id);
        await seconds(1);
        sendSnapshots();
        await seconds(15);
        expect([...machine.damagedGroups]).toEqual([1]);
        expect(replicaOn(region, machine.id).state.group.id).not.toBe(id);
        expect(machine.ready).toBe(true);
      }),
  );
});

describe('the status of a region', () => {
  it('names the groups that have lost their majority', () =>
    withTruncatedLogs(async ({ region, seconds }) => {
      for (const id of ['n1', 'n2']) region.powerOff(id);
      await seconds(2);
      const { stuck } = statusOf(region);
      expect(stuck).toMatchObject([{ groups: [1], kind: 'membersLost', nodes: ['n1', 'n2'] }]);
    }));

  it('names the groups with too many damaged copies, and discards none of them', () =>
    withTruncatedLogs(async ({ region, seconds }) => {
      for (const id of ['n1', 'n2']) {
        const { proc, node } = region.machine(id);
        const damage = new ItemsDamaged('a bit has flipped');
        proc!.runNow(() => node!.hosting!.handleDamagedItems(replicaOn(region, id), damage));
      }
      await seconds(7);
      const { stuck } = statusOf(region);
      expect(stuck).toMatchObject([{ groups: [1], kind: 'itemsDamaged', nodes: ['n1', 'n2'] }]);
    }));
});
