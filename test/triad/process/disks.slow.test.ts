/**
 * Gives one node of a region of real processes a full, failing, slow or corrupted disk, under load.
 * No acknowledged write may be lost, no read may be wrong, and the region must recover. The nodes
 * n1 to n3 store items, and l1 hosts temporary log-only replicas in place of failed members.
 *
 * The long tier (BISIM_LONG=1) fails each of the first 200 fsyncs (25 minutes).
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { program } from '../../../src/services/region/formats.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { diskFailedCode } from '../../../src/services/node/disk/diskFailed.ts';
import type { NodeStatus } from '../../../src/services/node/status/nodeStatus.ts';
import {
  canMount,
  canTrace,
  damageLog,
  fillDisk,
  mountSmallDisk,
  injectFsyncFault,
} from './badDisk.ts';
import { allStorage, allUp, waitForMembers, memberOn } from './members.ts';
import type { Members } from './members.ts';
import { pollMs, startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { startWorkload } from './workload.ts';
import type { Workload } from './workload.ts';
import { isLong } from '../../tier.ts';

const limitMs = isLong ? 7_200_000 : 180_000;
const groups = [1, 2];
const isFullyHealed = (members: Members): boolean => allUp(members) && allStorage(members);
const main = join(import.meta.dirname, '../../../dist/src/main.js');

let region: ProcessRegion;
let unmount: (() => void) | undefined;
beforeAll(async () => {
  let config = '';
  region = await startProcessRegion({
    groups: groups.length,
    prepare(folder) {
      config = join(folder, 'unarchived.json');
      unmount = mountSmallDisk(join(folder, 'n1'), isLong ? 128 : 24);
    },
    // Disable the archive: a failed fsync there is retried, and does not stop the node.
    configOf(_, { archive: _archive, ...rest }) {
      writeFileSync(config, JSON.stringify(rest));
      return config;
    },
    // With one I/O thread, strace's per-thread count of fsyncs is the count for the whole node.
    environment: { UV_THREADPOOL_SIZE: '1' },
  });
});
afterAll(async () => {
  // The mount must be released before the folder can be removed.
  const halts = region.dev.region.nodes.map(({ id }) => region.dev.halt(id));
  await Promise.all(halts);
  unmount?.();
  await region.close();
});

const startLoad = (name: string): Workload =>
  startWorkload({ client: region.client, name, clients: 4, restMs: 60 });

async function expectLinearizable(workload: Workload): Promise<void> {
  await workload.nextWrite();
  const { verdict, reason } = await workload.end();
  expect([verdict, reason]).toEqual(['ok', undefined]);
}

const statusOf = async (node: string): Promise<NodeStatus> =>
  (await fetchPage(region.dev.region.nodes.find(({ id }) => id === node)!.http, '/status').catch(
    () => ({ groups: [] }),
  )) as NodeStatus;

/** Returns the groups that a node reports in its status, and retries until it responds. */
async function groupsOn(node: string): Promise<NodeStatus['groups']> {
  for (;;) {
    const { groups: hostedGroups } = await statusOf(node);
    if (hostedGroups.length > 0) return hostedGroups;
    await region.client.get('a');
  }
}

const waitForAllGroups = async (predicate: (members: Members) => boolean): Promise<unknown> =>
  Promise.all(groups.map((group) => waitForMembers(region, predicate, group)));

/** Returns the name of the node's replica in each group. */
async function replicasOn(node: string): Promise<(string | undefined)[]> {
  const names: (string | undefined)[] = [];
  for (const group of groups) {
    await waitForMembers(region, (members) => memberOn(members, node) !== undefined, group);
    const { groups: hostedGroups } = await statusOf(node);
    names.push(hostedGroups.find((each) => each.group === group)?.replica);
  }
  return names;
}

describe.skipIf(!canMount)('a node whose disk is full (skipped if tmpfs cannot be mounted)', () => {
  it(
    'becomes read-only, stops leading, and is replaced',
    { tags: 'full', timeout: limitMs },
    async () => {
      const workload = startLoad('full');
      await workload.nextWrite();
      const before = await replicasOn('n1');
      const freeSpace = fillDisk(join(region.folder, 'n1'));
      await waitForAllGroups(
        (members) => memberOn(members, 'n1') === undefined && memberOn(members, 'l1') !== undefined,
      );
      await workload.nextWrite();

      const statusOutput = execFileSync(process.execPath, [
        main,
        'status',
        '--data',
        region.folder,
      ]);
      expect(statusOutput.toString()).toMatch(/^ {2}n1 +z1 +readOnly/m);
      const { mode, groups: hostedGroups } = await statusOf('n1');
      expect([mode, hostedGroups.filter(({ phase }) => phase !== 'follower')]).toEqual([
        'readOnly',
        [],
      ]);
      await expectFullDiskReported(statusOutput.toString());

      // After space is freed and the node is restarted, it works normally again.
      freeSpace();
      region.kill('n1', 'SIGTERM');
      await waitForAllGroups(
        (members) => memberOn(members, 'n1') !== undefined && isFullyHealed(members),
      );
      const after = await replicasOn('n1');
      expect(after.filter((name) => before.includes(name))).toEqual([]);
      await expectLinearizable(workload);
    },
  );
});

/**
 * The node passes its liveness check, because a restart would not help, but is not ready. Every
 * status page gives the reason.
 */
async function expectFullDiskReported(statusOutput: string): Promise<void> {
  const { http } = region.dev.region.nodes.find(({ id }) => id === 'n1')!;
  const pageOf = async (path: string): Promise<[number, string]> => {
    const response = await fetch(`http://${http.host}:${http.port}${path}`);
    return [response.status, await response.text()];
  };
  // On a busy machine, the node may report a slow disk as well.
  const diskFullReason = expect.stringContaining('its disk is full') as string;
  const reasons: unknown = expect.arrayContaining([diskFullReason]);
  const [livenessCode, health] = await pageOf('/health');
  expect([livenessCode, JSON.parse(health)]).toEqual([
    200,
    { healthy: false, reasons, node: 'n1', run: expect.any(String) as string, program },
  ]);
  const [readinessCode, readiness] = await pageOf('/ready');
  expect([readinessCode, JSON.parse(readiness)]).toEqual([
    503,
    { ready: false, reasons, node: 'n1' },
  ]);
  const [, metrics] = await pageOf('/metrics');
  expect(metrics).toMatch(/^triad_replicas_read_only [1-9]/m);
  expect(statusOutput).toMatch(/^ {2}n1: its disk is full/m);
  const { control } = region.dev.region;
  const controlMetrics = async (): Promise<string> =>
    (await fetch(`http://${control.host}:${control.port}/metrics`)).text();
  // The log replica that replaces it also counts as degraded until it has caught up.
  await expect.poll(controlMetrics, { timeout: 30_000 }).toMatch(/^triad_nodes_degraded 1$/m);
}

describe.skipIf(!canTrace)('a node whose fsync fails (skipped without strace)', () => {
  // The run is divided into slices, so that each has a short history of its own to check.
  const fsyncsPerSlice = isLong ? 10 : 1;
  const slices = isLong ? Array.from({ length: 20 }, (_, i) => 1 + i * fsyncsPerSlice) : [3];
  it.each(slices)(
    'stops, stays down, and is replaced (starting at fsync %s)',
    { timeout: limitMs },
    async (firstFsync) => {
      const workload = startLoad(`failed-${firstFsync}`);
      for (let call = firstFsync; call < firstFsync + fsyncsPerSlice; call += 1) {
        await workload.nextWrite();
        const leader = await region.leaderOf(1);
        const failingProcess = region.dev.process(leader)!;
        const exited = once(failingProcess, 'exit');
        await injectFsyncFault(failingProcess.pid!, `error=EIO:when=${call}`);
        expect(await exited).toEqual([diskFailedCode, null]);
        await waitForAllGroups((members) => memberOn(members, leader) === undefined);
        await workload.nextWrite();
        // By now, the supervisor would have had time to restart the node.
        expect(region.dev.process(leader)).toBeUndefined();
        if (leader === 'n1') region.dev.resume(leader);
        else await region.wipe(leader);
        await waitForAllGroups(
          (members) => memberOn(members, leader) !== undefined && isFullyHealed(members),
        );
      }
      await expectLinearizable(workload);
    },
  );
});

describe.skipIf(!canTrace)('slow disks (skipped without strace)', () => {
  const delayFault = 'delay_enter=900000';
  const pidOf = (node: string): number => region.dev.process(node)!.pid!;
  // A group's ballot round grows with each election, so this sum counts elections.
  const totalRounds = async (): Promise<number> =>
    (await groupsOn('n1')).reduce((sum, { round }) => sum + round, 0);

  it(
    'on a leader cause another node to take over',
    { tags: 'full', timeout: limitMs },
    async () => {
      const workload = startLoad('slow');
      const leader = await region.leaderOf(1);
      const stopFault = await injectFsyncFault(pidOf(leader), delayFault);
      const groupsLed = async (): Promise<unknown[]> =>
        (await groupsOn(leader)).filter(({ phase }) => phase === 'leader');
      while ((await groupsLed()).length > 0) await workload.nextWrite();
      // The other nodes no longer wait for the slow node, which does not lead again until its disk
      // recovers.
      for (let writes = 0; writes < 40; writes += 1) await workload.nextWrite();
      expect([await groupsLed(), (await region.leaderOf(1)) === leader]).toEqual([[], false]);
      await stopFault();
      await expectLinearizable(workload);
    },
  );

  it('on all nodes still leave a stable leader', { tags: 'full', timeout: limitMs }, async () => {
    const workload = startLoad('all-slow');
    await workload.nextWrite();
    const nodes = ['n1', 'n2', 'n3'];
    const stopFaults = await Promise.all(
      nodes.map((node) => injectFsyncFault(pidOf(node), delayFault)),
    );
    const before = await totalRounds();
    for (let writes = 0; writes < 8; writes += 1) await workload.nextWrite();
    // Each node hands over its leadership at most once, but an election may fail.
    expect((await totalRounds()) - before).toBeLessThanOrEqual(4 * nodes.length);
    const roundsWhenSettled = await totalRounds();
    for (let writes = 0; writes < 3; writes += 1) await workload.nextWrite();
    expect((await totalRounds()) - roundsWhenSettled).toBeLessThanOrEqual(1);
    await Promise.all(stopFaults.map((stopFault) => stopFault()));
    await expectLinearizable(workload);
  });
});

describe('corruption of acknowledged log entries', () => {
  it(
    'on two nodes, in a different group on each, is repaired from peers',
    { tags: 'full', timeout: limitMs },
    async () => {
      const workload = startLoad('damaged');
      for (let writes = 0; writes < 40; writes += 1) await workload.nextWrite();
      await waitForAllGroups(isFullyHealed);
      const damaged = [
        { node: 'n1', group: 1, intactGroup: 2 },
        { node: 'n2', group: 2, intactGroup: 1 },
      ];
      for (const { node, group, intactGroup } of damaged) {
        const before = await replicasOn(node);
        await region.dev.halt(node);
        damageLog(join(region.folder, node), group);
        region.dev.resume(node);
        // The node keeps its replica of the intact group, but must not reuse the damaged replica's
        // name.
        let nodeStatus = await statusOf(node);
        while (nodeStatus.groups.length === 0) {
          await setTimeout(pollMs);
          nodeStatus = await statusOf(node);
        }
        const replicaNameIn = (number: number): string | undefined =>
          nodeStatus.groups.find((each) => each.group === number)?.replica;
        expect(replicaNameIn(intactGroup)).toBe(before[intactGroup - 1]);
        expect(replicaNameIn(group)).not.toBe(before[group - 1]);
        await waitForAllGroups(
          (members) => memberOn(members, node) !== undefined && isFullyHealed(members),
        );
        const after = await replicasOn(node);
        expect(after[group - 1]).toMatch(new RegExp(`^${node}-[0-9a-f]{12}$`));
        expect(after[group - 1]).not.toBe(before[group - 1]);
      }
      await expectLinearizable(workload);
    },
  );
});
