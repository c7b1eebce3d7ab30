/** Saves every kind of file that a user gives to triad in every common encoding. Only UTF-8 is read. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import type { Table } from '../../src/api/table/table.ts';
import { inputRecords, type InputFormat } from '../../src/api/transfer/inputRecords.ts';
import { watchRegionsFile } from '../../src/services/global/regionsFile.ts';
import { clientKeyFile } from '../../src/services/region/clientKeys.ts';
import { BadConfig, readRegion } from '../../src/services/region/regionConfig.ts';
import { otherEncodings, utf8Encodings } from '../encodings.ts';

const folder = mkdtempSync(join(tmpdir(), 'triad-text-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function save(name: string, bytes: Buffer): string {
  writeFileSync(join(folder, name), bytes);
  return join(folder, name);
}

const json = (value: unknown): string => JSON.stringify(value, null, 2);
const secret = 'Zoé'.padEnd(40, 'x');
const address = (port: number): object => ({ host: '127.0.0.1', port });
const region = {
  region: 'west',
  control: address(7000),
  nodes: [{ id: 'n1', zone: 'a', address: address(7001), http: address(7002) }],
  groups: [],
  archive: { kind: 'directory', path: 'Zoé' },
};

describe.each<[string, string, (path: string) => unknown]>([
  ['region.json', json(region), readRegion],
  [
    'regions.json',
    json({ secrets: [secret], regions: { west: ['https://west.example'] } }),
    (path) => watchRegionsFile(path, 'west').current,
  ],
  [
    'credentials',
    `[Zoé]\naws_access_key_id = ${'A'.repeat(20)}\naws_secret_access_key = ${'s'.repeat(40)}\n`,
    (path) => clientKeyFile(path).current,
  ],
])('%s', (name, text, read) => {
  const readSaved = async (bytes: Buffer): Promise<string> => json(await read(save(name, bytes)));

  it.each(utf8Encodings)('is read in %s', async (_encoding, encode) => {
    expect(await readSaved(encode(text))).toContain('Zoé');
  });

  it.each(otherEncodings)('is refused in %s', async (_encoding, encode) => {
    const reading = readSaved(encode(text));
    await expect(reading).rejects.toThrow(BadConfig);
    await expect(reading).rejects.toThrow(`${name} is not UTF-8 text; save it as UTF-8`);
  });
});

const Item = { k: { S: 'Zoé' } };
const csv = { delimiter: undefined, header: undefined };

describe.each<[string, string, InputFormat]>([
  ['JSON', `${JSON.stringify({ Item })}\n`, { isGzip: false }],
  ['gzipped JSON', `${JSON.stringify({ Item })}\n`, { isGzip: true }],
  ['CSV', 'k\nZoé\n', { isGzip: false, csv }],
  ['CSV without a header', 'Zoé\n', { isGzip: false, csv: { ...csv, header: ['k'] } }],
])('an import of %s', (_title, text, format) => {
  const table = { partition: { name: 'k', type: 'S' } } as Table;
  const recordsOf = (bytes: Buffer): Promise<unknown[]> => {
    const file = Readable.from([format.isGzip ? gzipSync(bytes) : bytes]);
    return Readable.from(inputRecords(file, format, table)).toArray();
  };

  it.each(utf8Encodings)('is read in %s', async (_encoding, encode) => {
    expect(await recordsOf(encode(text))).toMatchObject([{ json: { Item } }]);
  });

  it('imports nothing in UTF-16 without a mark, after an empty line', async () => {
    const fault: unknown = expect.stringContaining('is not UTF-8 text');
    expect(await recordsOf(Buffer.from(`\n${text}`, 'utf16le'))).toMatchObject([{ fault }]);
  });

  it.each(otherEncodings)('imports nothing in %s', async (_encoding, encode) => {
    const fault: unknown = expect.stringContaining('is not UTF-8 text');
    expect(await recordsOf(encode(text))).toMatchObject([{ fault }]);
  });
});
