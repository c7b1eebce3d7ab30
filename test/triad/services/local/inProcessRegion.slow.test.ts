/**
 * Tests a region that runs in one process: it serves requests, shuts down completely, and restarts
 * with its data.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { expect, it } from 'vitest';
import { connect } from '../../../../src/services/requests/client.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { startInProcessRegion } from '../../../../src/services/local/inProcessRegion.ts';

it('persists writes in its folder, and releases the folder and the ports on close', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'triad-in-process-'));
  const [controlPort = 0] = await freePorts(1, '127.0.0.1');
  const options = { folder, groups: 2, inMemory: false, controlPort, leaseMs: 500 };
  const logger = pino({ level: 'silent' });
  const reads: (string | null)[] = [];
  for (const value of ['first', 'second']) {
    const { region, close } = await startInProcessRegion({ ...options, logger });
    const client = connect(region.nodes, region.groups.length);
    reads.push(await client.get('k'));
    await client.put('k', value);
    reads.push(await client.get('k'));
    client.close();
    await close();
  }
  await rm(folder, { recursive: true });
  expect(reads).toEqual([null, 'first', 'first', 'second']);
});
