/**
 * Tests that the members of a global table, and the calls between them, keep the JSON that released
 * endpoints store and send.
 */
import { expect, it } from 'vitest';
import {
  encodeCall,
  parseCall,
  parseReply,
  replyToJson,
} from '../../../src/api/global/callCodec.ts';
import type { Call, Reply } from '../../../src/api/global/calls.ts';
import type { Backup, Member, Table } from '../../../src/api/table/table.ts';
import { decodeTable, swapBackupFields, tableText } from '../../../src/api/table/tableCodec.ts';
import { encodeStoredItem } from '../../../src/item/storedText.ts';
import { ChecksummedObjects, TableBackups } from '../../../src/services/backup/tableBackups.ts';
import { memoryDisk } from '../../../src/platform/memoryDisk.ts';
import { diskStore } from '../../../src/storage/archive/objectStore.ts';

const member: Member = { id: 'm', region: 'east', state: 'leaving', stateVersion: 2, heir: 'n' };
const memberJson = '{"id":"m","region":"east","state":"leaving","nth":2,"heir":"n"}';
const replication = { kind: 'strong', members: [member], own: 'm' };
const replicationJson = `{"kind":"strong","members":[${memberJson}],"own":"m"}`;
const table = { name: 't', replication, id: 'i' } as object as Table;
const tableJson = `{"name":"t","replication":${replicationJson},"id":"i"}`;
const backup = { id: 'b', table } as Backup;

it('stores a table, and the tables of its pending backups, as released endpoints do', () => {
  const withBackup = { ...table, backingUp: [backup] };
  const value = `${tableJson.slice(0, -1)},"backingUp":[{"id":"b","table":${tableJson}}]}`;
  expect(tableText(withBackup)).toBe(value);
  const itemText = encodeStoredItem(new Map([['table', { type: 'S', value }]]));
  expect(decodeTable(itemText)).toEqual(withBackup);
});

it('lists a backup in the archive as released endpoints do', async () => {
  const store = diskStore(memoryDisk());
  const backups = new TableBackups<Backup>(store, swapBackupFields);
  const listed = { ...backup, parts: [], items: 0, bytes: 0 };
  await backups.publish(listed);
  expect(JSON.stringify(await new ChecksummedObjects(store).get('table-backup-list-b'))).toBe(
    `{"id":"b","table":${tableJson},"parts":[],"items":0,"bytes":0}`,
  );
  expect(await backups.find('b')).toEqual(listed);
  expect(await backups.find('absent')).toBeUndefined();
});

it.each<[string, object, string]>([
  ['greet', { members: [member], hasFilled: true }, `{"members":[${memberJson}],"hasFilled":true}`],
  ['join', { id: 'i', replication }, `{"id":"i","replication":${replicationJson}}`],
  ['withdraw', { member }, `{"member":${memberJson}}`],
  ['update', { request: { kind: 1, is: 2, nth: 3 } }, '{"request":{"kind":1,"is":2,"nth":3}}'],
])('encodes and parses the call %s as released endpoints do', (kind, request, requestJson) => {
  const call: Call = { kind, table: 'one', request };
  const text = `{"is":"${kind}","table":"one","asked":${requestJson}}`;
  expect(encodeCall(call)).toBe(text);
  expect(parseCall(text)).toEqual(call);
});

it.each<[string, unknown, string]>([
  ['greet', { members: [member] }, `{"members":[${memberJson}]}`],
  ['look', { table, isEmpty: true }, `{"table":${tableJson},"isEmpty":true}`],
  ['vote', { kind: 'refused', promised: 3 }, '{"is":"refused","promised":3}'],
  ['merge', [true, false], '[true,false]'],
  ['settle', null, 'null'],
])('encodes and parses the reply to %s as released endpoints do', (_, answer, answerJson) => {
  const reply: Reply = { kind: 'answer', answer };
  const text = `{"is":"answer","answer":${answerJson}}`;
  expect(JSON.stringify(replyToJson(reply))).toBe(text);
  expect(parseReply(text)).toEqual(reply);
});
