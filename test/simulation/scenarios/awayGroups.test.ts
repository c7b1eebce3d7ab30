/**
 * Table operations that continue while one group has no leader or the control plane makes no
 * progress.
 */
import { afterEach, expect, it, vi } from 'vitest';
import { entryKey, marksRange } from '../../../src/api/indexes/indexing.ts';
import { keyOfItem } from '../../../src/api/table/itemKeys.ts';
import type { Table } from '../../../src/api/table/table.ts';
import type { Attributes } from '../../../src/item/value.ts';
import { TableGroups } from '../../../src/services/metadata/tableGroups.ts';
import { Client, Unavailable } from '../../../src/services/requests/client.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';

const TableName = 'indexed';
const configGroup = 1;

afterEach(() => vi.restoreAllMocks());

const plain = (name: string): object => ({
  TableName: name,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
});

/** Creates a table with the global indexes `by-g` and `by-h`. */
async function indexedTable({ endpoints, first, seconds }: Calm): Promise<Table> {
  await endpoints.insist('CreateTable', {
    ...plain(TableName),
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
function takeAway({ seconds }: Calm, away: number): () => void {
  const { ask } = Client.prototype;
  const spy = vi.spyOn(Client.prototype, 'ask');
  spy.mockImplementation(async function (this: Client, group, ...rest) {
    if (group !== away) return ask.call(this, group, ...rest);
    await seconds(5);
    throw new Unavailable('away');
  });
  return () => spy.mockRestore();
}

/**
 * Returns values of the attribute that place an item, or its entry in the index on that attribute,
 * in the given group.
 */
function valuesIn({ first }: Calm, table: Table, name: string, group: number): readonly string[] {
  const index = table.global!.find(({ partition }) => partition.name === name);
  return Array.from({ length: 200 }, (_, i) => `v${i}`).filter((value) => {
    const item: Attributes = new Map([[name, { type: 'S', value }]]);
    const key = index === undefined ? keyOfItem(table, item) : entryKey(index, item, '')!;
    return first.context.items.groupOf(key) === group;
  });
}

function put({ endpoints }: Calm, values: Record<string, string | undefined>): Promise<unknown> {
  const Item = Object.fromEntries(Object.entries(values).map(([name, S]) => [name, { S }]));
  return endpoints.insist('PutItem', { TableName, Item });
}

async function countBy({ endpoints }: Calm, name: string, S: string | undefined): Promise<unknown> {
  const page = await endpoints.insist('Query', {
    TableName,
    IndexName: `by-${name}`,
    KeyConditionExpression: `${name} = :value`,
    ExpressionAttributeValues: { ':value': { S } },
  });
  return page['Count'];
}

it('propagates index entries to available groups, and the rest once their group is back', () =>
  inCalmRegion(async (calm) => {
    const table = await indexedTable(calm);
    const { items, feed, nowMs } = calm.first.context;
    const [there, away] = items.groupsOf(table.id) as [number, number];
    const [last, ...keys] = valuesIn(calm, table, 'k', there);
    const [[gThere], [gAway], [hThere]] = [
      valuesIn(calm, table, 'g', there),
      valuesIn(calm, table, 'g', away),
      valuesIn(calm, table, 'h', there),
    ];
    const bringBack = takeAway(calm, away);
    // More items than fit in one batch.
    await Promise.all(keys.slice(0, 60).map((k) => put(calm, { k, g: gAway, h: hThere })));
    await calm.seconds(8);
    await put(calm, { k: last, g: gThere });
    await calm.seconds(0.5);
    expect([await countBy(calm, 'g', gThere), await countBy(calm, 'h', hThere)]).toEqual([1, 60]);
    expect(feed.lagMs(nowMs())).toBeGreaterThan(8_000);
    bringBack();
    await calm.seconds(8);
    expect(await countBy(calm, 'g', gAway)).toBe(60);
    const marks = { ...marksRange, group: there, isEventual: false, itemsMax: 1 };
    expect([(await items.range(marks)).items, feed.lagMs(nowMs())]).toEqual([[], 0]);
  }));

it.for(['runs', 'starts'])(
  'propagates index entries from an endpoint that %s while a statically configured group is unavailable',
  (how) =>
    inCalmRegion(async (calm) => {
      await indexedTable(calm);
      calm.second.kill();
      if (how === 'starts') {
        calm.first.kill();
        calm.first.start();
        // The endpoint needs the statically configured groups only to locate the metadata.
        const listTables = vi.spyOn(calm.first.context.tables, 'all');
        listTables.mockRejectedValue(new Unavailable('away'));
        await calm.first.context.tables.get(TableName);
        listTables.mockRestore();
      }
      takeAway(calm, configGroup);
      await calm.seconds(8);
      await put(calm, { k: 'a', g: 'b' });
      await calm.seconds(2);
      expect(await countBy(calm, 'g', 'b')).toBe(1);
    }),
);

it('deletes a table that is queued behind four whose groups cannot be dropped', () =>
  inCalmRegion(async ({ endpoints, first, seconds }) => {
    const { tables } = first.context;
    const names = ['aaa', 'bbb', 'ccc', 'ddd', 'last'];
    for (const name of names) await endpoints.insist('CreateTable', plain(name));
    const { id } = await tables.get('last');
    const { drop } = TableGroups.prototype;
    vi.spyOn(TableGroups.prototype, 'drop').mockImplementation(function (this: TableGroups, asked) {
      return asked === id ? drop.call(this, id) : Promise.resolve(false);
    });
    // This is the state that a crashed endpoint leaves behind.
    for (const name of names) await tables.update(name, (now) => ({ ...now, status: 'DELETING' }));
    await seconds(8);
    expect((await tables.readAll()).map(({ name }) => name)).toEqual(names.slice(0, -1));
  }));

it('waits only once in a batch of statements for a table that is still being created', () =>
  inCalmRegion(async ({ endpoints, first }) => {
    vi.spyOn(TableGroups.prototype, 'made').mockResolvedValue(undefined);
    await endpoints.insist('CreateTable', plain('slow'));
    const { clock } = first.context;
    const beganMs = clock.nowMs();
    const Statements = [{ Statement: `INSERT INTO slow VALUE {'k': 'a'}` }];
    expect((await first.ask('BatchExecuteStatement', { Statements })).json).toMatchObject({
      Responses: [{ TableName: 'slow', Error: { Code: 'ResourceNotFound' } }],
    });
    expect(Math.round((clock.nowMs() - beganMs) / 1_000)).toBe(30);
  }));
