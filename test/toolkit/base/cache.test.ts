import { chmod, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Cache, cacheFolder, cacheKey } from '../../../conformance/base/cache/cache.ts';

let folder: string;
let warnings: string[];
let cache: Cache;
const key = cacheKey(['spec', 'cfg']);

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'bisim-cache-'));
  warnings = [];
  cache = new Cache({ folder, warn: (message) => warnings.push(message) });
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const entryPath = (): string => join(folder, key.slice(0, 2), key.slice(2));

describe('cacheKey', () => {
  it('depends on every part and on the boundaries between them', () => {
    const keys = [['ab', 'c'], ['a', 'bc'], ['abc'], ['abc', ''], [Buffer.from('abc')], []].map(
      cacheKey,
    );
    expect(new Set(keys).size).toBe(keys.length);
    expect(cacheKey(['ab', 'c'])).toBe(keys[0]);
  });
});

describe('cacheFolder', () => {
  it('is BISIM_CACHE if that is set', () => {
    expect(cacheFolder({ BISIM_CACHE: '/somewhere' })).toBe('/somewhere');
    expect(cacheFolder({ BISIM_CACHE: '' })).toContain('bisim');
  });
});

describe('Cache', () => {
  it('returns a stored entry, and undefined for a missing one', async () => {
    expect(await cache.get(key)).toBeUndefined();
    await cache.put(key, Buffer.from('bytes'));
    expect((await cache.get(key))!.toString()).toBe('bytes');
    await cache.put(key, new Uint8Array(0));
    expect((await cache.get(key))!.length).toBe(0);
    await cache.putJson(key, { a: [1, 'x'] });
    expect(await cache.getJson(key)).toEqual({ a: [1, 'x'] });
    expect(warnings).toEqual([]);
    expect(await readdir(join(folder, key.slice(0, 2)))).toHaveLength(1);
  });

  it('drops a corrupt or truncated entry with a warning, and keeps working', async () => {
    await cache.put(key, Buffer.from('some bytes'));
    const intact = await readFile(entryPath());
    for (const at of [0, 9, 39, intact.length - 1]) {
      const damaged = Buffer.from(intact);
      damaged[at]! ^= 1;
      await writeFile(entryPath(), damaged);
      expect(await cache.get(key)).toBeUndefined();
      expect(await readdir(join(folder, key.slice(0, 2)))).toEqual([]);
    }
    for (const length of [0, 5, 20, intact.length - 1]) {
      await writeFile(entryPath(), intact.subarray(0, length));
      expect(await cache.get(key)).toBeUndefined();
    }
    expect(warnings).toHaveLength(8);
    await cache.put(key, Buffer.from('again'));
    expect((await cache.get(key))!.toString()).toBe('again');
  });

  it('drops an entry that is not valid JSON when it is read as JSON', async () => {
    await cache.put(key, Buffer.from('{'));
    expect(await cache.getJson(key)).toBeUndefined();
    expect(await cache.get(key)).toBeUndefined();
    expect(warnings).toHaveLength(1);
  });

  it('warns and continues if the folder cannot be written', async () => {
    const file = join(folder, 'file');
    await writeFile(file, '');
    await chmod(file, 0o400);
    const broken = new Cache({
      folder: join(file, 'below'),
      warn: (message) => warnings.push(message),
    });
    await broken.put(key, Buffer.from('x'));
    expect(await broken.get(key)).toBeUndefined();
    expect(warnings.length).toBeGreaterThan(0);
  });

  it.skipIf(process.getuid === undefined)(
    'does not return code that another user could have written',
    async () => {
      await cache.put(key, Buffer.from('code'));
      expect((await cache.get(key, { isCode: true }))?.toString()).toBe('code');
      await chmod(entryPath(), 0o664);
      expect(await cache.get(key, { isCode: true })).toBeUndefined();
      expect((await cache.get(key))?.toString()).toBe('code');
    },
  );

  it('rejects names that are not cache keys', async () => {
    await expect(cache.get('../escape')).rejects.toThrow(TypeError);
  });

  it(
    'never returns a partial entry during concurrent reads and writes',
    { tags: 'slow' },
    async () => {
      const bytes = Buffer.alloc(200_000, 'x');
      const other = new Cache({ folder, warn: (message) => warnings.push(message) });
      const work: Promise<unknown>[] = [];
      for (let i = 0; i < 40; i++) {
        work.push(cache.put(key, bytes), other.put(key, bytes));
        work.push(
          other.get(key).then((found) => expect(found?.length ?? bytes.length).toBe(bytes.length)),
        );
      }
      await Promise.all(work);
      expect((await cache.get(key))!.equals(bytes)).toBe(true);
      expect(warnings).toEqual([]);
      expect(await readdir(join(folder, key.slice(0, 2)))).toHaveLength(1);
    },
  );
});
