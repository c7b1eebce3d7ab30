/**
 * Tests the order in which a local region stops its roles (the processes of its nodes, control
 * plane and endpoint). It uses fake timers, and fake processes that exit on command.
 */
import type { ChildProcess } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import { loadOrCreateLayout, regionFile } from '../../../src/services/local/devLayout.ts';
import { startDevRegion } from '../../../src/services/local/devRegion.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';

const host = '127.0.0.1';

function serveHealthPage(role: string, port: number): void {
  const server = createServer((_, response) => response.end(JSON.stringify({ node: role })));
  server.listen(port, host);
  onTestFinished(() => void server.close());
}

async function startFakeRegion() {
  const folder = mkdtempSync(join(tmpdir(), 'triad-dev-region-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [controlPort = 0, port = 0] = await freePorts(2, host);
  const signals: string[] = [];
  const launch = vi.fn((role: string): ChildProcess => {
    const { nodes } = JSON.parse(readFileSync(regionFile(folder), 'utf8')) as RegionConfig;
    const nodePort = nodes.find(({ id }) => id === role)?.http.port;
    serveHealthPage(role, nodePort ?? (role === 'control' ? controlPort : port));
    const kill = (signal: string): number => signals.push(`${signal} ${role}`);
    return Object.assign(new EventEmitter(), { kill }) as unknown as ChildProcess;
  });
  const logger = pino({ level: 'silent' });
  const warn = vi.spyOn(logger, 'warn');
  const dev = await startDevRegion({
    folder,
    groups: 1,
    inMemory: true,
    controlPort,
    logger,
    launch,
    endpoint: { port, auth: false },
    program: ['unused'],
  });
  launch.mockClear();
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const emitExit = (...roles: readonly string[]): void => {
    for (const role of roles) dev.process(role)!.emit('exit', 0, null);
  };
  return { dev, signals, launch, warn, emitExit };
}

const nonEndpointRoles = ['n1', 'n2', 'n3', 'l1', 'control'];

it('stops the endpoint first, killing it after five seconds, then the control plane, then the nodes', async () => {
  const { dev, signals, emitExit } = await startFakeRegion();
  const closed = dev.close();
  await vi.advanceTimersByTimeAsync(4_999);
  expect(signals.splice(0)).toEqual(['SIGTERM endpoint']);
  await vi.advanceTimersByTimeAsync(1);
  expect(signals.splice(0)).toEqual(['SIGKILL endpoint']);
  emitExit('endpoint');
  await vi.advanceTimersByTimeAsync(0);
  expect(signals.splice(0)).toEqual(['SIGTERM control']);
  emitExit('control');
  await vi.advanceTimersByTimeAsync(0);
  const nodes = nonEndpointRoles.filter((role) => role !== 'control');
  expect(signals).toEqual(nodes.map((role) => `SIGTERM ${role}`));
  emitExit(...nodes);
  await closed;
});

it('does not restart a role that exits just before or while the endpoint drains', async () => {
  const { dev, launch, warn, emitExit } = await startFakeRegion();
  emitExit('n1');
  const closed = dev.close();
  emitExit(...nonEndpointRoles.slice(1));
  await vi.advanceTimersByTimeAsync(4_000);
  expect(launch).not.toHaveBeenCalled();
  expect(warn.mock.calls).toMatchObject([[{ role: 'n1' }, 'process exited; restarting it']]);
  emitExit('endpoint');
  await closed;
});

it('waits longer for a region whose nodes have large item stores', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'triad-dev-region-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [controlPort = 0] = await freePorts(1, host);
  const layout = { folder, groups: 1, inMemory: false, controlPort };
  for (const { id } of (await loadOrCreateLayout(layout)).region.nodes.slice(0, 2)) {
    const table = join(folder, id, 'items', '000005.ldb');
    mkdirSync(join(table, '..'), { recursive: true });
    writeFileSync(table, '');
    // A sparse file takes no space.
    truncateSync(table, 1e9);
  }
  const launch = (): ChildProcess => {
    const child = new EventEmitter();
    return Object.assign(child, { kill: () => child.emit('exit', 0, null) }) as ChildProcess;
  };
  let nowMs = 0;
  const now = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 1_000));
  onTestFinished(() => now.mockRestore());
  const logger = pino({ level: 'silent' });
  const starting = startDevRegion({ ...layout, logger, launch, program: ['unused'] });
  // The limit is 60 s, plus 20 s for each of the two gigabytes.
  await expect(starting).rejects.toThrow('was not ready within 100000 ms');
  expect(nowMs).toBeGreaterThan(100_000);
});
