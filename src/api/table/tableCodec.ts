/**
 * The JSON form of a table's definition, as table records, backups and calls between regions have
 * it.
 */
import { fieldSwapper } from '../../platform/fieldSwapper.ts';
import type { FieldSwapper } from '../../platform/fieldSwapper.ts';
import { parseTableRecord } from '../../services/metadata/tableRecords.ts';
import type { Table } from './table.ts';

export const swapMemberFields = fieldSwapper({ stateVersion: 'nth' });
export const swapReplicationFields = fieldSwapper({}, { members: swapMemberFields });
export const swapBackupFields: FieldSwapper = fieldSwapper(
  {},
  { table: (table) => swapTableFields(table) },
);
export const swapTableFields = fieldSwapper(
  {},
  { replication: swapReplicationFields, backingUp: swapBackupFields },
);

export const tableText = (table: Table): string => JSON.stringify(swapTableFields(table));

/** Decodes a table's definition from the text of the item that stores it. */
export const decodeTable = (itemText: string): Table =>
  swapTableFields(parseTableRecord(itemText)) as Table;
