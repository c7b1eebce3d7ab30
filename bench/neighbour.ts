/**
 * Measures how one table's burst affects the p99 put latency of another, using real processes. The
 * neighbouring table writes at the same rate, at five times that rate from its burst capacity, or
 * at five times that rate while throttled. The three phases alternate in many short rounds, so that
 * noise on the machine affects them equally. Latencies are pooled over all rounds, because one
 * round has too few for a p99.
 *
 * Usage: npm run build && npm run bench -- neighbour [--seconds N] [--rounds N] [--rate UNITS]
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Connections } from './endpoint/connections.ts';
import { table } from './endpoint/operations.ts';
import { signed } from './endpoint/signed.ts';
import { startTriad } from './endpoint/targets.ts';
import { closedLoad, openLoad, quantile, randomOf } from './store/loads.ts';
import type { Loaded } from './store/loads.ts';

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '1' },
    rounds: { type: 'string', default: '80' },
    rate: { type: 'string', default: '50' },
  },
});
const [seconds, rate] = [Number(values.seconds), Number(values.rate)];
const burstTimes = 5;
const warmSeconds = 30;
const random = randomOf(1);

const folder = mkdtempSync(join(tmpdir(), 'triad-bench-'));
const target = await startTriad({
  folder,
  groups: 1,
  profile: undefined,
  hasMetadata: true,
  throttle: true,
});
/** The steady table has its own connections, which the warm-up also uses. */
const [steadyConnections, others] = [new Connections(target.at, 16), new Connections(target.at, 64)];

async function ask(operation: string, request: { readonly TableName: string }): Promise<void> {
  const connections = ['steady', 'warming'].includes(request.TableName) ? steadyConnections : others;
  const { status, body } = await connections.ask(signed(target.at, operation, request));
  if (status !== 200) throw new Error(`${operation}: ${body.toString()}`);
}

function put(TableName: string, text = ''): Promise<void> {
  const Item = { owner: { S: String(random()) }, place: { N: '0' }, text: { S: text } };
  const request = { TableName, Item };
  return ask('PutItem', request);
}

const load = (name: string, perSecond: number): Promise<Loaded> =>
  openLoad({ connections: 1, seconds, perSecond, random, run: () => put(name) });

/** Each table's write capacity. `saving` never runs out of burst capacity, while `spent` does. */
const units = { steady: rate, saving: 2 * rate, spent: Math.ceil(rate / 3), warming: 1_000 };
const turns = {
  calm: ['saving', rate],
  admitted: ['saving', burstTimes * rate],
  throttled: ['spent', burstTimes * rate],
} as const;
type Kind = keyof typeof turns;

interface Turn {
  readonly own: Loaded;
  readonly other: Loaded;
}
type Round = Readonly<Record<Kind, Turn>>;

async function turn(kind: Kind): Promise<Turn> {
  const [name, perSecond] = turns[kind];
  const [own, other] = await Promise.all([load('steady', rate), load(name, perSecond)]);
  if (own.failed > 0) throw new Error(`${own.failed} puts of the steady table have failed`);
  return { own, other };
}

const round = async (): Promise<Round> => ({
  calm: await turn('calm'),
  admitted: await turn('admitted'),
  throttled: await turn('throttled'),
});

const pooled = (rounds: readonly Round[], kind: Kind): Float64Array =>
  Float64Array.from(rounds.flatMap((each) => [...each[kind].own.latenciesMs])).sort();

const ratioOf = (rounds: readonly Round[], kind: Kind): number =>
  quantile(pooled(rounds, kind), 0.99) / quantile(pooled(rounds, 'calm'), 0.99);

function report(rounds: readonly Round[], kind: Kind): void {
  const all = pooled(rounds, kind);
  const [p50, p90, p99] = [0.5, 0.9, 0.99].map((share) => quantile(all, share).toFixed(1));
  const sum = (of: 'done' | 'failed'): number =>
    rounds.reduce((count, each) => count + each[kind].other[of], 0);
  const other = `the other table: ${sum('done')} done, ${sum('failed')} throttled`;
  console.log(`${kind}: ${all.length} puts, p50 ${p50}, p90 ${p90}, p99 ${p99} ms; ${other}`);
  if (kind === 'calm') return;
  // The bootstrap resamples whole rounds, because slow puts come in clusters.
  const drawn = (): Round[] => rounds.map(() => rounds[Math.floor(random() * rounds.length)]!);
  const ratios = Float64Array.from({ length: 500 }, () => ratioOf(drawn(), kind)).sort();
  const [low, high] = [0.05, 0.95].map((share) => quantile(ratios, share).toFixed(2));
  const ratio = ratioOf(rounds, kind).toFixed(2);
  console.log(`  ratio of the p99: ${ratio}; 90% confidence interval ${low} to ${high}`);
}

try {
  for (const [TableName, WriteCapacityUnits] of Object.entries(units)) {
    const ProvisionedThroughput = { ReadCapacityUnits: 1, WriteCapacityUnits };
    const request = { ...table, TableName, BillingMode: 'PROVISIONED', ProvisionedThroughput };
    await ask('CreateTable', request);
  }
  // Warms up at full speed. At 50 puts per second, V8 would keep compiling for minutes.
  await Promise.all([
    closedLoad(4, warmSeconds, () => put('warming')),
    closedLoad(1, warmSeconds, () => put('spent', 'x'.repeat(20_000))),
  ]);
  const rounds: Round[] = [];
  while (rounds.length < Number(values.rounds)) rounds.push(await round());
  for (const kind of Object.keys(turns) as Kind[]) report(rounds, kind);
} finally {
  steadyConnections.close();
  others.close();
  await target.close();
  rmSync(folder, { recursive: true });
}
