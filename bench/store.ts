/**
 * Compares three storage nodes with a three-member etcd. They take turns on the same disk, with
 * fsync on.
 *
 * Log syncs take 13% of a node's CPU, garbage collection 8%, JIT compilation 6%, socket writes 5%,
 * and checksums and string conversion about 4% each. A fifth of the load only halves p99: batches
 * shrink, which quadruples the CPU per put, and minor collections still pause nodes for 10 to 25
 * ms. Heaps may grow by 256 MB between full collections (`src/main/heapGrowth.ts`).
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { cpus, loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { startTriad } from './endpoint/targets.ts';
import { etcdVersion, startEtcd } from './store/etcd.ts';
import { readFlags } from './store/flags.ts';
import { valueBytesMax } from './store/grpc.ts';
import { seededRandom } from './store/loads.ts';
import { fileSystemOf, measureDisk } from './store/machine.ts';
import { fill, measure } from './store/measure.ts';
import type { Measurement, RunOptions } from './store/measure.ts';
import { median, printRatios, printTable } from './store/report.ts';
import type { Results } from './store/report.ts';
import { etcdWorkloads, makeValues, nativeWorkloads, putItemWorkload } from './store/workloads.ts';
import type { Workload } from './store/workloads.ts';

const flags = readFlags();
const repository = resolve(import.meta.dirname, '..');
const options: RunOptions = {
  values: makeValues(flags.keys, flags.value),
  inFlight: flags['in-flight'],
  clients: flags.clients,
  seconds: flags.seconds,
  random: seededRandom(flags.seed),
};

/** Includes servers that are still starting, so that an interrupt stops them too. */
const servers: Promise<{ close(): Promise<void> }>[] = [];
let isStopping = false;

async function stopServers(): Promise<void> {
  isStopping = true;
  await Promise.allSettled(servers.map(async (server) => (await server).close()));
}

async function setUpTriad(system: string, checkout: string, folder: string): Promise<Workload[]> {
  if (isStopping) throw new Error('interrupted');
  const starting = startTriad({
    folder: join(folder, system),
    build: resolve(checkout, 'dist/src'),
    groups: flags.groups,
    profile: system === 'triad' ? flags.profile : undefined,
    hasMetadata: true,
  });
  servers.push(starting);
  const region = await starting;
  const native = await nativeWorkloads(system, region, options);
  return [...native, await putItemWorkload(system, region, options)];
}

async function setUpEtcd(folder: string): Promise<Workload[]> {
  const version = etcdVersion(flags.etcd);
  if (version === undefined) {
    console.log(`Skipping etcd: cannot run '${flags.etcd}'. Install it, or pass --etcd PROGRAM.`);
    return [];
  }
  if (flags.value > valueBytesMax) {
    console.log(`Skipping etcd: the gRPC client is limited to --value ${valueBytesMax}.`);
    return [];
  }
  console.log(`etcd ${version}`);
  const starting = startEtcd(flags.etcd, folder);
  servers.push(starting);
  return etcdWorkloads(await starting, options);
}

async function measureRounds(workloads: readonly Workload[], run: RunOptions): Promise<Results> {
  const results = new Map(workloads.map((workload) => [workload, [] as Measurement[]]));
  for (let round = 0; round < flags.rounds; round += 1) {
    for (const workload of round % 2 === 0 ? workloads : workloads.toReversed()) {
      const measured = await measure(workload, run);
      if (measured.failed > 0) process.exitCode = 1;
      results.get(workload)!.push(measured);
    }
  }
  return results;
}

async function compare(workloads: readonly Workload[], warmSeconds: number): Promise<void> {
  if (workloads.length === 0) return;
  for (const workload of workloads) {
    console.error(`Warming up ${workload.system} ${workload.op}`);
    await measure(workload, { ...options, seconds: warmSeconds });
  }
  const saturated = await measureRounds(workloads, options);
  printTable(`${options.inFlight} in flight`, saturated);
  printRatios(saturated, ['perSecond', 'serverUs']);

  const rates = [...saturated.values()].map((runs) => median(runs.map((run) => run.perSecond)));
  const perSecond = flags.rate ?? Math.round(Math.min(...rates) / 2);
  if (perSecond === 0) return;
  const paced = await measureRounds(workloads, { ...options, perSecond });
  printTable(`${perSecond} per second`, paced);
  printRatios(paced, ['p99Ms', 'serverUs']);
}

async function run(folder: string): Promise<void> {
  const { syncMs, p99Ms } = measureDisk(folder, 1, 0.5);
  console.log(
    `${cpus().length} × ${cpus()[0]?.model}, load ${loadavg()[0]!.toFixed(1)}, Node ${process.version}\n` +
      `${fileSystemOf(folder)}, fdatasync mean ${syncMs.toFixed(2)} ms, p99 ${p99Ms.toFixed(2)} ms\n` +
      `${flags.keys} keys of ${flags.value} bytes, ${flags.groups} groups, ${flags.clients} client(s)`,
  );
  const all = [...(await setUpEtcd(folder)), ...(await setUpTriad('triad', repository, folder))];
  if (flags.baseline !== undefined)
    all.push(...(await setUpTriad('baseline', flags.baseline, folder)));
  const isChosen = ({ system, op }: Workload): boolean =>
    flags.only.includes(op) ||
    (system === 'etcd' && op === 'put' && flags.only.includes('PutItem'));
  const reads = all.filter((each) => isChosen(each) && each.op === 'get');
  const writes = all.filter((each) => isChosen(each) && each.op !== 'get');
  if (reads.length > 0)
    for (const workload of all) if (workload.op === 'put') await fill(workload, options);
  await compare(writes, flags.warm);
  await compare(reads, flags.warm / 4);
}

execFileSync(process.execPath, ['scripts/build.js', 'src'], { cwd: repository, stdio: 'inherit' });
const interrupted = new Promise<void>((done) => {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => done());
});
const folder = mkdtempSync(join(tmpdir(), 'triad-bench-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
const isInterrupted = await Promise.race([
  run(folder).then(() => false),
  interrupted.then(() => true),
]).finally(stopServers);
if (isInterrupted) process.exit(130);
