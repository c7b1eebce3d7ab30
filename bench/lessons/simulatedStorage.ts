/** What a router reads in a region of many tables: their records, and items; and how long it waits for that. */
import type { Table } from '../../src/api/table/table.ts';
import { Tables } from '../../src/api/table/tables.ts';
import { storedText } from '../../src/item/storedText.ts';
import { homePrefix, tablesId } from '../../src/services/metadata/metadata.ts';
import { TableGroups } from '../../src/services/metadata/tableGroups.ts';
import type { Client } from '../../src/services/requests/client.ts';
import { ItemClient } from '../../src/services/requests/itemClient.ts';
import type { ItemRouter } from '../../src/services/requests/itemClient.ts';
import { partitionPrefix, placedAfter } from '../../src/storage/placement.ts';
import type { Clock } from '../../src/world/clock.ts';

export const idOf = (table: number): string => (1 + table).toString(16).padStart(16, '0');
export const groupOf = (table: number): number => placedAfter + 2 + table;
const nameOf = (table: number): string => `table-${table}`;

const records = partitionPrefix(tablesId, '');
/** Where the records of tables of earlier versions stand: there are none. */
const olderRecords = partitionPrefix('0'.repeat(16), '');
/** Says which group has the records. */
const home = JSON.stringify({
  table: 'active',
  groups: [{ phase: 'made', number: placedAfter + 1 }],
});

function recordOf(table: number): string {
  const record: Table = {
    ...{ name: nameOf(table), id: idOf(table), status: 'ACTIVE', createdMs: 0, isProtected: false },
    partition: { name: 'id', type: 'S' },
    parts: [{ from: '', group: groupOf(table) }],
  };
  return storedText(
    new Map([
      ['id', { type: 'S', value: record.id }],
      ['status', { type: 'S', value: record.status }],
      ['table', { type: 'S', value: JSON.stringify(record) }],
    ]),
  );
}

/** Undefined: the key is of an item. */
function metadataAt(key: string): string | null | undefined {
  if (key.startsWith(homePrefix)) return home;
  if (key.startsWith(olderRecords)) return null;
  if (!key.startsWith(records)) return undefined;
  return recordOf(Number(key.slice(records.length + 'table-'.length)));
}

/** Ends when the storage nodes have answered a read. */
export type Read = (of: 'metadata' | 'item') => Promise<void>;

/** The caches of an endpoint, put together as `TableService` does, and empty at first. */
export class Caches {
  readonly #items: ItemClient;
  readonly #tables: Tables;

  constructor(router: ItemRouter, clock: Clock, read: Read) {
    const ask = async (_: number, key: string) => {
      const metadata = metadataAt(key);
      await read(metadata === undefined ? 'item' : 'metadata');
      return { id: 0, status: 'ok', value: metadata === undefined ? 'item' : metadata, leader: '' };
    };
    const items = new ItemClient({ ask } as unknown as Client, 1);
    items.goBy(router);
    const groups = new TableGroups(items, { onDemand: 1, wake: () => undefined });
    this.#items = items;
    this.#tables = new Tables({ items, clock, groups, nowMs: () => clock.nowMs() });
  }

  /** Whether a request finds the table's record and its routes, and waits for neither. */
  has(table: number): boolean {
    return this.#tables.known(nameOf(table)) !== undefined && this.#items.isPlaced(idOf(table));
  }

  async getItem(table: number, key: string): Promise<void> {
    const { id } = await this.#tables.get(nameOf(table));
    await this.#items.get(partitionPrefix(id, key), false);
  }
}

/** The strong reads a second of three nodes: see docs/internals/performance.md. */
export const capacity = 23_000;
/** Answers come at whole ticks: each moment at which something happens costs the simulation a turn. */
export const tickMs = 0.25;

/** Reads wait for those before them; then most take a millisecond or two, and some far longer. */
export function queuedReads(clock: Clock, random: () => number): () => Promise<void> {
  let freeMs = 0;
  return () => {
    freeMs = Math.max(freeMs, clock.nowMs()) + 1_000 / capacity;
    const tookMs = freeMs - clock.nowMs() + 1 - 1.5 * Math.log(1 - random());
    return new Promise((done) => clock.after(Math.ceil(tookMs / tickMs) * tickMs, done));
  };
}
