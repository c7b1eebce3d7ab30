/**
 * Creates a copy of the `triad` command with a seeded bug. It edits the bundle, which starts several
 * times faster than the modules. The copy is placed inside dist/, so that it resolves the same packages.
 */
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

const dist = join(import.meta.dirname, '../../../dist');
const bundle = 'bundle-triad/cli';

export interface MutantBuild {
  readonly program: string;
  remove(): void;
}

export interface SeededBug {
  /** Must occur exactly once in dist/bundle-triad/cli. A pattern must have no capturing group. */
  readonly find: string | RegExp;
  readonly replace: string;
}

function assertBundleIsFresh(): void {
  const modifiedMs = (path: string): number =>
    statSync(join(dist, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const projects = ['.', ...readdirSync(join(dist, 'src')).filter((name) => !name.includes('.'))];
  const compiledMs = Math.max(...projects.map((name) => modifiedMs(`src/${name}/.compiled`)));
  if (modifiedMs(`${bundle}/commandLine.js`) < compiledMs)
    throw new Error('run npm run bundle first');
}

export function buildMutant(...edits: readonly SeededBug[]): MutantBuild {
  assertBundleIsFresh();
  const chunks = readdirSync(join(dist, bundle)).map((name) => ({
    name,
    text: readFileSync(join(dist, bundle, name), 'utf8'),
  }));
  for (const { find, replace } of edits) {
    const count = chunks.reduce((sum, { text }) => sum + text.split(find).length - 1, 0);
    if (count !== 1) throw new Error(`${String(find)} occurs ${count} times in dist/${bundle}`);
    for (const chunk of chunks) chunk.text = chunk.text.replace(find, replace);
  }
  const folder = mkdtempSync(join(dist, 'planted-'));
  mkdirSync(join(folder, bundle), { recursive: true });
  for (const { name, text } of chunks) writeFileSync(join(folder, bundle, name), text);
  for (const path of ['src/main.js', 'src/main/bundle.js'])
    cpSync(join(dist, path), join(folder, path));
  symlinkSync(join(dist, 'bundle-triad/leveldb'), join(folder, 'bundle-triad/leveldb'), 'junction');
  return {
    program: join(folder, 'src/main.js'),
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}
