/**
 * A member that is cut off by a network partition during heavy writing misses more than fits in one
 * message or log record. It must still catch up, even if it was the leader. The test writes 24 MB,
 * or with BISIM_LONG=1 as much as half a minute of full load.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createRelayNetwork } from './relayNetwork.ts';
import type { RelayNetwork } from './relayNetwork.ts';
import { BulkWriter } from './bulkWriter.ts';
import { waitForMembers, memberOn } from './members.ts';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { startWorkload } from './workload.ts';
import { isLong } from '../../tier.ts';

const missedBytes = (isLong ? 240 : 24) << 20;
const limitMs = 600_000;
const nodes = ['n1', 'n2', 'n3'];
/** A member that has caught up may still lag by this many slots, which are in flight under load. */
const lagMax = 50;
/** A lower bound on the number of puts that the partitioned member misses. */
const missedMin = 300;

const folder = mkdtempSync(join(tmpdir(), 'triad-lagging-'));
let network: RelayNetwork;
let region: ProcessRegion;
beforeAll(async () => {
  network = await createRelayNetwork(folder);
  region = await startProcessRegion({
    groups: 1,
    configOf: (role, config) => network.configOf(role, config),
  });
  // With a free log host, the member would be replaced if the writes outlast the stall timeout.
  await region.dev.halt('l1');
});
afterAll(async () => {
  await region.close();
  await network.close();
  rmSync(folder, { recursive: true, force: true });
});

describe('a member that is far behind', () => {
  it.each(['follows', 'leads'])(
    'catches up after being partitioned while it %s',
    { tags: 'full', timeout: limitMs },
    async (role) => {
      const workload = startWorkload({
        client: region.client,
        name: role,
        clients: 2,
        restMs: isLong ? 0 : 50,
      });
      const bulkWriter = new BulkWriter(region.client);
      const leader = await region.leaderOf(1);
      const isolated = role === 'leads' ? leader : nodes.find((node) => node !== leader)!;
      for (const other of nodes.filter((node) => node !== isolated)) {
        network.cut(isolated, other);
        network.cut(other, isolated);
      }
      await bulkWriter.write(missedBytes);
      // Poll, because the status may predate the last writes.
      await waitForMembers(
        region,
        (members) => (memberOn(members, isolated)?.lag ?? 0) > missedMin,
      );
      network.healAll();
      await waitForMembers(region, (members) => {
        const member = memberOn(members, isolated);
        return member !== undefined && member.phase !== 'down' && member.lag < lagMax;
      });
      await bulkWriter.check();
      const { verdict, reason } = await workload.end();
      expect([verdict, reason]).toEqual(['ok', undefined]);
    },
  );
});
