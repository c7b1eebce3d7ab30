/**
 * Stores clients' buckets as key prefixes inside the archive's S3 bucket. Like s3Store.ts, this
 * file is imported only if the region's config uses S3.
 *
 * Invariant: No other bucket of the service is ever accessed.
 */
import { GetObjectCommand, ListObjectsV2Command } from '@aws-sdk/client-s3';
import { clientOf, limited, putCommand } from '../archive/s3Store.ts';
import type { S3StoreOptions } from '../archive/s3Store.ts';
import { BucketRefused, bucketsFolder } from './buckets.ts';
import type { BucketFiles } from './buckets.ts';

const lastingFaults = ['AccessDenied', 'KeyTooLongError', 'InvalidObjectState'];

function refused(error: Error, path: string): never {
  const fault = (error.cause as Error | undefined)?.name ?? '';
  if (!lastingFaults.includes(fault)) throw error;
  throw new BucketRefused('S3AccessDenied', `s3://${path} cannot be used: ${fault}`, {
    cause: error,
  });
}

function unlessMissing(error: Error): undefined {
  if (error.name !== 'NoSuchKey' && error.name !== 'InvalidRange') throw error;
}

export function s3Buckets(o: S3StoreOptions): BucketFiles {
  const { bucket: Bucket, pageMax: MaxKeys } = o;
  const root = `${o.prefix}${bucketsFolder}/`;
  const client = clientOf(o);
  const { runRequest, close } = limited(o);
  return {
    async put(path, bytes) {
      const put = putCommand(Bucket, root + path, bytes);
      await runRequest(`putting ${path}`, (sendOptions) => client.send(put, sendOptions)).catch((error: Error) =>
        refused(error, path),
      );
    },
    read(path, from, length) {
      const Range = `bytes=${from}-${from + length - 1}`;
      const get = new GetObjectCommand({ Bucket, Key: root + path, Range });
      return runRequest(`getting ${path}`, async (sendOptions) => {
        const answer = await client.send(get, sendOptions).catch(unlessMissing);
        return (await answer?.Body?.transformToByteArray()) ?? new Uint8Array();
      }).catch((error: Error) => refused(error, path));
    },
    async *list(bucket, prefix) {
      const [folder, path] = [`${root}${bucket}/`, `${bucket}/${prefix}`];
      let ContinuationToken: string | undefined;
      do {
        const Prefix = root + path;
        const list = new ListObjectsV2Command({ Bucket, Prefix, MaxKeys, ContinuationToken });
        const page = await runRequest(`listing ${path}`, (sendOptions) => client.send(list, sendOptions)).catch(
          (error: Error) => refused(error, path),
        );
        for (const { Key = '/', Size = 0 } of page.Contents ?? [])
          if (!Key.endsWith('/')) yield { key: Key.slice(folder.length), bytes: Size };
        ContinuationToken = page.NextContinuationToken;
      } while (ContinuationToken !== undefined);
    },
    close() {
      close();
      client.destroy();
    },
  };
}
