/**
 * Cuts links between real processes for good, while the control plane and the clients still reach
 * every node. The group must regain three current copies by the cheapest remedy, and stay linearizable.
 *
 * Each test has its own region, because the healer remembers which links have failed.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { RegionStatus } from '../../../src/services/control/status/regionStatus.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { allUp, memberOn, waitForMembers } from './members.ts';
import type { Members } from './members.ts';
import { main, startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { createRelayNetwork } from './relayNetwork.ts';
import type { RelayNetwork } from './relayNetwork.ts';
import { startWorkload } from './workload.ts';
import type { Workload } from './workload.ts';

const storageNodes = ['n1', 'n2', 'n3'];
const keys = Array.from({ length: 24 }, (_, i) => `item ${i}`);
const limitMs = 300_000;
const pollOptions = { timeout: 60_000, interval: 250 };

let folder: string;
let network: RelayNetwork;
let region: ProcessRegion;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'triad-cuts-'));
  network = await createRelayNetwork(folder);
  const { configOf } = network;
  region = await startProcessRegion({ groups: 1, configOf });
  await Promise.all(keys.map((key) => region.client.put(key, key)));
}, limitMs);
afterEach(async () => {
  await region.close();
  await network.close();
  rmSync(folder, { recursive: true, force: true });
});

/** Waits until exactly these nodes have a member, and none of them lags. Returns the members' names. */
async function waitForCopiesOn(nodes: readonly string[]): Promise<string[]> {
  let latest: Members = [];
  await waitForMembers(region, (members) => {
    latest = members;
    const areCurrent = nodes.every((node) => memberOn(members, node)?.lag === 0);
    return areCurrent && allUp(members) && members.length === nodes.length;
  });
  return latest.map(({ replica }) => replica).sort();
}

async function currentRoles(): Promise<Record<'leader' | 'follower' | 'third', string>> {
  await waitForCopiesOn(storageNodes);
  const leader = await region.leaderOf(1);
  const [follower, third] = storageNodes.filter((node) => node !== leader) as [string, string];
  return { leader, follower, third };
}

const fetchStatus = async (): Promise<RegionStatus> =>
  (await fetchPage(region.dev.region.control, '/status')) as RegionStatus;

/** A synchronous call would stop the relays, which run in this process. */
async function runStatusCommand(): Promise<string> {
  const args = [main, 'status', '--data', region.folder];
  return (await promisify(execFile)(process.execPath, args)).stdout;
}

async function expectCutLinks(node: string, peers: readonly string[]): Promise<void> {
  const links = peers.map((peer) => [node, peer].sort());
  await expect.poll(async () => (await fetchStatus()).cutLinks, pollOptions).toEqual(links);
}

async function expectNothingLost(workload: Workload): Promise<void> {
  await workload.nextWrite();
  const { verdict, reason } = await workload.end();
  expect([verdict, reason]).toEqual(['ok', undefined]);
  expect(await Promise.all(keys.map((key) => region.client.get(key)))).toEqual(keys);
}

describe('a lasting cut', { timeout: limitMs }, () => {
  it(
    'between the leader and a follower moves the leader, and replaces no member',
    { tags: 'full' },
    async () => {
      const replicas = await waitForCopiesOn(storageNodes);
      const { leader, follower, third } = await currentRoles();
      const workload = startWorkload({ client: region.client, name: 'link' });
      network.cutBothWays(leader, follower);

      await waitForMembers(region, (members) => memberOn(members, third)?.phase === 'leader');
      await expectCutLinks(leader, [follower]);
      const linkLine = [leader, follower].sort().join(' cannot exchange messages with ');
      await expect.poll(runStatusCommand, pollOptions).toContain(linkLine);
      await expectNothingLost(workload);
      expect(await waitForCopiesOn(storageNodes)).toEqual(replicas);
    },
  );

  it(
    'of a follower from all peers replaces it, so that the group survives another failure',
    { tags: 'full' },
    async () => {
      const { leader, follower, third } = await currentRoles();
      const workload = startWorkload({ client: region.client, name: 'follower' });
      // A stalled member is listed only until it is replaced, so the log host is out of reach at first.
      for (const node of storageNodes) network.cutBothWays('l1', node);
      for (const node of [leader, third]) network.cutBothWays(follower, node);

      await expect
        .poll(fetchStatus, pollOptions)
        .toMatchObject({ stalled: [{ node: follower, cause: 'link', groups: [1] }] });
      const stallLine = `${follower} makes no progress in group 1: its link to the leader on`;
      await expect.poll(runStatusCommand, pollOptions).toContain(stallLine);

      for (const node of [leader, third]) network.healBothWays('l1', node);
      await waitForCopiesOn([leader, third, 'l1']);
      await region.dev.halt(leader);
      await expectNothingLost(workload);
    },
  );

  it(
    'of only the messages from the leader elects another, and replaces the old one',
    { tags: 'full' },
    async () => {
      const { leader, follower, third } = await currentRoles();
      const workload = startWorkload({ client: region.client, name: 'one-way' });
      await workload.nextWrite();
      for (const node of [follower, third]) network.cut(leader, node);

      await expectCutLinks(leader, [follower, third]);
      await waitForCopiesOn([follower, third, 'l1']);
      await expectNothingLost(workload);
    },
  );
});
