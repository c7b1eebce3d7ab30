/**
 * Takes members from a group of real processes, permanently or for a long time. The group must
 * replace them while it keeps serving, and lose no acknowledged write. A member that is down is
 * first replaced by a log replica, which stores no items, on the node l1.
 *
 * One round runs by default, and BISIM_LONG=1 wipes 200 disks.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { allStorage, allUp, waitForMembers, memberOn } from './members.ts';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { startWorkload } from './workload.ts';
import { isLong, scaled } from '../../tier.ts';

const rounds = isLong ? 20 : 1;
/** The run is divided into slices, so that each has a short history of its own to check. */
const slices = Array.from({ length: isLong ? scaled(10) : 1 }, (_, i) => i + 1);
const limitMs = 900_000;

let region: ProcessRegion;
beforeAll(async () => {
  region = await startProcessRegion({ groups: 1 });
});
afterAll(() => region.close());

describe('a group under load', () => {
  it.each(slices)(
    'gets a new replica for a wiped one (%i)',
    { tags: 'full', timeout: limitMs },
    async (slice) => {
      const workload = startWorkload({ client: region.client, name: `wiped-${slice}-` });
      const lostReplicas = new Set<string>();
      for (let round = 0; round < rounds; round += 1) {
        await workload.nextWrite();
        const node = round % 2 === 0 ? await region.leaderOf(1) : 'n1';
        let lostReplica = '';
        await waitForMembers(
          region,
          (members) => (lostReplica = memberOn(members, node)?.replica ?? '') !== '',
        );
        lostReplicas.add(lostReplica);
        await region.wipe(node);
        await waitForMembers(region, (members) => {
          const replacement = memberOn(members, node);
          const isReplaced = replacement !== undefined && !lostReplicas.has(replacement.replica);
          return isReplaced && allUp(members) && allStorage(members);
        });
      }
      await workload.nextWrite();
      const { verdict, reason } = await workload.end();
      expect([verdict, reason]).toEqual(['ok', undefined]);
      expect(lostReplicas.size).toBe(rounds);
    },
  );

  it(
    'adds a log replica for a node that stays down, and then survives a second failure',
    { tags: 'full', timeout: limitMs },
    async () => {
      const workload = startWorkload({ client: region.client, name: 'dead' });
      await workload.nextWrite();
      const firstLeader = await region.leaderOf(1);
      let lostReplica: string | undefined;
      await waitForMembers(
        region,
        (members) => (lostReplica = memberOn(members, firstLeader)?.replica) !== undefined,
      );
      const haltedMs = performance.now();
      await region.dev.halt(firstLeader);
      await waitForMembers(region, (members) => {
        const logReplica = memberOn(members, 'l1');
        return (
          logReplica?.role === 'log' && logReplica.phase === 'follower' && logReplica.lag === 0
        );
      });
      reportLogReplica(performance.now() - haltedMs);
      await workload.nextWrite();
      const secondLeader = await region.leaderOf(1);
      await region.dev.halt(secondLeader);
      await workload.nextWrite();
      const thirdLeader = await region.leaderOf(1);
      expect(new Set([firstLeader, secondLeader, thirdLeader, 'l1']).size).toBe(4);
      region.dev.resume(secondLeader);
      region.dev.resume(firstLeader);
      let replacement: string | undefined;
      await waitForMembers(region, (members) => {
        replacement = memberOn(members, firstLeader)?.replica;
        return allUp(members) && allStorage(members) && members.length === 3;
      });
      expect(replacement).not.toBe(lostReplica);
      await workload.nextWrite();
      const { verdict, reason } = await workload.end();
      expect([verdict, reason]).toEqual(['ok', undefined]);
    },
  );

  it(
    'keeps accepting writes while a whole zone is down, and recovers afterwards',
    { tags: 'full', timeout: limitMs },
    async () => {
      const workload = startWorkload({ client: region.client, name: 'zone' });
      for (let round = 0; round < rounds; round += 1) {
        await workload.nextWrite();
        const zone = `z${1 + (round % 3)}`;
        const nodes = region.dev.region.nodes.filter((node) => node.zone === zone);
        await Promise.all(nodes.map(({ id }) => region.dev.halt(id)));
        await workload.nextWrite();
        for (const { id } of nodes) region.dev.resume(id);
        await waitForMembers(region, (members) => allUp(members) && allStorage(members));
      }
      const { verdict, reason } = await workload.end();
      expect([verdict, reason]).toEqual(['ok', undefined]);
    },
  );
});

/**
 * Reports how long it took to add a log replica, including failure detection with a one-second
 * lease.
 */
function reportLogReplica(ms: number): void {
  const path = join(import.meta.dirname, '../../../reports/healing.json');
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${JSON.stringify({ logReplicaMs: Math.round(ms) })}\n`);
}
