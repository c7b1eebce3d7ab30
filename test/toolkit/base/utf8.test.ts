/** Tests the decoding of streams and of gzip. `../textFiles.slow.test.ts` tests each kind of file. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { gunzipChunks, readDecompressed } from '../../../conformance/base/io/gzip.ts';
import { decodeChunks, decodeText } from '../../../conformance/base/io/utf8.ts';

const decodeSplit = (bytes: Buffer, at: number): Promise<string> =>
  text(decodeChunks(Readable.from([bytes.subarray(0, at), bytes.subarray(at)]), 'log'));

it('decodes a stream wherever a chunk ends, and drops only the first mark', async () => {
  const bytes = Buffer.from('\ufeffZoé\n\ufeff€😀\n');
  for (let at = 1; at < bytes.length; at += 1)
    expect(await decodeSplit(bytes, at)).toBe('Zoé\n\ufeff€😀\n');
});

it('names the line that is not UTF-8 wherever a chunk ends', async () => {
  const bytes = Buffer.concat([Buffer.from('é€\né\n'), Buffer.from('Zoë took\nb\nc\n', 'latin1')]);
  const message = 'log is not UTF-8 text (line 3)';
  expect(() => decodeText(bytes, 'log')).toThrow(message);
  for (let at = 1; at < bytes.length; at += 1)
    await expect(decodeSplit(bytes, at), `split at ${at}`).rejects.toThrow(message);
});

it('refuses a stream that ends within a character, which may be a letter of Latin-1', async () => {
  await expect(decodeSplit(Buffer.from('Zoé', 'latin1'), 1)).rejects.toThrow('is not UTF-8 text');
});

it.each(['a\0b\n', 'step 1\0\0\0\0'])('does not take %j for UTF-16', (log) => {
  expect(decodeText(Buffer.from(log), 'log')).toBe(log);
});

it('names a gzipped file that is truncated', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-gzip-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const torn = gzipSync('{"name":"Zoë"}\n').subarray(0, 20);
  writeFileSync(join(folder, 'torn.gz'), torn);
  const message = 'torn.gz: the compressed file is truncated';
  expect(() => readDecompressed(join(folder, 'torn.gz'), 'torn.gz')).toThrow(message);
  await expect(text(gunzipChunks(Readable.from([torn]), 'torn.gz'))).rejects.toThrow(message);
});
