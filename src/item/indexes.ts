/**
 * Computes the secondary index writes and stream records that the leader logs together with a
 * change of an item.
 *
 * An entry of a local index holds the storage key of its item. Global indexes are updated
 * asynchronously: the leader writes a mark, which is a record of a pending index update, and a
 * background worker later updates the entries (see src/api/indexes/feed.ts).
 *
 * `Indexing`, `Mark` and their parts are sent or stored as JSON, so their field names are fixed.
 *
 * Invariants: The writes depend only on the item before and after the change. An item that lacks a
 * key attribute of an index has no entry in that index.
 */
import { isWithinKeySizeLimit, isKeyValue, encodeKeyValue } from './keyText.ts';
import type { KeyValue } from './keyText.ts';
import { encodeStoredItem } from './storedText.ts';
import type { Attributes } from './value.ts';
import { isVector, packVector } from './vectors.ts';
import type { DistanceFunction, VectorShape } from './vectors.ts';
import { buildStreamRecord, encodeStreamRecord, formatSequenceNumber } from './streamRecord.ts';
import type { StreamConfig } from './streamRecord.ts';

export interface KeyAttribute {
  readonly name: string;
  readonly type: 'S' | 'N' | 'B';
}

/** The settings that make a global index a vector index. */
export interface VectorIndexSettings extends VectorShape {
  readonly distance: DistanceFunction;
  /**
   * The attributes that a search can be restricted by. The one with `isHash` is the index's
   * partition key, and the others are filters.
   */
  readonly schema: readonly (KeyAttribute & { readonly isHash: boolean })[];
}

export interface IndexKeys {
  readonly name: string;
  readonly partition: KeyAttribute;
  readonly sort?: KeyAttribute;
  /**
   * Each key of a global index may consist of several attributes. `partition` and `sort` above are
   * the first attribute of each key, and this field lists the remaining ones.
   */
  readonly more?: {
    readonly partition: readonly KeyAttribute[];
    readonly sort: readonly KeyAttribute[];
  };
  readonly vector?: VectorIndexSettings;
}

interface LocalIndex extends IndexKeys {
  /** The prefix of the storage keys of this item's entries. */
  readonly from: string;
  /** The attributes that are projected into the index. */
  readonly held: readonly string[] | 'all';
}

/** The definition of a global index: everything besides the item that determines its entries. */
export interface GlobalIndex extends IndexKeys {
  readonly id: string;
  /** The attributes that are projected into the index. Undefined means all of them. */
  readonly held?: readonly string[];
  /** The table version that added the index. Undefined if the index was created with the table. */
  readonly since?: number;
  /** The index is still being backfilled, so writes are not yet validated against it. */
  readonly isFilling?: boolean;
}

/** The information that a leader needs about a global table: see src/services/global/copies.ts. */
export interface GlobalTableInfo {
  readonly region: string;
  /** The ID of this region's replica of the table. */
  readonly own: string;
  /** The IDs of the table's replicas in other regions. */
  readonly others: readonly string[];
  /** The table is strongly consistent across regions. */
  readonly isStrong?: boolean;
  /** The write deletes an item whose time to live has expired. */
  readonly isExpiry?: boolean | undefined;
}

/** Everything that the leader needs to maintain indexes, streams and replicas for one item. */
export interface Indexing {
  /** The item's storage key. */
  readonly key: string;
  /** The suffix of the storage keys of the item's local index entries. */
  readonly end: string;
  readonly local: readonly LocalIndex[];
  readonly global: readonly GlobalIndex[];
  /** The prefix of the storage keys of marks. */
  readonly marks: string;
  readonly stream?: StreamConfig | undefined;
  /** The Kinesis destination, which has its own view type and lifetime. */
  readonly destination?: StreamConfig | undefined;
  /** Present if the table is a global table. */
  readonly replicas?: GlobalTableInfo | undefined;
  readonly atMs: number;
}

/** A pending update of a table's global indexes, which a background worker applies. */
export interface Mark {
  /** The storage key of the mark itself. */
  readonly mark: string;
  /** The storage key of the changed item. */
  readonly key: string;
  readonly global: readonly GlobalIndex[];
  /** The item's index key attributes before and after the change, each encoded as a stored item. */
  readonly items: readonly string[];
  readonly atMs: number;
}

/** A write of one storage key. A null value deletes it. */
export interface KeyWrite {
  readonly key: string;
  readonly value: string | null;
}

const nulCharacters = /\0/g;
/**
 * Escapes NUL, so that terminated components of a composite key sort correctly whatever follows
 * them.
 */
export const escapeKeyPart = (text: string): string =>
  text.includes('\0') ? text.replace(nulCharacters, '\0\u0001') : text;
export const terminateKeyPart = (text: string): string => `${escapeKeyPart(text)}\0\0`;
/** An exclusive upper bound for all keys that start with this terminated component. */
export const keyPartUpperBound = (text: string): string => `${escapeKeyPart(text)}\0\u0001`;

type KeySchema = Omit<IndexKeys, 'name'>;
export const partitionKeysOf = ({
  partition,
  more: extraKeys,
}: KeySchema): readonly KeyAttribute[] =>
  extraKeys === undefined ? [partition] : [partition, ...extraKeys.partition];
export function sortKeysOf({ sort, more: extraKeys }: KeySchema): readonly KeyAttribute[] {
  if (sort === undefined) return [];
  return extraKeys === undefined ? [sort] : [sort, ...extraKeys.sort];
}
export const keysOf = (keys: KeySchema): readonly KeyAttribute[] => [
  ...partitionKeysOf(keys),
  ...sortKeysOf(keys),
];

export const filtersOf = ({ vector }: KeySchema): readonly KeyAttribute[] =>
  vector?.schema.filter(({ isHash }) => !isHash) ?? [];

/** The attributes whose types the index prescribes: its keys and its filters. */
export const typedAttributesOf = (keys: KeySchema): readonly KeyAttribute[] => [
  ...keysOf(keys),
  ...filtersOf(keys),
];

/**
 * Encodes the partition key of an index, including its types, as the text that determines its key
 * hash.
 */
export function encodeIndexPartitionKey(values: readonly KeyValue[]): string {
  const texts = values.map((value) => value.type + encodeKeyValue(value));
  return texts.length === 1 ? texts[0]! : texts.map(terminateKeyPart).join('');
}

export const isSortKey = (keys: KeySchema, name: string): boolean =>
  sortKeysOf(keys).some((key) => key.name === name);

/** Returns the item's values for the index's keys, or undefined if any is missing or invalid. */
export function indexedValues(
  index: KeySchema,
  item: Attributes | undefined,
): readonly KeyValue[] | undefined {
  const keys = keysOf(index);
  const values = keys.flatMap(({ name, type }) => {
    const value = item?.get(name);
    if (value?.type !== type || !isKeyValue(value) || value.value === '') return [];
    return isWithinKeySizeLimit(value, isSortKey(index, name)) ? [value] : [];
  });
  return values.length === keys.length ? values : undefined;
}

export function hasEntry(index: KeySchema, item: Attributes | undefined): item is Attributes {
  const { vector } = index;
  if (indexedValues(index, item) === undefined) return false;
  return vector === undefined || isVector(vector, item?.get(vector.attribute));
}

/**
 * Builds the index entry of an item that has one. The second argument lists the projected
 * attributes, and undefined means all.
 */
export function buildIndexEntry(
  { vector }: KeySchema,
  projected: readonly string[] | undefined,
  item: Attributes,
): Attributes {
  const entry = projected ? new Map([...item].filter(([name]) => projected.includes(name))) : item;
  if (vector === undefined) return entry;
  return new Map(entry).set(vector.attribute, packVector(item.get(vector.attribute)!));
}

function localIndexWrites(
  { key, end: keySuffix, local }: Indexing,
  before: Attributes | undefined,
  after: Attributes | undefined,
): readonly KeyWrite[] {
  return local.flatMap((index) => {
    const [oldKey, newKey] = [before, after].map((item) => {
      const sortValue = indexedValues(index, item)?.[1];
      const { from: keyPrefix } = index;
      return sortValue && keyPrefix + terminateKeyPart(encodeKeyValue(sortValue)) + keySuffix;
    });
    if (oldKey === newKey) return [];
    return [
      ...(oldKey === undefined ? [] : [{ key: oldKey, value: null }]),
      ...(newKey === undefined ? [] : [{ key: newKey, value: key }]),
    ];
  });
}

/** Enough digits for any safe integer. */
const slotDigits = 16;

/** The log position and table version at which the leader applies a change. */
export interface WritePosition {
  readonly slot: number;
  /** The position of this write within its log entry, if the entry writes several items. */
  readonly writeIndex?: number;
  /**
   * The replication group's fence: the oldest version of the table's definition for which the group
   * accepts writes.
   */
  readonly fence: number;
}

interface ItemTransition {
  readonly before: Attributes | undefined;
  readonly after: Attributes | undefined;
  readonly atMs: number;
}

function streamWrites(
  stream: StreamConfig | undefined,
  { before, after, atMs }: ItemTransition,
  { slot, writeIndex = 0, fence }: WritePosition,
): readonly KeyWrite[] {
  if (stream === undefined || fence < stream.since || fence >= (stream.until ?? Infinity))
    return [];
  const record = buildStreamRecord(stream, before, after);
  if (record === undefined) return [];
  const sequence = formatSequenceNumber(slot, writeIndex);
  return [
    { key: stream.records + sequence, value: encodeStreamRecord({ ...record, sequence, atMs }) },
  ];
}

/**
 * Returns the writes that are logged together with the item: local index entries, stream records,
 * and a mark if a global index is affected.
 *
 * The mark lists only the global indexes that were added at or before the fence version. Every
 * writer that passes the fence knows those indexes, so all writers maintain the same set.
 */
export function indexWrites(
  indexing: Indexing,
  before: Attributes | undefined,
  after: Attributes | undefined,
  position: WritePosition,
): readonly KeyWrite[] {
  const { slot, writeIndex, fence } = position;
  const transition = { before, after, atMs: indexing.atMs };
  const writes = [
    ...localIndexWrites(indexing, before, after),
    ...streamWrites(indexing.stream, transition, position),
    ...streamWrites(indexing.destination, transition, position),
  ];
  const { marks: markKeyPrefix, key, atMs } = indexing;
  const global = indexing.global.filter(({ since = 0 }) => since <= fence);
  const keyNames = new Set(global.flatMap(keysOf).map(({ name }) => name));
  const items = [before, after].flatMap((item) => {
    const isIndexed = global.some((index) => hasEntry(index, item));
    if (item === undefined || !isIndexed) return [];
    return [encodeStoredItem(new Map([...item].filter(([name]) => keyNames.has(name))))];
  });
  if (items.length === 0) return writes;
  // The slot is zero-padded so that marks sort in log order.
  const markKey = markKeyPrefix + String(slot).padStart(slotDigits, '0') + (writeIndex ?? '');
  const mark: Mark = { mark: markKey, key, global, items: [...new Set(items)], atMs };
  return [...writes, { key: markKey, value: JSON.stringify(mark) }];
}
