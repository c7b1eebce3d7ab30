/**
 * Where a key stands. What must hold: clients and nodes agree on it, and it never changes for data
 * that are there: the number of groups and the name of the way stand in each node's folder.
 */
import { hash } from 'node:crypto';
import { crc32 } from 'node:zlib';

/** The name of the way: it stands in files. */
export const placement = 'crc32';

/** The number of the group that holds a key. */
export const groupOf = (key: string, groups: number): number => 1 + (crc32(key) % groups);

/** The groups that are made while the region runs have greater numbers, and no config has so many. */
export const placedAfter = 1_000_000;

/** Before the keys of items of tables, so that those of clients with keys of their own are others. */
export const itemMark = '\u0000';
export const tableIdLength = 16;
export const placeLength = 22;
/** All that tells where an item stands: its table, and the place of its partition key. */
const prefixLength = itemMark.length + tableIdLength + placeLength;

/** What the keys of the items with one partition key begin with. `table`: its id. */
export function partitionPrefix(table: string, partition: string): string {
  const place = hash('sha256', partition, 'base64url').slice(0, placeLength);
  return `${itemMark}${table}${place}`;
}

/** What the keys of all items begin with that have an item's partition key. */
export const partitionOfKey = (key: string): string => key.slice(0, prefixLength);

/** A key's place, as one of another table or index: `table` is its id. */
export const inTable = (key: string, table: string): string =>
  itemMark + table + key.slice(itemMark.length + tableIdLength);

/** The id of the table or index that a key is of. */
export const tableOfKey = (key: string): string =>
  key.slice(itemMark.length, itemMark.length + tableIdLength);

const fences = `${itemMark}${'fences'.padEnd(tableIdLength, '-')}`;

/**
 * Where each group keeps the fence of a table or index, given any key of it: the version since which
 * writes are taken. These keys stand in every group.
 */
export const fenceOf = (key: string): string => fences + tableOfKey(key);

export const fencesRange = { from: fences, until: `${fences}\u007f` };

export const isFence = (key: string): boolean => key.startsWith(fences);

/** Where each group of a table keeps which places it has: see src/protocol/split.ts. */
export const rangeKey = itemMark + 'range'.padEnd(tableIdLength, '-');

/** What the keys of a group's queued index updates begin with. No table has this id. */
export const indexMarksPrefix = itemMark + 'marks'.padEnd(tableIdLength, '-');

const idLength = itemMark.length + tableIdLength;

/** What the keys of all items of one table or index begin with, and nothing else does. */
export const tablePrefixOf = (key: string): string => key.slice(0, idLength);

/**
 * Whether a key goes by a place, as those of items and of entries of indexes do: ids of tables are made of
 * digits and letters, and all others are filled up to their length.
 */
export const hasPlace = (key: string): boolean =>
  key.length >= idLength && key.startsWith(itemMark) && key[idLength - 1] !== '-';

/** The place of such a key, or as much of it as there is. */
export const placeOfKey = (key: string): string => key.slice(idLength, prefixLength);

/** What the places of all keys from one to the other begin with; undefined: nothing. */
export function commonPlace(from: string, until: string): string | undefined {
  let length = 0;
  while (length < prefixLength && length < from.length && from[length] === until[length])
    length += 1;
  return length > idLength && hasPlace(from) ? from.slice(idLength, length) : undefined;
}

/** Whether its place begins so, of whatever table or index it is. */
export const isAtPlace = (key: string, place: string): boolean => key.startsWith(place, idLength);

/** Ids of tables are hexadecimal: none begins with one of these. */
const guardLetters = 'GHIJKLMNOPQRSTUV';

/** Where transactions keep what they know of an item: at its place, as if in another table. */
export function guardOf(key: string): string {
  const letter = guardLetters[parseInt(key.charAt(itemMark.length), 16)] ?? 'W';
  return itemMark + letter + key.slice(itemMark.length + 1);
}

export const isGuard = (key: string): boolean =>
  hasPlace(key) && `${guardLetters}W`.includes(key.charAt(itemMark.length));

/** A part of a table that has groups of its own: the places from `from` on, up to the next part's. */
export interface Part {
  readonly from: string;
  readonly group: number;
}

/** In their order as keys. */
export const placeLetters = '-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz';

/** So many letters tell where a part begins. */
const partLetters = 2;
export const partsMax = 1_024;

const shareLetters = 4;

/** Before it stand `share` of `shares` parts of all places: they are spread evenly. */
export function placeAfter(share: number, shares: number): string {
  let at = Math.floor((share * placeLetters.length ** shareLetters) / shares);
  let place = '';
  for (let i = 0; i < shareLetters; i += 1) {
    place = placeLetters[at % placeLetters.length]! + place;
    at = Math.floor(at / placeLetters.length);
  }
  return place;
}

/** More letters tell no places apart that anything stands at: each is as likely as any other. */
const middleLetters = 8;

/** A place with as many before it as after, of those from `from` on and before `until`. */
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

/** Where so many parts begin that are alike: places are spread evenly. */
export function evenParts(count: number): readonly string[] {
  const all = placeLetters.length ** partLetters;
  return Array.from({ length: count }, (_, i) => {
    const at = Math.floor((i * all) / count);
    const [high, low] = [Math.floor(at / placeLetters.length), at % placeLetters.length];
    return i === 0 ? '' : `${placeLetters[high]!}${placeLetters[low]!}`;
  });
}

const groupMark = '#';

/** A key in a group that was made while the region ran: no table has such an id. */
export const keyInGroup = (group: number, name: string): string =>
  partitionPrefix(`${groupMark}${group}`.padEnd(tableIdLength, '-'), name);

/** The number of the group that holds an item: all with its partition key stand there, in order. */
export const itemGroupOf = (key: string, groups: number): number =>
  key[itemMark.length] === groupMark
    ? parseInt(tableOfKey(key).slice(groupMark.length), 10)
    : groupOf(partitionOfKey(key), groups);
