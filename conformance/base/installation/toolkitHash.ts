/**
 * Hashes the toolkit's own sources by directory. Cache keys include these hashes, so that a result
 * produced by different code is never reused. A missing directory is an error, because it would
 * otherwise contribute nothing to the hash.
 */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { listFilesUnder, hashFiles, hashParts } from '../cache/contentHash.ts';

const toolkitFolder = fileURLToPath(new URL('../..', import.meta.url));
const isSourceFile = (path: string): boolean =>
  /\.(js|tsx?)$/.test(path) && !path.endsWith('.d.ts');

/**
 * The hashes are memoized, because the running code does not change. The bundler supplies those of
 * `prehashedDirectories`, so that a command need not read hundreds of files as it starts.
 */
const hashes = new Map<string, string>(
  Object.entries((import.meta as { hashes?: Record<string, string> }).hashes ?? {}),
);

/** Hashes the named directories recursively, or the whole toolkit if none is named. */
export function hashToolkitSources(...directories: readonly string[]): string {
  return hashParts((directories.length === 0 ? ['.'] : directories).map(hashDirectory));
}

/** The directories whose code reads a spec, its cfg and TLC's output. */
export const specReaders: readonly string[] = [
  'base/collections',
  'base/io',
  'base/text',
  'tla/graph',
  'tla/modules',
  'tla/spec',
  'tla/tlc',
  'tla/value',
];

/** Hashes the code that turns TLC's output into results and graphs, and that checks its verdicts. */
export function graphReaderHash(): string {
  return hashToolkitSources(...specReaders, 'project/config', 'checks/modelCheck');
}

/** The directories that every model check hashes. */
export const checkDirectories: readonly string[] = [
  ...specReaders,
  'tla/engine',
  'tla/transitions',
  'project/config',
  'results/model',
  'checks/modelCheck',
  'base/verdict',
];

/** A check of code also hashes the whole toolkit, and each of its threads hashes the loader. */
export const prehashedDirectories: readonly string[] = [
  ...checkDirectories,
  '.',
  'base/codeCoverage',
  'base/userCode',
  'suites/mutate',
];

/** Hashes a top-level file of the toolkit, as TypeScript source or compiled JavaScript. */
export function hashToolkitFile(name: string): string {
  const candidates = ['js', 'ts'].map((extension) => join(toolkitFolder, `${name}.${extension}`));
  return hashFiles(
    toolkitFolder,
    candidates.filter((each) => existsSync(each)),
  );
}

export function hashDirectory(directory: string): string {
  const hash =
    hashes.get(directory) ??
    hashFiles(toolkitFolder, listFilesUnder(resolveDirectory(directory), isSourceFile));
  hashes.set(directory, hash);
  return hash;
}

function resolveDirectory(directory: string): string {
  const folder = join(toolkitFolder, directory);
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory()) {
    throw new Error(`the toolkit has no directory ${directory}: caches are keyed by it`);
  }
  return folder;
}
