/**
 * Builds the keys of index entries, and the description of an item's indexes that is sent to the
 * leader with each write.
 */
import {
  definedOf,
  ended,
  indexedValues,
  keysOf,
  partitionKeysOf,
  partitionText,
} from '../../item/indexes.ts';
import type { GlobalIndex, Indexing, Mark } from '../../item/indexes.ts';
import { keyText } from '../../item/keyText.ts';
import { storedText } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';
import {
  indexMarksPrefix as marks,
  inTable,
  itemMark,
  partitionOfKey,
  partitionPrefix,
  tableIdLength,
} from '../../services/requests/keyLayout.ts';
import type { Index, Table } from '../table/table.ts';

/** The key range in which each group stores the marks (pending index updates) of its own items. */
export const marksRange = { from: marks, until: `${marks}\u007f` };

const endOf = (key: string): string => key.slice(itemMark.length + tableIdLength);

type Keys = Pick<Index, 'partition' | 'sort' | 'more'>;
const onlyKeys = ({ partition, sort, more }: Keys): Keys => ({
  partition,
  ...(sort && { sort }),
  ...(more && { more }),
});

/**
 * Returns the key of an item's index entry, or undefined if the item is not in the index. `key` is
 * the item's own key.
 */
export function entryKey(
  index: Keys & Pick<Index, 'id'>,
  item: Attributes,
  key: string,
): string | undefined {
  const values = indexedValues(index, item);
  if (values === undefined) return undefined;
  const count = partitionKeysOf(index).length;
  const beginning = partitionPrefix(index.id, partitionText(values.slice(0, count)));
  const sorts = values.slice(count).map((sort) => ended(keyText(sort)));
  return beginning + sorts.join('') + endOf(key);
}

const namesOf = (keys: Keys): readonly string[] => keysOf(keys).map(({ name }) => name);

/** The names of the attributes that an index projects, or undefined if it projects all. */
export function heldNames(table: Table, index: Index): readonly string[] | undefined {
  if (index.projection === 'ALL') return undefined;
  const { included = [], vector } = index;
  const defined = [table, index].flatMap(definedOf).map(({ name }) => name);
  return [...new Set([...defined, ...included, ...(vector ? [vector.attribute] : [])])];
}

function globalOf(table: Table, index: Index): GlobalIndex {
  const held = heldNames(table, index);
  const { name, id, since, work, vector } = index;
  return {
    name,
    id,
    ...onlyKeys(index),
    ...(held && { held }),
    ...(vector && { vector }),
    ...(since !== undefined && { since }),
    ...(work !== undefined && { isFilling: true }),
  };
}

/** The global indexes that writes must update: all except those being deleted. */
export const writtenIndexes = ({ global = [] }: Table): readonly Index[] =>
  global.filter(({ work }) => work?.phase !== 'gone');

/**
 * Builds the mark that a write of the item would have left. Used to backfill items that predate the
 * index.
 */
export function foundMark(table: Table, index: Index, item: Attributes, key: string): Mark {
  const keys = new Map([...item].filter(([name]) => namesOf(index).includes(name)));
  const global = [globalOf(table, index)];
  return { mark: '', key, global, items: [storedText(keys)], atMs: 0 };
}

/** `key` is the key of the item. */
export function indexesOf(table: Table, key: string, atMs: number): Indexing {
  const { local = [] } = table;
  const partition = partitionOfKey(key);
  return {
    key,
    end: endOf(key),
    marks,
    atMs,
    local: local.map((index) => ({
      name: index.name,
      ...onlyKeys(index),
      from: inTable(partition, index.id),
      held: heldNames(table, index) ?? 'all',
    })),
    global: writtenIndexes(table).map((index) => globalOf(table, index)),
  };
}
