/**
 * Table operations that continue while one group has no leader or the control plane makes no
 * progress. `first` and `second` are the region's two endpoints.
 */
import { afterEach, expect, it, vi } from 'vitest';
import { entryKey, marksRange } from '../../../src/api/indexes/indexing.ts';
import { keyOfItem } from '../../../src/api/table/itemKeys.ts';
import type { Table } from '../../../src/api/table/table.ts';
import type { Attributes } from '../../../src/item/value.ts';
import { TableGroups } from '../../../src/services/metadata/tableGroups.ts';
import { Client, Unavailable } from '../../../src/services/requests/client.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';

const TableName = 'indexed';
const staticallyConfiguredGroup = 1;

afterEach(() => vi.restoreAllMocks());

const tableDefinition = (name: string): object => ({
  TableName: name,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
});

/** Creates a table with the global indexes `by-g` and `by-h`. */
async function createIndexedTable({ endpoints, first, seconds }: RegionFixture): Promise<Table> {
  await endpoints.askUntilDone('CreateTable', {
    ...tableDefinition(TableName),
    AttributeDefinitions: ['k', 'g', 'h'].map((name) => ({
      AttributeName: name,
      AttributeType: 'S',
    })),
    GlobalSecondaryIndexes: ['g', 'h'].map((name) => ({
      IndexName: `by-${name}`,
      KeySchema: [{ AttributeName: name, KeyType: 'HASH' }],
      Projection: { ProjectionType: 'ALL' },
    })),
  });
  const table = await first.context.tables.get(TableName);
  await seconds(2);
  return table;
}

/** Makes requests to the group time out, until the returned function is called. */
function makeUnavailable({ seconds }: RegionFixture, unavailableGroup: number): () => void {
  const { ask } = Client.prototype;
  const spy = vi.spyOn(Client.prototype, 'ask');
  spy.mockImplementation(async function (this: Client, group, ...rest) {
    if (group !== unavailableGroup) return ask.call(this, group, ...rest);
    await seconds(5);
    throw new Unavailable('away');
  });
  return () => spy.mockRestore();
}

/**
 * Returns values of the attribute `name` that hash to the given group: as the table's key for `k`,
 * and otherwise as the key of the index on that attribute.
 */
function valuesInGroup(
  { first }: RegionFixture,
  table: Table,
  name: string,
  group: number,
): readonly string[] {
  const index = table.global!.find(({ partition }) => partition.name === name);
  return Array.from({ length: 200 }, (_, i) => `v${i}`).filter((value) => {
    const item: Attributes = new Map([[name, { type: 'S', value }]]);
    const key = index === undefined ? keyOfItem(table, item) : entryKey(index, item, '')!;
    return first.context.items.groupOf(key) === group;
  });
}

function put(
  { endpoints }: RegionFixture,
  values: Record<string, string | undefined>,
): Promise<unknown> {
  const Item = Object.fromEntries(Object.entries(values).map(([name, S]) => [name, { S }]));
  return endpoints.askUntilDone('PutItem', { TableName, Item });
}

async function countInIndex(
  { endpoints }: RegionFixture,
  name: string,
  S: string | undefined,
): Promise<unknown> {
  const page = await endpoints.askUntilDone('Query', {
    TableName,
    IndexName: `by-${name}`,
    KeyConditionExpression: `${name} = :value`,
    ExpressionAttributeValues: { ':value': { S } },
  });
  return page['Count'];
}

it('propagates index entries to available groups, and the rest once their group is back', () =>
  withRegionFixture(async (fixture) => {
    const table = await createIndexedTable(fixture);
    const { items, feed: indexFeed, nowMs } = fixture.first.context;
    const [availableGroup, unavailableGroup] = items.groupsOf(table.id) as [number, number];
    const [lastKey, ...keys] = valuesInGroup(fixture, table, 'k', availableGroup);
    const [[gAvailable], [gUnavailable], [hAvailable]] = [
      valuesInGroup(fixture, table, 'g', availableGroup),
      valuesInGroup(fixture, table, 'g', unavailableGroup),
      valuesInGroup(fixture, table, 'h', availableGroup),
    ];
    const restoreGroup = makeUnavailable(fixture, unavailableGroup);
    // More items than fit in one batch.
    await Promise.all(
      keys.slice(0, 60).map((k) => put(fixture, { k, g: gUnavailable, h: hAvailable })),
    );
    await fixture.seconds(8);
    await put(fixture, { k: lastKey, g: gAvailable });
    await fixture.seconds(0.5);
    expect([
      await countInIndex(fixture, 'g', gAvailable),
      await countInIndex(fixture, 'h', hAvailable),
    ]).toEqual([1, 60]);
    expect(indexFeed.lagMs(nowMs())).toBeGreaterThan(8_000);
    restoreGroup();
    await fixture.seconds(8);
    expect(await countInIndex(fixture, 'g', gUnavailable)).toBe(60);
    const pendingEntriesRange = {
      ...marksRange,
      group: availableGroup,
      isEventual: false,
      itemsMax: 1,
    };
    expect([(await items.range(pendingEntriesRange)).items, indexFeed.lagMs(nowMs())]).toEqual([
      [],
      0,
    ]);
  }));

it.for(['runs', 'starts'])(
  'propagates index entries from an endpoint that %s while a statically configured group is unavailable',
  { tags: 'full' },
  (endpointState) =>
    withRegionFixture(async (fixture) => {
      await createIndexedTable(fixture);
      fixture.second.kill();
      if (endpointState === 'starts') {
        fixture.first.kill();
        fixture.first.start();
        // The endpoint needs the statically configured groups only to locate the metadata.
        const listTables = vi.spyOn(fixture.first.context.tables, 'all');
        listTables.mockRejectedValue(new Unavailable('away'));
        await fixture.first.context.tables.get(TableName);
        listTables.mockRestore();
      }
      makeUnavailable(fixture, staticallyConfiguredGroup);
      await fixture.seconds(8);
      await put(fixture, { k: 'a', g: 'b' });
      await fixture.seconds(2);
      expect(await countInIndex(fixture, 'g', 'b')).toBe(1);
    }),
);

it('deletes a table that is queued behind four other tables whose groups cannot be dropped', () =>
  withRegionFixture(async ({ endpoints, first, seconds }) => {
    const { tables } = first.context;
    const names = ['aaa', 'bbb', 'ccc', 'ddd', 'last'];
    for (const name of names) await endpoints.askUntilDone('CreateTable', tableDefinition(name));
    const { id } = await tables.get('last');
    const { drop } = TableGroups.prototype;
    vi.spyOn(TableGroups.prototype, 'drop').mockImplementation(function (
      this: TableGroups,
      tableId,
    ) {
      return tableId === id ? drop.call(this, id) : Promise.resolve(false);
    });
    // This is the state that a crashed endpoint leaves behind.
    for (const name of names)
      await tables.update(name, (current) => ({ ...current, status: 'DELETING' }));
    await seconds(8);
    expect((await tables.readAll()).map(({ name }) => name)).toEqual(names.slice(0, -1));
  }));

it(
  'waits only once in a batch of statements for a table that is still being created',
  { tags: 'full' },
  () =>
    withRegionFixture(async ({ endpoints, first }) => {
      vi.spyOn(TableGroups.prototype, 'ensureGroups').mockResolvedValue(undefined);
      await endpoints.askUntilDone('CreateTable', tableDefinition('slow'));
      const { clock } = first.context;
      const startMs = clock.nowMs();
      const Statements = [{ Statement: `INSERT INTO slow VALUE {'k': 'a'}` }];
      expect((await first.ask('BatchExecuteStatement', { Statements })).json).toMatchObject({
        Responses: [{ TableName: 'slow', Error: { Code: 'ResourceNotFound' } }],
      });
      expect(Math.round((clock.nowMs() - startMs) / 1_000)).toBe(30);
    }),
);
