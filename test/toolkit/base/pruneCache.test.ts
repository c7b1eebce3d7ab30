/** Tests which files the pruning of the cache removes. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Cache, cacheKey } from '../../../conformance/base/cache/cache.ts';
import { pruneCache } from '../../../conformance/base/cache/pruneCache.ts';

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'bisim-prune-'));
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(root, { recursive: true });
});

function addFile(name: string, ageHours: number, bytes = 100): string {
  const path = join(root, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, '');
  truncateSync(path, bytes);
  const used = new Date(Date.now() - ageHours * 3_600_000);
  utimesSync(path, used, used);
  return path;
}

const key = cacheKey(['a']);

it('removes the results and compiled files that were used least recently', () => {
  const paths = [
    addFile(`results/ab/${key.slice(2)}`, 2),
    addFile(`ab/${key.slice(2)}`, 3),
    addFile(`transpiled/${key}`, 4),
  ];
  pruneCache(root, 150);
  expect(paths.filter(existsSync)).toEqual([paths[0]]);
});

it('keeps downloads, saved failures, foreign files, and what a run may still need', () => {
  const names = [
    `failures/${key}`,
    `jar/${key}`,
    `jre-1/ab/${key}`,
    'ab/notes.txt',
    'results/a.md',
  ];
  const paths = [...names.map((name) => addFile(name, 9)), addFile(`transpiled/${key}`, 0)];
  pruneCache(root, 0);
  expect(paths.filter(existsSync)).toEqual(paths);
});

// Windows would allocate the whole file.
it.skipIf(process.platform === 'win32')('happens when a result is stored', async () => {
  vi.stubEnv('BISIM_CACHE', root);
  const old = addFile(`transpiled/${key}`, 9, 3 * 2 ** 30);
  await new Cache({ folder: join(root, 'results') }).putJson(key, 1);
  expect(existsSync(old)).toBe(false);
});
