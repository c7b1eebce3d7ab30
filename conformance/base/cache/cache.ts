/**
 * The on-disk cache: a folder of entries, each named by the SHA-256 of its inputs.
 *
 * Invariants:
 * - An entry is complete or absent, because it is written to a temporary file and then renamed.
 * - Every read verifies the entry's checksum. A corrupt entry is dropped with a warning.
 * - Several processes may share the cache, because they write the same bytes under the same key.
 * - A failed write is only a warning. It costs time, but never changes a result.
 */
import { createHash } from 'node:crypto';
import type { Stats } from 'node:fs';
import { open, rm, utimes, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import envPaths from 'env-paths';
import { makeFolder } from '../io/makeFolder.ts';
import { writeAtomically } from '../io/writeAtomically.ts';
import { pruneCache } from './pruneCache.ts';

const magic = Buffer.from('bisimc1\n');
const digestBytes = 32;
/** Entries are never modified in place. A user who can write the folder replaces them instead. */
export const entryMode = 0o644;
const groupOrOthersWrite = 0o022;

/** Only a write makes the cache grow, so the first one of each thread prunes it. */
const prunedFolders = new Set<string>();

interface CacheOptions {
  /** Default: BISIM_CACHE, or else the platform's cache folder. */
  readonly folder?: string | undefined;
  readonly warn?: ((message: string) => void) | undefined;
}

/** The default location of the cache. */
export function cacheFolder(environment: Readonly<Record<string, string | undefined>>): string {
  const configured = environment['BISIM_CACHE'];
  return configured !== undefined && configured !== ''
    ? configured
    : envPaths('bisim', { suffix: '' }).cache;
}

/** The key for a result computed from `parts`. The boundaries between the parts affect the key. */
export function cacheKey(parts: readonly (string | Uint8Array)[]): string {
  const hash = createHash('sha256');
  for (const part of parts) {
    const bytes = typeof part === 'string' ? Buffer.from(part, 'utf8') : part;
    hash.update(`${typeof part === 'string' ? 's' : 'b'}${bytes.length}:`);
    hash.update(bytes);
  }
  return hash.digest('hex');
}

export class Cache {
  readonly folder: string;
  readonly #warn: (message: string) => void;

  constructor(options: CacheOptions = {}) {
    this.folder = options.folder ?? cacheFolder(process.env);
    this.#warn = options.warn ?? ((message) => process.emitWarning(message));
  }

  /**
   * Returns the bytes stored under `key`, or undefined if the entry is missing or corrupt. Set
   * `isCode` if the bytes will be executed.
   */
  async get(key: string, options: { readonly isCode?: boolean } = {}): Promise<Buffer | undefined> {
    const path = this.#path(key);
    let entry: Buffer | undefined;
    try {
      entry = await readEntry(path, options.isCode === true);
    } catch (error) {
      if (!hasErrorCode(error, 'ENOENT'))
        this.#warn(`the cache entry ${path} cannot be read: ${String(error)}`);
      return undefined;
    }
    if (entry === undefined) return undefined;
    const payload = entry.subarray(magic.length + digestBytes);
    const digest = entry.subarray(magic.length, magic.length + digestBytes);
    if (!entry.subarray(0, magic.length).equals(magic) || !digest.equals(sha256(payload))) {
      this.#warn(`the cache entry ${path} is damaged: it is dropped and will be rebuilt`);
      await this.drop(key);
      return undefined;
    }
    const now = new Date();
    await utimes(path, now, now).catch(() => undefined);
    return payload;
  }

  /** Stores `bytes` under `key`. An I/O error, such as a full disk, is only a warning. */
  async put(key: string, bytes: Uint8Array): Promise<void> {
    const path = this.#path(key);
    try {
      makeFolder(join(this.folder, key.slice(0, 2)));
      const entry = Buffer.concat([magic, sha256(bytes), bytes]);
      await writeAtomically(path, (file) =>
        writeFile(file, entry, { flag: 'wx', mode: entryMode }),
      );
      pruneOnce(resolve(cacheFolder(process.env)), resolve(this.folder));
    } catch (error) {
      this.#warn(`the cache cannot store ${path}: ${String(error)}`);
    }
  }

  async getJson(key: string): Promise<unknown> {
    const bytes = await this.get(key);
    if (bytes === undefined) return undefined;
    try {
      return JSON.parse(bytes.toString('utf8')) as unknown;
    } catch {
      this.#warn(
        `the cache entry ${this.#path(key)} is not valid JSON: it is dropped and will be rebuilt`,
      );
      await this.drop(key);
      return undefined;
    }
  }

  async putJson(key: string, value: unknown): Promise<void> {
    await this.put(key, Buffer.from(JSON.stringify(value), 'utf8'));
  }

  async drop(key: string): Promise<void> {
    await rm(this.#path(key), { force: true }).catch(() => undefined);
  }

  #path(key: string): string {
    if (!/^[0-9a-f]{64}$/.test(key))
      throw new TypeError(`${key} is not a cache key: use cacheKey()`);
    return join(this.folder, key.slice(0, 2), key.slice(2));
  }
}

function pruneOnce(root: string, writtenFolder: string): void {
  if (prunedFolders.has(root) || !writtenFolder.startsWith(root)) return;
  prunedFolders.add(root);
  pruneCache(root);
}

/**
 * Reads an entry. If it holds code that another user may have written, returns undefined, because
 * the code would run with this user's rights.
 */
async function readEntry(path: string, isCode: boolean): Promise<Buffer | undefined> {
  const file = await open(path);
  try {
    return isCode && !isTrustedFile(await file.stat()) ? undefined : await file.readFile();
  } finally {
    await file.close();
  }
}

/** Whether only this user or root can write the file. Always true on Windows, which has no uids. */
export function isTrustedFile({ uid, mode }: Stats): boolean {
  const currentUid = process.getuid?.();
  return (
    currentUid === undefined ||
    ((uid === currentUid || uid === 0) && (mode & groupOrOthersWrite) === 0)
  );
}

function sha256(bytes: Uint8Array): Buffer {
  return createHash('sha256').update(bytes).digest();
}

function hasErrorCode(error: unknown, code: string): boolean {
  return error instanceof Error && (error as NodeJS.ErrnoException).code === code;
}
