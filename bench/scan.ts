/**
 * Fills a large table and scans it page by page. It reports the items per second for each tenth of
 * the table, and the peak memory of the region's processes.
 *
 * Usage: npm run bench -- scan [--items N] [--bytes N] [--groups N]
 *
 * --bytes is the length of each item's text.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ConnectionPool } from './endpoint/connections.ts';
import { signRequest } from './endpoint/signed.ts';
import { startTriad } from './endpoint/targets.ts';
import type { Target } from './endpoint/targets.ts';
import { cpuOf, memoryOf } from './store/cpuOf.ts';

const { values } = parseArgs({
  options: {
    items: { type: 'string', default: '1000000' },
    bytes: { type: 'string', default: '100' },
    groups: { type: 'string', default: '8' },
  },
});
const items = Number(values.items);
const TableName = 'large';
const batchSize = 25;
const writerCount = 32;
const reportCount = 10;

interface Page {
  readonly Count: number;
  readonly LastEvaluatedKey?: object;
}

type Call = (operation: string, request: object) => Promise<unknown>;

const createCall =
  ({ endpoint }: Target, connections: ConnectionPool): Call =>
  async (operation, request) => {
    let response = await connections.request(signRequest(endpoint, operation, request));
    // Retries server errors, as SDK clients do. They can occur when the machine is overloaded.
    while (response.status >= 500)
      response = await connections.request(signRequest(endpoint, operation, request));
    const { status, body } = response;
    if (status !== 200) throw new Error(`${operation}: ${body.toString()}`);
    return JSON.parse(body.toString()) as unknown;
  };

async function createTable(call: Call): Promise<void> {
  await call('CreateTable', {
    TableName,
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'N' }],
    KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
  });
  const isActive = async (): Promise<boolean> =>
    JSON.stringify(await call('DescribeTable', { TableName })).includes('"TableStatus":"ACTIVE"');
  while (!(await isActive())) await new Promise((done) => setTimeout(done, 20));
}

async function fill(call: Call): Promise<void> {
  const text = { S: 'v'.repeat(Number(values.bytes)) };
  let next = 0;
  const writer = async (): Promise<void> => {
    while (next < items) {
      const from = next;
      next += batchSize;
      const length = Math.min(batchSize, items - from);
      let unprocessed: unknown = {
        [TableName]: Array.from({ length }, (_, i) => ({
          PutRequest: { Item: { id: { N: String(from + i) }, text } },
        })),
      };
      while (Object.keys(unprocessed as object).length > 0) {
        const response = await call('BatchWriteItem', { RequestItems: unprocessed });
        unprocessed = (response as { readonly UnprocessedItems: object }).UnprocessedItems;
      }
    }
  };
  await Promise.all(Array.from({ length: writerCount }, writer));
}

const memoryOfAll = ({ pids }: Target): ReadonlyMap<string, number> =>
  new Map([...pids].map(([role, pid]) => [role, memoryOf(pid).rssMb]));

async function scan(target: Target, call: Call): Promise<void> {
  const totalCpu = (): number =>
    [...target.pids.values()].reduce((sum, pid) => sum + cpuOf(pid), 0);
  const peakMb = new Map(memoryOfAll(target));
  let [scanned, reported, key] = [0, 0, undefined as object | undefined];
  let [startMs, cpu] = [performance.now(), totalCpu()];
  do {
    const startKey = key && { ExclusiveStartKey: key };
    const page = (await call('Scan', { TableName, ConsistentRead: true, ...startKey })) as Page;
    scanned += page.Count;
    key = page.LastEvaluatedKey;
    if (scanned - reported < items / reportCount && key !== undefined) continue;
    const seconds = (performance.now() - startMs) / 1_000;
    const count = scanned - reported;
    for (const [role, mb] of memoryOfAll(target)) peakMb.set(role, Math.max(mb, peakMb.get(role)!));
    console.log(
      `${scanned} items: ${Math.round(count / seconds)}/s, ${Math.round(count / (totalCpu() - cpu))} per CPU second`,
    );
    [reported, startMs, cpu] = [scanned, performance.now(), totalCpu()];
  } while (key !== undefined);
  const perProcess = [...peakMb].map(([role, mb]) => `${role} ${mb.toFixed(0)}`);
  console.log(`peak memory, MB: ${perProcess.join(', ')}`);
  if (scanned !== items) throw new Error(`${scanned} items were found, and ${items} written`);
}

const cwd = resolve(import.meta.dirname, '..');
execFileSync(process.execPath, ['scripts/build.js', 'src'], { cwd });
const folder = mkdtempSync(join(tmpdir(), 'triad-bench-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
const target = await startTriad({
  folder,
  groups: Number(values.groups),
  profile: undefined,
  hasMetadata: false,
});
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, () => void target.close().then(() => process.exit(130)));
try {
  /** Each phase opens its own connections, because an endpoint closes idle ones. */
  const withConnections = async (
    connections: number,
    work: (call: Call) => Promise<void>,
  ): Promise<void> => {
    const pool = new ConnectionPool(target.endpoint, connections);
    await work(createCall(target, pool));
    pool.close();
  };
  await withConnections(1, createTable);
  const startMs = performance.now();
  await withConnections(writerCount, fill);
  const seconds = (performance.now() - startMs) / 1_000;
  console.log(`${items} items written in ${seconds.toFixed(0)} s`);
  await withConnections(1, (call) => scan(target, call));
} finally {
  await target.close();
}
