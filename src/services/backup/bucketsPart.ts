/** The part of a backup that holds the buckets' files: exports, reports and files to import. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { bucketsFolder } from '../../storage/buckets/buckets.ts';
import type { ArchiveConfig } from '../region/regionConfig.ts';
import { openBuckets } from './buckets.ts';
import { BackupDamaged, copyPart, writeCopies, writePart } from './parts.ts';
import type { PartManifest } from './parts.ts';

/** The name contains a dot, so it cannot be that of a node. */
export const bucketsPart = 'archive.buckets';

/** Writes no part if the buckets are empty. `config` is the digest of the region's config. */
export async function backUpBuckets(
  archive: ArchiveConfig,
  backup: string,
  config: string,
): Promise<void> {
  const buckets = await openBuckets(archive);
  try {
    const readers = new Map<string, AsyncIterable<Uint8Array>>();
    for await (const file of buckets.listAll())
      readers.set(`${file.bucket}/${file.key}`, buckets.read(file.bucket, file));
    if (readers.size === 0) return;
    const names = [...readers.keys()].sort();
    const files = await writeCopies(join(backup, bucketsPart), names, (name) => readers.get(name)!);
    await writePart(backup, bucketsPart, { config, files });
  } finally {
    buckets.close();
  }
}

/** Throws BackupDamaged if a file differs from the manifest. */
export async function restoreBuckets(
  backup: string,
  part: PartManifest,
  archive: ArchiveConfig,
): Promise<void> {
  // Unlike a `put`, this does not hold a whole file in memory.
  if (archive.kind === 'directory')
    return copyPart(backup, bucketsPart, part, join(archive.path, bucketsFolder));
  const buckets = await openBuckets(archive);
  try {
    for (const { name, sha256 } of part.files) {
      const path = join(backup, bucketsPart, name);
      const bytes = await readFile(path);
      if (createHash('sha256').update(bytes).digest('hex') !== sha256)
        throw new BackupDamaged(`${path} is damaged. Use another backup.`);
      const [bucket, ...key] = name.split('/');
      await buckets.put(bucket!, key.join('/'), bytes);
    }
  } finally {
    buckets.close();
  }
}
