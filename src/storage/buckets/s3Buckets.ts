/**
 * Stores clients' buckets as key prefixes inside the archive's S3 bucket. Like s3Store.ts, this
 * file is imported only if the region's config uses S3.
 *
 * Invariant: No other bucket of the service is ever accessed.
 */
import { GetObjectCommand, ListObjectsV2Command } from '@aws-sdk/client-s3';
import { createS3Client, createRequestRunner, putCommand } from '../archive/s3Store.ts';
import type { S3StoreOptions } from '../archive/s3Store.ts';
import { PermanentBucketError, bucketsFolder } from './buckets.ts';
import type { BucketFile, BucketFiles } from './buckets.ts';

const permanentErrorNames = ['AccessDenied', 'KeyTooLongError', 'InvalidObjectState'];

function throwBucketError(error: Error, path: string): never {
  const errorName = (error.cause as Error | undefined)?.name ?? '';
  if (!permanentErrorNames.includes(errorName)) throw error;
  throw new PermanentBucketError('S3AccessDenied', `s3://${path} cannot be used: ${errorName}`, {
    cause: error,
  });
}

function ignoreMissing(error: Error): undefined {
  if (error.name !== 'NoSuchKey' && error.name !== 'InvalidRange') throw error;
}

export function s3Buckets(options: S3StoreOptions): BucketFiles {
  const { bucket: Bucket, pageMax: MaxKeys } = options;
  const root = `${options.prefix}${bucketsFolder}/`;
  const client = createS3Client(options);
  const { runRequest, close } = createRequestRunner(options);
  async function* listUnder(folder: string, prefix: string): AsyncGenerator<BucketFile> {
    const path = folder + prefix;
    let ContinuationToken: string | undefined;
    do {
      const Prefix = root + path;
      const list = new ListObjectsV2Command({ Bucket, Prefix, MaxKeys, ContinuationToken });
      const page = await runRequest(`listing ${path}`, (sendOptions) =>
        client.send(list, sendOptions),
      ).catch((error: Error) => throwBucketError(error, path));
      for (const { Key = '/', Size = 0 } of page.Contents ?? [])
        if (!Key.endsWith('/')) yield { key: Key.slice(root.length + folder.length), bytes: Size };
      ContinuationToken = page.NextContinuationToken;
    } while (ContinuationToken !== undefined);
  }
  return {
    async put(path, bytes) {
      const put = putCommand(Bucket, root + path, bytes);
      await runRequest(`putting ${path}`, (sendOptions) => client.send(put, sendOptions)).catch(
        (error: Error) => throwBucketError(error, path),
      );
    },
    read(path, from, length) {
      const Range = `bytes=${from}-${from + length - 1}`;
      const get = new GetObjectCommand({ Bucket, Key: root + path, Range });
      return runRequest(`getting ${path}`, async (sendOptions) => {
        const response = await client.send(get, sendOptions).catch(ignoreMissing);
        return (await response?.Body?.transformToByteArray()) ?? new Uint8Array();
      }).catch((error: Error) => throwBucketError(error, path));
    },
    list: (bucket, prefix) => listUnder(`${bucket}/`, prefix),
    async folders() {
      const names = new Set<string>();
      for await (const { key } of listUnder('', '')) names.add(key.split('/')[0]!);
      return [...names];
    },
    close() {
      close();
      client.destroy();
    },
  };
}
