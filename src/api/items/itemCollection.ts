/**
 * What is told of an item collection: all items of one partition key, in a table that has local indexes.
 * What must hold: AWS tells only of such tables, and only where it is asked to.
 */
import { attributesJson } from '../../item/json.ts';
import type { Attributes } from '../../item/value.ts';
import type { Json } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import type { Table } from '../table/table.ts';

export const wantsCollection = (given: Parameters): boolean =>
  given.text('ReturnItemCollectionMetrics') === 'SIZE';

/** Undefined: the table has none. Their size is not counted: none is refused for it. */
export function collectionOf({ local, partition }: Table, item: Attributes): Json | undefined {
  if (local === undefined) return undefined;
  const key = new Map([[partition.name, item.get(partition.name)!]]);
  return { ItemCollectionKey: attributesJson(key), SizeEstimateRangeGB: [0, 1] };
}

interface Collected {
  /** Of the table, as the request has it. */
  readonly name: string;
  readonly table: Table;
  /** The item, or its key. */
  readonly attributes: Attributes;
}

/** By the names of their tables, each collection once. */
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
