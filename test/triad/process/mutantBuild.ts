/**
 * Creates a copy of the build with one seeded bug. The copy is placed inside dist/, so that it
 * resolves the same packages.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const dist = join(import.meta.dirname, '../../../dist');

export interface MutantBuild {
  readonly program: string;
  remove(): void;
}

export interface SeededBug {
  /** A path relative to dist/src. */
  readonly file: string;
  /** Must occur exactly once. */
  readonly find: string;
  readonly replace: string;
}

export function buildMutant({ file, find, replace }: SeededBug): MutantBuild {
  const folder = mkdtempSync(join(dist, 'planted-'));
  // Nest the copy one level deeper, so that it does not load the bundle, which lacks the bug.
  const copy = join(folder, 'src');
  cpSync(join(dist, 'src'), copy, { recursive: true, filter: (path) => !/\.(map|ts)$/.test(path) });
  const path = join(copy, file);
  const text = readFileSync(path, 'utf8');
  if (text.split(find).length !== 2) {
    rmSync(folder, { recursive: true });
    throw new Error(`${file}: ${JSON.stringify(find)} does not occur exactly once`);
  }
  writeFileSync(path, text.replace(find, replace));
  return {
    program: join(copy, 'main.js'),
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}
