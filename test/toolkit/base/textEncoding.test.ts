/** Tests reading text files in the encodings and compression formats that users' tools produce. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { decodeText, readDecompressed } from '../../../conformance/base/io/textEncoding.ts';
import { UsageError } from '../../../conformance/base/errors/usageError.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-saved-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('a text file', () => {
  const text = '{"name":"Zoë"}\n';
  const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le');

  it.each<[string, Buffer]>([
    ['as UTF-8', Buffer.from(text)],
    ['with a byte-order mark', Buffer.from(`\ufeff${text}`)],
    ['as UTF-16', utf16],
    ['with gzip compression', gzipSync(text)],
    ['as UTF-16 with gzip compression', gzipSync(utf16)],
  ])('is read when saved %s', (_form, bytes) => {
    const path = join(folder, 'saved.json');
    writeFileSync(path, bytes);
    expect(decodeText(readDecompressed(path))).toBe(text);
  });

  it('is rejected with its name if it is a truncated gzip file', () => {
    const path = join(folder, 'torn.json.gz');
    writeFileSync(path, gzipSync(text).subarray(0, 20));
    expect(() => readDecompressed(path, 'torn.json.gz')).toThrow(UsageError);
    expect(() => readDecompressed(path, 'torn.json.gz')).toThrow(
      /^torn.json.gz is gzip-compressed, and/,
    );
  });
});
