/**
 * What a table notices of another one's burst, on real processes: the 99th of a hundred of its puts, while the
 * other writes at its provisioned rate and at five times that. Turns are short and many, so that both meet the
 * same moods of the machine, and the puts of all turns count together: one turn has too few for its 99th.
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
import { openLoad, quantile, randomOf } from './store/loads.ts';
import type { Loaded } from './store/loads.ts';

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '1' },
    rounds: { type: 'string', default: '120' },
    rate: { type: 'string', default: '50' },
  },
});
const [seconds, rate] = [Number(values.seconds), Number(values.rate)];
const burstTimes = 5;
const warmSeconds = 10;
const random = randomOf(1);

const folder = mkdtempSync(join(tmpdir(), 'triad-bench-'));
const target = await startTriad({
  folder,
  groups: 1,
  profile: undefined,
  hasMetadata: true,
  throttle: true,
});
const connections = new Connections(target.at, 64);

async function ask(operation: string, request: object): Promise<void> {
  const { status, body } = await connections.ask(signed(target.at, operation, request));
  if (status !== 200) throw new Error(`${operation}: ${body.toString()}`);
}

function load(TableName: string, perSecond: number): ReturnType<typeof openLoad> {
  const run = (): Promise<void> =>
    ask('PutItem', { TableName, Item: { owner: { S: String(random()) }, place: { N: '0' } } });
  return openLoad({ connections: 1, seconds, perSecond, random, run });
}

interface Turn {
  readonly own: Loaded;
  readonly other: Loaded;
}
type Round = Readonly<Record<'calm' | 'burst', Turn>>;

async function beside(perSecond: number): Promise<Turn> {
  const [own, other] = await Promise.all([load('steady', rate), load('bursting', perSecond)]);
  if (own.failed > 0) throw new Error(`${own.failed} puts of the steady table have failed`);
  return { own, other };
}

const pooled = (rounds: readonly Round[], kind: keyof Round): Float64Array =>
  Float64Array.from(rounds.flatMap((round) => [...round[kind].own.latenciesMs])).sort();

const ratioOf = (rounds: readonly Round[]): number =>
  quantile(pooled(rounds, 'burst'), 0.99) / quantile(pooled(rounds, 'calm'), 0.99);

function report(rounds: readonly Round[]): void {
  for (const kind of ['calm', 'burst'] as const) {
    const all = pooled(rounds, kind);
    const [p50, p90, p99] = [0.5, 0.9, 0.99].map((share) => quantile(all, share).toFixed(1));
    const sum = (of: 'done' | 'failed'): number =>
      rounds.reduce((count, round) => count + round[kind].other[of], 0);
    const other = `the other table: ${sum('done')} done, ${sum('failed')} throttled`;
    console.log(`${kind}: ${all.length} puts, p50 ${p50}, p90 ${p90}, p99 ${p99} ms; ${other}`);
  }
  // Whole rounds are drawn again, since slow puts come together.
  const drawn = (): Round[] => rounds.map(() => rounds[Math.floor(random() * rounds.length)]!);
  const ratios = Float64Array.from({ length: 500 }, () => ratioOf(drawn())).sort();
  const [low, high] = [0.05, 0.95].map((share) => quantile(ratios, share).toFixed(2));
  console.log(
    `ratio of the p99: ${ratioOf(rounds).toFixed(2)}; 9 of 10 resamplings ${low} to ${high}`,
  );
}

try {
  const ProvisionedThroughput = { ReadCapacityUnits: 1, WriteCapacityUnits: rate };
  for (const TableName of ['steady', 'bursting'])
    await ask('CreateTable', {
      ...table,
      TableName,
      BillingMode: 'PROVISIONED',
      ProvisionedThroughput,
    });
  for (let warm = 0; warm < warmSeconds; warm += seconds) await beside(burstTimes * rate);
  const rounds: Round[] = [];
  while (rounds.length < Number(values.rounds))
    rounds.push({ calm: await beside(rate), burst: await beside(burstTimes * rate) });
  report(rounds);
} finally {
  connections.close();
  await target.close();
  rmSync(folder, { recursive: true });
}
