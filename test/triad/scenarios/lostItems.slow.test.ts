/** Replicas whose item stores have lost data vote with their logs, and rebuild their items. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { regionStatus, statusText } from '../../../src/services/control/status/regionStatus.ts';
import type { RegionStatus } from '../../../src/services/control/status/regionStatus.ts';
import { findGroupsToRecover } from '../../../src/services/control/recovery/pendingRecoveries.ts';
import { NodeIdentity } from '../../../src/services/node/disk/nodeIdentity.ts';
import { ChildReplicas } from '../../../src/services/node/hosting/childReplicas.ts';
import { nodeHealth } from '../../../src/services/node/status/nodeHealth.ts';
import { nodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import type { NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import { defaultLimits } from '../../../src/services/replica/limits.ts';
import type { Client } from '../../../src/services/requests/client.ts';
import { ItemsDamaged } from '../../../src/storage/items/itemCodec.ts';
import { keyHashAtFraction } from '../../../src/storage/placement.ts';
import { bankTable, booking, createBank } from '../../simulation/bankRequests.ts';
import { faultFreeTimes, withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { storageNodes } from '../../simulation/simulatedRegion.ts';
import type { SimulatedRegion } from '../../simulation/simulatedRegion.ts';
import { withholdSnapshots } from '../../simulation/soleSource.ts';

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
  return withRegionFixture(run, 600_000_000, 1, { ...faultFreeTimes, leaseMs: 500, limits });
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

function statusesOf(region: SimulatedRegion): (NodeStatus | undefined)[] {
  const context = { peerCount: 0, lacking: new Map() };
  return [...region.machines.values()].map(({ isRunning, node }) =>
    isRunning && node !== undefined ? nodeStatus(node, nodeHealth(node, context)) : undefined,
  );
}

const statusOf = (region: SimulatedRegion): RegionStatus =>
  regionStatus(region.config, statusesOf(region));

describe('a group whose members have lost their items', () => {
  it.each([1, 2, 3])(
    'serves every item again with the same members, if %i have',
    { tags: 'full' },
    (count) =>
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

  it(
    'is reported as stuck while the archive cannot be read, and heals afterwards',
    { tags: 'full' },
    () =>
      withTruncatedLogs(async ({ region, seconds }, client) => {
        const { objects } = region;
        objects.times = { ...objects.baseTimes, failureRate: 1 };
        restartWithoutItems(region, storageNodes);
        await seconds(4);
        const status = statusOf(region);
        expect(status.stuck).toMatchObject([
          { groups: [1], kind: 'itemsLost', nodes: storageNodes },
        ]);
        expect(statusText(status)).toContain('triad restore');
        objects.times = objects.baseTimes;
        expect(await readAll(client)).toEqual(keys);
        expect(statusOf(region).stuck).toBeUndefined();
      }),
  );
});

const followerOf = (region: SimulatedRegion): string =>
  storageNodes.find((id) => id !== region.leader)!;

/** Waits for a condition, and returns whether it held within the limit. */
async function holdsWithin(
  { seconds }: RegionFixture,
  limitSeconds: number,
  isTrue: () => boolean | undefined,
): Promise<boolean> {
  for (let waited = 0; waited < limitSeconds && isTrue() !== true; waited += 0.25)
    await seconds(0.25);
  return isTrue() === true;
}

describe('a rebuild', () => {
  it('ends with a follower’s items if the leader and the archive are silent, and names both', () =>
    withTruncatedLogs(async (fixture) => {
      const { region } = fixture;
      const { leader } = region;
      const [id, other] = storageNodes.filter((each) => each !== leader) as [string, string];
      withholdSnapshots(region, leader);
      const sendSnapshots = withholdSnapshots(region, other);
      region.objects.isSilent = true;
      restartWithoutItems(region, [id]);
      await fixture.seconds(23);
      const text = statusText(statusOf(region));
      expect(text).toContain('The archive cannot supply them: a read had no answer for 5 s');
      expect(text).toContain(`Node ${leader} cannot supply them: it sent no snapshot`);
      sendSnapshots();
      expect(await holdsWithin(fixture, 3, () => replicaOn(region, id).hasItems)).toBe(true);
    }));

  it('ends although the archive is slower than the initial limit', { tags: 'full' }, () =>
    withTruncatedLogs(async (fixture) => {
      const { region } = fixture;
      region.objects.times = { responseDelayUs: 2_000_000, failureRate: 0 };
      restartWithoutItems(region, storageNodes);
      await fixture.seconds(1);
      const hasItems = () => storageNodes.some((id) => replicaOn(region, id).hasItems);
      expect(await holdsWithin(fixture, 240, hasItems)).toBe(true);
    }),
  );

  it('does not get the snapshot of the previous one', () =>
    withTruncatedLogs(async ({ region, seconds }, client) => {
      const id = followerOf(region);
      restartWithoutItems(region, [id]);
      await seconds(1);
      const { hasItems, state } = replicaOn(region, id);
      expect(hasItems).toBe(true);
      for (const key of keys) await client.put(key, key);
      await seconds(3);
      expect(replicaOn(region, id).state.log.base).toBeGreaterThan(state.commit);
      region.objects.isSilent = true;
      restartWithoutItems(region, [id]);
      await seconds(1);
      expect(replicaOn(region, id).hasItems).toBe(true);
    }));
});

/**
 * Splits a table twice while the followers of its partition have no items, and then lets them copy
 * the parent's. Returns the children, of which the first no longer adjoins the parent.
 */
async function splitDuringRebuild(fixture: RegionFixture) {
  const { region, endpoints, first, seconds } = fixture;
  await endpoints.askUntilDone('CreateTable', createBank);
  const table = await first.context.tables.findWhenCreated(bankTable);
  const parent = first.context.items.groupsOf(table!.id)[0]!;
  const leader = storageNodes.find((id) => region.machine(id).replica(parent)!.serving)!;
  const followers = storageNodes.filter((id) => id !== leader);
  const truncateParent = async (): Promise<void> => {
    const { proc } = region.machine(leader);
    const { calls, state } = region.machine(leader).replica(parent)!;
    for (const key of keys)
      proc!.runNow(() =>
        calls.put({ token: `${key} ${state.commit}`, key, value: null }, () => undefined),
      );
    await seconds(3);
    for (const id of followers)
      expect(region.machine(id).replica(parent)!.state.log.base).toBeGreaterThan(state.commit);
  };
  for (const key of keys) await endpoints.askUntilDone('UpdateItem', booking(key, 1, 0));
  await truncateParent();
  const sendSnapshots = withholdSnapshots(region, leader);
  region.objects.times = { ...region.objects.baseTimes, failureRate: 1 };
  restartWithoutItems(region, followers);
  await seconds(2);
  const children: number[] = [];
  for (const share of [4, 8])
    children.push(
      (await region.controls[0]!.splitter.split(bankTable, keyHashAtFraction(1, share))).child,
    );
  expect(followers.filter((id) => region.machine(id).replica(parent)!.hasItems)).toEqual([]);
  sendSnapshots();
  await seconds(4);
  const areServed = (): boolean =>
    children.every((child) =>
      storageNodes.some(
        (id) => region.machine(id).isRunning && region.machine(id).replica(child)?.serving,
      ),
    );
  return { leader, followers, children, truncateParent, areServed };
}

describe('the child of a split during a rebuild', () => {
  it('starts on every member, with the idempotency tokens of its parent', { tags: 'full' }, () =>
    withTruncatedLogs(async (fixture) => {
      const { region } = fixture;
      const { leader, followers, children, areServed } = await splitDuringRebuild(fixture);
      const tokensOn = (id: string) =>
        children.map((child) =>
          region.machine(id).replica(child)!.calls.tokens.tokensThrough(Infinity),
        );
      for (const id of followers) expect(tokensOn(id)).toEqual(tokensOn(leader));
      region.powerOff(leader);
      expect(await holdsWithin(fixture, 10, areServed)).toBe(true);
    }),
  );

  it.each([
    { entry: 'logged', hasForgotten: true, starts: true },
    { entry: 'truncated', hasForgotten: false, starts: true },
    { entry: 'truncated', hasForgotten: true, starts: false },
  ])(
    'that version 0.3 skipped starts only if it cannot have voted: %o',
    ({ entry, hasForgotten, starts }) =>
      withTruncatedLogs(async (fixture) => {
        const { region } = fixture;
        onTestFinished(() => void vi.restoreAllMocks());
        const oldVersion = vi.spyOn(ChildReplicas.prototype, 'onSplitCommitted').mockReturnValue();
        const { followers, truncateParent, areServed } = await splitDuringRebuild(fixture);
        if (entry === 'truncated') {
          region.objects.times = region.objects.baseTimes;
          await fixture.seconds(8);
          await truncateParent();
        }
        expect(areServed()).toBe(false);
        for (const id of followers) region.kill(id);
        oldVersion.mockRestore();
        vi.spyOn(NodeIdentity.prototype, 'hasForgotten', 'get').mockReturnValue(hasForgotten);
        region.start(followers[0]!);
        expect(await holdsWithin(fixture, 10, areServed)).toBe(starts);
      }),
  );
});

/** Replaces a follower in place, and kills its successor at the first event at which `isDue` holds. */
async function killSuccessor(fixture: RegionFixture, id: string, isDue: () => boolean) {
  const { region } = fixture;
  const machine = region.machine(id);
  region.kill('l1');
  const { id: member } = replicaOn(region, id).state.group;
  machine.proc!.runNow(() => void machine.node!.hosting!.retire(1, member, 1));
  region.events.afterEach = () => {
    if (machine.isRunning && machine.replica(1)?.state.epoch === 0 && isDue()) region.kill(id);
  };
  expect(await holdsWithin(fixture, 20, () => !machine.isRunning)).toBe(true);
  region.events.afterEach = () => undefined;
}

describe('a future member', () => {
  it.each(['a peer', 'the archive'])(
    'votes if it loses its items once it is chosen, and gets them from %s',
    (source) =>
      withTruncatedLogs(async (fixture, client) => {
        const { region } = fixture;
        const { leader } = region;
        const [id, other] = storageNodes.filter((each) => each !== leader) as [string, string];
        await killSuccessor(fixture, id, () => replicaOn(region, leader).state.epoch === 2);
        await fixture.seconds(0.5);
        region.kill(leader);
        region.objects.isFailing = source === 'a peer';
        restartWithoutItems(region, source === 'a peer' ? [id] : [id, other]);
        expect(await readAll(client)).toEqual(keys);
        expect(await holdsWithin(fixture, 10, () => replicaOn(region, id).hasItems)).toBe(true);
      }),
  );

  it('copies its items again if it loses them before it is chosen', () =>
    withTruncatedLogs(async (fixture) => {
      const { region } = fixture;
      const id = followerOf(region);
      let name = '';
      await killSuccessor(fixture, id, () => {
        const { group, log, unsynced } = replicaOn(region, id).state;
        name = group.id;
        return log.base > 0 && unsynced.length === 0;
      });
      restartWithoutItems(region, [id]);
      await fixture.seconds(5);
      const { hasItems, state } = replicaOn(region, id);
      expect([hasItems, state.group.id]).toEqual([true, name]);
    }));

  it('copies a follower’s items if the leader sends none, and reports why', () =>
    withTruncatedLogs(async (fixture) => {
      const { region } = fixture;
      const id = followerOf(region);
      const { leader } = region;
      const other = storageNodes.find((each) => each !== id && each !== leader)!;
      withholdSnapshots(region, leader);
      const sendSnapshots = withholdSnapshots(region, other);
      const { proc, node } = region.machine(id);
      proc!.runNow(() => void node!.hosting!.retire(1, replicaOn(region, id).state.group.id, 1));
      const failure = () => statusOf(region).groups[0]!.copying[0]?.failure;
      await holdsWithin(fixture, 30, () => failure() !== undefined);
      expect(failure()).toBe(`${leader} cannot supply the items: it sent no snapshot`);
      sendSnapshots();
      expect(await holdsWithin(fixture, 10, () => replicaOn(region, id).hasItems)).toBe(true);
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
