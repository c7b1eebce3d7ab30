/**
 * SHA-256 hashes of strings, bytes and files.
 *
 * Invariant: equal hashes imply equal content. Each part is therefore hashed with its length, and
 * each file with its path relative to a root.
 */
import { createHash } from 'node:crypto';
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { attempt } from '../errors/attempt.ts';

export function hashParts(parts: readonly (string | Uint8Array)[]): string {
  const hash = createHash('sha256');
  for (const part of parts) {
    const bytes = typeof part === 'string' ? Buffer.from(part, 'utf8') : part;
    hash.update(`${bytes.length}\n`).update(bytes);
  }
  return hash.digest('hex');
}

/** Hashes the names and contents of the files. The order of `paths` does not matter. */
export function hashFiles(
  root: string,
  paths: Iterable<string>,
  read: (path: string) => string | Uint8Array = readFileSync,
): string {
  const parts: (string | Uint8Array)[] = [];
  for (const path of [...new Set(paths)].sort()) {
    parts.push(relative(root, path).split(sep).join('/'), read(path));
  }
  return hashParts(parts);
}

/**
 * Changes whenever one of the files is written or replaced, even if its content and its time of
 * modification are restored. Take it before the files are read.
 */
export function stampFiles(paths: readonly string[]): string {
  const stampOf = (path: string): string => {
    const stats = attempt(() => statSync(path, { bigint: true }));
    return `${path} ${stats?.ino} ${stats?.size} ${stats?.mtimeNs} ${stats?.ctimeNs}`;
  };
  return hashParts(paths.map(stampOf));
}

export interface StampedFiles {
  readonly files: readonly string[];
  readonly stamp: string;
}

export const stamped = (files: readonly string[]): StampedFiles => ({
  files,
  stamp: stampFiles(files),
});

/**
 * Whether a result may be stored under the hash of its inputs. Otherwise it is unknown which version
 * it describes: an edit that was undone restores the hash, but not the stamp.
 */
export function isUnchanged(
  { files, stamp }: StampedFiles,
  hasSameHash = (): boolean => true,
): boolean {
  return attempt(() => hasSameHash() && stampFiles(files) === stamp) ?? false;
}

/** Recursively lists the files under a folder that pass the filter, sorted by path. */
export function listFilesUnder(folder: string, shouldInclude: (path: string) => boolean): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .flatMap((entry) => (entry.isDirectory() ? [] : join(entry.parentPath, entry.name)))
    .filter(shouldInclude)
    .sort();
}
