/**
 * A node that is added to a running region receives its share of replicas, and a leaving node is
 * drained. The new config takes effect through a rolling restart, while existing clients continue
 * to work.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { expect, it, vi } from 'vitest';
import { startControl } from '../../../../src/services/control/control.ts';
import type { RegionStatus } from '../../../../src/services/control/status/regionStatus.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { startNode } from '../../../../src/services/node/nodeProcess.ts';
import type { NodeProcess } from '../../../../src/services/node/nodeProcess.ts';
import { fetchPage } from '../../../../src/services/region/fetchPage.ts';
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';
import { connect } from '../../../../src/services/requests/client.ts';
import { find } from '../../../../src/services/requests/find.ts';
import { ids, threeNodes } from '../region/threeNodes.ts';

const testTimeoutMs = 240_000;
const waitOptions = { timeout: testTimeoutMs, interval: 200 };
const groups = 4;
const logger = pino({ level: 'silent' });
const keys = Array.from({ length: 40 }, (_, i) => `k${i}`);

/** Returns the number of group members on each node. */
async function replicaCounts({ control, nodes }: RegionConfig): Promise<readonly number[]> {
  const page = await fetchPage(control, '/status');
  const members = (page as RegionStatus).groups.flatMap((group) => group.members);
  expect(members.every(({ role, phase }) => role === 'storage' && phase !== 'down')).toBe(true);
  return nodes.map(({ id }) => members.filter(({ node }) => node === id).length);
}

it(
  'fills a new node and drains a leaving one without losing data',
  { timeout: testTimeoutMs },
  async () => {
    const folder = await mkdtemp(join(tmpdir(), 'triad-new-node-'));
    const ports = await freePorts(9, '127.0.0.1');
    const nextAddress = () => ({ host: '127.0.0.1', port: ports.pop()! });
    const archive = { kind: 'directory', path: join(folder, 'archive') } as const;
    const baseConfig = threeNodes(
      { leaseMs: 1_000, driftMs: 50, inMemory: false, archive },
      groups,
    );
    const nodes = baseConfig.nodes.map((node) => ({
      ...node,
      address: nextAddress(),
      http: nextAddress(),
    }));
    const threeNodeRegion: RegionConfig = { ...baseConfig, nodes, control: nextAddress() };
    const n4 = {
      id: 'n4',
      zone: 'n3',
      role: 'storage' as const,
      address: nextAddress(),
      http: nextAddress(),
    };
    const fourNodeRegion = { ...threeNodeRegion, nodes: [...nodes, n4] };
    const start = (region: RegionConfig, node: string, fresh = false): Promise<NodeProcess> =>
      startNode({ region, node, folder, logger, fresh });
    const waitUntilReady = ({ node }: NodeProcess): Promise<void> => {
      const { host, port } = node.entry.http;
      return vi.waitFor(async () => {
        expect((await fetch(`http://${host}:${port}/ready`)).status).toBe(200);
      }, waitOptions);
    };
    const running = new Map<string, NodeProcess>();
    for (const id of ids) running.set(id, await start(threeNodeRegion, id, true));
    const client = connect(threeNodeRegion.nodes, groups, { timeoutMs: testTimeoutMs });
    await expect(find('127.0.0.1:1')).rejects.toThrow('no control plane answers at 127.0.0.1:1');
    await Promise.all(keys.map((key) => client.put(key, `of ${key}`)));

    // The control plane learns of the new node before the other nodes do, so no replica moves there
    // yet.
    let control = await startControl(fourNodeRegion, logger);
    running.set('n4', await start(fourNodeRegion, 'n4'));
    for (const id of ids) {
      await running.get(id)!.close();
      running.set(id, await start(fourNodeRegion, id));
      await waitUntilReady(running.get(id)!);
    }
    await vi.waitFor(
      async () => expect(await replicaCounts(fourNodeRegion)).toEqual([4, 4, 2, 2]),
      waitOptions,
    );
    const discoveredClient = await find(`127.0.0.1:${fourNodeRegion.control.port}`, {
      timeoutMs: testTimeoutMs,
    });
    expect(await discoveredClient.get(keys[3]!)).toBe(`of ${keys[3]}`);
    discoveredClient.close();

    const nodesWithN3Leaving = fourNodeRegion.nodes.map((node) =>
      node.id === 'n3' ? { ...node, leaving: true } : node,
    );
    await control.close();
    control = await startControl({ ...fourNodeRegion, nodes: nodesWithN3Leaving }, logger);
    await vi.waitFor(
      async () => expect(await replicaCounts(fourNodeRegion)).toEqual([4, 4, 0, 4]),
      waitOptions,
    );
    await running.get('n3')!.close();
    running.delete('n3');
    await Promise.all(keys.map((key) => client.put(`${key} again`, 'v')));
    const values = await Promise.all(keys.map((key) => client.get(key)));
    expect(values).toEqual(keys.map((key) => `of ${key}`));
    client.close();
    await control.close();
    await Promise.all([...running.values()].map((node) => node.close()));
    await rm(folder, { recursive: true });
  },
);
