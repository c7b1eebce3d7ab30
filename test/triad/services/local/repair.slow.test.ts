/**
 * Tests that a scrub, which compares the replicas with the archive, repairs the damage it finds: a
 * replica from the other replicas, and the archive from a replica that still has the data. The
 * report lists the repairs in `mended`.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { startControl } from '../../../../src/services/control/control.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { startNode } from '../../../../src/services/node/nodeProcess.ts';
import type { NodeProcess } from '../../../../src/services/node/nodeProcess.ts';
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';
import { connect } from '../../../../src/services/requests/client.ts';
import type { Client } from '../../../../src/services/requests/client.ts';
import { repairGroup } from '../../../../src/services/scrub/repair.ts';
import { scrub } from '../../../../src/services/scrub/scrub.ts';
import { Archive } from '../../../../src/storage/archive/archive.ts';
import { directoryStore } from '../../../../src/storage/archive/directoryStore.ts';
import { itemKey, sealItem } from '../../../../src/storage/items/itemCodec.ts';
import { diskEngine } from '../../../../src/storage/items/itemEngine.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import { ids, threeNodes } from '../region/threeNodes.ts';

const testTimeoutMs = 120_000;
const waitOptions = { timeout: testTimeoutMs, interval: 300 };
const logger = pino({ level: 'silent' });
const signal = new AbortController().signal;
const running = new Map<string, NodeProcess>();
let region: RegionConfig;
let folder: string;
let client: Client;
let control: Awaited<ReturnType<typeof startControl>>;

const start = async (node: string, fresh = false): Promise<void> => {
  running.set(node, await startNode({ region, node, folder, logger, fresh }));
};
const runScrub = async (shouldRepair = false) =>
  (await scrub({ region, signal, shouldRepair })).groups[0]!;
const archiveFolder = (): string => join(folder, 'archive/group-0000000001');
const segments = (): string[] =>
  readdirSync(archiveFolder())
    .filter((name) => name.endsWith('.segment'))
    .map((name) => join(archiveFolder(), name))
    .sort();
const flipBit = (path: string): void => {
  const bytes = readFileSync(path);
  bytes[60]! ^= 1;
  writeFileSync(path, bytes);
};

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'triad-repair-'));
  const ports = await freePorts(7, '127.0.0.1');
  const nextAddress = () => ({ host: '127.0.0.1', port: ports.pop()! });
  const archive = { kind: 'directory', path: join(folder, 'archive') } as const;
  const baseConfig = threeNodes({ leaseMs: 1_000, driftMs: 50, inMemory: false, archive });
  const nodes = baseConfig.nodes.map((node) => ({
    ...node,
    address: nextAddress(),
    http: nextAddress(),
  }));
  region = { ...baseConfig, nodes, control: nextAddress() };
  for (const id of ids) await start(id, true);
  control = await startControl(region, logger);
  client = connect(nodes, 1, { timeoutMs: testTimeoutMs });
  for (let i = 0; i < 30; i += 1) await client.put(`k${i}`, `v${i}`);
  expect((await runScrub()).verdict).toBe('equal');
}, testTimeoutMs);
afterAll(async () => {
  client.close();
  await control.close();
  await Promise.all([...running.values()].map((node) => node.close()));
  rmSync(folder, { recursive: true });
});

describe('a scrub with repair enabled', { timeout: testTimeoutMs }, () => {
  it('rewrites a damaged segment from a log that still holds its entries', async () => {
    await client.put('k0', 'later');
    expect((await runScrub()).verdict).toBe('equal');
    flipBit(segments().at(-1)!);
    expect((await runScrub()).verdict).toBe('differs');
    const { verdict, mended: repairs } = await runScrub(true);
    expect([verdict, repairs]).toEqual(['equal', [expect.stringMatching(/rewritten from n\d/)]]);
  });

  it('removes a damaged snapshot, and creates a new one', async () => {
    const snapshots = () =>
      readdirSync(archiveFolder()).filter((name) => name.includes('.snapshot-'));
    expect(snapshots()).toHaveLength(1);
    flipBit(join(archiveFolder(), snapshots()[0]!));
    const { verdict, mended: repairs } = await runScrub(true);
    expect([verdict, repairs?.length, snapshots().length]).toEqual(['equal', 1, 1]);
  });

  it('rebuilds a replica that differs from all the others', async () => {
    await running.get('n2')!.close();
    const disk = await realDisk(join(folder, 'n2'));
    const engine = await diskEngine(disk, join(folder, 'n2/items'));
    const key = itemKey(1, Buffer.from('k7'));
    await engine.batch([{ type: 'put', key, value: sealItem(key, Buffer.from('wrong')) }]);
    await engine.close();
    await start('n2');
    await vi.waitFor(async () => {
      const { copies } = await runScrub();
      expect(copies.map(({ state }) => state).sort()).toEqual(['differs', 'equal', 'equal']);
    }, waitOptions);
    expect((await runScrub(true)).mended).toEqual(['n2: rebuilding its replica']);
    await vi.waitFor(async () => {
      const { verdict, copies } = await runScrub();
      expect([verdict, copies.length]).toEqual(['equal', 3]);
    }, waitOptions);
    expect(await client.get('k7')).toBe('v7');
  });

  it('abandons entries that no replica holds any more, and reports the consequence', async () => {
    rmSync(segments()[0]!);
    expect((await runScrub()).verdict).toBe('differs');
    // Passing no links simulates that no log holds the entries any more.
    const archive = new Archive(directoryStore(join(folder, 'archive')));
    const messages = await repairGroup(await runScrub(), { links: [], archive, signal });
    expect(messages).toEqual([expect.stringContaining('cannot be restored')]);
    expect((await runScrub()).verdict).toBe('equal');
  });
});
