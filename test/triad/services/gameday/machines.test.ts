/**
 * Tests which process exits a game day (triad's outage drill) counts as failures, and how it
 * handles processes that do not start or do not exit.
 */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { tableRules } from '../../../../src/api/verifyStoredTables.ts';
import { Findings } from '../../../../src/services/gameday/findings.ts';
import { gameday } from '../../../../src/services/gameday/gameday.ts';
import { checkPreflight } from '../../../../src/services/gameday/preflight.ts';
import { launch, Machines } from '../../../../src/services/gameday/machines.ts';
import { layOutHosts } from '../../../../src/services/gameday/outages.ts';
import { Stuck, Waiter } from '../../../../src/services/gameday/waiter.ts';
import { loadOrCreateLayout } from '../../../../src/services/local/devLayout.ts';
import type { DevRegion } from '../../../../src/services/local/devRegion.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { roleVariable } from '../../../../src/services/local/roleVariable.ts';
import { BadConfig } from '../../../../src/services/region/regionConfig.ts';
import { realClock } from '../../../../src/platform/clock.ts';

const folder = mkdtempSync(join(tmpdir(), 'triad-machines-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

it.each([
  { sentSignal: undefined, handlerCode: 'process.exit(0)', failed: 1 },
  { sentSignal: 'SIGTERM', handlerCode: 'process.exit(1)', failed: 1 },
  { sentSignal: 'SIGTERM', handlerCode: 'process.exit(0)', failed: 0 },
  { sentSignal: 'SIGKILL', handlerCode: '', failed: 0 },
] as const)(
  'counts $failed failures for a process that receives $sentSignal and runs $handlerCode',
  async (testCase) => {
    const findings = new Findings();
    const script = `for (const event of ['SIGTERM', 'message']) process.on(event, () => { ${testCase.handlerCode} });
    process.send('up');`;
    const program = () => [process.execPath, '-e', script] as const;
    const { signal } = new AbortController();
    const child = launch({ folder, program, findings, signal }, 'n1', []);
    await once(child, 'message');
    if (testCase.sentSignal === undefined) child.send('end');
    else child.kill(testCase.sentSignal);
    await once(child, 'exit');
    expect(findings.failed).toBe(testCase.failed);
  },
);

it('passes a process its role, so that it leaves the first Ctrl-C to its parent', async () => {
  const program = () => ['sh', '-c', `test "$${roleVariable}" = n1`] as const;
  const { signal } = new AbortController();
  const child = launch({ folder, program, findings: new Findings(), signal }, 'n1', []);
  expect(await once(child, 'exit')).toEqual([0, null]);
});

it('stops waiting for a hung process after the timeout, or on Ctrl-C', async () => {
  const hungRegion = {
    region: { control: { host: '127.0.0.1' } },
    halt: () => new Promise(() => undefined),
    process: () => ({}),
  };
  const machines = new Machines(hungRegion as unknown as DevRegion, 0, undefined);
  const zeroTimeoutWaiter = new Waiter(realClock, new AbortController().signal, 0);
  await expect(machines.stop(['n1'], zeroTimeoutWaiter)).rejects.toThrow(
    'n1 did not exit on SIGTERM',
  );
  const interruptedWaiter = new Waiter(realClock, AbortSignal.abort(new Error('Ctrl-C')), Infinity);
  await expect(machines.stop(['n1'], interruptedWaiter)).rejects.toThrow('Ctrl-C');
});

/** Runs a game day whose processes all fail immediately. */
const runFailingGameday = (dayFolder: string) =>
  gameday({
    folder: dayFolder,
    hosts: layOutHosts(3),
    program: () => ['sh', '-c', 'echo no way; exit 1'],
    rounds: 1,
    limitMs: Infinity,
    seed: 1,
    clients: 1,
    hasOwnDisks: false,
    waitTimeoutMs: 1_000,
    rules: tableRules,
    progress: () => undefined,
    signal: new AbortController().signal,
  });

it('reports a region that does not start as stuck, keeps the log, and can reuse the folder', async () => {
  const dayFolder = join(folder, 'unstarted');
  await expect(runFailingGameday(dayFolder)).rejects.toThrow(Stuck);
  expect(readFileSync(join(dayFolder, 'gameday.log'), 'utf8')).toContain('no way');
  await expect(
    checkPreflight({ folder: dayFolder, hasOwnDisks: false, hasNodesFlag: true }),
  ).resolves.toBeUndefined();
});

it('rejects a region if one of its ports is in use', async () => {
  const dayFolder = mkdtempSync(join(folder, 'busy-'));
  const [controlPort = 0] = await freePorts(1, '127.0.0.1');
  await loadOrCreateLayout({ folder: dayFolder, groups: 1, inMemory: false, controlPort });
  const server = createServer().listen(controlPort, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  await expect(runFailingGameday(dayFolder)).rejects.toThrow(BadConfig);
});
