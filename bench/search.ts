/**
 * Measures the engine's search, each run in a process of its own. Run it on an idle machine.
 *
 * Usage: npm run bench -- search [workers [RUNS] | memory [STATES] | [ceiling] MODULE.tla MODEL.cfg [LIBRARY…]]
 * - `workers` compares the wall time of one and two threads, on Paxos and two of the project's models.
 * - `memory` reports the peak resident memory after ten million states of Paxos, with two threads.
 * Without arguments, it does both.
 * - `ceiling` profiles the storing thread of a search with two threads, and estimates the most that any
 *   number of threads could gain.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { formatColumns } from '../conformance/report/text/columns.ts';
import { formatInteger } from '../conformance/base/text/quantities.ts';
import { storingCost } from './search/storingCost.ts';
import { synodCfg, synodSpec } from './search/synod.ts';

interface Model {
  readonly name: string;
  readonly module: string;
  readonly cfgText: string;
  readonly libraryPaths?: readonly string[];
}

interface Measurement {
  /** The numbers of distinct states, generated states and levels. */
  readonly counts: readonly [number, number, number];
  /** The number of states that other threads expanded. */
  readonly delegated: number | undefined;
  readonly wallSeconds: number;
  readonly cpuSeconds: number;
  readonly peakMb: number;
}

const searchScript = `
  const [toolkit, job] = process.argv.slice(1);
  const { model, workers, statesMax } = JSON.parse(job);
  const { loadProgram } = await import(toolkit + 'tla/engine/loadProgram.js');
  const { exploreYielding } = await import(toolkit + 'tla/engine/explore.js');
  const program = await loadProgram(model);
  const [startMs, startCpu] = [performance.now(), process.cpuUsage()];
  const { distinct, generated, depth, workers: usage } = await exploreYielding(program, {
    workers, checkDeadlock: false, memoryMb: 2048, timeoutMs: Infinity,
    signal: new AbortController().signal,
    onProgress: (distinct, _, counts) => { if (distinct >= (statesMax ?? Infinity)) throw counts(); },
  }).catch((thrown) => { if (thrown instanceof Error) throw thrown; return thrown; });
  const { user, system } = process.cpuUsage(startCpu);
  console.log(JSON.stringify({
    counts: [distinct, generated, depth],
    delegated: usage?.delegated,
    wallSeconds: (performance.now() - startMs) / 1e3,
    cpuSeconds: (user + system) / 1e6,
    peakMb: process.resourceUsage().maxRSS / 1024,
  }));
`;

interface RunOptions {
  readonly statesMax?: number;
  readonly nodeFlags?: readonly string[];
}

function measure(model: Model, workers: number, options: RunOptions = {}): Measurement {
  const { statesMax, nodeFlags = [] } = options;
  const toolkit = new URL('../dist/conformance/', import.meta.url).href;
  const job = JSON.stringify({ model, workers, statesMax });
  const args = [...nodeFlags, '--input-type=module', '-e', searchScript, toolkit, job];
  return JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' })) as Measurement;
}

const fastest = (runs: readonly Measurement[]): Measurement =>
  runs.reduce((best, each) => (each.wallSeconds < best.wallSeconds ? each : best));

function compareWorkers(models: readonly Model[], runs: number): void {
  const rows = models.map((model) => {
    const pairs = Array.from({ length: runs }, () => [measure(model, 1), measure(model, 2)]);
    if (new Set(pairs.flat().map(({ counts }) => counts.join())).size > 1)
      throw new Error(`${model.name}: the counts depend on the number of threads`);
    const [one, two] = [
      fastest(pairs.map(([each]) => each!)),
      fastest(pairs.map(([, each]) => each!)),
    ];
    const ratio = one.wallSeconds / two.wallSeconds;
    const figures = [one.wallSeconds, two.wallSeconds, ratio, one.cpuSeconds, two.cpuSeconds];
    return [model.name, formatInteger(one.counts[0]), ...figures.map((each) => each.toFixed(2))];
  });
  const head = [
    'model',
    'states',
    '1 thread, s',
    '2 threads',
    'ratio',
    '1 thread, CPU s',
    '2 threads',
  ];
  console.log(formatColumns([head, ...rows], { rightAligned: [1, 2, 3, 4, 5, 6] }).join('\n'));
}

function reportMemory(model: Model, statesMax: number): void {
  const { counts, peakMb, wallSeconds, cpuSeconds } = measure(model, 2, { statesMax });
  const time = `${wallSeconds.toFixed(0)} s, ${cpuSeconds.toFixed(0)} CPU s`;
  console.log(
    `${model.name}: ${formatInteger(counts[0])} states, ${peakMb.toFixed(0)} MB at peak, ${time}`,
  );
}

function reportCeiling(model: Model, folder: string): void {
  const nodeFlags = ['--cpu-prof', `--cpu-prof-dir=${folder}`, '--cpu-prof-name=profile.json'];
  const { counts, delegated = 0 } = measure(model, 2, { nodeFlags });
  if (delegated === 0) throw new Error(`${model.name}: the search used one thread`);
  const cost = storingCost(join(folder, 'profile.json'), counts[0], delegated);
  const shares = Object.entries(cost).map(
    ([part, share]) => `${part} ${(100 * share).toFixed(1)}%`,
  );
  const ceiling = 1 / Object.values(cost).reduce((sum, share) => sum + share);
  console.log(
    `${model.name}: at most ${ceiling.toFixed(1)} times one thread (${shares.join(', ')})`,
  );
}

function readModel(module: string, cfg: string, ...libraries: readonly string[]): Model {
  return {
    name: basename(cfg, '.cfg'),
    module: resolve(module),
    cfgText: readFileSync(cfg, 'utf8'),
    libraryPaths: libraries.map((each) => resolve(each)),
  };
}

function projectModel(module: string, cfg: string): Model {
  const inSpecs = (path: string): string =>
    fileURLToPath(new URL(`../specs/${path}`, import.meta.url));
  return readModel(inSpecs(module), inSpecs(cfg), inSpecs('library'));
}

const [mode, ...operands] = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), 'bisim-bench-'));
try {
  const module = join(folder, 'Synod.tla');
  writeFileSync(module, synodSpec);
  const synod = (ballotCount: number, values: string): Model => ({
    name: `Paxos, ${ballotCount} ballots`,
    module,
    cfgText: synodCfg(ballotCount, values),
  });
  if (mode === 'ceiling')
    reportCeiling(readModel(operands[0]!, operands[1]!, ...operands.slice(2)), folder);
  if (mode?.endsWith('.tla'))
    compareWorkers([readModel(mode, operands[0]!, ...operands.slice(1))], 3);
  if (mode === undefined || mode === 'workers') {
    const models = [
      synod(3, '{u, v, w, x, y}'),
      projectModel('repair/MCDoubt.tla', 'repair/MCDoubt-Torn.cfg'),
      projectModel('backup/MCRegionRestore.tla', 'backup/MCRegionRestore-All.cfg'),
    ];
    compareWorkers(models, Number(operands[0] ?? 3));
  }
  if (mode === undefined || mode === 'memory')
    reportMemory(synod(4, '{u, v, w}'), Number(operands[0] ?? 10_000_000));
} finally {
  rmSync(folder, { recursive: true });
}
