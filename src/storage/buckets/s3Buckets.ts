/**
 * Buckets within the bucket of an archive in S3. What must hold: no other bucket of that service is ever asked for.
 * Like s3Store.ts it is loaded only where a region's config asks for it.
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
  const { asked, close } = limited(o);
  return {
    async put(path, bytes) {
      const put = putCommand(Bucket, root + path, bytes);
      await asked(`putting ${path}`, (options) => client.send(put, options)).catch((error: Error) =>
        refused(error, path),
      );
    },
    read(path, from, length) {
      const Range = `bytes=${from}-${from + length - 1}`;
      const get = new GetObjectCommand({ Bucket, Key: root + path, Range });
      return asked(`getting ${path}`, async (options) => {
        const answer = await client.send(get, options).catch(unlessMissing);
        return (await answer?.Body?.transformToByteArray()) ?? new Uint8Array();
      }).catch((error: Error) => refused(error, path));
    },
    async *list(bucket, prefix) {
      const [folder, path] = [`${root}${bucket}/`, `${bucket}/${prefix}`];
      let ContinuationToken: string | undefined;
      do {
        const Prefix = root + path;
        const list = new ListObjectsV2Command({ Bucket, Prefix, MaxKeys, ContinuationToken });
        const page = await asked(`listing ${path}`, (options) => client.send(list, options)).catch(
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
