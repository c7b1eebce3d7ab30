/** Texts in the forms that people's tools save them in. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { savedText, unpackedFile } from '../../../conformance/sources/savedText.ts';
import { UsageError } from '../../../conformance/sources/usageError.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-saved-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('a text that somebody saved', () => {
  const text = '{"name":"Zoë"}\n';
  const wide = Buffer.from(`\ufeff${text}`, 'utf16le');

  it.each<[string, Buffer]>([
    ['as UTF-8', Buffer.from(text)],
    ['with a byte-order mark', Buffer.from(`\ufeff${text}`)],
    ['as UTF-16', wide],
    ['packed by gzip', gzipSync(text)],
    ['as UTF-16, and packed', gzipSync(wide)],
  ])('%s is read', (_form, bytes) => {
    const path = join(folder, 'saved.json');
    writeFileSync(path, bytes);
    expect(savedText(unpackedFile(path))).toBe(text);
  });

  it('and packed, but not to its end, is refused by its name', () => {
    const path = join(folder, 'torn.json.gz');
    writeFileSync(path, gzipSync(text).subarray(0, 20));
    expect(() => unpackedFile(path, 'torn.json.gz')).toThrow(UsageError);
    expect(() => unpackedFile(path, 'torn.json.gz')).toThrow(
      /^torn.json.gz is gzip-compressed, and/,
    );
  });
});
