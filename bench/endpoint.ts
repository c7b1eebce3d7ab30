/**
 * Compares the endpoint of a region of three durable nodes with dynalite, a single in-memory
 * process. They take turns serving the same signed requests for 1 KB items over 64 connections. The
 * benchmark reports the throughput, the CPU time per request in each process, and the latency at
 * half the maximum rate, next to the latency of a raw write and fdatasync.
 *
 * Usage: npm run bench -- endpoint [--seconds N] [--warm SECONDS] [--rounds N] [--groups N]
 *        [--connections N] [--only put,get,update,query,transact] [--alone] [--bare]
 *        [--profile FOLDER]
 *
 * --alone omits dynalite. --bare replaces it with a second triad region that has no metadata
 * service. --profile writes a CPU profile of each of the region's processes. Exits with 1 if an
 * operation failed.
 */
import { execFileSync, fork } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { cpus, loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import type { LoadCommand, LoadOptions } from './endpoint/load.ts';
import { operations } from './endpoint/operations.ts';
import type { OperationName } from './endpoint/operations.ts';
import { startDynalite, startTriad } from './endpoint/targets.ts';
import type { Target } from './endpoint/targets.ts';
import { cpuOf } from './store/cpuOf.ts';
import type { LoadResult } from './store/loads.ts';
import { fileSystemOf, measureDisk } from './store/machine.ts';

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '3' },
    warm: { type: 'string', default: '20' },
    rounds: { type: 'string', default: '3' },
    groups: { type: 'string', default: '8' },
    connections: { type: 'string', default: '64' },
    only: { type: 'string', default: 'put,get,update,query' },
    alone: { type: 'boolean', default: false },
    bare: { type: 'boolean', default: false },
    profile: { type: 'string' },
  },
});
const seconds = Number(values.seconds);
const names = values.only.split(',') as OperationName[];
for (const name of names) {
  if (name in operations) continue;
  throw new Error(`--only ${name}: expected one of ${Object.keys(operations).join(', ')}`);
}

const cwd = resolve(import.meta.dirname, '..');
const loadGenerator = fork(join(import.meta.dirname, 'endpoint/load.ts'), {
  execArgv: ['--import', 'jiti/register'],
  cwd,
});
const callLoadGenerator = <T>(command: LoadCommand): Promise<T> =>
  new Promise((onResult, reject) => {
    const onExit = (): void => reject(new Error('the load generator exited'));
    loadGenerator.once('exit', onExit);
    loadGenerator.once('message', (result) => {
      loadGenerator.off('exit', onExit);
      onResult(result as T);
    });
    loadGenerator.send(command);
  });

interface Measurement extends LoadResult {
  readonly perSecond: number;
  /** CPU microseconds per operation in each server process. The client is not counted. */
  readonly cost: ReadonlyMap<string, number>;
}

const sum = (numbers: Iterable<number>): number =>
  [...numbers].reduce((all, each) => all + each, 0);
const median = (numbers: readonly number[]): number =>
  [...numbers].sort((a, b) => a - b)[Math.floor(numbers.length / 2)] ?? NaN;

async function measure(
  { endpoint, pids }: Target,
  options: Omit<LoadOptions, 'to'>,
): Promise<Measurement> {
  const cpuByProcess = (): Map<string, number> =>
    new Map([...pids].map(([name, pid]) => [name, cpuOf(pid)]));
  const before = cpuByProcess();
  const result = await callLoadGenerator<LoadResult>({ load: { to: endpoint, ...options } });
  const cost = [...cpuByProcess()].map(([name, cpu]): [string, number] => [
    name,
    (1e6 * (cpu - before.get(name)!)) / result.done,
  ]);
  if (result.failed > 0) process.exitCode = 1;
  return { ...result, perSecond: result.done / result.seconds, cost: new Map(cost) };
}

function printRuns(name: string, op: string, runs: readonly Measurement[]): void {
  const medianOf = (value: (run: Measurement) => number): number => median(runs.map(value));
  const costs = [...runs[0]!.cost.keys()].map(
    (role) => `${role} ${medianOf(({ cost }) => cost.get(role)!).toFixed(0)}`,
  );
  const failed = sum(runs.map((run) => run.failed));
  console.log(
    `  ${name.padEnd(8)} ${op}: ${medianOf(({ perSecond }) => perSecond).toFixed(0)}/s, ` +
      `${medianOf(({ cost }) => sum(cost.values())).toFixed(0)} CPU µs (${costs.join(', ')}); ` +
      `p50 ${medianOf(({ p50Ms }) => p50Ms).toFixed(1)} ms, p99 ${medianOf(({ p99Ms }) => p99Ms).toFixed(1)} ms` +
      (failed === 0 ? '' : `; ${failed} FAILED`),
  );
}

async function compare(op: OperationName, targets: readonly Target[], folder: string) {
  const connections = Number(values.connections);
  const fullRateRuns = targets.map((): Measurement[] => []);
  const halfRateRuns = targets.map((): Measurement[] => []);
  const rawSyncMs: number[] = [];
  // Warms up first, so that JIT compilation is not measured.
  for (const target of targets)
    await measure(target, { op, connections, seconds: Number(values.warm) });
  for (let round = 0; round < Number(values.rounds); round += 1) {
    for (const [i, target] of targets.entries()) {
      const run = await measure(target, { op, connections, seconds });
      fullRateRuns[i]!.push(run);
      const perSecond = run.perSecond / 2;
      halfRateRuns[i]!.push(await measure(target, { op, connections, seconds, perSecond }));
    }
    rawSyncMs.push(measureDisk(folder, 1, 1).p99Ms);
  }
  for (const [i, { name }] of targets.entries()) {
    printRuns(name, op, fullRateRuns[i]!);
    printRuns(name, `${op}, half the rate`, halfRateRuns[i]!);
  }
  const [ours, theirs] = fullRateRuns.map((runs) => median(runs.map(({ perSecond }) => perSecond)));
  const ratio =
    theirs === undefined ? '' : `${(ours! / theirs).toFixed(2)} times ${targets[1]!.name}; `;
  const p99Ms = median(halfRateRuns[0]!.map((run) => run.p99Ms));
  console.log(
    `${op}: ${ratio}p99 at half the rate ${p99Ms.toFixed(1)} ms, p99 of a raw write and ` +
      `fdatasync ${median(rawSyncMs).toFixed(1)} ms; load ${loadavg()[0]!.toFixed(1)}`,
  );
}

async function run(): Promise<void> {
  execFileSync(process.execPath, ['scripts/build.js', 'src'], { cwd });
  const folder = mkdtempSync(join(tmpdir(), 'triad-bench-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const targets: Target[] = [];
  const stopAll = async (): Promise<void> => {
    loadGenerator.kill();
    await Promise.all(targets.map((target) => target.close()));
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => void stopAll().then(() => process.exit(130)));
  }
  try {
    const { groups, profile, alone, bare } = values;
    const region = { groups: Number(groups), profile };
    const ours = { ...region, folder: join(folder, 'triad'), hasMetadata: true };
    targets.push(await startTriad(ours));
    const bareRegion = { ...region, folder: join(folder, 'bare'), hasMetadata: false };
    if (bare) targets.push(await startTriad(bareRegion));
    const peer = alone || bare ? undefined : await startDynalite();
    if (peer !== undefined && 'missing' in peer) {
      console.log(`dynalite is skipped because it could not be installed: ${peer.missing}`);
    } else if (peer !== undefined) targets.push(peer);
    console.log(
      `${cpus().length} × ${cpus()[0]?.model}, node ${process.version}; ${fileSystemOf(folder)}; ` +
        `${groups} groups, ${values.connections} connections`,
    );
    for (const { endpoint } of targets) await callLoadGenerator({ fill: endpoint });
    for (const op of names) await compare(op, targets, folder);
  } finally {
    await stopAll();
  }
}

await run();
