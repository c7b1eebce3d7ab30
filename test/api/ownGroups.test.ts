/**
 * Tests tables with dedicated groups in a durable region. They must survive restarts, be deleted
 * together with their groups, and coexist with tables that use the shared groups.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startEndpoint } from '../../src/api/http/endpoint.ts';
import { severalText } from '../../src/item/change.ts';
import { init, reserve } from '../../src/protocol/placement.ts';
import { consumptionPage } from '../../src/services/admission/consumption.ts';
import { restoreTo } from '../../src/services/backup/restoreTo.ts';
import type { NodeUse } from '../../src/services/control/consumers.ts';
import { besides } from '../../src/services/local/besides.ts';
import { freePorts } from '../../src/services/local/freePorts.ts';
import { startInProcessRegion } from '../../src/services/local/inProcessRegion.ts';
import { Metadata, placementsPrefix } from '../../src/services/metadata/metadata.ts';
import { fetchPage } from '../../src/services/region/fetchPage.ts';
import { connect } from '../../src/services/requests/client.ts';
import { ItemClient } from '../../src/services/requests/itemClient.ts';
import { tableIdLength } from '../../src/storage/placement.ts';
import { wallMs } from '../../src/world/clock.ts';
import { heldGroups, placedOf, untilArchived } from './regionSeen.ts';
import { ask } from './startedEndpoint.ts';

const host = '127.0.0.1';
/**
 * With three groups, the placement records and the group number counter are in different groups.
 */
const groups = 3;
let folder = '';
let ports: readonly number[] = [];
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'triad-own-groups-'));
  ports = await freePorts(2, host);
});
afterAll(() => rm(folder, { recursive: true }));

interface Running {
  readonly send: (operation: string, request: object) => Promise<Readonly<Record<string, unknown>>>;
  /** Waits until the archive has every write so far. */
  readonly archived: () => Promise<void>;
  /** The numbers of the dedicated groups that any node hosts. */
  readonly placed: () => Promise<readonly number[]>;
  /** The dedicated groups for which any node reports consumed capacity. */
  readonly counted: () => Promise<readonly number[]>;
  readonly items: ItemClient;
}

/** An undefined `onDemand` emulates an endpoint from before tables had dedicated groups. */
async function run<T>(
  onDemand: number | undefined,
  work: (o: Running) => Promise<T>,
  data = 'region',
): Promise<T> {
  const [controlPort = 0, port = 0] = ports;
  const logger = pino({ level: 'silent' });
  const layout = {
    folder: join(folder, data),
    groups,
    inMemory: false,
    controlPort,
  };
  const region = await startInProcessRegion({ ...layout, logger });
  const client = connect(region.region.nodes, groups, { timeoutMs: 30_000 });
  const wake = () => void fetchPage(region.region.control, '/placing').catch(() => undefined);
  const endpoint = await startEndpoint({
    ...{ host, port, client, groups, nowMs: wallMs, warn: () => undefined },
    ...(onDemand !== undefined && { ownGroups: { onDemand, wake }, admission: { isHeld: false } }),
  });
  const send: Running['send'] = async (operation, request) =>
    (await ask(`http://${host}:${port}/`, operation, JSON.stringify(request))).json;
  const placed: Running['placed'] = async () => placedOf(await heldGroups(region.region));
  const counted: Running['counted'] = async () => {
    const seen = region.region.nodes.map(({ http }) => fetchPage(http, consumptionPage));
    return placedOf((await Promise.all(seen)).flatMap((page) => (page as NodeUse).partitions));
  };
  const archived: Running['archived'] = () => untilArchived(layout.folder);
  try {
    return await work({ send, archived, placed, counted, items: new ItemClient(client, groups) });
  } finally {
    await endpoint.close();
    client.close();
    await region.close();
  }
}

const keys = {
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'N' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
};
const count = 40;

async function fill({ send }: Running, TableName: string): Promise<void> {
  await send('CreateTable', { TableName, ...keys });
  await put({ send }, TableName);
}

async function put({ send }: Pick<Running, 'send'>, TableName: string): Promise<void> {
  for (let i = 0; i < count; i += 1)
    expect(await send('PutItem', { TableName, Item: { k: { N: String(i) } } })).toEqual({});
}

const countOf = async ({ send }: Running, TableName: string): Promise<unknown> =>
  (await send('Scan', { TableName, ConsistentRead: true }))['Count'];

/**
 * Writes a placement record that reuses another group's number, as a restored region once did, and
 * waits until the control plane has activated it with a new number.
 */
async function numberAgain({ items }: Running, number: number): Promise<void> {
  const metadata = new Metadata(items);
  expect(await metadata.find()).toBe(true);
  const id = 'again'.padEnd(tableIdLength, '-');
  const members = ['n1-other', 'n2-other', 'n3-other'];
  const value = JSON.stringify({ id, ...reserve(init(['']), { from: '', number, members }) });
  const change = severalText({ expected: null, value, also: [] });
  expect(await items.change(placementsPrefix + id, change)).toMatchObject({ isDone: true });
  const table = async (): Promise<unknown> => (await metadata.placements.find(id))?.table;
  await expect.poll(table, { timeout: 30_000 }).toBe('active');
}

it('preserves items and group numbers across restarts, deletions and restores from the archive', async () => {
  await run(undefined, (region) => fill(region, 'older'));
  const first = await run(3, async (region) => {
    await fill(region, 'music');
    expect(await countOf(region, 'older')).toBe(count);
    return region.placed();
  });
  // One of these groups stores the metadata.
  expect(first).toHaveLength(4);
  await run(3, async (region) => {
    expect(await region.placed()).toEqual(first);
    expect(await countOf(region, 'music')).toBe(count);
    expect((await region.send('ListTables', {}))['TableNames']).toEqual(['music', 'older']);
    expect(await region.counted()).toEqual(first.slice(1));
    await region.send('DeleteTable', { TableName: 'music' });
    await expect
      .poll(() => region.send('ListTables', {}), { timeout: 20_000 })
      .toEqual({ TableNames: ['older'] });
    expect(await region.placed()).toEqual(first.slice(0, 1));
    expect(await region.counted()).toEqual([]);
    await fill(region, 'music');
    const [, ...next] = await region.placed();
    expect(next).toEqual(first.slice(1).map((number) => number + 3));
    expect(await countOf(region, 'music')).toBe(count);
    // Log entries that only elections have added are archived with the group's next write.
    await put(region, 'older');
    await region.archived();
  });
  const [from, data] = [join(folder, 'region'), join(folder, 'restored')];
  const atMs = wallMs();
  await restoreTo({ from, data, atMs, placed: besides });
  await run(
    3,
    async (region) => {
      expect(await countOf(region, 'music')).toBe(count);
      expect(await countOf(region, 'older')).toBe(count);
    },
    'restored',
  );
  // Restores one group of the table. That brings back all placement records, but not the group
  // number counter.
  const group = first.at(-1)! + 3;
  await restoreTo({ from, data: join(folder, 'one'), atMs, placed: besides, group });
  await run(
    3,
    async (region) => {
      const [there, held] = [await region.placed(), await countOf(region, 'music')];
      expect(held).toBeGreaterThan(0);
      await fill(region, 'next');
      // The new table's groups have higher numbers than all earlier groups.
      expect((await region.placed()).slice(0, there.length)).toEqual(there);
      expect(await countOf(region, 'music')).toBe(held);
      expect(await countOf(region, 'next')).toBe(count);
      await numberAgain(region, group);
      expect(await countOf(region, 'music')).toBe(held);
    },
    'one',
  );
}, 240_000);
