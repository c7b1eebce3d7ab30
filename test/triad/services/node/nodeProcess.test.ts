/** A node that fails partway through startup leaves nothing running. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import { withFreePorts } from '../../../../src/services/local/withFreePorts.ts';
import { DamagedStoreCleaner } from '../../../../src/services/node/damagedStoreCleaner.ts';
import { startNode } from '../../../../src/services/node/nodeProcess.ts';
import { threeNodes } from '../region/threeNodes.ts';

it('shuts down completely if a component fails to start', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'triad-node-'));
  const region = await withFreePorts(threeNodes({ leaseMs: 1_000, driftMs: 50, inMemory: false }));
  const logger = pino({ level: 'silent' });
  const start = () => startNode({ region, node: 'n1', folder, logger, fresh: true });
  const watch = vi.spyOn(DamagedStoreCleaner, 'watch');
  watch.mockRejectedValueOnce(new Error('EMFILE: too many open files'));
  try {
    await expect(start()).rejects.toThrow('EMFILE');
    await (await start()).close();
  } finally {
    watch.mockRestore();
    rmSync(folder, { recursive: true });
  }
});

it('waits for a shutdown that has already begun, as after a fatal error', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'triad-node-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const region = await withFreePorts(threeNodes({ leaseMs: 1_000, driftMs: 50, inMemory: false }));
  const logger = pino({ level: 'silent' });
  const { node, close } = await startNode({ region, node: 'n1', folder, logger, fresh: true });
  const finished: string[] = [];

  await Promise.all([
    node.close().then(() => finished.push('first')),
    node.close().then(() => finished.push('second')),
  ]);
  await close();

  expect(finished).toEqual(['first', 'second']);
});
