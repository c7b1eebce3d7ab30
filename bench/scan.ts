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
import { Connections } from './endpoint/connections.ts';
import { signed } from './endpoint/signed.ts';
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
const atOnce = 25;
const fillers = 32;
const parts = 10;

interface Page {
  readonly Count: number;
  readonly LastEvaluatedKey?: object;
}

type Ask = (operation: string, request: object) => Promise<unknown>;

const askOf =
  ({ at }: Target, connections: Connections): Ask =>
  async (operation, request) => {
    let answer = await connections.ask(signed(at, operation, request));
    // Retries server errors, as SDK clients do. They can occur when the machine is overloaded.
    while (answer.status >= 500) answer = await connections.ask(signed(at, operation, request));
    const { status, body } = answer;
    if (status !== 200) throw new Error(`${operation}: ${body.toString()}`);
    return JSON.parse(body.toString()) as unknown;
  };

async function create(ask: Ask): Promise<void> {
  await ask('CreateTable', {
    ...{ TableName, BillingMode: 'PAY_PER_REQUEST' },
    AttributeDefinitions: [{ AttributeName: 'id', AttributeType: 'N' }],
    KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }],
  });
  const isActive = async (): Promise<boolean> =>
    JSON.stringify(await ask('DescribeTable', { TableName })).includes('"TableStatus":"ACTIVE"');
  while (!(await isActive())) await new Promise((done) => setTimeout(done, 20));
}

async function fill(ask: Ask): Promise<void> {
  const text = { S: 'v'.repeat(Number(values.bytes)) };
  let next = 0;
  const filler = async (): Promise<void> => {
    while (next < items) {
      const from = next;
      next += atOnce;
      const length = Math.min(atOnce, items - from);
      let left: unknown = {
        [TableName]: Array.from({ length }, (_, i) => ({
          PutRequest: { Item: { id: { N: String(from + i) }, text } },
        })),
      };
      while (Object.keys(left as object).length > 0) {
        const answer = await ask('BatchWriteItem', { RequestItems: left });
        left = (answer as { readonly UnprocessedItems: object }).UnprocessedItems;
      }
    }
  };
  await Promise.all(Array.from({ length: fillers }, filler));
}

const memoryOfAll = ({ pids }: Target): ReadonlyMap<string, number> =>
  new Map([...pids].map(([role, pid]) => [role, memoryOf(pid).rssMb]));

async function scan(target: Target, ask: Ask): Promise<void> {
  const used = (): number => [...target.pids.values()].reduce((sum, pid) => sum + cpuOf(pid), 0);
  const most = new Map(memoryOfAll(target));
  let [seen, shown, key] = [0, 0, undefined as object | undefined];
  let [beganMs, cpu] = [performance.now(), used()];
  do {
    const more = key && { ExclusiveStartKey: key };
    const page = (await ask('Scan', { TableName, ConsistentRead: true, ...more })) as Page;
    seen += page.Count;
    key = page.LastEvaluatedKey;
    if (seen - shown < items / parts && key !== undefined) continue;
    const seconds = (performance.now() - beganMs) / 1_000;
    const count = seen - shown;
    for (const [role, mb] of memoryOfAll(target)) most.set(role, Math.max(mb, most.get(role)!));
    console.log(
      `${seen} items: ${Math.round(count / seconds)}/s, ${Math.round(count / (used() - cpu))} per CPU second`,
    );
    [shown, beganMs, cpu] = [seen, performance.now(), used()];
  } while (key !== undefined);
  const each = [...most].map(([role, mb]) => `${role} ${mb.toFixed(0)}`);
  console.log(`peak memory, MB: ${each.join(', ')}`);
  if (seen !== items) throw new Error(`${seen} items were found, and ${items} written`);
}

const cwd = resolve(import.meta.dirname, '..');
execFileSync(process.execPath, ['node_modules/typescript7/bin/tsc', '-b', 'src'], { cwd });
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
  const over = async (connections: number, work: (ask: Ask) => Promise<void>): Promise<void> => {
    const opened = new Connections(target.at, connections);
    await work(askOf(target, opened));
    opened.close();
  };
  await over(1, create);
  const beganMs = performance.now();
  await over(fillers, fill);
  const seconds = (performance.now() - beganMs) / 1_000;
  console.log(`${items} items written in ${seconds.toFixed(0)} s`);
  await over(1, (ask) => scan(target, ask));
} finally {
  await target.close();
}
