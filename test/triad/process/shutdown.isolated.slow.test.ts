/** Tests the graceful shutdown of a region's processes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { RetryRejected } from '../../../src/services/requests/requestErrors.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { pollMs, startProcessRegion } from './processRegion.ts';
import type { ProcessRegion } from './processRegion.ts';
import { startWorkload } from './workload.ts';
import { isLong } from '../../tier.ts';

const rounds = isLong ? 50 : 3;

const recordingFolder = mkdtempSync(join(tmpdir(), 'triad-ending-'));
let region: ProcessRegion;
beforeAll(async () => {
  region = await startProcessRegion({ groups: 1, record: recordingFolder });
});
afterAll(async () => {
  await region.close();
  rmSync(recordingFolder, { recursive: true });
});

/**
 * Counts the recorded steps in which a peer learned that `node` relinquished a ballot, and so did
 * not have to wait for its lease.
 */
function countHandovers(node: string): number {
  const handoverPattern = new RegExp(
    `"action":"ReceiveRelinquish".*?"ballot":\\[\\d+,\\d+,"${node}-`,
    'g',
  );
  const texts = readdirSync(recordingFolder).map((name) =>
    readFileSync(join(recordingFolder, name), 'utf8'),
  );
  return texts.join('').match(handoverPattern)?.length ?? 0;
}

it(
  'a leader hands over on SIGTERM: every call is answered, and the next leader need not wait for a lease',
  { tags: 'full', timeout: isLong ? 900_000 : 180_000 },
  async () => {
    const putIf = vi.spyOn(region.client, 'putIf');
    const workload = startWorkload({
      client: region.client,
      name: 'ended',
      clients: 4,
      restMs: isLong ? 5 : 20,
    });
    let handoverCount = 0;
    for (let round = 0; round < rounds; round += 1) {
      await workload.nextWrite();
      const leader = await region.leaderOf(1);
      const exited = once(region.dev.process(leader)!, 'exit');
      const before = countHandovers(leader);
      await region.dev.halt(leader, 'SIGTERM');
      expect(await exited).toEqual([0, null]);
      await workload.nextWrite();
      await region.leaderOf(1);
      if (countHandovers(leader) > before) handoverCount += 1;
      region.dev.resume(leader);
    }
    const { verdict, reason } = await workload.end();
    // On a busy machine, a node may lose leadership just before it receives the signal.
    expect(handoverCount).toBeGreaterThan(rounds / 2);
    expect([verdict, reason]).toEqual(['ok', undefined]);
    // Calls are retried for 20 s, and none may time out. An outcome is unknown only if the retry of a
    // conditional write finds its condition false: see docs/triad/client.md.
    const lostRaces = putIf.mock.settledResults.filter(
      ({ value }) => value instanceof RetryRejected && value.rejection === 'failed',
    );
    const unknown = workload.history.filter(({ status }) => status !== 'ok' && status !== 'fail');
    expect(unknown.map(({ op }) => op)).toEqual(lostRaces.map(() => 'cas'));
  },
);

it(
  'an endpoint exits if its parent process disconnects before it has started',
  { tags: 'full', timeout: 60_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'triad-ending-'));
    const config = join(folder, 'region.json');
    writeFileSync(config, JSON.stringify(region.dev.region));
    const [port] = await freePorts(1, '127.0.0.1');
    const main = join(import.meta.dirname, '../../../dist/src/main.js');
    const args = [main, 'endpoint', '--config', config, '--port', `${port}`];
    const orphan = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'inherit', 'ipc'] });
    orphan.disconnect();
    expect(await once(orphan, 'exit')).toEqual([0, null]);
    rmSync(folder, { recursive: true });
  },
);

it('closing a region stops every process gracefully, and kills none', async () => {
  const roles = [...region.dev.region.nodes.map(({ id }) => id), 'control'];
  // A process that is still starting has no signal handler yet, so wait for all of them.
  for (const { http } of region.dev.region.nodes) {
    while ((await fetchPage(http, '/health').catch(() => undefined)) === undefined)
      await setTimeout(pollMs);
  }
  const exits = roles.map((role) => once(region.dev.process(role)!, 'exit'));

  await region.close();

  const exitStatuses = (await Promise.all(exits)) as [number | null, string | null][];
  expect(exitStatuses).toEqual(roles.map(() => [0, null]));
});
