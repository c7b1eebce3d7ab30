/**
 * Simulates the storage nodes of a region with many tables: the table records and items that a
 * router reads, and the latency of those reads.
 */
import type { Table } from '../../src/api/table/table.ts';
import { Tables } from '../../src/api/table/tables.ts';
import { encodeStoredItem } from '../../src/item/storedText.ts';
import { homePrefix, tablesId } from '../../src/services/metadata/metadata.ts';
import { TableGroups } from '../../src/services/metadata/tableGroups.ts';
import type { Client } from '../../src/services/requests/client.ts';
import { ItemClient } from '../../src/services/requests/itemClient.ts';
import type { ItemRouter } from '../../src/services/requests/itemClient.ts';
import { partitionPrefix, configuredGroupsMax } from '../../src/storage/placement.ts';
import type { Clock } from '../../src/platform/clock.ts';

export const idOf = (table: number): string => (1 + table).toString(16).padStart(16, '0');
export const groupOf = (table: number): number => configuredGroupsMax + 2 + table;
const nameOf = (table: number): string => `table-${table}`;

const recordPrefix = partitionPrefix(tablesId, '');
/** The key prefix under which earlier versions stored table records. It is empty here. */
const legacyRecordPrefix = partitionPrefix('0'.repeat(16), '');
/** The record that names the group which stores the table records. */
const homeRecord = JSON.stringify({
  table: 'active',
  groups: [{ phase: 'made', number: configuredGroupsMax + 1 }],
});

function recordOf(table: number): string {
  const record: Table = {
    name: nameOf(table),
    id: idOf(table),
    status: 'ACTIVE',
    createdMs: 0,
    isProtected: false,
    partition: { name: 'id', type: 'S' },
    parts: [{ from: '', group: groupOf(table) }],
  };
  return encodeStoredItem(
    new Map([
      ['id', { type: 'S', value: record.id }],
      ['status', { type: 'S', value: record.status }],
      ['table', { type: 'S', value: JSON.stringify(record) }],
    ]),
  );
}

/** Returns undefined if the key belongs to an item instead of metadata. */
function metadataAt(key: string): string | null | undefined {
  if (key.startsWith(homePrefix)) return homeRecord;
  if (key.startsWith(legacyRecordPrefix)) return null;
  if (!key.startsWith(recordPrefix)) return undefined;
  return recordOf(Number(key.slice(recordPrefix.length + 'table-'.length)));
}

/** Resolves when the storage nodes have answered a read. */
export type Read = (kind: 'metadata' | 'item') => Promise<void>;

/** An endpoint's caches, wired together as in `TableService`. They start empty. */
export class EndpointCaches {
  readonly #items: ItemClient;
  readonly #tables: Tables;

  constructor(router: ItemRouter, clock: Clock, read: Read) {
    const ask = async (_: number, key: string) => {
      const metadata = metadataAt(key);
      await read(metadata === undefined ? 'item' : 'metadata');
      return { id: 0, status: 'ok', value: metadata === undefined ? 'item' : metadata, leader: '' };
    };
    const items = new ItemClient({ ask } as unknown as Client, 1);
    items.useRouter(router);
    const groups = new TableGroups(items, { onDemandGroupCount: 1, wake: () => undefined });
    this.#items = items;
    this.#tables = new Tables({ items, clock, groups, nowMs: () => clock.nowMs() });
  }

  /** Whether both the table's record and its routes are cached. */
  has(table: number): boolean {
    return (
      this.#tables.cached(nameOf(table)) !== undefined &&
      this.#items.hasDedicatedGroups(idOf(table))
    );
  }

  async getItem(table: number, key: string): Promise<void> {
    const { id } = await this.#tables.get(nameOf(table));
    await this.#items.get(partitionPrefix(id, key), false);
  }
}

/** The consistent reads per second that the simulated storage nodes can serve together. */
export const readsPerSecond = 23_000;
/** Responses are rounded up to whole ticks, because each distinct time costs an event loop turn. */
export const tickMs = 0.25;

/** Reads wait in one queue, and then take 1 ms plus an exponentially distributed delay. */
export function queuedReads(clock: Clock, random: () => number): () => Promise<void> {
  let idleAtMs = 0;
  return () => {
    idleAtMs = Math.max(idleAtMs, clock.nowMs()) + 1_000 / readsPerSecond;
    const latencyMs = idleAtMs - clock.nowMs() + 1 - 1.5 * Math.log(1 - random());
    return new Promise((done) => clock.after(Math.ceil(latencyMs / tickMs) * tickMs, done));
  };
}
