/**
 * Lets a test file write specs into a temporary folder that is removed after its tests. The TLC jar
 * is fetched before the tests start.
 */
import { mkdtempSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll } from 'vitest';
import { hasJava, testJar } from '../../tlcPresent.ts';

export interface SpecFolder {
  readonly folder: string;
  /** Writes a module with this body and returns its path. */
  readonly writeModule: (name: string, body: string) => Promise<string>;
}

export function createSpecFolder(): SpecFolder {
  const folder = mkdtempSync(join(tmpdir(), 'bisim-spec-'));
  beforeAll(async () => {
    if (hasJava) await testJar();
  });
  afterAll(() => rm(folder, { recursive: true, force: true }));
  const writeModule = async (name: string, body: string): Promise<string> => {
    const path = join(folder, `${name}.tla`);
    await writeFile(path, `---- MODULE ${name} ----\n${body}\n====\n`);
    return path;
  };
  return { folder, writeModule };
}
