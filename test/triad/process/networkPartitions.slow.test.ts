/**
 * Partitions the network between real processes under load, in one direction or both. The majority
 * must keep serving, no acknowledged write may be lost, and no read may be stale. With BISIM_LONG=1
 * there are 1,000 partitions.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRelayNetwork } from './relayNetwork.ts';
import type { RelayNetwork } from './relayNetwork.ts';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { startWorkload } from './workload.ts';
import type { Workload } from './workload.ts';
import { isLong, scaled } from '../../tier.ts';

/** The run is divided into slices, so that each has a short history of its own to check. */
const [slices, rounds] = isLong ? [[1, 2, 3, 4], scaled(50)] : [[1], 1];
const nodes = ['n1', 'n2', 'n3'];
const limitMs = 900_000;

let folder: string;
let network: RelayNetwork;
let region: ProcessRegion;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'triad-cuts-'));
  network = await createRelayNetwork(folder);
  const { configOf } = network;
  region = await startProcessRegion({ groups: 1, configOf });
});
afterAll(async () => {
  await region.close();
  await network.close();
  rmSync(folder, { recursive: true, force: true });
});

const otherNodes = (node: string): string[] => nodes.filter((each) => each !== node);

async function waitForNewLeader(leader: string, workload: Workload): Promise<void> {
  // The next acknowledged write may predate the partition, and the old leader keeps its lease for a
  // while, so repeat until the leader has changed.
  while ((await region.leaderOf(1)) === leader) await workload.nextWrite();
}

/** Each scenario returns once the remaining nodes have served a write. */
const scenarios: Readonly<Record<string, (leader: string, workload: Workload) => Promise<void>>> = {
  'that isolates the leader': (leader, workload) => {
    for (const other of otherNodes(leader)) network.cutBothWays(leader, other);
    return waitForNewLeader(leader, workload);
  },
  'that blocks messages from the leader': (leader, workload) => {
    for (const other of otherNodes(leader)) network.cut(leader, other);
    return waitForNewLeader(leader, workload);
  },
  'that blocks messages to the leader': (leader, workload) => {
    for (const other of otherNodes(leader)) network.cut(other, leader);
    return waitForNewLeader(leader, workload);
  },
  'between the leader and only one follower': async (leader, workload) => {
    network.cutBothWays(leader, otherNodes(leader)[0]!);
    // Wait long enough for the node that cannot hear the leader to campaign.
    const untilMs = performance.now() + region.dev.region.leaseMs;
    while (performance.now() < untilMs) await workload.nextWrite();
  },
  'that comes and goes': async (leader, workload) => {
    // Heal once before the leader is suspected, and once near the end of its lease.
    for (const leaseFraction of [0.3, 0.9]) {
      for (const other of otherNodes(leader)) network.cutBothWays(leader, other);
      await setTimeout(leaseFraction * region.dev.region.leaseMs);
      network.healAll();
      await workload.nextWrite();
    }
  },
};

describe.each(Object.entries(scenarios))(
  'a network partition %s',
  { timeout: limitMs },
  (name, runScenario) => {
    it.each(slices)('leaves the majority serving, and loses nothing (%i)', async (slice) => {
      const workload = startWorkload({ client: region.client, name: `${name} ${slice} ` });
      for (let round = 0; round < rounds; round += 1) {
        await workload.nextWrite();
        await runScenario(await region.leaderOf(1), workload);
        network.healAll();
      }
      await workload.nextWrite();
      const { verdict, reason } = await workload.end();
      expect([verdict, reason]).toEqual(['ok', undefined]);
    });
  },
);
