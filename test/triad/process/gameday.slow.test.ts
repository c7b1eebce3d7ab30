/**
 * Runs `triad gameday`, the built-in fault injection exercise, as a user would. Then corrupts the
 * data that it leaves behind, to test its verification. In a report, `looked` counts what a check
 * examined, and the check 'places' verifies that each item is under the right key and in the right
 * group.
 */
import { execa } from 'execa';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { tableRules } from '../../../src/api/verifyStoredTables.ts';
import { decodeStoredItem, encodeStoredItem } from '../../../src/item/storedText.ts';
import { Findings } from '../../../src/services/gameday/findings.ts';
import type { Report } from '../../../src/services/gameday/report.ts';
import { reportPage } from '../../../src/services/gameday/reportPage.ts';
import { StoredRegion } from '../../../src/services/gameday/storedRegion.ts';
import type { StoredRecord } from '../../../src/services/gameday/storedRegion.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { readRegion } from '../../../src/services/region/regionConfig.ts';
import { diskEngine } from '../../../src/storage/items/itemEngine.ts';
import { ItemStore } from '../../../src/storage/items/itemStore.ts';
import { realDisk } from '../../../src/platform/disk.ts';
import { plainTable } from '../api/officialClient.ts';
import { SplitRegion } from '../api/splitRegion.ts';
import { main } from './endpointProcess.ts';

const nodes = ['n1', 'n2', 'n3'];
const root = mkdtempSync(join(tmpdir(), 'triad-gameday-test-'));
const gamedayFolder = join(root, 'played');
afterAll(() => rmSync(root, { recursive: true }));

const gameday = (flags: string, program = main) =>
  execa(process.execPath, [program, 'gameday', ...flags.split(' ')], { reject: false, cwd: root });

let report: Report;
beforeAll(async () => {
  const result = await gameday(
    '--data played --nodes 3 --rounds 1 --seed 1 --json --html day.html',
  );
  expect(result.exitCode, result.stderr + result.stdout).toBe(0);
  report = JSON.parse(result.stdout) as Report;
}, 600_000);

describe('a game day', () => {
  it('passes, and every check has examined something', () => {
    expect(report).toMatchObject({ verdict: 'passed', lost: 0, rounds: [{ kind: 'node' }] });
    expect(report.checks.filter(({ looked }) => looked === 0)).toEqual([]);
    expect(readFileSync(join(root, 'day.html'), 'utf8')).toContain('Passed: 1 round, 0 lost');
  });

  it('escapes its findings in the HTML report', () => {
    const checks = [{ check: 'items', looked: 1, failed: 1, examples: ['<script>'] }] as const;
    expect(reportPage({ ...report, checks })).toContain('<li>&#60;script&#62;</li>');
  });

  it(
    'resumes in a stopped region, and leaves no process behind after SIGINT',
    { tags: 'full' },
    async () => {
      cpSync(gamedayFolder, join(root, 'again'), { recursive: true });
      const running = gameday('--data again --rounds 1000');
      onTestFinished(() => void running.kill('SIGKILL'));
      // Its first line says that the region is up.
      await once(running.stderr, 'data');
      const children = `/proc/${running.pid}/task/${running.pid}/children`;
      const pids = existsSync(children) ? readFileSync(children, 'utf8').trim().split(' ') : [];
      const secondRun = await gameday('--data again');
      expect(secondRun.stderr).toContain('a region is already running in this folder');
      expect(secondRun.exitCode).toBe(2);
      running.kill('SIGINT');
      const { exitCode, stdout } = await running;
      expect(exitCode).toBe(130);
      expect(stdout).toContain('stored data was not verified');
      expect(pids.filter((pid) => existsSync(`/proc/${pid}`))).toEqual([]);
    },
  );

  it('refuses a folder with unrelated files, and leaves it unchanged', async () => {
    const before = readdirSync(root);
    const { exitCode, stderr } = await gameday('--data .');
    expect([exitCode, readdirSync(root)]).toEqual([2, before]);
    expect(stderr).toContain('is not empty, and holds no region');
  });
});

async function withStore<T>(folder: string, work: (store: ItemStore) => T): Promise<T> {
  const engine = await diskEngine(await realDisk(folder), join(folder, 'items'));
  const store = await ItemStore.open(engine, { pendingBytesMax: Infinity });
  const result = work(store);
  await store.close();
  return result;
}

/** Verifies a region's folder, and returns its records and the names of the checks that failed. */
async function verifyFolder(folder: string, replicaNodes = nodes) {
  const groups = await withStore(join(folder, 'n1'), (store) => store.groups);
  const region = await readRegion(join(folder, 'region.json'));
  const stored = new StoredRegion(region, new Map(groups.map((group) => [group, replicaNodes])));
  const findings = new Findings();
  await stored.open(folder, findings);
  await tableRules.verify(stored, findings);
  const records: StoredRecord[] = [];
  for await (const record of stored.records()) records.push(record);
  await stored.close();
  return {
    records,
    failed: findings.results.flatMap(({ check, failed }) => (failed ? check : [])),
  };
}

type Write = Omit<StoredRecord, 'value'> & { readonly value: string | undefined };
/** An item of the orders table, one of the accounts table, and an entry of each kind of index. */
type SampleRecords = Readonly<Record<'order' | 'account' | 'global' | 'local', StoredRecord>>;

const withNumber = (record: StoredRecord, name: string, value: string): Write => {
  const item = new Map(decodeStoredItem(record.value)).set(name, { type: 'N', value });
  return { ...record, value: encodeStoredItem(item) };
};
const deletionOf = (record: StoredRecord): Write => ({ ...record, value: undefined });

/** Each fault's description, the check that must detect it, and the write that causes it. */
const faults: readonly (readonly [string, string, (samples: SampleRecords) => Write])[] = [
  ['bytes that are not an item', 'items', ({ account }) => ({ ...account, value: 'garbage' })],
  ['a key of another type', 'items', ({ account }) => withNumber(account, 'id', '1')],
  [
    'an item under another key',
    'places',
    ({ account }) => ({ ...account, key: `${account.key}x` }),
  ],
  [
    'an item in another group',
    'places',
    ({ account, order }) => ({ ...account, group: order.group }),
  ],
  ['entries whose item is gone', 'indexes', ({ order }) => deletionOf(order)],
  ['a missing entry of a global index', 'indexes', ({ global }) => deletionOf(global)],
  ['a missing entry of a local index', 'indexes', ({ local }) => deletionOf(local)],
  [
    'a stale entry of a global index',
    'indexes',
    ({ global }) => withNumber(global, 'version', '0'),
  ],
];

describe('verification of stored data', () => {
  let samples: SampleRecords;
  beforeAll(async () => {
    const { records, failed } = await verifyFolder(gamedayFolder);
    expect(failed).toEqual([]);
    // In the stored format, an attribute's name follows its length, as in '4:note'.
    const findRecord = (text: string, excluded = '\n'): StoredRecord =>
      records.find(({ value }) => value.includes(text) && !value.includes(excluded))!;
    const order = findRecord('4:note');
    const local = records.find(({ value }) => value === order.key)!;
    samples = {
      order,
      local,
      account: findRecord('7:balance'),
      global: findRecord('5:stage', '4:note'),
    };
  });

  async function checksFailedBy({ group, key, value }: Write, targetNodes: readonly string[]) {
    const folder = mkdtempSync(join(root, 'planted-'));
    cpSync(gamedayFolder, folder, { recursive: true });
    for (const node of targetNodes) {
      await withStore(join(folder, node), (store) => {
        const slot = store.applied(group) + 1;
        store.apply(group, { first: slot, last: slot, writes: [{ key: Buffer.from(key), value }] });
      });
    }
    return (await verifyFolder(folder)).failed;
  }

  it.each(faults)('detects %s in all copies', async (_, check, fault) => {
    expect(await checksFailedBy(fault(samples), nodes)).toEqual([check]);
  });

  it('detects a single copy that differs', async () => {
    expect(await checksFailedBy(withNumber(samples.account, 'balance', '7'), ['n3'])).toEqual([
      'copies',
    ]);
  });

  it('accepts a vector index, and an item that has no vector', { tags: 'full' }, async () => {
    const folder = join(root, 'vectors');
    const region = await SplitRegion.start(folder, await freePorts(2, '127.0.0.1'));
    const [TableName, IndexName] = ['products', 'alike'];
    const vector = [{ N: '0.6' }, { N: '0.8' }];
    const index = {
      IndexName,
      VectorAttribute: { AttributeName: 'v' },
      Projection: { ProjectionType: 'ALL' },
      Dimensions: 2,
      DistanceFunction: 'COSINE',
    };
    try {
      await region.send('CreateTable', { ...plainTable(TableName), VectorIndexes: [index] });
      await region.send('PutItem', { TableName, Item: { k: { S: 'none' } } });
      await region.send('PutItem', { TableName, Item: { k: { S: 'lamp' }, v: { L: vector } } });
      const search = { TableName, IndexName, SearchVector: vector, TopK: 1 };
      await expect
        .poll(() => region.send('SearchVectors', search), { timeout: 60_000 })
        .toMatchObject({ SearchResults: [{}] });
    } finally {
      await region.close();
    }
    // Check only one node, because the copies may differ in a region that was stopped while busy.
    const { failed } = await verifyFolder(join(folder, 'region'), ['n1']);
    expect(failed).toEqual([]);
  });
});
