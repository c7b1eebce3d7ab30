/** Files that are to be loaded, as anybody may write them. */
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import type { Table } from '../../src/api/table/table.ts';
import { inputRecords } from '../../src/api/transfer/inputRecords.ts';
import type { InputFormat } from '../../src/api/transfer/inputRecords.ts';

const table = { partition: { name: 'k', type: 'N' } } as Table;
const json = { isGzip: false };
const csv = { isGzip: false, csv: { delimiter: ',', header: undefined } };

async function recordsOf(pieces: Iterable<Buffer>, format: InputFormat): Promise<unknown[]> {
  const records: unknown[] = [];
  for await (const record of inputRecords(Readable.from(pieces), format, table))
    records.push([record.line, 'json' in record ? record.json : record.fault]);
  return records;
}

const byBytes = (text: string): Buffer[] => [...Buffer.from(text)].map((byte) => Buffer.of(byte));
const saying = (text: string): unknown => expect.stringContaining(text);

function* endless(piece: Buffer): Generator<Buffer> {
  for (;;) yield piece;
}

it('reads lines wherever the pieces of their file end', async () => {
  expect(await recordsOf(byBytes('\ufeff{"a":"é"}\r\n\n[\n{"b":1}'), json)).toEqual([
    [1, { a: 'é' }],
    [3, 'it is not a JSON object'],
    [4, { b: 1 }],
  ]);
});

it('reads CSV with quotes, gives keys their types, and leaves out what is empty', async () => {
  const text = '\ufeff"k",__proto__\r\n1,"a,""b""\nc"\n2,\n3\n4,"open';
  expect(await recordsOf(byBytes(text), csv)).toEqual([
    [3, { Item: { k: { N: '1' }, ['__proto__']: { S: 'a,"b"\nc' } } }],
    [4, { Item: { k: { N: '2' } } }],
    [5, 'it has 1 columns, the header 2'],
    [6, saying('Quote Not Closed')],
  ]);
});

it('keeps the rows before a fault in the same piece', async () => {
  expect(await recordsOf([Buffer.from('k\n1\n2"\n3\n')], csv)).toEqual([
    [2, { Item: { k: { N: '1' } } }],
    [3, saying('Invalid Opening Quote')],
  ]);
});

it.each([
  ['x', json],
  [' \n'.padStart(100), json],
  [',', csv],
])('gives up a file that unpacks to %j without end', async (letter, format) => {
  const packed = gzipSync(Buffer.alloc(1 << 20, letter));
  expect(await recordsOf(endless(packed), { ...format, isGzip: true })).toEqual([
    [1, saying('ends within')],
  ]);
});

it('tells of a file that is not packed, cut short, or no UTF-8', async () => {
  const packed = gzipSync('{"a":1}\n');
  const last = async (bytes: Buffer, isGzip: boolean) =>
    (await recordsOf([bytes], { isGzip })).flat().at(-1);
  expect(await last(Buffer.from('{"a":1}\n'), true)).toContain('incorrect header check');
  expect(await last(packed.subarray(0, -4), true)).toContain('unexpected end of file');
  expect(await last(packed, false)).toContain('not valid for encoding utf-8');
});

it('does not take a store that fails for a file that is broken', async () => {
  function* failing(): Generator<Buffer> {
    yield gzipSync('{}\n').subarray(0, 12);
    throw new Error('socket hang up');
  }
  await expect(recordsOf(failing(), { isGzip: true })).rejects.toThrow('socket hang up');
});
