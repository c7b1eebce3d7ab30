/**
 * Tests forced recovery. When two of three nodes lose their disks, an operator recovers the groups
 * from the surviving replica, and the abandoned data is never served again. The last test loses one
 * node while the logs of the other two are in doubt.
 */
import { execa } from 'execa';
import type { Result } from 'execa';
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { expect, it, vi } from 'vitest';
import { startControl } from '../../../src/services/control/control.ts';
import { recover } from '../../../src/services/control/recover.ts';
import { nodeStatuses } from '../../../src/services/node/status/nodeStatus.ts';
import { recoveries } from '../../../src/services/control/recovery.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { startNode } from '../../../src/services/node/nodeProcess.ts';
import type { NodeProcess } from '../../../src/services/node/nodeProcess.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import { connect } from '../../../src/services/requests/client.ts';
import { scrub } from '../../../src/services/scrub/scrub.ts';
import { realDisk } from '../../../src/world/disk.ts';
import { tear } from '../node/tear.ts';
import { ids, threeNodes } from '../region/threeNodes.ts';

const limitMs = 120_000;
const main = join(import.meta.dirname, '../../../dist/src/main.js');
const groups = 2;
const logger = pino({ level: 'silent' });
const keys = Array.from({ length: 40 }, (_, i) => `k${i}`);

interface Begun {
  readonly folder: string;
  readonly region: RegionConfig;
  readonly running: Map<string, NodeProcess>;
  readonly start: (node: string, fresh?: boolean) => Promise<void>;
  readonly end: (node: string) => Promise<void>;
  /** Runs `triad recover`. */
  readonly command: (
    ...args: string[]
  ) => Promise<Pick<Result<{ encoding: 'utf8' }>, 'exitCode' | 'stdout' | 'stderr'>>;
}

/** Starts three storage nodes, and configures a host for log replicas. */
async function begin(): Promise<Begun> {
  const folder = await mkdtemp(join(tmpdir(), 'triad-lost-'));
  const ports = await freePorts(9, '127.0.0.1');
  const next = () => ({ host: '127.0.0.1', port: ports.pop()! });
  const archive = { kind: 'directory', path: join(folder, 'archive') } as const;
  const three = threeNodes({ leaseMs: 1_000, driftMs: 50, inMemory: false, archive }, groups);
  const l1 = { ...three.nodes[0]!, id: 'l1', role: 'log' as const };
  const nodes = [...three.nodes, l1].map((node) => ({ ...node, address: next(), http: next() }));
  const region: RegionConfig = { ...three, nodes, control: next() };
  const running = new Map<string, NodeProcess>();
  const start = async (node: string, fresh = false): Promise<void> => {
    running.set(node, await startNode({ region, node, folder, logger, fresh }));
  };
  const end = async (node: string): Promise<void> => {
    await running.get(node)!.close();
    running.delete(node);
  };
  for (const id of ids) await start(id, true);
  await writeFile(join(folder, 'region.json'), JSON.stringify(region));
  const command: Begun['command'] = (...args) =>
    execa(process.execPath, [main, 'recover', '--data', folder, ...args], { reject: false });
  return { folder, region, running, start, end, command };
}

const lookAt = async (region: RegionConfig) =>
  recoveries(region, await nodeStatuses(region, undefined));

it('recovers from the surviving replica', { timeout: limitMs }, async () => {
  const { folder, region, running, start, end, command } = await begin();
  const client = connect(region.nodes, groups, { timeoutMs: limitMs });
  await Promise.all(keys.map((key) => client.put(key, `of ${key}`)));
  const look = () => lookAt(region);
  expect(await look()).toEqual({ possible: [], stuck: [] });
  // Wait until n1 also has every acknowledged write.
  const slots = (id: string) =>
    [...running.get(id)!.node.replicas.values()].map((each) => each.state.commit);
  await vi.waitFor(() => expect(slots('n1')).toEqual(slots('n2')), limitMs);

  for (const id of ['n2', 'n3']) await end(id);
  expect((await look()).stuck.map(({ why }) => why)).toEqual(
    Array(groups).fill(
      'no other node can host a replica: start n2 and n3 with an empty folder, or another node',
    ),
  );
  await cp(join(folder, 'n3'), join(folder, 'old'), { recursive: true });
  for (const id of ['n2', 'n3']) await rm(join(folder, id), { recursive: true });
  await start('n2');
  const { possible, stuck } = await look();
  expect(stuck).toEqual([]);
  expect(possible.map(({ from, to, lost }) => [from, to.id, lost])).toEqual(
    Array(groups).fill(['n1', 'n2', ['n2', 'n3']]),
  );
  expect(possible.map(({ silent }) => silent)).toEqual(Array(groups).fill(['n3']));
  const asked = await command();
  expect([asked.exitCode, asked.stdout]).toEqual([
    1,
    expect.stringMatching(
      /Data that only n2 and n3 had will be lost[^]*triad recover --lost n2,n3$/,
    ),
  ]);
  const unnamed = await command('--lost', 'n3');
  expect([unnamed.exitCode, unnamed.stderr]).toEqual([
    2,
    expect.stringContaining('must also name n2'),
  ]);
  const forced = await command('--lost', 'n2,n3');
  expect([forced.exitCode, forced.stdout]).toEqual([0, '2 groups recovered.']);
  const read = await Promise.all(keys.map((key) => client.get(key)));
  expect(read).toEqual(keys.map((key) => `of ${key}`));
  await Promise.all(keys.map((key) => client.put(key, 'after')));
  expect(await look()).toEqual({ possible: [], stuck: [] });

  // n3 returns with its old folder. The other nodes reject it, and it stops.
  await cp(join(folder, 'old'), join(folder, 'n3'), { recursive: true });
  await start('n3');
  expect((await running.get('n3')!.failed).message).toMatch(
    /later log position than its folder contains/,
  );
  expect(await client.get('k1')).toBe('after');
  client.close();
  await Promise.all([...running.keys()].map(end));
  await rm(folder, { recursive: true });
});

it(
  'recovers the archived writes that the surviving replica lacks, and heals fully',
  { timeout: limitMs },
  async () => {
    const { folder, region, running, start, end } = await begin();
    await start('l1', true);
    const client = connect(region.nodes, groups, { timeoutMs: limitMs });
    await Promise.all(keys.map((key) => client.put(key, `of ${key}`)));
    await end('n3');
    await Promise.all(keys.map((key) => client.put(key, 'later')));
    // A leader accepts writes before it has a lease, but archives nothing until then.
    for (let group = 1; group <= groups; group += 1) {
      const leads = () =>
        [...running.values()].find(({ node }) => node.replicas.get(group)?.serving);
      const leader = await vi.waitUntil(leads, limitMs);
      await leader.node.archiver!.request(group);
    }
    // The first node created the region's history ID. Now only the archive and an outdated replica
    // are left.
    for (const id of ['n1', 'n2']) {
      await end(id);
      await rm(join(folder, id), { recursive: true });
    }
    await start('n3');
    const { possible } = await lookAt(region);
    expect(possible.map(({ from, to }) => [from, to.id])).toEqual(Array(groups).fill(['n3', 'l1']));
    expect(await recover(region, possible)).toEqual([{ group: 1 }, { group: 2 }]);
    const read = await Promise.all(keys.map((key) => client.get(key)));
    expect(new Set(read)).toEqual(new Set(['later']));

    const control = await startControl(region, logger);
    await start('n1');
    await start('n2');
    await vi.waitFor(async () => {
      const report = await scrub({ region, signal: new AbortController().signal });
      expect(report.groups.map(({ copies }) => copies.length)).toEqual([3, 3]);
      expect(report.groups.map(({ verdict }) => verdict)).toEqual(['equal', 'equal']);
    }, limitMs);
    client.close();
    await control.close();
    await Promise.all([...running.keys()].map(end));
    await rm(folder, { recursive: true });
  },
);

it('loses no write if the two surviving logs are in doubt', { timeout: limitMs }, async () => {
  const { folder, region, running, start, end, command } = await begin();
  const client = connect(region.nodes, groups, { timeoutMs: limitMs });
  await Promise.all(keys.map((key) => client.put(key, 'before')));
  // A node of a new region participates only once it has connected to the first node.
  const hasHeard = (id: string): boolean =>
    [...running.get(id)!.node.replicas.values()].some(({ state }) => state.log.length > 0);
  await vi.waitUntil(() => ids.every(hasHeard), limitMs);
  // Only n2 and n3 have these writes, so recovering from n1 alone would lose them.
  await end('n1');
  await Promise.all(keys.map((key) => client.put(key, `of ${key}`)));
  // These writes may be lost when the tail of a log is torn.
  await Promise.all(keys.map((key) => client.put(`after ${key}`, '')));
  for (const id of ['n2', 'n3']) await end(id);
  for (const id of ['n1', 'n2']) {
    await tear(await realDisk(join(folder, id)));
    await start(id);
  }
  const asked = await command();
  expect([asked.exitCode, asked.stdout]).toEqual([
    1,
    expect.stringMatching(
      /group 2: n1 and n2 would continue without n3[^]*triad recover --lost n3$/,
    ),
  ]);
  const done = await command('--lost', 'n3');
  expect([done.exitCode, done.stdout]).toEqual([0, '2 groups recovered.']);
  const read = await Promise.all(keys.map((key) => client.get(key)));
  expect(read).toEqual(keys.map((key) => `of ${key}`));
  await start('n3');
  expect((await running.get('n3')!.failed).message).toMatch(
    /later log position than its folder contains/,
  );
  client.close();
  await Promise.all([...running.keys()].map(end));
  await rm(folder, { recursive: true });
});
