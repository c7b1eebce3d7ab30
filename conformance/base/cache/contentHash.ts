/**
 * SHA-256 hashes of strings, bytes and files.
 *
 * Invariant: equal hashes imply equal content. Each part is therefore hashed with its length, and
 * each file with its path relative to a root.
 */
import { createHash } from 'node:crypto';
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join, relative, sep } from 'node:path';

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
  return hashParts(
    paths.map((path) => {
      const stats = statSync(path, { bigint: true, throwIfNoEntry: false });
      return `${path} ${stats?.ino} ${stats?.size} ${stats?.mtimeNs} ${stats?.ctimeNs}`;
    }),
  );
}

/** Recursively lists the files under a folder that pass the filter, sorted by path. */
export function listFilesUnder(folder: string, shouldInclude: (path: string) => boolean): string[] {
  const found: string[] = [];
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) found.push(...listFilesUnder(path, shouldInclude));
    else if (shouldInclude(path)) found.push(path);
  }
  return found.sort();
}

/**
 * Whether the inputs of a result still have this hash. Callers check this before they cache the
 * result of a long computation, during which files may have been edited or deleted.
 */
export function isHashUnchanged(hash: string, computeHash: () => string): boolean {
  try {
    return computeHash() === hash;
  } catch {
    return false;
  }
}

/** Like `isHashUnchanged`, for a hash that is computed asynchronously. */
export async function isHashUnchangedAsync(
  hash: string,
  computeHash: () => Promise<string>,
): Promise<boolean> {
  try {
    return (await computeHash()) === hash;
  } catch {
    return false;
  }
}
