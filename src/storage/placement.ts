/**
 * The layout of keys, and the mapping from keys to groups. An item's key consists of a marker byte,
 * its table's id, the hash of its partition key (the key hash), and the rest of its primary key.
 *
 * Invariant: Clients and nodes agree on the mapping, and it never changes for existing data. Each
 * node's folder records the number of groups and the name of the scheme.
 */
import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';

/** The name of the placement scheme, which is stored on disk. */
export const placement = 'crc32';

/** Returns the number of the group that holds a key. */
export const groupOf = (key: string, groups: number): number => 1 + (crc32(key) % groups);

/** Groups created at runtime have numbers above this one, and no config has this many groups. */
export const placedAfter = 1_000_000;

/**
 * The first character of the keys of table items. It keeps them apart from the raw keys of other
 * clients.
 */
export const itemMark = '\u0000';
export const tableIdLength = 16;
export const placeLength = 22;
/** The length of the part of a key that determines the item's group: its table id and key hash. */
const prefixLength = itemMark.length + tableIdLength + placeLength;

/** Returns the prefix that all items with one partition key share. `table` is the table's id. */
export function partitionPrefix(table: string, partition: string): string {
  const place = hash('sha256', partition, 'base64url').slice(0, placeLength);
  return `${itemMark}${table}${place}`;
}

/** Returns the prefix that a key shares with all items that have the same partition key. */
export const partitionOfKey = (key: string): string => key.slice(0, prefixLength);

/** Returns the same key in another table or index, whose id is `table`. */
export const inTable = (key: string, table: string): string =>
  itemMark + table + key.slice(itemMark.length + tableIdLength);

/** Returns the id of the table or index that a key belongs to. */
export const tableOfKey = (key: string): string =>
  key.slice(itemMark.length, itemMark.length + tableIdLength);

const fences = `${itemMark}${'fences'.padEnd(tableIdLength, '-')}`;

/**
 * Returns the key of a table's or index's fence, given any of its keys. A fence is the oldest
 * version of the table's definition for which a group accepts writes. Every group has its own copy.
 */
export const fenceOf = (key: string): string => fences + tableOfKey(key);

export const fencesRange = { from: fences, until: `${fences}\u007f` };

export const isFence = (key: string): boolean => key.startsWith(fences);

/**
 * The key under which each group of a table stores its range of key hashes. See
 * src/protocol/split.ts.
 */
export const rangeKey = itemMark + 'range'.padEnd(tableIdLength, '-');

/** The key prefix of a group's queued index updates. No table has this id. */
export const indexMarksPrefix = itemMark + 'marks'.padEnd(tableIdLength, '-');

const idLength = itemMark.length + tableIdLength;

/** Returns the prefix that is unique to the keys of one table or index. */
export const tablePrefixOf = (key: string): string => key.slice(0, idLength);

/**
 * Returns whether a key contains a key hash, as those of items and index entries do. Real table ids
 * are alphanumeric, whereas reserved ids are padded with `-`.
 */
export const hasPlace = (key: string): boolean =>
  key.length >= idLength && key.startsWith(itemMark) && key[idLength - 1] !== '-';

/** Returns the key hash of such a key, or as much of it as the key contains. */
export const placeOfKey = (key: string): string => key.slice(idLength, prefixLength);

/**
 * Returns the prefix that the key hashes of all keys between `from` and `until` share, or undefined
 * if there is none.
 */
export function commonPlace(from: string, until: string): string | undefined {
  let length = 0;
  while (length < prefixLength && length < from.length && from[length] === until[length])
    length += 1;
  return length > idLength && hasPlace(from) ? from.slice(idLength, length) : undefined;
}

/** Returns whether a key's hash starts with this prefix, in any table or index. */
export const isAtPlace = (key: string, place: string): boolean => key.startsWith(place, idLength);

/** Table ids are hexadecimal, so none starts with one of these letters. */
const guardLetters = 'GHIJKLMNOPQRSTUV';

/**
 * Returns the key of an item's guard, which holds its transaction timestamp and lock. It has the
 * item's key hash, but a different table id.
 */
export function guardOf(key: string): string {
  const letter = guardLetters[parseInt(key.charAt(itemMark.length), 16)] ?? 'W';
  return itemMark + letter + key.slice(itemMark.length + 1);
}

export const isGuard = (key: string): boolean =>
  hasPlace(key) && `${guardLetters}W`.includes(key.charAt(itemMark.length));

/**
 * A partition of a table with dedicated groups. It owns the key hashes from `from` up to the next
 * partition's `from`.
 */
export interface Part {
  readonly from: string;
  readonly group: number;
}

/** The alphabet of key hashes, in sort order. */
export const placeLetters = '-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz';

/** The number of characters in the boundary of an initial partition. */
const partLetters = 2;
export const partsMax = 1_024;

const shareLetters = 4;

/**
 * Returns the key hash that has the fraction `share / shares` of the hash space before it. Key
 * hashes are uniformly distributed.
 */
export function placeAfter(share: number, shares: number): string {
  let at = Math.floor((share * placeLetters.length ** shareLetters) / shares);
  let place = '';
  for (let i = 0; i < shareLetters; i += 1) {
    place = placeLetters[at % placeLetters.length]! + place;
    at = Math.floor(at / placeLetters.length);
  }
  return place;
}

/**
 * The precision of a midpoint. Key hashes are uniformly distributed, so more characters would
 * separate no further items.
 */
const middleLetters = 8;

/**
 * Returns the key hash halfway between `from` (inclusive) and `until` (exclusive), or undefined if
 * they are too close.
 */
export function middlePlace(from: string, until: string | null): string | undefined {
  const base = BigInt(placeLetters.length);
  const numberOf = (place: string): bigint =>
    [...place.slice(0, middleLetters).padEnd(middleLetters, placeLetters[0])].reduce(
      (sum, letter) => sum * base + BigInt(placeLetters.indexOf(letter)),
      0n,
    );
  const end = until === null ? base ** BigInt(middleLetters) : numberOf(until);
  let left = (numberOf(from) + end) / 2n;
  let place = '';
  for (let i = 0; i < middleLetters; i += 1) {
    place = placeLetters[Number(left % base)]! + place;
    left /= base;
  }
  const short = place.replace(/-+$/, '');
  return short > from && (until === null || short < until) ? short : undefined;
}

/** Returns the first key hashes of `count` equally sized partitions. */
export function evenParts(count: number): readonly string[] {
  const all = placeLetters.length ** partLetters;
  return Array.from({ length: count }, (_, i) => {
    const at = Math.floor((i * all) / count);
    const [high, low] = [Math.floor(at / placeLetters.length), at % placeLetters.length];
    return i === 0 ? '' : `${placeLetters[high]!}${placeLetters[low]!}`;
  });
}

const groupMark = '#';

/**
 * Builds a key that is routed to a specific group that was created at runtime. No table has such an
 * id.
 */
export const keyInGroup = (group: number, name: string): string =>
  partitionPrefix(`${groupMark}${group}`.padEnd(tableIdLength, '-'), name);

/**
 * Returns the number of the group that holds an item. All items with the same partition key are
 * stored there, in order.
 */
export const itemGroupOf = (key: string, groups: number): number =>
  key[itemMark.length] === groupMark
    ? parseInt(tableOfKey(key).slice(groupMark.length), 10)
    : groupOf(partitionOfKey(key), groups);
