/**
 * Stores buckets as folders of plain files, which an operator can read and write with any tool.
 *
 * Invariant: Symbolic links inside a bucket are never followed, although the bucket itself may be
 * one.
 */
import { lstat, open, opendir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { realDisk } from '../../world/disk.ts';
import { diskStore } from '../archive/objectStore.ts';
import { BucketRefused, bucketsFolder } from './buckets.ts';
import type { BucketFile, BucketFiles } from './buckets.ts';

/** Matches the temporary files of `diskStore`. */
const unfinishedName = /\.[0-9a-f]{32}\.new$/;
const lastingFaults = [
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
function refusal(error: unknown, path: string): unknown {
  const { code = '' } = error as NodeJS.ErrnoException;
  return lastingFaults.includes(code)
    ? new BucketRefused('S3AccessDenied', `s3://${path} cannot be used: ${code}`, { cause: error })
    : error;
}

function unlessMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}

async function refuseLinks(root: string, path: string): Promise<void> {
  for (let above = dirname(path); above.includes('/'); above = dirname(above))
    if ((await lstat(join(root, above)).catch(unlessMissing))?.isSymbolicLink() === true)
      throw new BucketRefused('S3AccessDenied', `s3://${above} is a link`);
}

async function* filesIn(
  bucket: string,
  { folder, prefix }: { readonly folder: string; readonly prefix: string },
): AsyncGenerator<BucketFile> {
  for await (const entry of (await opendir(join(bucket, folder)).catch(unlessMissing)) ?? []) {
    const key = folder + entry.name;
    const isWanted = key.startsWith(prefix);
    // No string can name this entry. Fail instead of silently omitting its contents.
    if (isWanted && entry.name.includes('\uFFFD'))
      throw new BucketRefused('S3InvalidKey', `the name ${key} is not in UTF-8: rename it`);
    if (entry.isDirectory() && (isWanted || prefix.startsWith(`${key}/`)))
      yield* filesIn(bucket, { folder: `${key}/`, prefix });
    if (!entry.isFile() || !isWanted || unfinishedName.test(key)) continue;
    const bytes = (await lstat(join(bucket, key)).catch(unlessMissing))?.size;
    if (bytes !== undefined) yield { key, bytes };
  }
}

async function readPiece(path: string, from: number, length: number): Promise<Uint8Array> {
  const file = await open(path).catch(unlessMissing);
  if (file === undefined) return new Uint8Array();
  try {
    const pieces = await file.createReadStream({ start: from, end: from + length - 1 }).toArray();
    return Buffer.concat(pieces as Buffer[]);
  } finally {
    await file.close();
  }
}

/** `directory` is the archive's directory. */
export function directoryBuckets(directory: string): BucketFiles {
  const root = join(directory, bucketsFolder);
  return {
    async put(path, bytes) {
      try {
        await refuseLinks(root, path);
        await diskStore(await realDisk(join(root, dirname(path)))).put(basename(path), bytes);
      } catch (error) {
        throw refusal(error, path);
      }
    },
    read: (path, from, length) =>
      readPiece(join(root, path), from, length).catch((error: unknown) => {
        throw refusal(error, path);
      }),
    async *list(bucket, prefix) {
      try {
        yield* filesIn(join(root, bucket), { folder: '', prefix });
      } catch (error) {
        throw refusal(error, `${bucket}/${prefix}`);
      }
    },
  };
}
