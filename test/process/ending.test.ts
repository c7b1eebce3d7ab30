/** How the processes of a region end when they are asked to. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { freePorts } from '../../src/services/local/freePorts.ts';
import { fetchPage } from '../../src/services/region/fetchPage.ts';
import { pollMs, processRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { startWorkload } from './workload.ts';

const long = process.env['BISIM_LONG'] === '1';
const rounds = long ? 50 : 3;

const record = mkdtempSync(join(tmpdir(), 'triad-ending-'));
let region: ProcessRegion;
beforeAll(async () => {
  region = await processRegion({ groups: 1, record });
});
afterAll(async () => {
  await region.close();
  rmSync(record, { recursive: true });
});

/** How often others have recorded that this node gave a ballot up: they wait for no lease of that one. */
function handedOverBy(node: string): number {
  const step = new RegExp(`"action":"ReceiveRelinquish".*?"ballot":\\[\\d+,\\d+,"${node}-`, 'g');
  const texts = readdirSync(record).map((name) => readFileSync(join(record, name), 'utf8'));
  return texts.join('').match(step)?.length ?? 0;
}

it(
  'hands the leadership over at SIGTERM: every call is answered, and the next leader need not wait for a lease',
  { timeout: long ? 900_000 : 180_000 },
  async () => {
    const workload = startWorkload({ client: region.client, name: 'ended', clients: 4, restMs: 5 });
    let handedOver = 0;
    for (let round = 0; round < rounds; round += 1) {
      await workload.nextWrite();
      const leader = await region.leaderOf(1);
      const ended = once(region.dev.process(leader)!, 'exit');
      const before = handedOverBy(leader);
      await region.dev.halt(leader, 'SIGTERM');
      expect(await ended).toEqual([0, null]);
      await workload.nextWrite();
      await region.leaderOf(1);
      if (handedOverBy(leader) > before) handedOver += 1;
      region.dev.resume(leader);
    }
    const { verdict, reason } = await workload.end();
    // On a busy machine one may have lost the lead just before it was asked to end.
    expect(handedOver).toBeGreaterThan(rounds / 2);
    expect([verdict, reason]).toEqual(['ok', undefined]);
    // A call is tried for 20 s; none was given up, and of none it is unknown what it did.
    expect(workload.history.filter(({ status }) => status !== 'ok' && status !== 'fail')).toEqual(
      [],
    );
  },
);

it('ends a process whose starter has gone before it had begun', { timeout: 60_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'triad-ending-'));
  const config = join(folder, 'region.json');
  writeFileSync(config, JSON.stringify(region.dev.region));
  const [port] = await freePorts(1, '127.0.0.1');
  const main = join(import.meta.dirname, '../../dist/src/main.js');
  const args = [main, 'endpoint', '--config', config, '--port', `${port}`];
  const left = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
  left.disconnect();
  expect(await once(left, 'exit')).toEqual([0, null]);
  rmSync(folder, { recursive: true });
});

it('ends every process of a region by itself when the region is closed, and kills none', async () => {
  const roles = [...region.dev.region.nodes.map(({ id }) => id), 'control'];
  // A process that is not up yet knows of no way to end but to be killed.
  for (const { http } of region.dev.region.nodes) {
    while ((await fetchPage(http, '/health').catch(() => undefined)) === undefined)
      await setTimeout(pollMs);
  }
  const ends = roles.map((role) => once(region.dev.process(role)!, 'exit'));

  await region.close();

  const seen = (await Promise.all(ends)) as [number | null, string | null][];
  expect(seen).toEqual(roles.map(() => [0, null]));
});
