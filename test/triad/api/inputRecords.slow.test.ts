/**
 * Tests the parsing of the JSON and CSV files that `ImportTable` reads, including malformed ones.
 * Each record comes back as its line number, and either its item or an error message.
 */
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Table } from '../../../src/api/table/table.ts';
import { inputRecords } from '../../../src/api/transfer/inputRecords.ts';
import type { InputFormat } from '../../../src/api/transfer/inputRecords.ts';
import { isLong } from '../../tier.ts';

const table = { partition: { name: 'k', type: 'N' } } as Table;
const json = { isGzip: false };
const csv = { isGzip: false, csv: { delimiter: undefined, header: undefined } };

async function recordsOf(chunks: Iterable<Buffer>, format: InputFormat): Promise<unknown[]> {
  const records: unknown[] = [];
  for await (const record of inputRecords(Readable.from(chunks), format, table))
    records.push([record.line, 'json' in record ? record.json : record.fault]);
  return records;
}

const oneByteChunks = (text: string): Buffer[] =>
  [...Buffer.from(text)].map((byte) => Buffer.of(byte));
const containing = (text: string): unknown => expect.stringContaining(text);

function* repeatForever(chunk: Buffer): Generator<Buffer> {
  for (;;) yield chunk;
}

it('reads lines regardless of chunk boundaries', async () => {
  expect(await recordsOf(oneByteChunks('\ufeff{"a":"é"}\r\n\n[\n{"b":1}'), json)).toEqual([
    [1, { a: 'é' }],
    [3, 'it is not a JSON object'],
    [4, { b: 1 }],
  ]);
});

it('keeps U+FEFF at the start of a later line', async () => {
  const records = await recordsOf([Buffer.from('\ufeffv,k\n\ufeffa,1\n')], csv);
  expect(records).toEqual([[2, { Item: { k: { N: '1' }, v: { S: '\ufeffa' } } }]]);
});

it('reads quoted CSV, gives key attributes their types, and omits empty values', async () => {
  const text = '\ufeff"k",__proto__\r\n1,"a,""b""\nc"\n2,\n3\n4,"open';
  expect(await recordsOf(oneByteChunks(text), csv)).toEqual([
    [2, { Item: { k: { N: '1' }, ['__proto__']: { S: 'a,"b"\nc' } } }],
    [4, { Item: { k: { N: '2' } } }],
    [5, 'it has 1 columns, but the header has 2'],
    [6, containing('not closed')],
  ]);
});

const row = (k: number, S: string): object => ({ Item: { k: { N: `${k}` }, v: { S } } });

it.each([
  ['CR', 'k,v\r1,é\r2,b\r'],
  ['mixed line ends', 'k,v\r\n1,é\r2,b\n'],
  ['semicolons and a BOM', '\ufeff"k";"v"\r\n1;é\r\n2;"b"'],
  ['a sep= line', 'sep=:\nk:v\n1:é\n2:b'],
  ['empty rows and columns', ',,,\nk,v,,\n1,é,,\n,,,\n \n2,b\n'],
  ['tabs', 'k\tv\r\n1\té\r\n2\tb\r\n'],
])('reads CSV saved with %s', async (_, file) => {
  const bytes = Buffer.from(file);
  for (const chunks of [[bytes], [...bytes].map((byte) => Buffer.of(byte))])
    expect(await recordsOf(chunks, csv)).toEqual([
      [expect.any(Number), row(1, 'é')],
      [expect.any(Number), row(2, 'b')],
    ]);
});

it.each([
  ['2,27" screen', row(2, '27" screen')],
  ['2,"27 screen', containing('not closed')],
  ['2,"27" screen', containing('not closed')],
  ['2,Caf\xe9', containing('not UTF-8 text')],
  ['2,a,b', 'it has 3 columns, but the header has 2'],
])('still reads the other rows around %j', async (unusualRow, result) => {
  const bytes = Buffer.from(`k,v\n1,"a\r\nb"\n${unusualRow}\n3,c\n4,"d"\n`, 'latin1');
  expect(await recordsOf([bytes], csv)).toEqual([
    [2, row(1, 'a\r\nb')],
    [4, result],
    [5, row(3, 'c')],
    [6, row(4, 'd')],
  ]);
});

it.each([
  ['K,v\n1,a', 'so rename "K"'],
  ['Price list\nk,v\n1,a', 'Found: "Price list"'],
  ['k,v,v\n1,a,b', 'the column "v" twice'],
  ['k;v\n1;a', 'set Delimiter to ";"'],
  ['PK\x03\x04\x14\0', 'not UTF-8 text'],
])('explains what is wrong with the header of %j', async (text, fault) => {
  const format = { ...csv, csv: { delimiter: ',', header: undefined } };
  expect(await recordsOf([Buffer.from(text)], format)).toEqual([[1, containing(fault)]]);
});

it('gives up on a file in which every line opens a quote', async () => {
  const text = `k,v\n${`${'a'.repeat(1_000)}","b\n`.repeat(3_000)}`;
  expect((await recordsOf([Buffer.from(text)], csv)).at(-1)).toContainEqual(containing('too many'));
});

it('reads back any quoted values, and arbitrary text without throwing', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'ké1,;" \r\n'), minLength: 1 });
  const property = fc.property(fc.array(text), async (values) => {
    const lines = values.map((value, k) => `${k},"${value.replaceAll('"', '""')}"`);
    expect(await recordsOf(oneByteChunks(['k,v', ...lines].join('\r')), csv)).toEqual(
      values.map((value, k) => [expect.any(Number) as unknown, row(k, value)]),
    );
    const noise = `k,v\n${values.join('')}`;
    const records = await recordsOf([Buffer.from(noise)], csv);
    expect(await recordsOf(oneByteChunks(noise), csv)).toEqual(records);
    expect(JSON.stringify(records)).not.toContain('cannot be read');
  });
  await fc.assert(property, { seed: 1, numRuns: isLong ? 20_000 : 100 });
});

it.each([
  ['x', json],
  [' \n'.padStart(100), json],
  [',', csv],
])('gives up on a file that decompresses to an endless run of %j', async (letter, format) => {
  const compressed = gzipSync(Buffer.alloc(1 << 20, letter));
  expect(await recordsOf(repeatForever(compressed), { ...format, isGzip: true })).toEqual([
    [1, containing('ends within')],
  ]);
});

it('reports a file that is not gzipped, is truncated, or is unexpectedly gzipped', async () => {
  const compressed = gzipSync('{"a":1}\n');
  const lastResultOf = async (bytes: Buffer, isGzip: boolean) =>
    (await recordsOf([bytes], { isGzip })).flat().at(-1);
  expect(await lastResultOf(Buffer.from('{"a":1}\n'), true)).toContain('incorrect header check');
  expect(await lastResultOf(compressed.subarray(0, -4), true)).toContain('unexpected end of file');
  expect(await lastResultOf(compressed, false)).toContain('set InputCompressionType to GZIP');
});

it('does not mistake a storage failure for a corrupt file', async () => {
  function* failing(): Generator<Buffer> {
    yield gzipSync('{}\n').subarray(0, 12);
    throw new Error('socket hang up');
  }
  await expect(recordsOf(failing(), { isGzip: true })).rejects.toThrow('socket hang up');
});
