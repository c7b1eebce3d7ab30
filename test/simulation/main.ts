/**
 * The entry point of `npm run storm`, which simulates one region under faults for each seed. For
 * every failing seed it prints the reason and a command that reproduces it.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { deserialize } from 'node:v8';
import type { ModelBehaviour } from 'bisim';
import { cellsMatching } from './grayRuns.ts';
import { diagramHtml } from './diagram.ts';
import type { FrameTransit, LogLine } from './diagram.ts';
import { reportDirectory, reproductionCommand, shrink, workloadFlagNames } from './shrink.ts';
import { runSimulation } from './simulation.ts';
import type { SimulationOptions, SimulationResult, Variant } from './simulationOptions.ts';
import { seedsPerSet } from './seedTurns.ts';
import { afterBehaviour, shortRuns, variantNamed, variantNames } from './variants.ts';

const usage = `npm run storm -- [--seeds N] [--first SEED] [--minutes M] [--twice] [--json]

  --seeds N, --first SEED  the number of seeds and the first one (default: 100, from 1)
  --minutes M              stop after this many minutes, even if seeds remain
  --operations N           stop after this many client operations
  --failures N             stop after this many failing runs (default: 5; with --cells, none)
  --twice                  run each seed twice, and require the same digest
  --json                   print all counts as one line of JSON; failures go to standard error
  --verbose                print the event log
  --shrink-seconds S       the time limit for shrinking a failing seed (default: 60;
                           with --cells or --short-runs, 0, which also omits the diagram)
  --only 1,2,3 | none      inject only these of the seed's faults
  --skip-steps 0,2         leave out these steps of the run's stages
  --clients N              the number of clients (default: 10)
  --variant NAME           one of the kinds of run that npm run verify:all makes: see variants.ts
  --variant generated      let each seed draw its region, workload, faults, actions and limits
  --cells all | WORD,…     run each seed in every cell whose name has all these words, such as
                           gray,diskHung or cuts: see grayRuns.ts. --variant also accepts a cell's name
  --short-runs             make the short seeded runs of npm run verify:all, once for each seed of
                           the project
  --behaviour FILE         follow the behaviour of a spec that a failed run of verify has saved
  --held                   check each replica step against specs/paxos
  --aimed                  begin with faults and calls that race with elections and reconfigurations
  --tables                 add clients of every DynamoDB data operation, and endpoints that are killed
  --transactions           add a bank instead, whose coordinators crash, pause and have skewed clocks
  --splits                 give tables dedicated groups, which split and move
  --disasters              restores, forced recovery, archive loss, zone loss and full disks,
                           singly and in pairs, while clients transfer money
`;

function readArguments() {
  try {
    return parseArgs({
      options: {
        seeds: { type: 'string', default: '100' },
        first: { type: 'string', default: '1' },
        minutes: { type: 'string', default: 'Infinity' },
        operations: { type: 'string', default: String(Number.MAX_SAFE_INTEGER) },
        failures: { type: 'string' },
        twice: { type: 'boolean', default: false },
        json: { type: 'boolean', default: false },
        verbose: { type: 'boolean', default: false },
        'shrink-seconds': { type: 'string' },
        only: { type: 'string' },
        'skip-steps': { type: 'string' },
        clients: { type: 'string' },
        variant: { type: 'string' },
        cells: { type: 'string' },
        'short-runs': { type: 'boolean', default: false },
        behaviour: { type: 'string' },
        tables: { type: 'boolean', default: false },
        transactions: { type: 'boolean', default: false },
        splits: { type: 'boolean', default: false },
        disasters: { type: 'boolean', default: false },
        held: { type: 'boolean', default: false },
        aimed: { type: 'boolean', default: false },
        help: { type: 'boolean', short: 'h', default: false },
      },
    }).values;
  } catch (error) {
    return exitWithUsage((error as Error).message);
  }
}

function exitWithUsage(why: string): never {
  process.stderr.write(`${why}\n\n${usage}`);
  process.exit(2);
}

const flags = readArguments();
if (flags.help) {
  process.stdout.write(usage);
  process.exit();
}

function numericFlag(
  name: 'seeds' | 'first' | 'minutes' | 'operations' | 'clients' | 'failures' | 'shrink-seconds',
  fallback?: number,
): number {
  if (flags[name] === undefined && fallback !== undefined) return fallback;
  const value = Number(flags[name]);
  if (value >= 0 && (Number.isInteger(value) || name === 'minutes')) return value;
  return exitWithUsage(`--${name} ${flags[name]}: expected a non-negative integer`);
}

const [seeds, first, minutes] = [
  numericFlag('seeds'),
  numericFlag('first'),
  numericFlag('minutes'),
];
const only = flags.only
  ?.split(',')
  .filter((each) => each !== 'none')
  .map(Number);

const skippedSteps = flags['skip-steps']?.split(',').map(Number);
for (const [name, indexes] of Object.entries({ only, 'skip-steps': skippedSteps }))
  if (indexes?.every(Number.isInteger) === false)
    exitWithUsage(`--${name}: expected integers, separated by commas`);

const selectors = (['variant', 'behaviour', 'cells', 'short-runs'] as const).filter(
  (name) => flags[name],
);
if (selectors.length > 1) exitWithUsage(`choose only one of --${selectors.join(' and --')}`);
const workloadFlag = workloadFlagNames.find((name) => flags[name]);
if (selectors.length > 0 && workloadFlag !== undefined)
  exitWithUsage(
    `--${selectors[0]} chooses the workload and the checks, so remove --${workloadFlag}`,
  );
const cellNames = flags.cells === undefined ? undefined : cellsMatching(flags.cells);
if (cellNames?.length === 0)
  exitWithUsage(
    `--cells ${flags.cells}: expected all, or words of a name such as gray-diskHung-splitting-0`,
  );
const isSweep = cellNames !== undefined || flags['short-runs'];
const shrinkMs = numericFlag('shrink-seconds', isSweep ? 0 : 60) * 1_000;

function presetOptions(seed: number, variant: string | undefined): Variant {
  const { behaviour: path } = flags;
  if (variant !== undefined)
    return (
      variantNamed(variant, seed) ??
      exitWithUsage(`--variant ${variant}: expected one of ${variantNames.join(', ')}`)
    );
  if (path === undefined) return {};
  if (!existsSync(path)) exitWithUsage(`--behaviour ${path}: there is no such file`);
  return { behaviour: deserialize(readFileSync(path)) as ModelBehaviour, ...afterBehaviour };
}

const optionsOf = (seed: number, variant: string | undefined): SimulationOptions => ({
  seed,
  tables: flags.tables,
  transactions: flags.transactions,
  splits: flags.splits,
  disasters: flags.disasters,
  held: flags.held,
  aimed: flags.aimed,
  ...presetOptions(seed, variant),
  ...(flags.clients !== undefined && { clients: numericFlag('clients') }),
  ...(only !== undefined && { only }),
  ...(skippedSteps !== undefined && { skippedSteps }),
});

function* plannedRuns(): Generator<SimulationOptions> {
  for (let seed = first; seed < first + seeds; seed += 1) {
    if (flags['short-runs'])
      yield* shortRuns.map((name, i) => optionsOf(seed * seedsPerSet + i + 1, name));
    else yield* (cellNames ?? [flags.variant]).map((name) => optionsOf(seed, name));
  }
}
const runCount = seeds * (flags['short-runs'] ? shortRuns.length : (cellNames?.length ?? 1));
const unit = isSweep ? 'runs' : 'seeds';

const endMs = performance.now() + minutes * 60_000;
/** `judged` and `skipped` count the steps that were and were not checked against a spec. */
const total = {
  seeds: 0,
  failed: [] as number[],
  faults: 0,
  operations: 0,
  simulatedSeconds: 0,
  judged: 0,
  skipped: 0,
};
/** The totals of new leaders, replaced members (`changes`) and splits. */
const regionCounts = { leaders: 0, changes: 0, splits: 0 };
const faultCounts: Record<string, number> = {};
const excused: Record<string, number> = {};
/**
 * For each seed, the time from the end of the faults until all keys were served, and until all
 * nodes were ready.
 */
const [servedMs, readyMs]: [number[], number[]] = [[], []];

const print = (text: string): void => void process.stdout.write(`${text}\n`);
/**
 * With `--json`, failures go to standard error, so that standard output is only the line of JSON.
 */
const printFailure = (text: string): void => {
  (flags.json ? process.stderr : process.stdout).write(`${text}\n`);
};

const progressMs = 10_000;
let lastProgressMs = performance.now();
function printProgress(): void {
  if (!process.stderr.isTTY || performance.now() - lastProgressMs < progressMs) return;
  lastProgressMs = performance.now();
  const { seeds: seedsDone, failed, faults } = total;
  process.stderr.write(
    `${seedsDone} of ${runCount} ${unit}, ${faults} faults, ${failed.length} failed\n`,
  );
}

const formatLogLine = ({ atUs, message }: LogLine): string =>
  `${(atUs / 1e6).toFixed(4)} ${message}`;

function quantiles(samples: number[]): {
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
} {
  const sorted = samples.toSorted((a, b) => a - b);
  const quantile = (fraction: number): number =>
    sorted[Math.ceil(fraction * sorted.length) - 1] ?? 0;
  return { p50: quantile(0.5), p99: quantile(0.99), max: quantile(1) };
}

function addToTotals(result: SimulationResult): void {
  for (const [reason, count] of Object.entries(result.excused ?? {}))
    excused[reason] = (excused[reason] ?? 0) + count;
  const { injectedKinds, history, simulatedMs, logLines } = result;
  regionCounts.leaders += result.leaders;
  regionCounts.changes += result.changes;
  regionCounts.splits += result.splits;
  servedMs.push(result.servedMs);
  readyMs.push(result.readyMs);
  total.seeds += 1;
  total.faults += injectedKinds.length;
  total.operations += history.length;
  for (const { judged, skipped } of result.held) {
    total.judged += judged;
    total.skipped += skipped;
  }
  total.simulatedSeconds += simulatedMs / 1_000;
  for (const kind of injectedKinds) faultCounts[kind] = (faultCounts[kind] ?? 0) + 1;
  if (flags.verbose && !flags.json) print(logLines.map(formatLogLine).join('\n'));
}

/** Shrinks a failing seed, reports it, and writes its diagram. */
async function reportFailure(failed: SimulationResult, original: SimulationOptions): Promise<void> {
  const { seed } = failed;
  total.failed.push(seed);
  printFailure(`seed ${seed}: ${failed.failure}\n${failed.context ?? ''}`.trimEnd());
  if (isSweep && shrinkMs === 0) return printFailure(`  repeat: ${reproductionCommand(original)}`);
  // A disaster seed has at most two disasters and no other faults, so there is nothing to shrink.
  const skipsShrinking = only !== undefined || flags.disasters;
  const { options } = skipsShrinking
    ? { options: original }
    : await shrink(failed, original, shrinkMs);
  const transits: FrameTransit[] = [];
  const {
    failure = '',
    failedUs,
    logLines,
  } = await runSimulation({
    ...options,
    onFrameArrived: (transit) => void transits.push(transit),
  });
  const command = reproductionCommand(options);
  mkdirSync(reportDirectory, { recursive: true });
  const path = `${reportDirectory}/storm-${seed}.html`;
  const title = `seed ${seed}: ${failure}`;
  writeFileSync(path, diagramHtml({ title, command, transits, logLines, failedUs }));
  printFailure(`  repeat: ${command}\n  diagram: ${path}`);
}

const startMs = performance.now();
const failuresMax = numericFlag('failures', cellNames === undefined ? 5 : Infinity);
const operationsMax = numericFlag('operations');
let isStopped = false;
// The first signal stops after the current seed and prints the summary. A second one exits at once.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => (isStopped = true));
// A reader such as `head` may stop before the end.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  isStopped = true;
});
const shouldStop = (): boolean =>
  isStopped ||
  performance.now() >= endMs ||
  total.operations >= operationsMax ||
  total.failed.length >= failuresMax;
for (const options of plannedRuns()) {
  if (shouldStop()) break;
  const { seed } = options;
  if (flags.verbose && !flags.json && options.plan) print(JSON.stringify(options.plan));
  const result = await runSimulation(options);
  if (flags.twice) {
    const { digest } = await runSimulation(options);
    if (digest !== result.digest) {
      total.failed.push(seed);
      printFailure(`seed ${seed}: two runs differ: ${result.digest} and ${digest}`);
    }
  }
  addToTotals(result);
  if (result.failure !== undefined) await reportFailure(result, options);
  printProgress();
}
const seconds = (performance.now() - startMs) / 1_000;
const speed = Math.round(total.simulatedSeconds / seconds);
const summary = {
  ...total,
  simulatedSeconds: Math.round(total.simulatedSeconds),
  counts: faultCounts,
  speed,
  ...regionCounts,
  servedMs: quantiles(servedMs),
  readyMs: quantiles(readyMs),
  excused,
};
const notes = Object.entries(excused).map(([reason, count]) => `excused: ${count} ${reason}`);
const text =
  `${total.seeds} ${unit}, ${total.failed.length} failed; ${total.faults} faults, ${total.operations} operations; ` +
  (flags.splits
    ? `${regionCounts.splits} splits, ${regionCounts.changes} replaced members; `
    : '') +
  `${summary.simulatedSeconds} simulated seconds, ${speed} a second`;
print(flags.json ? JSON.stringify(summary) : [...notes, text].join('\n'));
process.exitCode = total.failed.length > 0 ? 1 : 0;
