/**
 * Tests tables that have replication groups of their own (dedicated groups), in a durable region.
 * They must survive restarts, be deleted together with their groups, and coexist with tables that
 * use the shared groups.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startEndpoint } from '../../../src/api/http/endpoint.ts';
import { encodeMultiWrite } from '../../../src/item/change.ts';
import { init, reserve } from '../../../src/protocol/placement.ts';
import { consumptionPage } from '../../../src/services/admission/consumption.ts';
import { restoreTo } from '../../../src/services/backup/restoreTo.ts';
import type { NodeUsage } from '../../../src/services/control/consumers.ts';
import { withFreePorts } from '../../../src/services/local/withFreePorts.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { startInProcessRegion } from '../../../src/services/local/inProcessRegion.ts';
import { Metadata, placementsPrefix } from '../../../src/services/metadata/metadata.ts';
import { fetchPage } from '../../../src/services/region/fetchPage.ts';
import { connect } from '../../../src/services/requests/client.ts';
import { ItemClient } from '../../../src/services/requests/itemClient.ts';
import { tableIdLength } from '../../../src/storage/placement.ts';
import { wallMs } from '../../../src/platform/clock.ts';
import { hostedGroups, dedicatedGroupNumbers, waitForArchive } from './inspectRegion.ts';
import { sendRequest } from './startedEndpoint.ts';

const host = '127.0.0.1';
/**
 * With three groups, the placement records and the group number counter are in different groups.
 */
const sharedGroupCount = 3;
let folder = '';
let ports: readonly number[] = [];
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'triad-own-groups-'));
  ports = await freePorts(2, host);
});
afterAll(() => rm(folder, { recursive: true }));

interface RunningRegion {
  readonly send: (operation: string, request: object) => Promise<Readonly<Record<string, unknown>>>;
  /** Waits until the archive has every write so far. */
  readonly waitUntilArchived: () => Promise<void>;
  /** The numbers of the dedicated groups that any node hosts. */
  readonly dedicatedGroups: () => Promise<readonly number[]>;
  /** The dedicated groups for which any node reports consumed capacity. */
  readonly meteredGroups: () => Promise<readonly number[]>;
  readonly items: ItemClient;
}

/**
 * Starts a region and an endpoint in `directoryName`, runs `work`, and stops them. `groupsPerTable`
 * is the number of dedicated groups that a new on-demand table gets. Undefined emulates an endpoint
 * from before tables had dedicated groups.
 */
async function withRegion<T>(
  groupsPerTable: number | undefined,
  work: (region: RunningRegion) => Promise<T>,
  directoryName = 'region',
): Promise<T> {
  const [controlPort = 0, port = 0] = ports;
  const logger = pino({ level: 'silent' });
  const layout = {
    folder: join(folder, directoryName),
    groups: sharedGroupCount,
    inMemory: false,
    controlPort,
  };
  const region = await startInProcessRegion({ ...layout, logger });
  const client = connect(region.region.nodes, sharedGroupCount, { timeoutMs: 30_000 });
  const wake = () => void fetchPage(region.region.control, '/placing').catch(() => undefined);
  const endpoint = await startEndpoint({
    host,
    port,
    client,
    groups: sharedGroupCount,
    nowMs: wallMs,
    warn: () => undefined,
    ...(groupsPerTable !== undefined && {
      ownGroups: { onDemandGroupCount: groupsPerTable, wake },
      admission: { isEnforced: false },
    }),
  });
  const send: RunningRegion['send'] = async (operation, request) =>
    (await sendRequest(`http://${host}:${port}/`, operation, JSON.stringify(request))).json;
  const dedicatedGroups: RunningRegion['dedicatedGroups'] = async () =>
    dedicatedGroupNumbers(await hostedGroups(region.region));
  const meteredGroups: RunningRegion['meteredGroups'] = async () => {
    const pages = region.region.nodes.map(({ http }) => fetchPage(http, consumptionPage));
    return dedicatedGroupNumbers(
      (await Promise.all(pages)).flatMap((page) => (page as NodeUsage).partitions),
    );
  };
  const waitUntilArchived: RunningRegion['waitUntilArchived'] = () => waitForArchive(layout.folder);
  try {
    return await work({
      send,
      waitUntilArchived,
      dedicatedGroups,
      meteredGroups,
      items: new ItemClient(client, sharedGroupCount),
    });
  } finally {
    await endpoint.close();
    client.close();
    await region.close();
  }
}

const tableDefinition = {
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'N' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
};
const itemCount = 40;

async function createAndFill({ send }: RunningRegion, TableName: string): Promise<void> {
  await send('CreateTable', { TableName, ...tableDefinition });
  await putAllItems({ send }, TableName);
}

async function putAllItems(
  { send }: Pick<RunningRegion, 'send'>,
  TableName: string,
): Promise<void> {
  for (let i = 0; i < itemCount; i += 1)
    expect(await send('PutItem', { TableName, Item: { k: { N: String(i) } } })).toEqual({});
}

const countOf = async ({ send }: RunningRegion, TableName: string): Promise<unknown> =>
  (await send('Scan', { TableName, ConsistentRead: true }))['Count'];

/**
 * Writes a placement record (the list of a table's groups) that reuses another group's number, as a
 * restored region once did. Waits until the control plane has activated the record with a new
 * number.
 */
async function reuseGroupNumber({ items }: RunningRegion, number: number): Promise<void> {
  const metadata = new Metadata(items);
  expect(await metadata.find()).toBe(true);
  const id = 'again'.padEnd(tableIdLength, '-');
  const members = ['n1-other', 'n2-other', 'n3-other'];
  const value = JSON.stringify({ id, ...reserve(init(['']), { from: '', number, members }) });
  const change = encodeMultiWrite({ expected: null, value, also: [] });
  expect(await items.change(placementsPrefix + id, change)).toMatchObject({ isDone: true });
  const tableState = async (): Promise<unknown> => (await metadata.placements.find(id))?.table;
  await expect.poll(tableState, { timeout: 30_000 }).toBe('active');
}

it(
  'preserves items and group numbers across restarts, deletions and restores from the archive',
  { tags: 'full', timeout: 240_000 },
  async () => {
    await withRegion(undefined, (region) => createAndFill(region, 'older'));
    const initialGroups = await withRegion(3, async (region) => {
      await createAndFill(region, 'music');
      expect(await countOf(region, 'older')).toBe(itemCount);
      return region.dedicatedGroups();
    });
    // One of these groups stores the metadata.
    expect(initialGroups).toHaveLength(4);
    await withRegion(3, async (region) => {
      expect(await region.dedicatedGroups()).toEqual(initialGroups);
      expect(await countOf(region, 'music')).toBe(itemCount);
      expect((await region.send('ListTables', {}))['TableNames']).toEqual(['music', 'older']);
      expect(await region.meteredGroups()).toEqual(initialGroups.slice(1));
      await region.send('DeleteTable', { TableName: 'music' });
      await expect
        .poll(() => region.send('ListTables', {}), { timeout: 20_000 })
        .toEqual({ TableNames: ['older'] });
      expect(await region.dedicatedGroups()).toEqual(initialGroups.slice(0, 1));
      expect(await region.meteredGroups()).toEqual([]);
      await createAndFill(region, 'music');
      const [, ...recreatedGroups] = await region.dedicatedGroups();
      expect(recreatedGroups).toEqual(initialGroups.slice(1).map((number) => number + 3));
      expect(await countOf(region, 'music')).toBe(itemCount);
      // Entries that elections have added to a log are archived only with the group's next write, so
      // write to the shared groups too.
      await putAllItems(region, 'older');
      await region.waitUntilArchived();
    });
    const [from, data] = [join(folder, 'region'), join(folder, 'restored')];
    const atMs = wallMs();
    await restoreTo({ from, data, atMs, assignAddresses: withFreePorts });
    await withRegion(
      3,
      async (region) => {
        expect(await countOf(region, 'music')).toBe(itemCount);
        expect(await countOf(region, 'older')).toBe(itemCount);
      },
      'restored',
    );
    // Restores one group of the table. That brings back all placement records, but not the group
    // number counter.
    const group = initialGroups.at(-1)! + 3;
    await restoreTo({
      from,
      data: join(folder, 'one'),
      atMs,
      assignAddresses: withFreePorts,
      group,
    });
    await withRegion(
      3,
      async (region) => {
        const [restoredGroups, restoredCount] = [
          await region.dedicatedGroups(),
          await countOf(region, 'music'),
        ];
        expect(restoredCount).toBeGreaterThan(0);
        await createAndFill(region, 'next');
        // The new table's groups have higher numbers than all earlier groups.
        expect((await region.dedicatedGroups()).slice(0, restoredGroups.length)).toEqual(
          restoredGroups,
        );
        expect(await countOf(region, 'music')).toBe(restoredCount);
        expect(await countOf(region, 'next')).toBe(itemCount);
        await reuseGroupNumber(region, group);
        expect(await countOf(region, 'music')).toBe(restoredCount);
      },
      'one',
    );
  },
);
