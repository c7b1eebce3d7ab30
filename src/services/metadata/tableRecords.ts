/**
 * Reads and updates the routing fields of table records. The full record is defined in
 * src/api/table/tables.ts.
 *
 * Invariant: an update preserves concurrent changes to the record by other writers.
 */
import { encodeMultiWrite } from '../../item/change.ts';
import { decodeStoredItem, encodeStoredItem } from '../../item/storedText.ts';
import { learn } from '../../protocol/split.ts';
import type { Owners, Range } from '../../protocol/split.ts';
import { partitionPrefix } from '../../storage/placement.ts';
import type { TablePartition } from '../../storage/placement.ts';
import type { ItemClient } from '../requests/itemClient.ts';
import { ownersOf } from '../requests/routeCache.ts';
import { tablesId } from './metadata.ts';

export interface TableRoutingRecord {
  readonly id: string;
  readonly name: string;
  readonly status: string;
  /** The table's initial partitions, each with its replication group. */
  readonly parts?: readonly TablePartition[];
  /** Which group owns each range of key hashes, as updated by splits. */
  readonly owners?: Owners;
  /** The table's global secondary indexes. */
  readonly global?: readonly { readonly id: string; readonly name: string }[];
}

const prefix = partitionPrefix(tablesId, '');
const pageSize = 100;

/** Parses a table record from the text of the item that stores it. */
export const parseTableRecord = (text: string): TableRoutingRecord =>
  JSON.parse(
    (decodeStoredItem(text).get('table')?.value as string | undefined) ?? 'null',
  ) as TableRoutingRecord;

export class TableRecords {
  readonly #items: ItemClient;

  /** The caller must have found the region's metadata group first. */
  constructor(items: ItemClient) {
    this.#items = items;
  }

  async find(name: string): Promise<TableRoutingRecord | undefined> {
    const text = await this.#items.get(prefix + name, false);
    return text === null ? undefined : parseTableRecord(text);
  }

  async listAll(): Promise<readonly TableRoutingRecord[]> {
    const records: TableRoutingRecord[] = [];
    const range = { until: `${prefix}\u007f`, isEventual: false, itemsMax: pageSize };
    for (let [from, hasMore] = [prefix, true]; hasMore;) {
      const page = await this.#items.range({ ...range, from });
      records.push(...page.items.map((text) => parseTableRecord(text)));
      from = `${prefix}${records.at(-1)?.name ?? ''}\u0000`;
      hasMore = page.isCut;
    }
    return records;
  }

  /**
   * Saves a group's new key range in the table record, for endpoints that have not yet contacted
   * the group.
   */
  async recordRange(name: string, range: Range): Promise<void> {
    for (;;) {
      const text = await this.#items.get(prefix + name, false);
      const record = text === null ? undefined : parseTableRecord(text);
      if (text === null || record?.id !== range.table || record.parts === undefined) return;
      const owners = learn(record.owners ?? ownersOf(record.parts), range);
      const tableAttribute = { type: 'S', value: JSON.stringify({ ...record, owners }) } as const;
      const value = encodeStoredItem(
        new Map([...decodeStoredItem(text), ['table', tableAttribute]]),
      );
      const change = encodeMultiWrite({ expected: text, value, also: [] });
      if ((await this.#items.change(prefix + name, change)).isDone) return;
    }
  }
}
