/**
 * Interrupts a region's first start. The process must exit promptly, and the next start must create
 * a working region.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  watch,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import { connect } from '../../../src/services/requests/client.ts';

const main = join(import.meta.dirname, '../../../dist/src/main.js');
const limitMs = 180_000;

let folder: string;
let port: number;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'triad-broken-off-'));
  // An unrelated file, which the cleanup after an interruption must keep.
  writeFileSync(join(folder, 'mine'), 'kept');
  [port = 0] = await freePorts(1, '127.0.0.1');
});
afterEach(() => rmSync(folder, { recursive: true }));

function spawnDev(groups: number): ChildProcess {
  const flags = ['--data', folder, '--control', `${port}`, '--groups', `${groups}`];
  return spawn(process.execPath, [main, 'dev', ...flags], {
    stdio: ['ignore', 'pipe', 'ignore'],
    env: { ...process.env, TRIAD_LOG: 'silent' },
  });
}

/** Waits until the first node has created its folder. */
async function waitForFirstNode(): Promise<void> {
  const changes = watch(folder);
  while (!existsSync(join(folder, 'n1'))) await once(changes, 'change');
  changes.close();
}

async function expectRegionServes(groups: number): Promise<void> {
  const region = spawnDev(groups);
  await once(region.stdout!, 'data');
  const config = JSON.parse(readFileSync(join(folder, 'region.json'), 'utf8')) as RegionConfig;
  const client = connect(config.nodes, config.groups.length, { timeoutMs: limitMs });
  const keys = Array.from({ length: 20 }, (_, i) => `k${i}`);
  await Promise.all(keys.map((key) => client.put(key, 'v')));
  client.close();
  region.kill('SIGINT');
  await once(region, 'exit');
}

it(
  'a first start leaves nothing behind after Ctrl-C, and the next may use another group count',
  { tags: 'full', timeout: limitMs },
  async () => {
    const firstStart = spawnDev(2);
    await waitForFirstNode();
    firstStart.kill('SIGINT');
    const [code] = (await once(firstStart, 'exit')) as [number | null];
    expect([code, readdirSync(folder)]).toEqual([0, ['mine']]);
    await expectRegionServes(3);
  },
);

it(
  'a first start that was killed is redone by the next start',
  { tags: 'full', timeout: limitMs },
  async () => {
    const firstStart = spawnDev(2);
    await waitForFirstNode();
    firstStart.kill('SIGKILL');
    await once(firstStart, 'exit');
    // This file marks a first start that has not finished.
    expect(readdirSync(folder)).toContain('region.begins');
    await expectRegionServes(2);
    expect(readdirSync(folder)).not.toContain('region.begins');
  },
);
