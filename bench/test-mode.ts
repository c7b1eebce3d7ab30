/**
 * Compares `triad dev --test` with dynalite, in alternation. It reports the server's CPU time and
 * the elapsed time for startup (up to the first response), and for creating, using and deleting 200
 * tables. Linux only.
 *
 * Usage: npm run prepare && npm run bench -- test-mode [rounds]
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { DynamoDB } from '@aws-sdk/client-dynamodb';
import { installDynalite, startServer, triadProgram } from './endpoint/targets.ts';
import { cpuOf } from './store/cpuOf.ts';

const rounds = Number(process.argv[2] ?? 5);
const tables = 200;

interface Cost {
  readonly cpu: number;
  readonly elapsed: number;
}

interface Round {
  readonly start: Cost;
  readonly tables: Cost;
}

async function waitFor(db: DynamoDB, TableName: string, wanted: string): Promise<void> {
  const status = (): Promise<string | undefined> =>
    db.describeTable({ TableName }).then(
      ({ Table }) => Table?.TableStatus,
      (error: Error) =>
        error.name === 'ResourceNotFoundException' ? 'gone' : Promise.reject(error),
    );
  while ((await status()) !== wanted) await sleep(5);
}

/** Creates, writes and reads every table, and then deletes them all. */
async function useTables(db: DynamoDB): Promise<void> {
  const names = Array.from({ length: tables }, (_, i) => `table${i}`);
  const Key = { k: { S: 'key' } };
  for (const TableName of names) {
    await db.createTable({
      TableName,
      BillingMode: 'PAY_PER_REQUEST',
      AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
      KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
    });
    await waitFor(db, TableName, 'ACTIVE');
    await db.putItem({ TableName, Item: Key });
    const { Item } = await db.getItem({ TableName, Key });
    if (Item === undefined) throw new Error(`a read of ${TableName} missed the write before it`);
  }
  for (const TableName of names) {
    await db.deleteTable({ TableName });
    await waitFor(db, TableName, 'gone');
  }
}

async function measure(name: string, command: readonly string[]): Promise<Round> {
  let last: Cost = { cpu: 0, elapsed: performance.now() / 1_000 };
  const server = await startServer(name, command);
  if ('missing' in server) throw new Error(`${name} did not start: ${server.missing}`);
  const lap = (): Cost => {
    const before = last;
    last = { cpu: cpuOf(server.pids.get(name)!), elapsed: performance.now() / 1_000 };
    return { cpu: last.cpu - before.cpu, elapsed: last.elapsed - before.elapsed };
  };
  const db = new DynamoDB({
    endpoint: `http://${server.endpoint.host}:${server.endpoint.port}`,
    region: 'us-east-1',
    credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
  });
  try {
    await db.listTables({});
    const start = lap();
    await useTables(db);
    return { start, tables: lap() };
  } finally {
    db.destroy();
    await server.close();
  }
}

const median = (values: number[]): number => values.sort((a, b) => a - b)[values.length >> 1]!;

const dynalite = installDynalite();
if ('missing' in dynalite) throw new Error(`cannot install dynalite: ${dynalite.missing}`);
const ours: Round[] = [];
const theirs: Round[] = [];
for (let round = 0; round < rounds; round += 1) {
  ours.push(await measure('triad', [triadProgram, 'dev', '--test']));
  theirs.push(await measure('dynalite', dynalite.command));
}
for (const phase of ['start', 'tables'] as const) {
  for (const kind of ['cpu', 'elapsed'] as const) {
    const seconds = (all: Round[]): string =>
      median(all.map((each) => each[phase][kind])).toFixed(2);
    const ratio = median(ours.map((each, i) => each[phase][kind] / theirs[i]![phase][kind]));
    process.stdout.write(
      `${phase}, ${kind}: triad ${seconds(ours)} s, dynalite ${seconds(theirs)} s, ratio ${ratio.toFixed(1)}\n`,
    );
  }
}
