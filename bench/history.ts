/**
 * Compares Bisim's linearizability checker with Porcupine. They take turns on the same history
 * files, and the benchmark reports the CPU time of the check alone (the median of warm runs), the
 * peak memory and the ratio. The inputs are Porcupine's recorded histories, the large sets that
 * have performance targets, and a grid of generated sets. By default it runs part of the grid,
 * which takes a few minutes. --full runs all of it, which takes over an hour.
 *
 * Usage: npm run bench -- history [--full] [--sets etcd,kv,big,some,grid,collections] [--seed N]
 *        [--timeout seconds] [--budget ms] [--only TEXT] [--table FILE] [--summary FILE]
 *        [--ablation]
 *
 * The timeout applies to each check, so the time of an undecided check is a lower bound. --table
 * appends one JSON line per history and resumes an earlier run. --summary only prints such a table.
 * The set `collections` instead measures the command on queues and sets, without Porcupine.
 * The set `retries` measures what retried enqueues add to that.
 * --ablation disables each optimization in turn, and does not run Porcupine. Exits with 1 if two
 * verdicts differ.
 */
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { parseArgs } from 'node:util';
import { ablationTable } from './history/ablation.ts';
import { buildPorcupine, runBisim, runPorcupine } from './history/checkers.ts';
import { compareCollections, compareRetries } from './history/collections.ts';
import { generate, setName } from './history/generate.ts';
import { etcdHistories, kvHistories } from './history/recorded.ts';
import { ablationSets, bigSets, gridSets, quickSets } from './history/sets.ts';
import { summaryTable } from './history/summary.ts';
import type { Pair } from './history/summary.ts';

const { values } = parseArgs({
  options: {
    full: { type: 'boolean', default: false },
    sets: { type: 'string' },
    seed: { type: 'string', default: '7' },
    timeout: { type: 'string' },
    budget: { type: 'string', default: '300' },
    only: { type: 'string', default: '' },
    table: { type: 'string' },
    summary: { type: 'string' },
    ablation: { type: 'boolean', default: false },
  },
});
const folder = mkdtempSync(join(tmpdir(), 'bisim-bench-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => process.exit(130));

const seed = Number(values.seed);
const limits = { timeout: values.timeout ?? (values.full ? '10' : '2'), budget: values.budget };
const expected = new Map<string, string>();
const pairs: Pair[] = values.table === undefined ? [] : readTable(values.table);
let differences = 0;

if (values.sets === 'collections') compareCollections(folder, seed);
else if (values.sets === 'retries') compareRetries(folder, seed);
else if (values.summary === undefined) {
  const built = buildPorcupine(folder);
  if ('missing' in built) console.log(`Porcupine is skipped: ${built.missing}`);
  const porcupine = 'missing' in built ? undefined : built;
  console.log(`${cpus()[0]?.model}, node ${process.version}, seed ${seed}`);
  if (values.ablation) ablate(porcupine);
  else compareAll(porcupine);
} else report(readTable(values.summary));

function ablate(porcupine: OptionalPorcupine): void {
  const etcd = porcupine === undefined ? [] : etcdHistories(porcupine.module);
  const columns = [
    { name: 'etcd', files: etcd.map(({ name, lines }) => writeHistory(name, lines)) },
    ...ablationSets(seed).map((set) => {
      return { name: setName(set), files: [writeHistory(setName(set), generate(set))] };
    }),
  ].filter(({ files }) => files.length > 0);
  for (const line of ablationTable(columns, limits)) console.log(line);
}

type OptionalPorcupine = Parameters<typeof runPorcupine>[0] | undefined;

function compareAll(porcupine: OptionalPorcupine): void {
  const sets = values.sets ?? `etcd,kv,big,${values.full ? 'grid' : 'some'}`;
  for (const set of sets.split(',')) {
    if (set === 'etcd' || set === 'kv') compareRecorded(set, porcupine);
    else compareGenerated(set, porcupine);
  }
  report(pairs);
  console.log(`${differences} verdicts differ`);
  if (differences > 0) process.exitCode = 1;
}

function compareRecorded(set: 'etcd' | 'kv', porcupine: OptionalPorcupine): void {
  if (porcupine === undefined) {
    console.log(`${set}: skipped, the histories come with Porcupine's Go module`);
    return;
  }
  const all = set === 'etcd' ? etcdHistories(porcupine.module) : kvHistories(porcupine.module);
  const files = all.map(({ name, lines, expected: verdict }) => {
    if (verdict !== undefined) expected.set(name, verdict);
    return writeHistory(name, lines);
  });
  compare(set, files, set === 'etcd' ? 'null' : '""', porcupine);
}

/**
 * Each batch of files is checked by one process. A batch of the grid differs only in its faults.
 */
function compareGenerated(name: string, porcupine: OptionalPorcupine): void {
  const batches = { big: bigSets, some: quickSets, grid: gridSets }[name];
  if (batches === undefined) throw new RangeError(`no set ${name}: etcd, kv, big, some, grid`);
  const finished = new Set(pairs.map((pair) => pair.name));
  for (const batch of batches(seed)) {
    const remaining = batch.filter((set) => {
      return setName(set).includes(values.only) && !finished.has(setName(set));
    });
    if (remaining.length === 0) continue;
    const files = remaining.map((each) => writeHistory(setName(each), generate(each)));
    const [first = ''] = remaining.map(setName);
    const title = files.length === 1 ? first : first.replace(/-i\d+-\w+$/, '');
    compare(title, files, 'null', porcupine);
    for (const file of files) rmSync(file);
  }
}

function writeHistory(name: string, lines: readonly string[]): string {
  const file = join(folder, `${name}.jsonl`);
  writeFileSync(file, `${lines.join('\n')}\n`);
  return file;
}

function compare(title: string, files: string[], init: string, porcupine: OptionalPorcupine): void {
  const ours = runBisim(files, init, limits);
  const theirs = porcupine === undefined ? [] : runPorcupine(porcupine, files, init, limits);
  const isRecordedSet = init === '""' || title === 'etcd';
  ours.forEach((mine, index) => {
    const other = theirs[index];
    const name = basename(mine.file, '.jsonl');
    const pair = { name, ours: mine, ...(other === undefined ? {} : { theirs: other }) };
    checkVerdicts(pair);
    pairs.push(isRecordedSet ? { ...pair, name: title } : pair);
    if (values.table !== undefined && !isRecordedSet) appendToTable(pair, values.table);
  });
  const formatTotalMs = (all: readonly { cpuMs: number }[]): string =>
    all.reduce((sum, { cpuMs }) => sum + cpuMs, 0).toFixed(1);
  console.log(
    `${title.padEnd(30)} ours ${formatTotalMs(ours)} ms, Porcupine ${formatTotalMs(theirs)} ms`,
  );
}

/** A definite verdict must match Porcupine's, and the one that Porcupine's tests expect. */
function checkVerdicts({ name, ours, theirs }: Pair): void {
  const otherVerdicts = [expected.get(name), theirs?.verdict].filter((v) => v !== undefined);
  for (const verdict of otherVerdicts) {
    if ([verdict, ours.verdict].includes('unknown') || verdict === ours.verdict) continue;
    differences += 1;
    console.log(`DIFFERENCE on ${name}: ours ${ours.verdict}, expected ${verdict}`);
  }
}

function appendToTable(pair: Pair, table: string): void {
  appendFileSync(table, `${JSON.stringify(pair)}\n`);
}

function readTable(path: string): Pair[] {
  if (!existsSync(path)) return [];
  const lines = readFileSync(path, 'utf8').split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as Pair);
}

function report(all: readonly Pair[]): void {
  console.log(`\n${summaryTable(all)}`);
  const slow = all.filter(({ ours, theirs }) => {
    return theirs !== undefined && theirs.verdict !== 'unknown' && theirs.cpuMs >= 5
      ? theirs.cpuMs < 0.8 * ours.cpuMs
      : false;
  });
  for (const { name, ours, theirs } of slow) {
    console.log(`below 0.8 x: ${name}, ours ${ours.cpuMs} ms, Porcupine ${theirs?.cpuMs} ms`);
  }
  const undecided = all.filter(({ ours }) => ours.verdict === 'unknown').map(({ name }) => name);
  console.log(`undecided by us: ${undecided.length === 0 ? 'none' : undecided.join(' ')}`);
}
