import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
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
    ['packed.ts', gzipSync(source), 'is not UTF-8 text'],
    ['wide.ts', Buffer.from(`\ufeff${source}`, 'utf16le'), 'is not UTF-8 text'],
    ['picture.ts', Buffer.from('\x89PNG\r\n\x1a\n\0\0\0\rIHDR', 'latin1'), 'is not UTF-8 text'],
    ['Lock.tla', Buffer.from('---- MODULE Lock ----\n===='), 'is not TypeScript or JavaScript'],
  ])('is rejected by name if it is not source text: %s', async (name, bytes, message) => {
    writeFileSync(join(folder, name), bytes);
    await expect(loadModule(join(folder, name))).rejects.toThrow(`${name} ${message}`);
  });
});

describe('the cache of transpiled modules', () => {
  function createCache() {
    const cacheFolder = mkdtempSync(join(folder, 'cache-'));
    const load = (name: string, text: string) => {
      writeFileSync(join(folder, name), text);
      return loadModule(join(folder, name), { cacheFolder });
    };
    return { load, entries: () => readdirSync(cacheFolder).map((name) => join(cacheFolder, name)) };
  }

  it('has one entry for copies of a file, and another after an edit', async () => {
    const { load, entries } = createCache();
    for (const name of ['b.ts', 'c.ts']) expect(await load(name, source)).toEqual({ lock: 1 });
    expect(entries()).toHaveLength(1);
    expect(await load('b.ts', source.replace('1', '2'))).toEqual({ lock: 2 });
  });

  it('gives each copy its own path, also in errors', async () => {
    const { load } = createCache();
    for (const name of ['d.ts', 'e.ts']) {
      expect((await load(name, 'export const url = import.meta.url;'))['url']).toContain(name);
      await expect(load(name, 'export const = ;')).rejects.toThrow(`${name}:1`);
    }
  });

  it('never runs a damaged entry', async () => {
    const { load, entries } = createCache();
    await load('f.ts', source);
    writeFileSync(entries()[0]!, 'hash\nexports.lock = 3;');
    expect(await load('f.ts', source)).toEqual({ lock: 1 });
  });
});
