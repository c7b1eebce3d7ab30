/**
 * Verifies offline that the items and index entries stored by a stopped region are logically valid.
 * Each record is read once and the records that it depends on are looked up, so memory use does not
 * grow with the size of the tables.
 */
import { ended, entryOf, hasEntry, indexedValues } from '../item/indexes.ts';
import { attributesJson } from '../item/json.ts';
import { keyText } from '../item/keyText.ts';
import { readStored } from '../item/storedText.ts';
import { equalAttributes } from '../item/value.ts';
import type { Attributes } from '../item/value.ts';
import type { ItemJson } from '../services/gameday/endpointCalls.ts';
import type { Findings } from '../services/gameday/findings.ts';
import type { Stored, StoredRegion } from '../services/gameday/storedRegion.ts';
import type { TableRules } from '../services/gameday/verification.ts';
import { tablesId } from '../services/metadata/metadata.ts';
import { tableIn } from '../services/metadata/tableRecords.ts';
import {
  inTable,
  itemMark,
  partitionOfKey,
  partitionPrefix,
  tableIdLength,
  tableOfKey,
} from '../services/requests/keyLayout.ts';
import { entryKey, heldNames, marksRange } from './indexes/indexing.ts';
import { keyAttributes, keyOfItem } from './table/itemKeys.ts';
import type { Index, Table } from './table/table.ts';
import { isServed } from './table/tables.ts';

/** The table or index that owns the records stored under an id. */
interface Holder {
  readonly table: Table;
  readonly index?: Index;
}

const indexesOf = ({ local = [], global = [] }: Table): readonly Index[] => [...local, ...global];
const isLocal = ({ local = [] }: Table, index: Index): boolean => local.includes(index);

/** A table or index that is being created, backfilled or deleted may be incomplete. */
const isWhole = ({ table, index }: Holder): boolean => isServed(table) && index?.work === undefined;

async function tablesOf(stored: StoredRegion): Promise<readonly Table[]> {
  const tables: Table[] = [];
  for (const id of [tablesId, '0'.repeat(tableIdLength)])
    for await (const { value } of stored.records(partitionPrefix(id, '')))
      tables.push(tableIn(value));
  for (const table of tables) {
    const ids = [table, ...indexesOf(table)].map(({ id }) => id);
    if (table.parts !== undefined) stored.tables.place(ids, table.parts, table.owners);
  }
  stored.learnRanges();
  return tables;
}

/** Returns the key of the item's entry in an index, or undefined if it should have none. */
function placeIn(table: Table, index: Index, item: Attributes, key: string): string | undefined {
  if (!isLocal(table, index)) return hasEntry(index, item) ? entryKey(index, item, key) : undefined;
  const sort = indexedValues(index, item)?.[1];
  const end = key.slice(itemMark.length + tableIdLength);
  return sort && inTable(partitionOfKey(key), index.id) + ended(keyText(sort)) + end;
}

/** Returns the result of `work`, or the error that it throws. */
function attempt<T>(work: () => T): T | Error {
  try {
    return work();
  } catch (error) {
    return error as Error;
  }
}

function nameOf(table: Table, item: Attributes): string {
  const key = keyAttributes(table).map(({ name }) => item.get(name)?.value);
  return `item ${JSON.stringify(key)} of ${table.name}`;
}

function checkItem(stored: StoredRegion, table: Table, record: Stored, findings: Findings): void {
  const { group, key, value } = record;
  const item = attempt(() => readStored(value));
  const own = item instanceof Error ? item : attempt(() => keyOfItem(table, item));
  if (item instanceof Error || own instanceof Error) {
    const { message } = own as Error;
    return findings.note('items', `${JSON.stringify(key)} of ${table.name}: ${message}`);
  }
  findings.note('items');
  const owner = stored.ownerOf(own);
  findings.expect('places', own === key && owner === group, () => {
    const where =
      own === key ? `in group ${group}, but belongs to group ${owner}` : "under another item's key";
    return `${nameOf(table, item)} is stored ${where}`;
  });
  for (const index of indexesOf(table).filter((index) => isWhole({ table, index }))) {
    const place = placeIn(table, index, item, key);
    if (place === undefined) continue;
    findings.expect('indexes', stored.get(place) !== undefined, () => {
      return `${index.name} lacks ${nameOf(table, item)}`;
    });
  }
}

/** Whether an index entry matches its item. The value of a local index entry is the item's key. */
function isEntryRight(stored: StoredRegion, table: Table, index: Index, entry: Stored): boolean {
  const held = isLocal(table, index) ? undefined : readStored(entry.value);
  const key = held === undefined ? entry.value : keyOfItem(table, held);
  const item = readStored(stored.get(key) ?? '');
  if (placeIn(table, index, item, key) !== entry.key) return false;
  return held === undefined || equalAttributes(held, entryOf(index, heldNames(table, index), item));
}

function checkEntry(
  stored: StoredRegion,
  { table, index }: Required<Holder>,
  entry: Stored,
  findings: Findings,
): void {
  const name = (): string => `entry ${JSON.stringify(entry.key)} of ${index.name} of ${table.name}`;
  const isRight = attempt(() => isEntryRight(stored, table, index, entry)) === true;
  findings.expect('indexes', isRight, () => `no item corresponds to ${name()}`);
  const isOwn = stored.ownerOf(entry.key) === entry.group;
  findings.expect('places', isOwn, () => `${name()} is stored in group ${entry.group}`);
}

async function itemsOf(stored: StoredRegion, table: Table | undefined): Promise<ItemJson[]> {
  const items: ItemJson[] = [];
  if (table === undefined) return items;
  for await (const { value } of stored.records(itemMark + table.id)) {
    const item = attempt(() => readStored(value));
    if (!(item instanceof Error)) items.push(attributesJson(item) as ItemJson);
  }
  return items;
}

export const tableRules: TableRules = {
  marks: marksRange,
  async verify(stored, findings) {
    const tables = await tablesOf(stored);
    const holders = new Map<string, Holder>();
    for (const table of tables) {
      holders.set(table.id, { table });
      for (const index of indexesOf(table)) holders.set(index.id, { table, index });
    }
    const inventory = { tables: tables.length, items: 0, indexEntries: 0, otherRecords: 0 };
    for await (const record of stored.records()) {
      const holder = record.key.startsWith(itemMark)
        ? holders.get(tableOfKey(record.key))
        : undefined;
      if (holder === undefined || !isWhole(holder)) inventory.otherRecords += 1;
      else if (holder.index === undefined) {
        inventory.items += 1;
        checkItem(stored, holder.table, record, findings);
      } else {
        inventory.indexEntries += 1;
        checkEntry(stored, { table: holder.table, index: holder.index }, record, findings);
      }
    }
    const named = (name: string): Table | undefined => tables.find((each) => each.name === name);
    return { inventory, itemsOf: (name) => itemsOf(stored, named(name)) };
  },
};
