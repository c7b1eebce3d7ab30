/**
 * Runs the last release and the current build in one region. Each step restarts one of three nodes in the other version, on
 * the same data and under client load, until the nodes have gone through all eight combinations.
 * Clients must see no errors and a linearizable history.
 *
 * BISIM_LONG=1 takes every possible step.
 */
import { execa } from 'execa';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { freePorts } from '../../src/services/local/freePorts.ts';
import { fetchPage } from '../../src/services/region/fetchPage.ts';
import { lastRelease as oldestPeer } from '../../src/services/region/releases.ts';
import { connect } from '../../src/services/requests/client.ts';
import { startWorkload } from '../triad/process/workload.ts';
import { ids, threeNodes } from '../triad/services/region/threeNodes.ts';
import { currentBuild, hasLastRelease, lastRelease, programOf } from './programs.ts';
import { allAssignments, allSteps, rollingRestart } from './rolling.ts';
import { isLong } from '../tier.ts';

const timeout = isLong ? 3_600_000 : 600_000;
const groupCount = 2;

function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'triad-mixed-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

it('has a restart sequence that covers every single-node step', () => {
  const upgradedNodes = new Set<string>();
  const steps = allSteps.map((node) => {
    if (!upgradedNodes.delete(node)) upgradedNodes.add(node);
    return `${node} to ${[...upgradedNodes].sort().join()}`;
  });
  expect(new Set(steps).size).toBe(8 * 3);
});

it.runIf(hasLastRelease)(
  'serves keys without errors or lost writes while nodes are upgraded and rolled back',
  { timeout },
  async () => {
    const programs = [programOf(lastRelease), programOf(currentBuild)] as const;
    const ports = await freePorts(7, '127.0.0.1');
    const nextAddress = () => ({ host: '127.0.0.1', port: ports.pop()! });
    const baseConfig = threeNodes({ leaseMs: 1_000, driftMs: 50, inMemory: false }, groupCount);
    const nodes = baseConfig.nodes.map((node) => ({
      ...node,
      address: nextAddress(),
      http: nextAddress(),
    }));
    const region = { ...baseConfig, nodes, control: nextAddress() };
    const config = join(temporaryFolder(), 'region.json');
    writeFileSync(config, JSON.stringify(region));
    const start = (node: string, program: string, ...extraArgs: string[]) => {
      const args = [program, 'node', '--config', config, '--node', node, ...extraArgs];
      return execa(process.execPath, args, { env: { TRIAD_LOG: 'silent' }, reject: false });
    };
    const running = new Map(ids.map((id) => [id, start(id, programs[0], '--fresh')]));
    const client = connect(nodes, groupCount, { timeoutMs: 120_000 });
    try {
      const writtenKeys = ['first'];
      await client.put('first', 'first');
      const health = await vi.waitFor(() => fetchPage(nodes[0]!.http, '/health'), {
        timeout: 60_000,
      });
      expect(health).toHaveProperty('program', oldestPeer);
      // Each client uses its own keys. Otherwise a `putIf` that another write overtakes during a
      // failover would have an unknown outcome.
      const workloads = ['a', 'b', 'c'].map((name) =>
        startWorkload({ client, name, clients: 1, restMs: isLong ? 20 : 100 }),
      );
      const visitedCombinations = await rollingRestart({
        region,
        steps: isLong ? allSteps : allAssignments,
        async restart(node, useLaterVersion) {
          running.get(node)!.kill('SIGTERM');
          expect((await running.get(node)!).exitCode).toBe(0);
          running.set(node, start(node, programs[useLaterVersion ? 1 : 0]));
        },
        async waitUntilServed() {
          const key = `step ${writtenKeys.length}`;
          await Promise.all([
            ...workloads.map((workload) => workload.nextWrite()),
            client.put(key, key),
          ]);
          writtenKeys.push(key);
        },
      });
      expect(new Set(visitedCombinations).size).toBe(8);
      expect(visitedCombinations.at(-1)).toBe('');
      for (const workload of workloads) {
        expect((await workload.end()).verdict).toBe('ok');
        expect(workload.history.filter(({ status }) => status !== 'ok')).toEqual([]);
      }
      for (const key of writtenKeys) expect(await client.get(key)).toBe(key);
    } finally {
      client.close();
      for (const child of running.values()) child.kill('SIGKILL');
      await Promise.all(running.values());
    }
  },
);
