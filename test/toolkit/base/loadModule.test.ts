import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, describe, expect, it } from 'vitest';
import { loadModule } from '../../../conformance/base/userCode/loadModule.ts';

const folder = mkdtempSync(join(tmpdir(), 'bisim-load-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const source = 'export const lock = 1;\n';

describe('a user module', () => {
  it.each(['a.ts', 'a.mts', 'a.js', 'a.mjs'])('is loaded: %s', async (name) => {
    writeFileSync(join(folder, name), source);
    expect(await loadModule(join(folder, name))).toMatchObject({ lock: 1 });
  });

  it.each([
    ['packed.ts', gzipSync(source), 'is gzip-compressed'],
    ['wide.ts', Buffer.from(`\ufeff${source}`, 'utf16le'), 'is saved as UTF-16'],
    ['picture.ts', Buffer.from('\x89PNG\r\n\x1a\n\0\0\0\rIHDR', 'latin1'), 'is not a text file'],
    ['Lock.tla', Buffer.from('---- MODULE Lock ----\n===='), 'is not TypeScript or JavaScript'],
  ])('is rejected with a description of its actual format: %s', async (name, bytes, message) => {
    writeFileSync(join(folder, name), bytes);
    await expect(loadModule(join(folder, name))).rejects.toThrow(`${name} ${message}`);
  });
});
