/**
 * Verifies offline that the items and index entries stored by a stopped region are logically valid.
 * Each record is read once and the records that it depends on are looked up, so memory use does not
 * grow with the size of the tables.
 *
 * Findings are reported under three checks: `items` (each item can be decoded), `places` (each
 * record is under the right key, in the group that owns it) and `indexes` (entries match items).
 */
import { terminateKeyPart, buildIndexEntry, hasEntry, indexedValues } from '../item/indexes.ts';
import { attributesToJson } from '../item/json.ts';
import { encodeKeyValue } from '../item/keyText.ts';
import { decodeStoredItem } from '../item/storedText.ts';
import { equalAttributes } from '../item/value.ts';
import type { Attributes } from '../item/value.ts';
import type { ItemJson } from '../services/gameday/endpointCalls.ts';
import type { Findings } from '../services/gameday/findings.ts';
import type { StoredRecord, StoredRegion } from '../services/gameday/storedRegion.ts';
import type { TableRules } from '../services/gameday/verification.ts';
import { tablesId } from '../services/metadata/metadata.ts';
import {
  keyInTable,
  itemKeyPrefix,
  partitionOfKey,
  partitionPrefix,
  tableIdLength,
  tableOfKey,
} from '../services/requests/keyLayout.ts';
import { entryKey, projectedNames, marksRange } from './indexes/indexing.ts';
import { keyAttributes, keyOfItem } from './table/itemKeys.ts';
import type { Index, Table } from './table/table.ts';
import { decodeTable } from './table/tableCodec.ts';
import { isServed } from './table/tables.ts';

/** The table or index that owns the records stored under an id. */
interface RecordOwner {
  readonly table: Table;
  readonly index?: Index;
}

const indexesOf = ({ local = [], global = [] }: Table): readonly Index[] => [...local, ...global];
const isLocal = ({ local = [] }: Table, index: Index): boolean => local.includes(index);

/**
 * Whether all records should exist. A table or index that is being created, backfilled or deleted
 * (`work`) may be incomplete.
 */
const isComplete = ({ table, index }: RecordOwner): boolean =>
  isServed(table) && index?.work === undefined;

async function loadTables(storedRegion: StoredRegion): Promise<readonly Table[]> {
  const tables: Table[] = [];
  // Earlier releases stored table records under the all-zero id.
  for (const id of [tablesId, '0'.repeat(tableIdLength)])
    for await (const { value } of storedRegion.records(partitionPrefix(id, '')))
      tables.push(decodeTable(value));
  for (const table of tables) {
    const ids = [table, ...indexesOf(table)].map(({ id }) => id);
    // `parts` lists the table's initial partitions, and `owners` their groups after any splits.
    if (table.parts !== undefined)
      storedRegion.tables.registerTable(ids, table.parts, table.owners);
  }
  storedRegion.learnRanges();
  return tables;
}

/** Returns the key of the item's entry in an index, or undefined if it should have none. */
function expectedEntryKey(
  table: Table,
  index: Index,
  item: Attributes,
  key: string,
): string | undefined {
  if (!isLocal(table, index)) return hasEntry(index, item) ? entryKey(index, item, key) : undefined;
  const sort = indexedValues(index, item)?.[1];
  const keySuffix = key.slice(itemKeyPrefix.length + tableIdLength);
  return (
    sort &&
    keyInTable(partitionOfKey(key), index.id) + terminateKeyPart(encodeKeyValue(sort)) + keySuffix
  );
}

/** Returns the result of `work`, or the error that it throws. */
function resultOrError<T>(work: () => T): T | Error {
  try {
    return work();
  } catch (error) {
    return error as Error;
  }
}

function describeItem(table: Table, item: Attributes): string {
  const key = keyAttributes(table).map(({ name }) => item.get(name)?.value);
  return `item ${JSON.stringify(key)} of ${table.name}`;
}

function checkItem(
  storedRegion: StoredRegion,
  table: Table,
  record: StoredRecord,
  findings: Findings,
): void {
  const { group, key, value } = record;
  const item = resultOrError(() => decodeStoredItem(value));
  const expectedItemKey =
    item instanceof Error ? item : resultOrError(() => keyOfItem(table, item));
  if (item instanceof Error || expectedItemKey instanceof Error) {
    const { message } = expectedItemKey as Error;
    return findings.record('items', `${JSON.stringify(key)} of ${table.name}: ${message}`);
  }
  findings.record('items');
  const owningGroup = storedRegion.ownerOf(expectedItemKey);
  findings.expect('places', expectedItemKey === key && owningGroup === group, () => {
    const location =
      expectedItemKey === key
        ? `in group ${group}, but belongs to group ${owningGroup}`
        : "under another item's key";
    return `${describeItem(table, item)} is stored ${location}`;
  });
  for (const index of indexesOf(table).filter((index) => isComplete({ table, index }))) {
    const expectedKey = expectedEntryKey(table, index, item, key);
    if (expectedKey === undefined) continue;
    findings.expect('indexes', storedRegion.get(expectedKey) !== undefined, () => {
      return `${index.name} lacks ${describeItem(table, item)}`;
    });
  }
}

/** Whether an index entry matches its item. The value of a local index entry is the item's key. */
function entryMatchesItem(
  storedRegion: StoredRegion,
  table: Table,
  index: Index,
  entry: StoredRecord,
): boolean {
  const projected = isLocal(table, index) ? undefined : decodeStoredItem(entry.value);
  const key = projected === undefined ? entry.value : keyOfItem(table, projected);
  const item = decodeStoredItem(storedRegion.get(key) ?? '');
  if (expectedEntryKey(table, index, item, key) !== entry.key) return false;
  return (
    projected === undefined ||
    equalAttributes(projected, buildIndexEntry(index, projectedNames(table, index), item))
  );
}

function checkEntry(
  storedRegion: StoredRegion,
  { table, index }: Required<RecordOwner>,
  entry: StoredRecord,
  findings: Findings,
): void {
  const describeEntry = (): string =>
    `entry ${JSON.stringify(entry.key)} of ${index.name} of ${table.name}`;
  const matchesItem =
    resultOrError(() => entryMatchesItem(storedRegion, table, index, entry)) === true;
  findings.expect('indexes', matchesItem, () => `no item corresponds to ${describeEntry()}`);
  const isInOwningGroup = storedRegion.ownerOf(entry.key) === entry.group;
  findings.expect(
    'places',
    isInOwningGroup,
    () => `${describeEntry()} is stored in group ${entry.group}`,
  );
}

async function itemsOf(storedRegion: StoredRegion, table: Table | undefined): Promise<ItemJson[]> {
  const items: ItemJson[] = [];
  if (table === undefined) return items;
  for await (const { value } of storedRegion.records(itemKeyPrefix + table.id)) {
    const item = resultOrError(() => decodeStoredItem(value));
    if (!(item instanceof Error)) items.push(attributesToJson(item) as ItemJson);
  }
  return items;
}

export const tableRules: TableRules = {
  indexQueueRange: marksRange,
  async verify(storedRegion, findings) {
    const tables = await loadTables(storedRegion);
    const ownersById = new Map<string, RecordOwner>();
    for (const table of tables) {
      ownersById.set(table.id, { table });
      for (const index of indexesOf(table)) ownersById.set(index.id, { table, index });
    }
    const inventory = { tables: tables.length, items: 0, indexEntries: 0, otherRecords: 0 };
    for await (const record of storedRegion.records()) {
      const recordOwner = record.key.startsWith(itemKeyPrefix)
        ? ownersById.get(tableOfKey(record.key))
        : undefined;
      if (recordOwner === undefined || !isComplete(recordOwner)) inventory.otherRecords += 1;
      else if (recordOwner.index === undefined) {
        inventory.items += 1;
        checkItem(storedRegion, recordOwner.table, record, findings);
      } else {
        inventory.indexEntries += 1;
        checkEntry(
          storedRegion,
          { table: recordOwner.table, index: recordOwner.index },
          record,
          findings,
        );
      }
    }
    const findTable = (name: string): Table | undefined =>
      tables.find((each) => each.name === name);
    return { inventory, itemsOf: (name) => itemsOf(storedRegion, findTable(name)) };
  },
};
