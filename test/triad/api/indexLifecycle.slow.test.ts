/** Tests creating and deleting global indexes while two endpoints write to the table. */
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { newIndexWork } from '../../../src/api/indexes/indexWork.ts';
import { deleteTable } from '../../../src/api/operation/deleteTable.ts';
import { describeTable } from '../../../src/api/operation/describeTable.ts';
import { Parameters } from '../../../src/api/input/parameters.ts';
import { ReadSource } from '../../../src/api/items/readSource.ts';
import type { Table } from '../../../src/api/table/table.ts';
import { tableDescription } from '../../../src/api/tableDescription.ts';
import { sendRequest, startedEndpoint } from './startedEndpoint.ts';
import type { StartedEndpoint } from './startedEndpoint.ts';
import { stubContext } from './stubContext.ts';

type Json = Readonly<Record<string, unknown>>;

const keys = { partition: { name: 'k', type: 'S' } } as const;
/** A table whose index is just created (`made`), backfilling (`filling`) or being deleted (`gone`). */
const tableWithIndexInPhase = (phase: 'made' | 'filling' | 'gone'): Table => ({
  name: 'table',
  id: 't',
  status: 'ACTIVE',
  createdMs: 0,
  isProtected: false,
  ...keys,
  global: [{ name: 'by-k', id: 'i', projection: 'ALL', ...keys, work: newIndexWork(phase, 0) }],
});

it('an index cannot be read until its backfill is complete', () => {
  expect(() => new ReadSource(tableWithIndexInPhase('filling'), 'by-k', 'Scan')).toThrow(
    'Cannot read from backfilling global secondary index: by-k',
  );
});

it('a table cannot be deleted while an index is being created', async () => {
  const tryDelete = async (phase: 'made' | 'filling' | 'gone', nowMs: number): Promise<unknown> => {
    const tables = {
      update: (_: string, change: (table: Table) => Table) =>
        Promise.resolve(change(tableWithIndexInPhase(phase))),
    };
    const context = stubContext({ tables, nowMs: () => nowMs, runInBackground: () => undefined });
    const { TableDescription } = await deleteTable(
      new Parameters({ TableName: 'table' }),
      context,
      { isSecure: false },
    );
    return (TableDescription as Json)['TableStatus'];
  };
  const inUseMessage =
    'Attempt to change a resource which is still in use: Index is being created.';
  await expect(tryDelete('made', 1_000)).rejects.toThrow(inUseMessage);
  await expect(tryDelete('filling', 59_999)).rejects.toThrow(inUseMessage);
  expect(await tryDelete('gone', 1_000)).toBe('DELETING');
  // The index creation counts as stalled, and no longer blocks the deletion, once the clock differs
  // from its last progress by a minute in either direction.
  expect(await tryDelete('filling', 60_000)).toBe('DELETING');
  expect(await tryDelete('filling', -60_000)).toBe('DELETING');
});

it('the indexes of a table that is being deleted are hidden from DescribeTable, but not from backups', async () => {
  const local = [{ name: 'by-n', id: 'l', projection: 'ALL', ...keys }] as const;
  const table: Table = { ...tableWithIndexInPhase('gone'), local, status: 'DELETING' };
  const tables = { find: () => Promise.resolve(table) };
  const context = stubContext({ tables, nowMs: () => 0 });
  const indexesIn = (description: unknown): readonly string[] =>
    Object.keys(description as Json).filter((name) => name.endsWith('Indexes'));

  const description = await describeTable(new Parameters({ TableName: 'table' }), context, {
    isSecure: false,
  });

  expect(indexesIn(description['Table'])).toEqual([]);
  expect(indexesIn(tableDescription(table))).toEqual([
    'GlobalSecondaryIndexes',
    'LocalSecondaryIndexes',
  ]);
});

let endpoint: StartedEndpoint;
let otherUrl: string;
const TableName = 'later';
const call = async (url: string, operation: string, request: object): Promise<Json> =>
  (await sendRequest(url, operation, JSON.stringify({ TableName, ...request }))).json;
const send = (operation: string, request: object): Promise<Json> =>
  call(endpoint.url, operation, request);
const item = (i: number, g: object): object => ({ k: { S: `k${i}` }, g });
const indexKeyValue = (i: number): object => ({ N: String(i % 7) });

async function describeIndexes(): Promise<readonly Json[] | undefined> {
  const { Table } = await send('DescribeTable', {});
  return (Table as Json)['GlobalSecondaryIndexes'] as readonly Json[] | undefined;
}

const createIndex = {
  AttributeDefinitions: [{ AttributeName: 'g', AttributeType: 'N' }],
  GlobalSecondaryIndexUpdates: [
    {
      Create: {
        IndexName: 'by-g',
        Projection: { ProjectionType: 'ALL' },
        KeySchema: [{ AttributeName: 'g', KeyType: 'HASH' }],
      },
    },
  ],
};

async function scanAll(extra: object): Promise<readonly string[]> {
  const found: Json[] = [];
  let start: object | undefined;
  do {
    const page = await send('Scan', { ...extra, ...(start && { ExclusiveStartKey: start }) });
    expect(page).not.toHaveProperty('__type');
    found.push(...(page['Items'] as Json[]));
    start = page['LastEvaluatedKey'] as object | undefined;
  } while (start !== undefined);
  return found.map((each) => JSON.stringify(each, ['k', 'g', 'S', 'N'])).sort();
}

beforeAll(async () => {
  endpoint = await startedEndpoint();
  otherUrl = await endpoint.startSecond();
  const table = {
    BillingMode: 'PAY_PER_REQUEST',
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
  };
  // A region that has just started may still report that it is unavailable.
  const createTable = async (): Promise<void> =>
    expect(await send('CreateTable', table)).toHaveProperty('TableDescription');
  await vi.waitFor(createTable, { timeout: 60_000 });
  for (let from = 0; from < 500; from += 25) {
    const puts = Array.from({ length: 25 }, (_, i) => ({
      PutRequest: { Item: item(from + i, indexKeyValue(from + i)) },
    }));
    await send('BatchWriteItem', { RequestItems: { [TableName]: puts } });
  }
  await send('PutItem', { Item: item(1_000, { S: 'no number' }) });
});
afterAll(async () => {
  await endpoint.close();
  expect(endpoint.warnings).toEqual([]);
});

it(
  'a backfilled index has every indexable item, and no stale entries',
  { tags: 'full', timeout: 120_000 },
  async () => {
    let isStopped = false;
    let writeCount = 0;
    const write = async (url: string, from: number): Promise<void> => {
      for (let i = from; !isStopped; i = (i + 2) % 600) {
        const key = { k: { S: `k${i}` } };
        const response =
          i % 5 === 0
            ? await call(url, 'DeleteItem', { Key: key })
            : await call(url, 'PutItem', { Item: item(i, indexKeyValue(writeCount)) });
        expect(response).toEqual({});
        writeCount += 1;
      }
    };
    // The other endpoint continues to use its cached table definition for a while.
    const writers = [write(endpoint.url, 0), write(otherUrl, 1)];
    await expect.poll(() => writeCount, { timeout: 30_000 }).toBeGreaterThan(20);
    expect(await send('UpdateTable', createIndex)).not.toHaveProperty('__type');
    await expect
      .poll(describeIndexes, { timeout: 60_000 })
      .toMatchObject([{ IndexName: 'by-g', IndexStatus: 'ACTIVE' }]);
    isStopped = true;
    await Promise.all(writers);
    const expected = (await scanAll({ ConsistentRead: true })).filter(
      (text) => !text.includes('no number'),
    );
    await expect.poll(() => scanAll({ IndexName: 'by-g' }), { timeout: 30_000 }).toEqual(expected);
    expect(await send('PutItem', { Item: item(1, { S: 'no number' }) })).toMatchObject({
      message: expect.stringMatching('Type mismatch for Index Key g Expected: N Actual: S'),
    });
  },
);

it(
  'a deleted index disappears, and its name can be reused',
  { tags: 'full', timeout: 120_000 },
  async () => {
    const deleteIndex = { GlobalSecondaryIndexUpdates: [{ Delete: { IndexName: 'by-g' } }] };
    expect(await send('UpdateTable', deleteIndex)).not.toHaveProperty('__type');
    await expect.poll(describeIndexes, { timeout: 60_000 }).toBeUndefined();
    expect(await send('Scan', { IndexName: 'by-g' })).toMatchObject({
      message: 'The table does not have the specified index: by-g',
    });
    expect(await send('PutItem', { Item: item(1, { S: 'no number' }) })).toEqual({});
    await send('UpdateTable', createIndex);
    await expect
      .poll(describeIndexes, { timeout: 60_000 })
      .toMatchObject([{ IndexStatus: 'ACTIVE' }]);
    const expected = (await scanAll({ ConsistentRead: true })).filter(
      (text) => !text.includes('no number'),
    );
    await expect.poll(() => scanAll({ IndexName: 'by-g' }), { timeout: 30_000 }).toEqual(expected);
  },
);
