/** Clusters and adapters that crash, hang, do not repeat or break the protocol. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  fuzzCluster,
  type FuzzClusterOptions,
} from '../../../../conformance/checks/fuzz/fuzzCluster.ts';
import type { FuzzReport } from '../../../../conformance/results/schemas/fuzzReport.ts';
import { assertBuildIsFresh, ToyProject, waitForExit } from '../../toyProject.ts';
import { casesFolder } from '../../transcripts/runner/inputs.ts';
import { primaryBackup } from './toyClusters.ts';

const toy = new ToyProject({
  'adapter.mjs': readFileSync(join(casesFolder, 'fuzz/adapter/adapter.mjs'), 'utf8'),
});
const options = { from: toy.root, steps: 300, depth: 20 };
beforeAll(assertBuildIsFresh);
afterAll(() => toy.remove());

/** The adapter and its child list their process IDs in this file. A zombie has ended. */
async function expectNoProcessLeft(file: string): Promise<void> {
  const pids = readFileSync(join(toy.root, file), 'utf8').trim().replaceAll('\n', ',');
  const states = (): string => spawnSync('ps', ['-o', 'stat=', '-p', pids]).stdout.toString();
  await expect.poll(states, { timeout: 10_000 }).not.toMatch(/^\s*[^Z\s]/m);
}

describe('an adapter', () => {
  const run = (fault: string, more?: FuzzClusterOptions): Promise<FuzzReport> =>
    fuzzCluster({ exec: `node adapter.mjs ${fault} ${fault}.pids` }, { ...options, ...more });

  it('that hangs is reported as such', async () => {
    const { failure } = await run('hang');
    expect(failure).toMatchObject({
      kind: 'hang',
      summary: 'the adapter did not reply within 500 ms',
    });
    await expectNoProcessLeft('hang.pids');
  });

  it('that does not repeat a saved schedule passes with a gap', async () => {
    const decisions = Array.from({ length: 3 }, () => ({ take: 'timer tick at a' }));
    const traces = [{ schema: 'bisim.schedule.1', seed: 1, decisions }];
    expect(await run('none', { traces })).toMatchObject({ verdict: 'ok', runs: 1, events: 3 });
    const { verdict, gaps } = await run('random', { traces });
    expect(verdict).toBe('ok');
    expect(gaps!.find(({ id }) => id === 'unrepeatable-runs')?.text).toMatch(/after event 3/);
  });

  it.each([
    ['cat', /does not seem to speak the adapter protocol/],
    ['sleep 600', /idle for 6 s, so it does not seem to speak the adapter protocol/],
  ])(
    'that is another program (%s) is told so',
    { tags: 'full', timeout: 60_000 },
    async (exec, message) => {
      await expect(fuzzCluster({ exec }, options)).rejects.toThrow(message);
    },
  );

  it('is stopped by --timeout, which is inconclusive', { tags: 'full' }, async () => {
    const exec = 'node adapter.mjs none timeout.pids';
    const result = await toy.run(['fuzz', '--exec', exec, '--budget', '99', '--timeout', '1']);
    expect(result.exitCode).toBe(4);
    expect(result.stdout + result.stderr).toContain('the time limit of 1 s was exceeded');
  });

  it('is stopped by Ctrl-C, which still prints JSON', async () => {
    const exec = 'node adapter.mjs none interrupt.pids';
    const child = toy.start(['fuzz', '--exec', exec, '--budget', '99', '--json']);
    const exit = waitForExit(child);
    await expect
      .poll(() => existsSync(join(toy.root, 'interrupt.pids')), { timeout: 60_000 })
      .toBe(true);
    child.kill('SIGINT');
    const { exitCode, stdout } = await exit;
    expect(exitCode).toBe(130);
    expect(JSON.stringify(JSON.parse(stdout))).toMatch(/"(reason|verdict)":"interrupted"/);
    await expectNoProcessLeft('interrupt.pids');
  });
});

describe('a TypeScript node', () => {
  /** Runs `code` at the third timer. */
  const write = (code: string, stepMs = 60_000): string => {
    toy.write({
      'cluster.mjs': `import { existsSync, writeFileSync } from 'node:fs';
        export default { name: 'faulty', nodes: 1, converge: ['count'], stepMs: ${stepMs},
          start: () => ({ count: 0 }), receive() {}, view: (node) => node,
          timers: { tick(node) { if (++node.count === 3) { ${code} } } } };`,
    });
    return 'cluster.mjs';
  };

  it(
    'in an endless loop is stopped, and reported with its schedule',
    { tags: 'full' },
    async () => {
      const { failure } = await fuzzCluster({ file: write('for (;;);', 500) }, options);
      expect(failure).toMatchObject({
        kind: 'hang',
        summary: 'node a did not return within 500 ms',
      });
      expect(failure!.schedule.events.filter(({ text }) => text === 'tick')).toHaveLength(3);
    },
  );

  it('that ends its thread only once is not taken for correct', async () => {
    const mark = JSON.stringify(join(toy.root, 'mark'));
    const file = write(
      `if (!existsSync(${mark})) { writeFileSync(${mark}, ''); process.exit(3); }`,
    );
    const { failure } = await fuzzCluster({ file }, options);
    expect(failure?.summary).toMatch(/^node a ended its thread/);
  });

  it.each([
    ['a timer', "setTimeout(() => { throw new Error('late'); }, 0);"],
    ['a promise', "void Promise.reject(new Error('late'));"],
    ['a microtask', "queueMicrotask(() => { throw new Error('late'); });"],
  ])('fails by an uncaught error of %s', { tags: 'full' }, async (_, code) => {
    const { failure } = await fuzzCluster({ file: write(code) }, options);
    expect(failure).toMatchObject({
      kind: 'crash',
      summary: 'node a threw: Error: late',
      events: 3,
    });
    expect(failure!.details).toContain('cluster.mjs');
  });

  it('fails if the promise of a write is rejected during a later event', async () => {
    const cluster = {
      name: 'late',
      start: (): { reject?: (error: Error) => void } => ({}),
      receive: () => undefined,
      write: (node: { reject?: (error: Error) => void }) =>
        new Promise((_, reject) => (node.reject = reject)),
      timers: {
        expire: (node: { reject?: (error: Error) => void }) => node.reject?.(new Error('late')),
      },
      view: () => ({}),
    };
    const { failure } = await fuzzCluster({ cluster }, options);
    expect(failure).toMatchObject({ kind: 'crash', events: 2 });
  });

  it(
    'in an endless loop is stopped by an interrupt, long before stepMs',
    { tags: 'full' },
    async () => {
      const mark = join(toy.root, 'looping');
      const file = write(`writeFileSync(${JSON.stringify(mark)}, ''); for (;;);`, 3_600_000);
      const interrupt = new AbortController();
      const running = fuzzCluster({ file }, { ...options, signal: interrupt.signal });
      await expect.poll(() => existsSync(mark), { timeout: 60_000 }).toBe(true);
      interrupt.abort();
      await expect(running).rejects.toThrow('interrupted');
    },
  );
});

it.each([
  [{ restart: true }, /Unrecognized key: "restart"/],
  [{ network: { lossy: true } }, /Unrecognized key: "lossy"/],
  [{ network: 'tcp' }, /"fifo"\|"unordered"/],
  [{ nodes: 0 }, /at nodes/],
  [{ nodes: ['a', 'a'] }, /has a duplicate/],
  [{ write: true }, /expected a function\n.*at write/],
  [{ timeouts: { heartbeat() {} } }, /a timer and a timeout have the same name/],
  [{ view: () => ({ applied: new Set() }) }, /a view contains a Set/],
  [{ view: (_: unknown, view = {}) => Object.assign(view, { view }) }, /cannot be encoded as JSON/],
  [{ view: () => undefined }, /the view is not an object/],
])('refuses a cluster with %o', async (fields, message) => {
  const cluster = { ...primaryBackup(), ...(fields as object) };
  await expect(fuzzCluster({ cluster }, options)).rejects.toThrow(message);
});
