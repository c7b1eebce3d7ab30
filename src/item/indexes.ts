/**
 * What a change of an item does to the secondary indexes and the stream of its table, as the leader decides
 * it. What must hold: it follows from the item as it was and as it becomes; an item without an index's keys has
 * no entry there.
 *
 * An entry of a local index tells where its item stands. For global ones a mark is left, by which their
 * entries are brought up to date: see src/api/indexes/feed.ts.
 */
import { isKeySize, isKeyValue, keyText } from './keyText.ts';
import type { KeyValue } from './keyText.ts';
import { storedText } from './storedText.ts';
import type { Attributes } from './value.ts';
import { isVector, packed } from './vectors.ts';
import type { DistanceFunction, VectorShape } from './vectors.ts';
import { recordOf, recordText, sequenceOf } from './streamRecord.ts';
import type { Streaming } from './streamRecord.ts';

export interface KeyAttribute {
  readonly name: string;
  readonly type: 'S' | 'N' | 'B';
}

/** What makes a global index a vector index. */
export interface Vectors extends VectorShape {
  readonly distance: DistanceFunction;
  /** What a search may ask for. The `HASH` is the partition key of the index; the others are filters. */
  readonly schema: readonly (KeyAttribute & { readonly isHash: boolean })[];
}

export interface IndexKeys {
  readonly name: string;
  readonly partition: KeyAttribute;
  readonly sort?: KeyAttribute;
  /** Each key of a global index may be made of several attributes: those that follow the first. */
  readonly more?: {
    readonly partition: readonly KeyAttribute[];
    readonly sort: readonly KeyAttribute[];
  };
  readonly vector?: Vectors;
}

interface LocalIndex extends IndexKeys {
  /** What the keys of the item's entries begin with. */
  readonly from: string;
  /** The attributes that it has; undefined: an endpoint of an earlier version does not tell. */
  readonly held?: readonly string[] | 'all';
}

/** All that the entries of a global index follow from, beside the item. */
export interface GlobalIndex extends IndexKeys {
  readonly id: string;
  /** The attributes that it has; undefined: all. */
  readonly held?: readonly string[];
  /** The version of its table that it came with; undefined: it was made with its table. */
  readonly since?: number;
  /** Items that were there before it are still to be found: none is refused for it yet. */
  readonly isFilling?: boolean;
}

/** What a leader is told of a global table: see src/services/global/copies.ts. */
export interface Replicating {
  readonly region: string;
  /** The ids of this replica, and of those in other regions. */
  readonly own: string;
  readonly others: readonly string[];
  readonly isStrong?: boolean;
  /** The write deletes an item whose time to live is over. */
  readonly isExpiry?: boolean | undefined;
}

/** Of one item. */
export interface Indexing {
  /** The item's own key. */
  readonly key: string;
  /** What the keys of its entries end with. */
  readonly end: string;
  readonly local: readonly LocalIndex[];
  readonly global: readonly GlobalIndex[];
  /** What the keys of marks begin with. */
  readonly marks: string;
  readonly stream?: Streaming | undefined;
  /** For Kinesis: it has a view and a time of its own. */
  readonly destination?: Streaming | undefined;
  readonly replicas?: Replicating | undefined;
  readonly atMs: number;
}

/** What is left for whoever feeds the global indexes of a table. */
export interface Mark {
  /** Its own key. */
  readonly mark: string;
  /** Of the item. */
  readonly key: string;
  readonly global: readonly GlobalIndex[];
  /** The item's key attributes, those of indexes too, before and after: texts of `storedText`. */
  readonly items: readonly string[];
  readonly atMs: number;
}

export interface KeyWrite {
  readonly key: string;
  readonly value: string | null;
}

const zero = /\0/g;
/** Texts that are followed by others: they stand in their order, whatever follows them. */
export const escaped = (text: string): string =>
  text.includes('\0') ? text.replace(zero, '\0\u0001') : text;
export const ended = (text: string): string => `${escaped(text)}\0\0`;
/** After all that begins with the ended text. */
export const afterEnded = (text: string): string => `${escaped(text)}\0\u0001`;

type Keys = Omit<IndexKeys, 'name'>;
export const partitionKeysOf = ({ partition, more }: Keys): readonly KeyAttribute[] =>
  more === undefined ? [partition] : [partition, ...more.partition];
export function sortKeysOf({ sort, more }: Keys): readonly KeyAttribute[] {
  if (sort === undefined) return [];
  return more === undefined ? [sort] : [sort, ...more.sort];
}
export const keysOf = (keys: Keys): readonly KeyAttribute[] => [
  ...partitionKeysOf(keys),
  ...sortKeysOf(keys),
];

export const filtersOf = ({ vector }: Keys): readonly KeyAttribute[] =>
  vector?.schema.filter(({ isHash }) => !isHash) ?? [];

/** All attributes whose types it asks for. */
export const definedOf = (keys: Keys): readonly KeyAttribute[] => [
  ...keysOf(keys),
  ...filtersOf(keys),
];

/** What tells of one partition of an index where it stands. The type is part of it. */
export function partitionText(values: readonly KeyValue[]): string {
  const texts = values.map((value) => value.type + keyText(value));
  return texts.length === 1 ? texts[0]! : texts.map(ended).join('');
}

export const isSortKey = (keys: Keys, name: string): boolean =>
  sortKeysOf(keys).some((key) => key.name === name);

/** The item's values of an index's keys; undefined: it has not got them all. */
export function indexedValues(
  index: Keys,
  item: Attributes | undefined,
): readonly KeyValue[] | undefined {
  const keys = keysOf(index);
  const values = keys.flatMap(({ name, type }) => {
    const value = item?.get(name);
    if (value?.type !== type || !isKeyValue(value) || value.value === '') return [];
    return isKeySize(value, isSortKey(index, name)) ? [value] : [];
  });
  return values.length === keys.length ? values : undefined;
}

export function hasEntry(index: Keys, item: Attributes | undefined): item is Attributes {
  const { vector } = index;
  if (indexedValues(index, item) === undefined) return false;
  return vector === undefined || isVector(vector, item?.get(vector.attribute));
}

/** What an index keeps of an item that `hasEntry`. `held`: the names of that; undefined: all. */
export function entryOf(
  { vector }: Keys,
  held: readonly string[] | undefined,
  item: Attributes,
): Attributes {
  const entry = held ? new Map([...item].filter(([name]) => held.includes(name))) : item;
  if (vector === undefined) return entry;
  return new Map(entry).set(vector.attribute, packed(item.get(vector.attribute)!));
}

function localWrites(
  { key, end, local }: Indexing,
  before: Attributes | undefined,
  after: Attributes | undefined,
): readonly KeyWrite[] {
  return local.flatMap((index) => {
    const [was, is] = [before, after].map((item) => {
      const sort = indexedValues(index, item)?.[1];
      return sort && index.from + ended(keyText(sort)) + end;
    });
    if (was === is) return [];
    return [
      ...(was === undefined ? [] : [{ key: was, value: null }]),
      ...(is === undefined ? [] : [{ key: is, value: key }]),
    ];
  });
}

/** Of safe integers. */
const slotDigits = 16;

/** What the leader knows beside the item. */
export interface DecidedAt {
  readonly slot: number;
  /** Among the writes of an entry that has several items. */
  readonly nth?: number;
  /** Since which version of the item's table its group takes writes. */
  readonly fence: number;
}

interface Streamed {
  readonly before: Attributes | undefined;
  readonly after: Attributes | undefined;
  readonly atMs: number;
}

function streamWrites(
  stream: Streaming | undefined,
  { before, after, atMs }: Streamed,
  { slot, nth = 0, fence }: DecidedAt,
): readonly KeyWrite[] {
  if (stream === undefined || fence < stream.since || fence >= (stream.until ?? Infinity))
    return [];
  const record = recordOf(stream, before, after);
  if (record === undefined) return [];
  const sequence = sequenceOf(slot, nth);
  return [{ key: stream.records + sequence, value: recordText({ ...record, sequence, atMs }) }];
}

/**
 * All that is written with the item itself. No mark names an index that others may not know yet: its
 * group tells, and not who writes.
 */
export function indexWrites(
  indexing: Indexing,
  before: Attributes | undefined,
  after: Attributes | undefined,
  at: DecidedAt,
): readonly KeyWrite[] {
  const { slot, nth, fence } = at;
  const streamed = { before, after, atMs: indexing.atMs };
  const writes = [
    ...localWrites(indexing, before, after),
    ...streamWrites(indexing.stream, streamed, at),
    ...streamWrites(indexing.destination, streamed, at),
  ];
  const { marks, key, atMs } = indexing;
  const global = indexing.global.filter(({ since = 0 }) => since <= fence);
  const names = new Set(global.flatMap(keysOf).map(({ name }) => name));
  const items = [before, after].flatMap((item) => {
    const isIndexed = global.some((index) => hasEntry(index, item));
    if (item === undefined || !isIndexed) return [];
    return [storedText(new Map([...item].filter(([name]) => names.has(name))))];
  });
  if (items.length === 0) return writes;
  // They stand in the order of the log.
  const own = marks + String(slot).padStart(slotDigits, '0') + (nth ?? '');
  const mark: Mark = { mark: own, key, global, items: [...new Set(items)], atMs };
  return [...writes, { key: own, value: JSON.stringify(mark) }];
}
