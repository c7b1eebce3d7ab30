/**
 * Starts a region's nodes a second time from another container, with separate PID and network
 * namespaces but the same folders. They must be refused before they modify anything.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { regionFile } from '../../../src/services/local/devLayout.ts';
import { isolationPrefix, canIsolate } from './namespaces.ts';
import { contentOf } from './contentOf.ts';
import { startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';

const main = join(import.meta.dirname, '../../../dist/src/main.js');
const limitMs = 180_000;

async function runIsolated(...args: string[]): Promise<{ code: number | null; stderr: string }> {
  const [program = '', ...prefixArgs] = isolationPrefix;
  const child = spawn(program, [...prefixArgs, process.execPath, main, ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
    env: { ...process.env, TRIAD_LOG: 'silent' },
  });
  let stderr = '';
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, stderr };
}

describe.skipIf(!canIsolate)('from another container (skipped without root)', () => {
  let region: ProcessRegion;
  beforeAll(async () => {
    region = await startProcessRegion({ groups: 2 });
  });
  afterAll(() => region.close());

  it(
    'a second start of the nodes is refused, and no byte changes',
    { tags: 'full', timeout: limitMs },
    async () => {
      const keys = Array.from({ length: 200 }, (_, i) => `key ${i}`);
      await Promise.all(keys.map((key) => region.client.put(key, key)));
      const ids = region.dev.region.nodes.map(({ id }) => id);
      // Suspend the running nodes so that they write nothing during the comparison.
      for (const id of ids) region.kill(id, 'SIGSTOP');
      const before = contentOf(region.folder);
      const config = regionFile(region.folder);
      for (const id of ids) {
        const { code, stderr } = await runIsolated('node', '--config', config, '--node', id);
        expect([code, stderr]).toEqual([
          1,
          expect.stringMatching(/is in use by another process\W+stop that process/i),
        ]);
      }
      const dev = await runIsolated('dev', '--data', region.folder);
      expect([dev.code, dev.stderr]).toEqual([
        1,
        expect.stringContaining('a region is already running in this folder'),
      ]);
      expect(contentOf(region.folder)).toEqual(before);
      for (const id of ids) region.kill(id, 'SIGCONT');
      for (const id of ids) {
        await region.dev.halt(id);
        region.dev.resume(id);
      }
      const read = await Promise.all(keys.map((key) => region.client.get(key)));
      expect(read).toEqual(keys);
    },
  );
});
