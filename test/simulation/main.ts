/**
 * The entry point of `npm run storm`, which simulates one region under faults for each seed. For
 * every failing seed it prints the reason and a command that reproduces it.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { diagramHtml } from './diagram.ts';
import type { Flight, Said } from './diagram.ts';
import { commandOf, shrink } from './shrink.ts';
import { storm } from './storm.ts';
import type { StormResult } from './stormOptions.ts';

const usage = `npm run storm -- [--seeds N] [--first SEED] [--minutes M] [--twice] [--json]

  --seeds N, --first SEED  the number of seeds and the first one (default: 100, from 1)
  --minutes M              stop after this many minutes, even if seeds remain
  --operations N           stop after this many client operations
  --failures N             stop after this many failing seeds (default: 5)
  --twice                  run each seed twice, and require the same digest
  --json                   print all counts as one line of JSON; failures go to standard error
  --verbose                print the event log
  --shrink-seconds S       the time limit for shrinking a failing seed (default: 60)
  --only 1,2,3 | none      inject only these of the seed's faults
  --clients N              the number of clients (default: 10)
  --held                   check each replica step against specs/membership and specs/replication
  --aimed                  begin with faults and calls that race with elections and reconfigurations
  --tables                 add DynamoDB clients, and endpoints that are killed at random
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
        failures: { type: 'string', default: '5' },
        twice: { type: 'boolean', default: false },
        json: { type: 'boolean', default: false },
        verbose: { type: 'boolean', default: false },
        'shrink-seconds': { type: 'string', default: '60' },
        only: { type: 'string' },
        clients: { type: 'string', default: '10' },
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
    return refuse((error as Error).message);
  }
}

function refuse(why: string): never {
  process.stderr.write(`${why}\n\n${usage}`);
  process.exit(2);
}

const values = readArguments();
if (values.help) {
  process.stdout.write(usage);
  process.exit();
}

function numberOf(
  name: 'seeds' | 'first' | 'minutes' | 'operations' | 'clients' | 'failures' | 'shrink-seconds',
): number {
  const given = Number(values[name]);
  if (given >= 0 && (Number.isInteger(given) || name === 'minutes')) return given;
  return refuse(`--${name} ${values[name]}: expected a non-negative integer`);
}

const [seeds, first, minutes] = [numberOf('seeds'), numberOf('first'), numberOf('minutes')];
const only = values.only
  ?.split(',')
  .filter((each) => each !== 'none')
  .map(Number);
const chosen = {
  clients: numberOf('clients'),
  tables: values.tables,
  transactions: values.transactions,
  splits: values.splits,
  disasters: values.disasters,
  held: values.held,
  aimed: values.aimed,
  ...(only !== undefined && { only }),
};
const reports = 'reports';

const endMs = performance.now() + minutes * 60_000;
const total = {
  seeds: 0,
  failed: [] as number[],
  faults: 0,
  operations: 0,
  simulatedSeconds: 0,
  judged: 0,
  skipped: 0,
};
/** The totals of new leaders, replaced members and splits. */
const seen = { leaders: 0, changes: 0, splits: 0 };
const counts: Record<string, number> = {};
/**
 * For each seed, the time from the end of the faults until all keys were served, and until all
 * nodes were ready.
 */
const [servedMs, readyMs]: [number[], number[]] = [[], []];

const say = (text: string): void => void process.stdout.write(`${text}\n`);
/**
 * With `--json`, failures go to standard error, so that standard output is only the line of JSON.
 */
const tellFailure = (text: string): void => {
  (values.json ? process.stderr : process.stdout).write(`${text}\n`);
};

const progressMs = 10_000;
let toldMs = performance.now();
function tellProgress(): void {
  if (!process.stderr.isTTY || performance.now() - toldMs < progressMs) return;
  toldMs = performance.now();
  const { seeds: done, failed, faults } = total;
  process.stderr.write(`${done} of ${seeds} seeds, ${faults} faults, ${failed.length} failed\n`);
}

const lineOf = ({ atUs, what }: Said): string => `${(atUs / 1e6).toFixed(4)} ${what}`;

function quantiles(all: number[]): {
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
} {
  const sorted = all.toSorted((a, b) => a - b);
  const at = (share: number): number => sorted[Math.ceil(share * sorted.length) - 1] ?? 0;
  return { p50: at(0.5), p99: at(0.99), max: at(1) };
}

function add(result: StormResult): void {
  const { happened, history, simulatedMs, said } = result;
  seen.leaders += result.leaders;
  seen.changes += result.changes;
  seen.splits += result.splits;
  servedMs.push(result.servedMs);
  readyMs.push(result.readyMs);
  total.seeds += 1;
  total.faults += happened.length;
  total.operations += history.length;
  for (const { judged, skipped } of result.held) {
    total.judged += judged;
    total.skipped += skipped;
  }
  total.simulatedSeconds += simulatedMs / 1_000;
  for (const kind of happened) counts[kind] = (counts[kind] ?? 0) + 1;
  if (values.verbose && !values.json) say(said.map(lineOf).join('\n'));
}

/** Shrinks a failing seed, reports it, and writes its diagram. */
async function tell(failed: StormResult): Promise<void> {
  const { seed } = failed;
  total.failed.push(seed);
  tellFailure(`seed ${seed}: ${failed.failure}`);
  // A disaster seed has at most two disasters and no other faults, so there is nothing to shrink.
  const isGiven = only !== undefined || values.disasters;
  const limitMs = isGiven ? 0 : numberOf('shrink-seconds') * 1_000;
  const { options } = isGiven
    ? { options: { seed, ...chosen } }
    : await shrink(failed, { seed, ...chosen }, limitMs);
  const flights: Flight[] = [];
  const {
    failure = '',
    failedUs,
    said,
  } = await storm({
    ...options,
    flew: (flight) => void flights.push(flight),
  });
  const command = commandOf(options);
  mkdirSync(reports, { recursive: true });
  const path = `${reports}/storm-${seed}.html`;
  const title = `seed ${seed}: ${failure}`;
  writeFileSync(path, diagramHtml({ title, command, flights, said, failedUs }));
  tellFailure(`  again: ${command}\n  diagram: ${path}`);
}

const startMs = performance.now();
const [failuresMax, operationsMax] = [numberOf('failures'), numberOf('operations')];
let isStopped = false;
// The first SIGINT stops after the current seed and prints the summary. A second one exits at once.
process.once('SIGINT', () => (isStopped = true));
// A reader such as `head` may stop before the end.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  isStopped = true;
});
const isOver = (): boolean =>
  isStopped ||
  performance.now() >= endMs ||
  total.operations >= operationsMax ||
  total.failed.length >= failuresMax;
for (let seed = first; seed < first + seeds && !isOver(); seed += 1) {
  const result = await storm({ seed, ...chosen });
  if (values.twice) {
    const { digest } = await storm({ seed, ...chosen });
    if (digest !== result.digest) {
      total.failed.push(seed);
      tellFailure(`seed ${seed}: two runs differ: ${result.digest} and ${digest}`);
    }
  }
  add(result);
  if (result.failure !== undefined) await tell(result);
  tellProgress();
}
const seconds = (performance.now() - startMs) / 1_000;
const speed = Math.round(total.simulatedSeconds / seconds);
const summary = {
  ...{ ...total, simulatedSeconds: Math.round(total.simulatedSeconds), counts, speed },
  ...{ ...seen, servedMs: quantiles(servedMs), readyMs: quantiles(readyMs) },
};
const text =
  `${total.seeds} seeds, ${total.failed.length} failed; ${total.faults} faults, ${total.operations} operations; ` +
  (values.splits ? `${seen.splits} splits, ${seen.changes} replaced members; ` : '') +
  `${summary.simulatedSeconds} simulated seconds, ${speed} a second`;
say(values.json ? JSON.stringify(summary) : text);
process.exitCode = total.failed.length > 0 ? 1 : 0;
