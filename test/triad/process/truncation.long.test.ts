/**
 * Truncates logs under load, while leaders are killed and disks are wiped. No acknowledged write
 * may be lost, new members must obtain the data that no log holds any more, and logs must stay
 * small. The test writes tens of megabytes, and many more with BISIM_LONG=1.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import type { GroupStatus, NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import { BulkWriter, valueBytes } from './bulkWriter.ts';
import { allStorage, allUp, waitForMembers, memberOn } from './members.ts';
import { pollMs, startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { startWorkload } from './workload.ts';
import { isLong } from '../../tier.ts';

const rounds = isLong ? 20 : 1;
const limitMs = 900_000;
/** More than the segments that a log may retain. */
const fillBytes = 40 << 20;
const nodes = ['n1', 'n2', 'n3'];
/**
 * Four segments: the active one, a full one, and two more while live entries are copied forward.
 */
const logBytesMax = 4 * (16 << 20);
const settleTimeoutMs = 60_000;
const statOptions = { throwIfNoEntry: false } as const;

let region: ProcessRegion;
beforeAll(async () => {
  region = await startProcessRegion({ groups: 1 });
});
afterAll(() => region.close());

function logBytesOf(node: string): number {
  const folder = join(region.folder, node);
  return readdirSync(folder)
    .filter((name) => name.endsWith('.wal'))
    // A segment may be deleted between the listing and the stat.
    .reduce((sum, name) => sum + (statSync(join(folder, name), statOptions)?.size ?? 0), 0);
}

async function fetchReplicas(): Promise<GroupStatus[]> {
  const pages = await Promise.all(
    region.dev.region.nodes.map(({ http }) => fetchPage(http, '/status').catch(() => undefined)),
  );
  return (pages as (NodeStatus | undefined)[]).flatMap((page) => page?.groups ?? []);
}

/** Waits until all logs have been truncated and are small, both on disk and in memory. */
async function waitForSmallLogs(): Promise<void> {
  const deadline = performance.now() + settleTimeoutMs;
  for (;;) {
    const replicas = await fetchReplicas();
    // `log` is a replica's last slot, and `base` the last slot that it has truncated.
    const slotsInMemory = replicas.map(({ log, base }) => log - base);
    const bytesOnDisk = nodes.map(logBytesOf);
    const isSmallInMemory = slotsInMemory.every((slots) => slots * valueBytes < logBytesMax);
    const isTruncated =
      slotsInMemory.length >= nodes.length && replicas.every(({ base }) => base > 0);
    if (isSmallInMemory && isTruncated && bytesOnDisk.every((bytes) => bytes <= logBytesMax))
      return;
    const bases = replicas.map(({ base }) => base).join(', ');
    const summary = `slots in memory ${slotsInMemory.join(', ')}, after ${bases}; bytes on disk ${bytesOnDisk.join(', ')}`;
    if (performance.now() > deadline) throw new Error(`the logs are still large: ${summary}`);
    await setTimeout(pollMs);
  }
}

describe('a region whose logs are truncated', () => {
  it('loses no acknowledged write', { timeout: limitMs }, async () => {
    const workload = startWorkload({ client: region.client, name: 'cut', clients: 2 });
    const bulkWriter = new BulkWriter(region.client);
    for (let round = 0; round < rounds; round += 1) {
      await bulkWriter.write(fillBytes);
      await waitForSmallLogs();
      const [leader, nodeToWipe] = [await region.leaderOf(1), nodes[round % 3]!];
      region.kill(leader, 'SIGKILL');
      await bulkWriter.write(fillBytes / 4);
      let wipedReplica: string | undefined;
      await waitForMembers(region, (members) => {
        wipedReplica = memberOn(members, nodeToWipe)?.replica;
        return wipedReplica !== undefined && allUp(members) && allStorage(members);
      });
      await region.wipe(nodeToWipe);
      await bulkWriter.write(fillBytes / 4);
      await waitForMembers(region, (members) => {
        const replacement = memberOn(members, nodeToWipe)?.replica;
        return (
          replacement !== undefined &&
          replacement !== wipedReplica &&
          allUp(members) &&
          allStorage(members)
        );
      });
      for (const node of nodes) region.kill(node, 'SIGKILL');
      await workload.nextWrite();
    }
    await waitForSmallLogs();
    await bulkWriter.check();
    const { verdict, reason } = await workload.end();
    expect([verdict, reason]).toEqual(['ok', undefined]);
  });
});
