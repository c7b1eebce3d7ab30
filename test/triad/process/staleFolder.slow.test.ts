/**
 * Restores a node's folder from a stale copy. The other nodes detect the rollback, so the node
 * refuses to take part and explains why. It is rebuilt once its folder is wiped.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { regionFile } from '../../../src/services/local/devLayout.ts';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';

const main = join(import.meta.dirname, '../../../dist/src/main.js');
const limitMs = 150_000;
const keys = Array.from({ length: 50 }, (_, i) => `key ${i}`);

describe('a node folder restored from a stale copy', () => {
  let region: ProcessRegion;
  beforeAll(async () => {
    region = await startProcessRegion({ groups: 2 });
  });
  afterAll(() => region.close());

  it(
    'is refused, and no acknowledged write is lost',
    { tags: 'full', timeout: limitMs },
    async () => {
      const { dev, folder, client } = region;
      const putAll = (value: string) => Promise.all(keys.map((key) => client.put(key, value)));
      const { http } = dev.region.nodes.find(({ id }) => id === 'n1')!;
      // A node that is ready has contacted its peers.
      const waitUntilReady = () => vi.waitFor(() => fetchPage(http, '/ready'), { timeout: 60_000 });
      const getAll = () => Promise.all(keys.map((key) => client.get(key)));
      await putAll('before');
      await dev.halt('n1');
      const [nodeFolder, copy] = [join(folder, 'n1'), join(folder, 'copy')];
      cpSync(nodeFolder, copy, { recursive: true });
      dev.resume('n1');
      await waitUntilReady();
      await putAll('after');
      await dev.halt('n1');
      rmSync(nodeFolder, { recursive: true });
      cpSync(copy, nodeFolder, { recursive: true });
      const args = [main, 'node', '--config', regionFile(folder), '--node', 'n1'];
      const child = spawn(process.execPath, args, {
        stdio: ['ignore', 'ignore', 'pipe'],
        env: { ...process.env, TRIAD_LOG: 'silent' },
      });
      let stderr = '';
      child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
      const [code] = (await once(child, 'close')) as [number | null];
      // Exit code 5 tells a supervisor not to restart the node.
      expect([code, stderr]).toEqual([
        5,
        expect.stringMatching(/has seen n1 at a later log position/),
      ]);
      expect(stderr).toContain(`wipe ${nodeFolder} and start it`);
      expect(await getAll()).toEqual(keys.map(() => 'after'));
      rmSync(nodeFolder, { recursive: true });
      dev.resume('n1');
      expect(await getAll()).toEqual(keys.map(() => 'after'));
    },
  );
});
