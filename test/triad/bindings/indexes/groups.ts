/**
 * In-memory replication groups for a table with one item and one global index. Each group is a map,
 * and the leader's production code decides what a change writes. The item and its index entries
 * start in different groups.
 *
 * A mark is a stored note that an item's index entries need updating. A fence is the table version
 * below which a group rejects writes.
 */
import { entryKey, indexesOf, marksRange } from '../../../../src/api/indexes/entries.ts';
import { keyOfItem } from '../../../../src/api/table/itemKeys.ts';
import type { Index, Table } from '../../../../src/api/table/table.ts';
import { encodeChange, prepareChange } from '../../../../src/item/change.ts';
import type { Mark } from '../../../../src/item/indexes.ts';
import { parseAttributeMap } from '../../../../src/item/json.ts';
import { decodeStoredItem } from '../../../../src/item/storedText.ts';
import type { Attributes } from '../../../../src/item/value.ts';
import { init, owns, split } from '../../../../src/protocol/split.ts';
import type { Range } from '../../../../src/protocol/split.ts';
import { ownersOf } from '../../../../src/services/requests/routeCache.ts';
import {
  fenceOf,
  hasKeyHash,
  configuredGroupsMax,
  keyHashOfKey,
} from '../../../../src/storage/placement.ts';

export const none = 'none';

/** The item as the spec sees it: its index key, and the number of its latest write. */
export type ItemView = { readonly key: string; readonly write: number };
/** A mark as the spec sees it: the number of its write, and the index keys that it affects. */
export type MarkView = { readonly write: number; readonly keys: ReadonlySet<string> };

/**
 * All entries have the same partition key, and so are in one group. The spec's keys are the sort
 * keys.
 */
export const index: Index = {
  name: 'index',
  id: '1'.repeat(16),
  partition: { name: 'shelf', type: 'S' },
  sort: { name: 'key', type: 'S' },
  projection: 'ALL',
};

/** The table without its index. */
export const plainTable: Table = {
  name: 'table',
  id: '0'.repeat(16),
  status: 'ACTIVE',
  createdMs: 0,
  isProtected: false,
  partition: { name: 'id', type: 'S' },
};

const itemOf = ({ key, write }: ItemView): Attributes =>
  parseAttributeMap({
    id: { S: 'item' },
    shelf: { S: 'shelf' },
    write: { S: `${write}` },
    ...(key !== none && { key: { S: key } }),
  });

export function itemView(text: string | null): ItemView {
  const item = text === null ? undefined : decodeStoredItem(text);
  const textOf = (name: string): string | undefined => {
    const value = item?.get(name);
    return value?.type === 'S' ? value.value : undefined;
  };
  return { key: textOf('key') ?? none, write: Number(textOf('write') ?? 0) };
}

export function markView(text: string): MarkView {
  const { mark, items } = JSON.parse(text) as Mark;
  const keys = new Set(items.map((item) => itemView(item).key));
  return { write: Number(mark.slice(marksRange.from.length)), keys };
}

export const itemKey = keyOfItem(plainTable, itemOf({ key: none, write: 0 }));
export const entryKeyOf = (key: string): string =>
  entryKey(index, itemOf({ key, write: 0 }), itemKey)!;

const [, higherKeyHash] = [itemKey, entryKeyOf('any')].map(keyHashOfKey).sort();
/** The table's two initial key ranges, divided between the item's hash and that of its entries. */
export const initialRanges = ['', higherKeyHash!.charAt(0)].map((from, i) => ({
  from,
  group: configuredGroupsMax + 1 + i,
}));

export class Groups {
  readonly ranges = new Map<number, Range>();
  readonly #stores = new Map<number, Map<string, string>>();

  constructor() {
    for (const owner of ownersOf(initialRanges)) {
      this.ranges.set(owner.group, init({ ...owner, table: plainTable.id }));
      this.#stores.set(owner.group, new Map());
    }
  }

  ownerOf(key: string): number {
    return [...this.ranges.values()].find((range) => owns(range, keyHashOfKey(key)))!.group;
  }

  get(key: string, group = this.ownerOf(key)): string | null {
    return this.#stores.get(group)!.get(key) ?? null;
  }

  /** Returns the values in a key range, from one group or from all groups. */
  range({ from, until }: { from: string; until: string }, group?: number): string[] {
    return [...this.#stores]
      .flatMap(([number, store]) => ((group ?? number) === number ? [...store] : []))
      .flatMap(([key, value]) => (from <= key && key < until ? [value] : []));
  }

  fenceVersion(key: string, group = this.ownerOf(key)): number {
    return Number(this.get(fenceOf(key), group));
  }

  /** Returns whether the group accepted the change. `slot` numbers the mark that it may write. */
  change(key: string, text: string, group: number, slot = 0): boolean {
    const fenceVersionOf = (fencedKey: string): number => this.fenceVersion(fencedKey, group);
    const decision = prepareChange(text, key).decision(this.get(key, group), slot, fenceVersionOf);
    if (decision === undefined) return false;
    const writes = [{ key, value: decision.value }, ...(decision.also ?? [])];
    if (writes.some((each) => hasKeyHash(each.key) && this.ownerOf(each.key) !== group))
      return false;
    const store = this.#stores.get(group)!;
    for (const each of writes) {
      if (each.value === null) store.delete(each.key);
      else store.set(each.key, each.value);
    }
    return true;
  }

  /** Writes the item as an endpoint would if its cached table record were `table`. */
  put(table: Table, key: string): boolean {
    const write = itemView(this.get(itemKey)).write + 1;
    const item = itemOf({ key, write });
    const put = { kind: 'put', item, values: new Map(), version: table.version } as const;
    const text = encodeChange({ ...put, indexing: table.global && indexesOf(table, itemKey, 0) });
    return this.change(itemKey, text, this.ownerOf(itemKey), write);
  }

  /**
   * Splits off a new group at the hash of `key`, and returns its number. Marks and write counters
   * stay in the parent.
   */
  splitAt(key: string): number {
    const range = this.ranges.get(this.ownerOf(key))!;
    const group = configuredGroupsMax + 1 + this.ranges.size;
    const request = { generation: range.generation, at: keyHashOfKey(key), group, members: [] };
    const { parent, child } = split(range, request)!;
    this.ranges.set(parent.group, parent).set(group, child);
    const store = this.#stores.get(parent.group)!;
    const moved = [...store].filter(([each]) => hasKeyHash(each) && this.ownerOf(each) === group);
    for (const [each] of moved) store.delete(each);
    this.#stores.set(group, new Map(moved));
    return group;
  }
}
