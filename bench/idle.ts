/**
 * Measures the startup time and idle cost of a region. Startup runs from launching the first
 * process to the first acknowledged write, once with an empty directory and once more with the same
 * directory. The benchmark then reports the CPU and memory use of all processes while idle. With
 * --crash, all processes are killed before the second start, so the region must wait for the old
 * leaders' leases to expire.
 *
 * Usage: npm run bench -- idle [--groups N] [--seconds N] [--crash]
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import pino from 'pino';
import type * as ClientModule from '../src/services/requests/client.ts';
import type * as DevRegionModule from '../src/services/local/devRegion.ts';
import type { DevRegion } from '../src/services/local/devRegion.ts';
import { cpuOf, memoryOf } from './store/cpuOf.ts';

const { values } = parseArgs({
  options: {
    groups: { type: 'string', default: '2000' },
    seconds: { type: 'string', default: '60' },
    crash: { type: 'boolean', default: false },
  },
});
const repository = resolve(import.meta.dirname, '..');
const groups = Number(values.groups);
const seconds = Number(values.seconds);

execFileSync(process.execPath, [join(repository, 'scripts/build.js'), 'src']);
const importBuilt = (name: string): Promise<unknown> =>
  import(join(repository, 'dist/src/services', `${name}.js`));
const { startDevRegion } = (await importBuilt('local/devRegion')) as typeof DevRegionModule;
const { connect } = (await importBuilt('requests/client')) as typeof ClientModule;

const folder = mkdtempSync(join(tmpdir(), 'triad-bench-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
const rolesOf = ({ region }: DevRegion): string[] => [
  ...region.nodes.map(({ id }) => id),
  'control',
];
const pidsOf = (region: DevRegion): [string, number][] =>
  rolesOf(region).map((role) => [role, region.process(role)?.pid ?? 0]);
let running: DevRegion | undefined;
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => void running?.close().then(() => process.exit(130)));
}

async function start(name: string): Promise<DevRegion> {
  const startMs = performance.now();
  const region = await startDevRegion({
    folder,
    groups,
    inMemory: false,
    controlPort: 17_498,
    logger: pino({ level: 'silent' }),
    program: [process.execPath, join(repository, 'dist/src/main.js')],
  });
  running = region;
  const upMs = performance.now() - startMs;
  const client = connect(region.region.nodes, groups, { timeoutMs: 60_000 });
  await client.put('a', '1');
  const firstMs = performance.now() - startMs;
  for (let key = 0; key < groups; key += 100) {
    await Promise.all(
      Array.from({ length: Math.min(100, groups) }, (_, i) => client.get(`k${key + i}`)),
    );
  }
  const allMs = performance.now() - startMs;
  client.close();
  const cpu = pidsOf(region).reduce((sum, [, pid]) => sum + cpuOf(pid), 0);
  console.log(
    `${name}: up after ${upMs.toFixed(0)} ms, first write answered after ${firstMs.toFixed(0)} ms, ` +
      `${groups} reads over all groups after ${allMs.toFixed(0)} ms; lease ` +
      `${region.region.leaseMs} ms; ${cpu.toFixed(1)} CPU s until then; load ${loadavg()[0]!.toFixed(1)}`,
  );
  return region;
}

async function stop(region: DevRegion): Promise<void> {
  if (values.crash) for (const [, pid] of pidsOf(region)) process.kill(pid, 'SIGKILL');
  await region.close();
  running = undefined;
}

async function measureIdle(region: DevRegion): Promise<void> {
  // Lets the background work of startup finish.
  await new Promise((done) => setTimeout(done, 3_000));
  const pids = pidsOf(region);
  const before = pids.map(([, pid]) => cpuOf(pid));
  const startMs = performance.now();
  await new Promise((done) => setTimeout(done, 1_000 * seconds));
  const elapsedMs = performance.now() - startMs;
  let [cpuPercent, rss, pss] = [0, 0, 0];
  const perProcess = pids.map(([role, pid], i) => {
    const used = (100_000 * (cpuOf(pid) - before[i]!)) / elapsedMs;
    const { rssMb, pssMb } = memoryOf(pid);
    cpuPercent += used;
    rss += rssMb;
    pss += pssMb;
    return `${role} ${used.toFixed(1)} % ${rssMb.toFixed(0)} MB`;
  });
  console.log(
    `idle for ${(elapsedMs / 1_000).toFixed(0)} s, ${groups} groups: ${cpuPercent.toFixed(1)} % of a core, ` +
      `${rss.toFixed(0)} MB resident (${pss.toFixed(0)} MB with shared memory counted once): ` +
      perProcess.join(', '),
  );
}

await stop(await start('fresh folder'));
const restarted = await start(values.crash ? 'old folder, after kill -9 of all' : 'old folder');
await measureIdle(restarted);
await stop(restarted);
