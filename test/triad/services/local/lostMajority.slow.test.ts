/**
 * Tests forced recovery. When two of three nodes lose their disks, an operator recovers the groups
 * from the surviving replica, and the abandoned data is never served again. The last test loses one
 * node while the other two are "in doubt": their logs have torn tails, so they may have lost
 * durable records.
 *
 * `planRecoveries` returns the recovery plans (`possible`) and the groups that cannot be recovered
 * (`stuck`). A plan's `silent` lists the lost nodes that do not respond.
 */
import { execa } from 'execa';
import type { Result } from 'execa';
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { expect, it, vi } from 'vitest';
import { startControl } from '../../../../src/services/control/control.ts';
import { recover } from '../../../../src/services/control/recovery/recoverGroups.ts';
import { fetchNodeStatuses } from '../../../../src/services/node/status/nodeStatus.ts';
import { planRecoveries } from '../../../../src/services/control/recovery/forcedRecoveryPlan.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { startNode } from '../../../../src/services/node/nodeProcess.ts';
import type { NodeProcess } from '../../../../src/services/node/nodeProcess.ts';
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';
import { connect } from '../../../../src/services/requests/client.ts';
import { scrub } from '../../../../src/services/scrub/scrub.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import { tear } from '../node/tear.ts';
import { ids, threeNodes } from '../region/threeNodes.ts';

const testTimeoutMs = 120_000;
const main = join(import.meta.dirname, '../../../../dist/src/main.js');
const groups = 2;
const logger = pino({ level: 'silent' });
const keys = Array.from({ length: 40 }, (_, i) => `k${i}`);

interface TestRegion {
  readonly folder: string;
  readonly region: RegionConfig;
  readonly running: Map<string, NodeProcess>;
  readonly start: (node: string, fresh?: boolean) => Promise<void>;
  readonly stop: (node: string) => Promise<void>;
  /** Runs `triad recover`. */
  readonly runRecover: (
    ...args: string[]
  ) => Promise<Pick<Result<{ encoding: 'utf8' }>, 'exitCode' | 'stdout' | 'stderr'>>;
}

/** Starts three storage nodes, and configures a host for log replicas. */
async function startTestRegion(): Promise<TestRegion> {
  const folder = await mkdtemp(join(tmpdir(), 'triad-lost-'));
  const ports = await freePorts(9, '127.0.0.1');
  const nextAddress = () => ({ host: '127.0.0.1', port: ports.pop()! });
  const archive = { kind: 'directory', path: join(folder, 'archive') } as const;
  const baseConfig = threeNodes({ leaseMs: 1_000, driftMs: 50, inMemory: false, archive }, groups);
  const l1 = { ...baseConfig.nodes[0]!, id: 'l1', role: 'log' as const };
  const nodes = [...baseConfig.nodes, l1].map((node) => ({
    ...node,
    address: nextAddress(),
    http: nextAddress(),
  }));
  const region: RegionConfig = { ...baseConfig, nodes, control: nextAddress() };
  const running = new Map<string, NodeProcess>();
  const start = async (node: string, fresh = false): Promise<void> => {
    running.set(node, await startNode({ region, node, folder, logger, fresh }));
  };
  const stop = async (node: string): Promise<void> => {
    await running.get(node)!.close();
    running.delete(node);
  };
  for (const id of ids) await start(id, true);
  await writeFile(join(folder, 'region.json'), JSON.stringify(region));
  const runRecover: TestRegion['runRecover'] = (...args) =>
    execa(process.execPath, [main, 'recover', '--data', folder, ...args], { reject: false });
  return { folder, region, running, start, stop, runRecover };
}

const findRecoveries = async (region: RegionConfig) =>
  planRecoveries(region, await fetchNodeStatuses(region, undefined));

it('recovers from the surviving replica', { timeout: testTimeoutMs }, async () => {
  const { folder, region, running, start, stop, runRecover } = await startTestRegion();
  const client = connect(region.nodes, groups, { timeoutMs: testTimeoutMs });
  await Promise.all(keys.map((key) => client.put(key, `of ${key}`)));
  const currentPlans = () => findRecoveries(region);
  expect(await currentPlans()).toEqual({ possible: [], stuck: [] });
  // Wait until n1 also has every acknowledged write.
  const commitsOf = (id: string) =>
    [...running.get(id)!.node.replicas.values()].map((replica) => replica.state.commit);
  await vi.waitFor(() => expect(commitsOf('n1')).toEqual(commitsOf('n2')), testTimeoutMs);

  for (const id of ['n2', 'n3']) await stop(id);
  expect((await currentPlans()).stuck.map(({ why }) => why)).toEqual(
    Array(groups).fill(
      'no other node can host a replica: start n2 and n3 with an empty folder, or another node',
    ),
  );
  await cp(join(folder, 'n3'), join(folder, 'old'), { recursive: true });
  for (const id of ['n2', 'n3']) await rm(join(folder, id), { recursive: true });
  await start('n2');
  const { possible, stuck } = await currentPlans();
  expect(stuck).toEqual([]);
  expect(possible.map(({ from, to, lost }) => [from, to.id, lost])).toEqual(
    Array(groups).fill(['n1', 'n2', ['n2', 'n3']]),
  );
  expect(possible.map(({ silent }) => silent)).toEqual(Array(groups).fill(['n3']));
  const dryRun = await runRecover();
  expect([dryRun.exitCode, dryRun.stdout]).toEqual([
    1,
    expect.stringMatching(
      /Data that only n2 and n3 had will be lost[^]*triad recover --lost n2,n3$/,
    ),
  ]);
  const incompleteRun = await runRecover('--lost', 'n3');
  expect([incompleteRun.exitCode, incompleteRun.stderr]).toEqual([
    2,
    expect.stringContaining('must also name n2'),
  ]);
  const forcedRun = await runRecover('--lost', 'n2,n3');
  expect([forcedRun.exitCode, forcedRun.stdout]).toEqual([0, '2 groups recovered.']);
  const values = await Promise.all(keys.map((key) => client.get(key)));
  expect(values).toEqual(keys.map((key) => `of ${key}`));
  await Promise.all(keys.map((key) => client.put(key, 'after')));
  expect(await currentPlans()).toEqual({ possible: [], stuck: [] });

  // n3 returns with its old folder. The other nodes reject it, and it stops.
  await cp(join(folder, 'old'), join(folder, 'n3'), { recursive: true });
  await start('n3');
  expect((await running.get('n3')!.failed).message).toMatch(
    /later log position than its folder contains/,
  );
  expect(await client.get('k1')).toBe('after');
  client.close();
  await Promise.all([...running.keys()].map(stop));
  await rm(folder, { recursive: true });
});

it(
  'recovers the archived writes that the surviving replica lacks, and heals fully',
  { tags: 'full', timeout: testTimeoutMs },
  async () => {
    const { folder, region, running, start, stop } = await startTestRegion();
    await start('l1', true);
    const client = connect(region.nodes, groups, { timeoutMs: testTimeoutMs });
    await Promise.all(keys.map((key) => client.put(key, `of ${key}`)));
    await stop('n3');
    await Promise.all(keys.map((key) => client.put(key, 'later')));
    // A leader accepts writes before it has a lease, but archives nothing until then.
    for (let group = 1; group <= groups; group += 1) {
      const findLeader = () =>
        [...running.values()].find(({ node }) => node.replicas.get(group)?.serving);
      const leader = await vi.waitUntil(findLeader, testTimeoutMs);
      await leader.node.archiver!.archiveNow(group);
    }
    // The first node created the region's history ID. Now only the archive and an outdated replica
    // are left.
    for (const id of ['n1', 'n2']) {
      await stop(id);
      await rm(join(folder, id), { recursive: true });
    }
    await start('n3');
    const { possible } = await findRecoveries(region);
    expect(possible.map(({ from, to }) => [from, to.id])).toEqual(Array(groups).fill(['n3', 'l1']));
    expect(await recover(region, possible)).toEqual([{ group: 1 }, { group: 2 }]);
    const values = await Promise.all(keys.map((key) => client.get(key)));
    expect(new Set(values)).toEqual(new Set(['later']));

    const control = await startControl(region, logger);
    await start('n1');
    await start('n2');
    await vi.waitFor(async () => {
      const report = await scrub({ region, signal: new AbortController().signal });
      expect(report.groups.map(({ copies }) => copies.length)).toEqual([3, 3]);
      expect(report.groups.map(({ verdict }) => verdict)).toEqual(['equal', 'equal']);
    }, testTimeoutMs);
    client.close();
    await control.close();
    await Promise.all([...running.keys()].map(stop));
    await rm(folder, { recursive: true });
  },
);

it(
  'loses no write if the two surviving logs are in doubt',
  { timeout: testTimeoutMs },
  async () => {
    const { folder, region, running, start, stop, runRecover } = await startTestRegion();
    const client = connect(region.nodes, groups, { timeoutMs: testTimeoutMs });
    await Promise.all(keys.map((key) => client.put(key, 'before')));
    // A node of a new region participates only once it has connected to the first node.
    const hasLogEntries = (id: string): boolean =>
      [...running.get(id)!.node.replicas.values()].some(({ state }) => state.log.length > 0);
    await vi.waitUntil(() => ids.every(hasLogEntries), testTimeoutMs);
    // Only n2 and n3 have these writes, so recovering from n1 alone would lose them.
    await stop('n1');
    await Promise.all(keys.map((key) => client.put(key, `of ${key}`)));
    // These writes may be lost when the tail of a log is torn.
    await Promise.all(keys.map((key) => client.put(`after ${key}`, '')));
    for (const id of ['n2', 'n3']) await stop(id);
    for (const id of ['n1', 'n2']) {
      await tear(await realDisk(join(folder, id)));
      await start(id);
    }
    const dryRun = await runRecover();
    expect([dryRun.exitCode, dryRun.stdout]).toEqual([
      1,
      expect.stringMatching(
        /group 2: n1 and n2 would continue without n3[^]*triad recover --lost n3$/,
      ),
    ]);
    const recoveryRun = await runRecover('--lost', 'n3');
    expect([recoveryRun.exitCode, recoveryRun.stdout]).toEqual([0, '2 groups recovered.']);
    const values = await Promise.all(keys.map((key) => client.get(key)));
    expect(values).toEqual(keys.map((key) => `of ${key}`));
    await start('n3');
    expect((await running.get('n3')!.failed).message).toMatch(
      /later log position than its folder contains/,
    );
    client.close();
    await Promise.all([...running.keys()].map(stop));
    await rm(folder, { recursive: true });
  },
);
