// The most recent failures, stored in the cache so that no command writes into the user's project.

import { randomUUID } from 'node:crypto';
import { readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { SavedScenario } from '../../report/schemas/scenario.ts';
import { hashParts } from '../../sources/contentHash.ts';
import { makeFolder } from '../../sources/makeFolder.ts';

export const storedFailuresMax = 200;
const storedName = /-[\da-f]{12}\.json(?:\.[\da-f-]{36})?$/;

/** Returns the file. `directory` is the base of the scenario's paths. */
export function storeFailure(folder: string, scenario: SavedScenario, directory: string): string {
  const text = `${JSON.stringify({ schema: 'bisim.scenario.1', directory, ...scenario })}\n`;
  const name = basename(scenario.model.cfg, '.cfg').replaceAll(/\W+/g, '-').slice(0, 60);
  const file = join(folder, `${name}-${hashParts([text]).slice(0, 12)}.json`);
  const temporary = `${file}.${randomUUID()}`;
  makeFolder(folder);
  try {
    writeFileSync(temporary, text, { flag: 'wx' });
    renameSync(temporary, file);
  } finally {
    rmSync(temporary, { force: true });
  }
  evictOldest(folder, file);
  return file;
}

function evictOldest(folder: string, newest: string): void {
  const others = readdirSync(folder)
    .filter((name) => storedName.test(name) && name !== basename(newest))
    .map((name) => join(folder, name))
    .map((file) => ({ file, time: statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
    .sort((a, b) => b.time - a.time);
  for (const { file } of others.slice(storedFailuresMax - 1)) rmSync(file, { force: true });
}
