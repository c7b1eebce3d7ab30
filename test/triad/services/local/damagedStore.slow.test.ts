/**
 * A node whose entire item store is damaged still starts and is rebuilt, so that no group becomes
 * unavailable when another node then fails.
 */
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { expect, it, vi } from 'vitest';
import { startControl } from '../../../../src/services/control/control.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { startNode } from '../../../../src/services/node/nodeProcess.ts';
import type { NodeProcess } from '../../../../src/services/node/nodeProcess.ts';
import type { RegionConfig } from '../../../../src/services/region/regionConfig.ts';
import { connect } from '../../../../src/services/requests/client.ts';
import { diskEngine } from '../../../../src/storage/items/itemEngine.ts';
import { realDisk } from '../../../../src/platform/disk.ts';
import { ids, threeNodes } from '../region/threeNodes.ts';

const testTimeoutMs = 240_000;
const waitOptions = { timeout: testTimeoutMs, interval: 200 };
const logger = pino({ level: 'silent' });
const keys = Array.from({ length: 40 }, (_, i) => `k${i}`);
const valueOf = (key: string): string => `${key} and some words that come again `;

async function regionConfigIn(folder: string): Promise<RegionConfig> {
  const ports = await freePorts(7, '127.0.0.1');
  const nextAddress = () => ({ host: '127.0.0.1', port: ports.pop()! });
  const archive = { kind: 'directory', path: join(folder, 'archive') } as const;
  const config = threeNodes({ leaseMs: 1_000, driftMs: 50, inMemory: false, archive }, 2);
  const nodes = config.nodes.map((node) => ({
    ...node,
    address: nextAddress(),
    http: nextAddress(),
  }));
  return { ...config, nodes, control: nextAddress() };
}

const isReady = async ({ node }: NodeProcess): Promise<boolean> => {
  const { host, port } = node.entry.http;
  return (await fetch(`http://${host}:${port}/ready`)).status === 200;
};

const commitsOf = ({ node }: NodeProcess): Map<number, number> =>
  new Map([...node.replicas].map(([group, { state }]) => [group, state.commit]));

const damageFunctions: Readonly<Record<string, (itemsFolder: string) => Promise<void>>> = {
  'its manifest is lost': async (itemsFolder) => {
    for (const name of await readdir(itemsFolder))
      if (name.startsWith('MANIFEST')) await rm(join(itemsFolder, name));
  },
  'a bit of a key flips': async (itemsFolder) => {
    // Opening the store makes LevelDB flush its journal into an SSTable file.
    await (await diskEngine(await realDisk(join(itemsFolder, '..')), itemsFolder)).close();
    const path = join(
      itemsFolder,
      (await readdir(itemsFolder)).find((name) => name.endsWith('.ldb'))!,
    );
    const table = await readFile(path);
    const keyOffset = table.indexOf('k');
    table.writeUInt8(table.readUInt8(keyOffset) ^ 1, keyOffset);
    await writeFile(path, table);
  },
};

it.each(Object.keys(damageFunctions))(
  'the item store is rebuilt if %s',
  { tags: 'full', timeout: testTimeoutMs },
  async (damage) => {
    const folder = await mkdtemp(join(tmpdir(), 'triad-aside-'));
    const region = await regionConfigIn(folder);
    const start = (node: string, fresh = false): Promise<NodeProcess> =>
      startNode({ region, node, folder, logger, fresh });
    const control = await startControl(region, logger);
    let nodes = await Promise.all(ids.map((id) => start(id, true)));
    const client = connect(region.nodes, 2, { timeoutMs: testTimeoutMs });
    await Promise.all(keys.map((key) => client.put(key, valueOf(key))));
    // A quorum may have acknowledged every write without n2, whose store would then be empty.
    await vi.waitFor(() => {
      const [n1, n2, n3] = nodes.map(commitsOf);
      expect([n1, n3]).toEqual([n2, n2]);
    }, waitOptions);
    await nodes[1]!.close();
    await damageFunctions[damage]!(join(folder, 'n2/items'));

    nodes[1] = await start('n2');
    // The node moves the damaged store to this folder, and deletes it once it has been rebuilt.
    expect(await readdir(join(folder, 'n2'))).toContain('items.aside-1');
    const [, restarted] = nodes;
    await vi.waitFor(async () => expect(await isReady(restarted)).toBe(true), waitOptions);

    await nodes[0]!.close();
    const values = await Promise.all(keys.map((key) => client.get(key)));
    expect(values).toEqual(keys.map(valueOf));
    await vi.waitFor(async () => {
      expect(await readdir(join(folder, 'n2'))).not.toContain('items.aside-1');
    }, waitOptions);
    client.close();
    nodes = nodes.slice(1);
    await Promise.all(nodes.map((node) => node.close()));
    await control.close();
    await rm(folder, { recursive: true });
  },
);
