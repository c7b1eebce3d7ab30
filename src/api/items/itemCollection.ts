/**
 * Item collection metrics. An item collection is all items with one partition key, in a table that
 * has local indexes. Like AWS, triad reports metrics only for such tables, and only on request.
 */
import { attributesJson } from '../../item/json.ts';
import type { Attributes } from '../../item/value.ts';
import type { Json } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Table } from '../table/table.ts';

export const wantsCollection = (given: Parameters): boolean =>
  given.text('ReturnItemCollectionMetrics') === 'SIZE';

/**
 * Returns undefined if the table has no local indexes. Collection sizes are not tracked, so the
 * estimate is constant and no write is rejected for exceeding the size limit.
 */
export function collectionOf({ local, partition }: Table, item: Attributes): Json | undefined {
  if (local === undefined) return undefined;
  const key = new Map([[partition.name, item.get(partition.name)!]]);
  return { ItemCollectionKey: attributesJson(key), SizeEstimateRangeGB: [0, 1] };
}

interface Collected {
  /** The table name as written in the request. */
  readonly name: string;
  readonly table: Table;
  /** The item or its key. */
  readonly attributes: Attributes;
}

/** Groups the metrics by table name, listing each collection once. */
export function collectionsOf(writes: readonly Collected[]): Json {
  const told = new Map<string, Map<string, Json>>();
  for (const { name, table, attributes } of writes) {
    const collection = collectionOf(table, attributes);
    if (collection === undefined) continue;
    const others = told.get(name) ?? new Map<string, Json>();
    told.set(name, others.set(JSON.stringify(collection), collection));
  }
  if (told.size === 0) return {};
  const lists = [...told].map(([name, each]) => [name, [...each.values()]] as const);
  return { ItemCollectionMetrics: Object.fromEntries(lists) };
}
