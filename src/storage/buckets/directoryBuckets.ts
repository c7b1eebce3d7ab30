/**
 * Stores the buckets of table exports and imports as folders of plain files, which an operator can
 * read and write with any tool.
 *
 * Invariant: Symbolic links inside a bucket are never followed, although the bucket itself may be
 * one.
 */
import { lstat, open, opendir, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { realDisk } from '../../platform/disk.ts';
import { directoryQueue } from '../archive/directoryQueue.ts';
import { diskStore } from '../archive/objectStore.ts';
import { PermanentBucketError, bucketsFolder } from './buckets.ts';
import type { BucketFile, BucketFiles } from './buckets.ts';

/** Matches the temporary files of `diskStore`. */
const temporaryNamePattern = /\.[0-9a-f]{32}\.new$/;
const permanentErrorCodes = [
  'EACCES',
  'EPERM',
  'EROFS',
  'ENOENT',
  'ELOOP',
  'ENOTDIR',
  'EISDIR',
  'ENAMETOOLONG',
];

/**
 * Converts a permanent error, replacing the system's message, which would reveal the archive's path
 * to clients.
 */
function toBucketError(error: unknown, path: string): unknown {
  const { code = '' } = error as NodeJS.ErrnoException;
  return permanentErrorCodes.includes(code)
    ? new PermanentBucketError('S3AccessDenied', `s3://${path} cannot be used: ${code}`, {
        cause: error,
      })
    : error;
}

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}

async function rejectSymlinks(root: string, path: string): Promise<void> {
  for (let parent = dirname(path); parent.includes('/'); parent = dirname(parent))
    if ((await lstat(join(root, parent)).catch(ignoreMissing))?.isSymbolicLink() === true)
      throw new PermanentBucketError('S3AccessDenied', `s3://${parent} is a link`);
}

async function* listFiles(
  bucketPath: string,
  { folder, prefix }: { readonly folder: string; readonly prefix: string },
): AsyncGenerator<BucketFile> {
  for await (const entry of (await opendir(join(bucketPath, folder)).catch(ignoreMissing)) ?? []) {
    const key = folder + entry.name;
    const matchesPrefix = key.startsWith(prefix);
    // The entry's name is not valid UTF-8, so it cannot be opened by a string path. Fail instead of
    // silently omitting its contents.
    if (matchesPrefix && entry.name.includes('\uFFFD'))
      throw new PermanentBucketError('S3InvalidKey', `the name ${key} is not in UTF-8: rename it`);
    if (entry.isDirectory() && (matchesPrefix || prefix.startsWith(`${key}/`)))
      yield* listFiles(bucketPath, { folder: `${key}/`, prefix });
    if (!entry.isFile() || !matchesPrefix || temporaryNamePattern.test(key)) continue;
    const bytes = (await lstat(join(bucketPath, key)).catch(ignoreMissing))?.size;
    if (bytes !== undefined) yield { key, bytes };
  }
}

async function readChunk(path: string, from: number, length: number): Promise<Uint8Array> {
  const file = await open(path).catch(ignoreMissing);
  if (file === undefined) return new Uint8Array();
  try {
    const chunks = await file.createReadStream({ start: from, end: from + length - 1 }).toArray();
    return Buffer.concat(chunks as Buffer[]);
  } finally {
    await file.close();
  }
}

/** `directory` is the archive's directory. */
export function directoryBuckets(directory: string): BucketFiles {
  const root = join(directory, bucketsFolder);
  const queue = directoryQueue(directory);
  return {
    async put(path, bytes) {
      try {
        await queue.run(`putting ${path}`, async () => {
          await rejectSymlinks(root, path);
          await diskStore(await realDisk(join(root, dirname(path)))).put(basename(path), bytes);
        });
      } catch (error) {
        throw toBucketError(error, path);
      }
    },
    read: (path, from, length) =>
      queue
        .run(`getting ${path}`, () => readChunk(join(root, path), from, length))
        .catch((error: unknown) => {
          throw toBucketError(error, path);
        }),
    async folders() {
      const entries = await readdir(root, { withFileTypes: true }).catch(ignoreMissing);
      return (entries ?? []).filter((entry) => !entry.isFile()).map(({ name }) => name);
    },
    async *list(bucket, prefix) {
      const files = listFiles(join(root, bucket), { folder: '', prefix });
      const next = (): Promise<IteratorResult<BucketFile>> =>
        queue.run(`listing ${bucket}/${prefix}`, () => files.next());
      try {
        for (let file = await next(); file.done !== true; file = await next()) yield file.value;
      } catch (error) {
        throw toBucketError(error, `${bucket}/${prefix}`);
      } finally {
        // Closing the folders may hang too, so it is not awaited.
        files.return(undefined).catch(() => undefined);
      }
    },
  };
}
