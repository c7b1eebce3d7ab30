/**
 * Opens a region's S3-style buckets for its endpoints. They are stored in the same place as its
 * archive.
 */
import {
  PermanentBucketError,
  bucketNameProblem,
  Buckets,
  keyPrefixProblem,
} from '../../storage/buckets/buckets.ts';
import type { BucketFile } from '../../storage/buckets/buckets.ts';
import { directoryBuckets } from '../../storage/buckets/directoryBuckets.ts';
import type { ArchiveConfig } from '../region/regionConfig.ts';

export { bucketNameProblem, PermanentBucketError, keyPrefixProblem };
export type { BucketFile, Buckets };

export async function openBuckets(archive: ArchiveConfig): Promise<Buckets> {
  if (archive.kind === 'directory') return new Buckets(directoryBuckets(archive.path));
  const { s3Buckets } = await import('../../storage/buckets/s3Buckets.ts');
  return new Buckets(s3Buckets(archive));
}
