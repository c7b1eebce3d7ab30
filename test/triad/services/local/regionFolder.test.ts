/** A start or a backup that fails removes its own files, and no others. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { fillEmptyFolder } from '../../../../src/services/backup/backup.ts';
import { freePorts } from '../../../../src/services/local/freePorts.ts';
import { inRegionFolder } from '../../../../src/services/local/regionFolder.ts';

let root: string;
beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'triad-folder-'))));
afterEach(() => rmSync(root, { recursive: true }));

const listFiles = (): string[] => readdirSync(root, { recursive: true, encoding: 'utf8' }).sort();
const makeFolder = (path: string): void => void mkdirSync(join(root, path), { recursive: true });

async function layout(path: string) {
  const [controlPort = 0] = await freePorts(1, '127.0.0.1');
  return { folder: join(root, path), groups: 1, inMemory: false, controlPort };
}

function failAfterCreating(...paths: string[]): () => Promise<never> {
  return () => {
    for (const path of paths) makeFolder(path);
    return Promise.reject(new Error('it fails'));
  };
}

it.each([
  { others: [], remaining: [] },
  { others: ['regions/b'], remaining: ['regions', 'regions/b'] },
  { others: ['regions/a/b'], remaining: ['regions', 'regions/a', 'regions/a/b'] },
])('a failed start keeps the unrelated folders $others', async ({ others, remaining }) => {
  const start = failAfterCreating('regions/a/n1/items', 'regions/a/archive/some', ...others);
  await expect(inRegionFolder(await layout('regions/a'), start)).rejects.toThrow('it fails');
  expect(listFiles()).toEqual(remaining);
});

it('leaves a new folder to whichever of two concurrent starts locked it', async () => {
  const options = await layout('new');
  const start = () => inRegionFolder(options, ({ release }) => Promise.resolve({ close: release }));
  const results = await Promise.allSettled([start(), start()]);
  for (const result of results) if (result.status === 'fulfilled') await result.value.close();
  expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
  expect(listFiles()).toEqual(['new', 'new/region.json']);
});

it('keeps a backup that is next to a failed one', async () => {
  const fill = failAfterCreating('backups/a/n1', 'backups/b');
  await expect(fillEmptyFolder(join(root, 'backups/a'), fill)).rejects.toThrow('it fails');
  expect(listFiles()).toEqual(['backups', 'backups/b']);
});

it('lets only one of two concurrent writers fill a folder', async () => {
  const folder = join(root, 'backup');
  const fill = (name: string) => () => Promise.resolve(writeFileSync(join(folder, name), ''));
  const results = await Promise.allSettled([
    fillEmptyFolder(folder, fill('a')),
    fillEmptyFolder(folder, fill('b')),
  ]);
  expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
  expect(readdirSync(folder)).toHaveLength(1);
});
