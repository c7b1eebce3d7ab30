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
import { parseTableRecord } from '../services/metadata/tableRecords.ts';
import {
  keyInTable,
  itemMark,
  partitionOfKey,
  partitionPrefix,
  tableIdLength,
  tableOfKey,
} from '../services/requests/keyLayout.ts';
import { entryKey, projectedNames, marksRange } from './indexes/indexing.ts';
import { keyAttributes, keyOfItem } from './table/itemKeys.ts';
import type { Index, Table } from './table/table.ts';
import { isServed } from './table/tables.ts';

/** The table or index that owns the records stored under an id. */
interface RecordOwner {
  readonly table: Table;
  readonly index?: Index;
}

const indexesOf = ({ local = [], global = [] }: Table): readonly Index[] => [...local, ...global];
const isLocal = ({ local = [] }: Table, index: Index): boolean => local.includes(index);

/** A table or index that is being created, backfilled or deleted may be incomplete. */
const isComplete = ({ table, index }: RecordOwner): boolean =>
  isServed(table) && index?.work === undefined;

async function loadTables(stored: StoredRegion): Promise<readonly Table[]> {
  const tables: Table[] = [];
  for (const id of [tablesId, '0'.repeat(tableIdLength)])
    for await (const { value } of stored.records(partitionPrefix(id, '')))
      tables.push(parseTableRecord(value));
  for (const table of tables) {
    const ids = [table, ...indexesOf(table)].map(({ id }) => id);
    if (table.parts !== undefined) stored.tables.registerTable(ids, table.parts, table.owners);
  }
  stored.learnRanges();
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
  const keySuffix = key.slice(itemMark.length + tableIdLength);
  return (
    sort &&
    keyInTable(partitionOfKey(key), index.id) + terminateKeyPart(encodeKeyValue(sort)) + keySuffix
  );
}

/** Returns the result of `work`, or the error that it throws. */
function attempt<T>(work: () => T): T | Error {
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
  stored: StoredRegion,
  table: Table,
  record: StoredRecord,
  findings: Findings,
): void {
  const { group, key, value } = record;
  const item = attempt(() => decodeStoredItem(value));
  const expectedItemKey = item instanceof Error ? item : attempt(() => keyOfItem(table, item));
  if (item instanceof Error || expectedItemKey instanceof Error) {
    const { message } = expectedItemKey as Error;
    return findings.record('items', `${JSON.stringify(key)} of ${table.name}: ${message}`);
  }
  findings.record('items');
  const owner = stored.ownerOf(expectedItemKey);
  findings.expect('places', expectedItemKey === key && owner === group, () => {
    const where =
      expectedItemKey === key
        ? `in group ${group}, but belongs to group ${owner}`
        : "under another item's key";
    return `${describeItem(table, item)} is stored ${where}`;
  });
  for (const index of indexesOf(table).filter((index) => isComplete({ table, index }))) {
    const expectedKey = expectedEntryKey(table, index, item, key);
    if (expectedKey === undefined) continue;
    findings.expect('indexes', stored.get(expectedKey) !== undefined, () => {
      return `${index.name} lacks ${describeItem(table, item)}`;
    });
  }
}

/** Whether an index entry matches its item. The value of a local index entry is the item's key. */
function entryMatchesItem(
  stored: StoredRegion,
  table: Table,
  index: Index,
  entry: StoredRecord,
): boolean {
  const projected = isLocal(table, index) ? undefined : decodeStoredItem(entry.value);
  const key = projected === undefined ? entry.value : keyOfItem(table, projected);
  const item = decodeStoredItem(stored.get(key) ?? '');
  if (expectedEntryKey(table, index, item, key) !== entry.key) return false;
  return (
    projected === undefined ||
    equalAttributes(projected, buildIndexEntry(index, projectedNames(table, index), item))
  );
}

function checkEntry(
  stored: StoredRegion,
  { table, index }: Required<RecordOwner>,
  entry: StoredRecord,
  findings: Findings,
): void {
  const name = (): string => `entry ${JSON.stringify(entry.key)} of ${index.name} of ${table.name}`;
  const matchesItem = attempt(() => entryMatchesItem(stored, table, index, entry)) === true;
  findings.expect('indexes', matchesItem, () => `no item corresponds to ${name()}`);
  const isInOwningGroup = stored.ownerOf(entry.key) === entry.group;
  findings.expect('places', isInOwningGroup, () => `${name()} is stored in group ${entry.group}`);
}

async function itemsOf(stored: StoredRegion, table: Table | undefined): Promise<ItemJson[]> {
  const items: ItemJson[] = [];
  if (table === undefined) return items;
  for await (const { value } of stored.records(itemMark + table.id)) {
    const item = attempt(() => decodeStoredItem(value));
    if (!(item instanceof Error)) items.push(attributesToJson(item) as ItemJson);
  }
  return items;
}

export const tableRules: TableRules = {
  indexQueueRange: marksRange,
  async verify(stored, findings) {
    const tables = await loadTables(stored);
    const ownersById = new Map<string, RecordOwner>();
    for (const table of tables) {
      ownersById.set(table.id, { table });
      for (const index of indexesOf(table)) ownersById.set(index.id, { table, index });
    }
    const inventory = { tables: tables.length, items: 0, indexEntries: 0, otherRecords: 0 };
    for await (const record of stored.records()) {
      const recordOwner = record.key.startsWith(itemMark)
        ? ownersById.get(tableOfKey(record.key))
        : undefined;
      if (recordOwner === undefined || !isComplete(recordOwner)) inventory.otherRecords += 1;
      else if (recordOwner.index === undefined) {
        inventory.items += 1;
        checkItem(stored, recordOwner.table, record, findings);
      } else {
        inventory.indexEntries += 1;
        checkEntry(
          stored,
          { table: recordOwner.table, index: recordOwner.index },
          record,
          findings,
        );
      }
    }
    const findTable = (name: string): Table | undefined =>
      tables.find((each) => each.name === name);
    return { inventory, itemsOf: (name) => itemsOf(stored, findTable(name)) };
  },
};
