/**
 * An object store in S3, or a service that speaks its protocol. Credentials come from where they
 * usually do: the environment, a profile, the machine's role. What must hold: that of objectStore.ts;
 * requests are bounded in time and fail with what was asked of which bucket. This file is loaded only
 * where a region's config asks for it: the client takes its time and memory.
 *
 * The S3 client adds 12 MB, but is a regular, lazily loaded dependency so that startup cannot fail
 * for lack of it. Its checksums are disabled because some services mishandle them; we read every
 * object back instead.
 */
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { hash } from 'node:crypto';
import { realClock } from '../../world/clock.ts';
import type { Clock } from '../../world/clock.ts';
import type { ObjectStore } from './objectStore.ts';

export interface S3StoreOptions {
  readonly bucket: string;
  /** Before the names of all objects. */
  readonly prefix: string;
  readonly endpoint?: string | undefined;
  readonly region?: string | undefined;
  readonly forcePathStyle: boolean;
  /** Names that one page of a list holds; services give 1,000 at most. */
  readonly pageMax?: number;
  readonly clock?: Clock;
  /** How long one object may take, with all attempts and the whole of its content. */
  readonly limitMs?: number;
}

/** The service refused, or was not reached. */
export class S3Failed extends Error {
  override readonly name = 'S3Failed';
}

const connectionTimeout = 5_000;
const requestTimeout = 60_000;
const maxAttempts = 3;
const objectMs = 180_000;

/** Where the service is at hand a region need not be named. */
const anyRegion = 'us-east-1';

export function clientOf({ endpoint, region, forcePathStyle }: S3StoreOptions): S3Client {
  const named = region ?? (endpoint === undefined ? undefined : anyRegion);
  return new S3Client({
    ...(endpoint !== undefined && { endpoint }),
    ...(named !== undefined && { region: named }),
    forcePathStyle,
    maxAttempts,
    requestHandler: { connectionTimeout, requestTimeout, throwOnRequestTimeout: true },
    // What is put is read back and compared whole; services that do not know the client's own
    // checksums store their framing as data.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
  });
}

/** Buckets with Object Lock require a checksum, and Content-MD5 needs no framing of the body. */
export const putCommand = (Bucket: string, Key: string, Body: Uint8Array): PutObjectCommand =>
  new PutObjectCommand({ Bucket, Key, Body, ContentMD5: hash('md5', Body, 'base64') });

function failureText(what: string, { bucket, endpoint }: S3StoreOptions, cause: Error): string {
  const where = endpoint === undefined ? bucket : `${bucket} at ${endpoint}`;
  return (
    `${what} in the bucket ${where} failed: ${cause.name}: ${cause.message}. ` +
    "Check the archive of the region's config, and the credentials."
  );
}

/** Asks with a limit of time, which covers the content of an answer: the client's own do not. */
export function limited(o: S3StoreOptions) {
  const { clock = realClock, limitMs = objectMs } = o;
  // AbortSignal.any would leave an entry in a long-lived signal for every request.
  const running = new Set<AbortController>();
  let isClosed = false;
  const asked = async <T>(
    what: string,
    answer: (options: { readonly abortSignal: AbortSignal }) => Promise<T>,
  ): Promise<T> => {
    const request = new AbortController();
    running.add(request);
    if (isClosed) request.abort();
    const timer = clock.after(limitMs, () => {
      request.abort(new Error(`no complete response in ${limitMs / 1_000} s`));
    });
    try {
      return await answer({ abortSignal: request.signal });
    } catch (error) {
      const cause = (request.signal.aborted ? request.signal.reason : error) as Error;
      throw new S3Failed(failureText(what, o, cause), { cause });
    } finally {
      timer.cancel();
      running.delete(request);
    }
  };
  const close = (): void => {
    isClosed = true;
    for (const request of running) request.abort();
  };
  return { asked, close };
}

export function s3Store(o: S3StoreOptions): ObjectStore {
  const { bucket: Bucket, prefix, pageMax: MaxKeys } = o;
  const client = clientOf(o);
  const { asked, close } = limited(o);
  return {
    async put(name, bytes) {
      const put = putCommand(Bucket, prefix + name, bytes);
      await asked(`putting ${name}`, (options) => client.send(put, options));
    },
    get(name) {
      const get = new GetObjectCommand({ Bucket, Key: prefix + name });
      return asked(`getting ${name}`, (options) =>
        client.send(get, options).then(
          async ({ Body }) => {
            const bytes = await Body?.transformToByteArray();
            return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
          },
          (error: Error) => {
            if (error.name !== 'NoSuchKey') throw error;
            return undefined;
          },
        ),
      );
    },
    async list(begin, max = Infinity, after = '') {
      const names: string[] = [];
      for (let ContinuationToken: string | undefined, more = true; more;) {
        const page = new ListObjectsV2Command({
          Bucket,
          Prefix: prefix + begin,
          ...(after !== '' && ContinuationToken === undefined && { StartAfter: prefix + after }),
          ...(MaxKeys !== undefined && { MaxKeys }),
          ...(ContinuationToken !== undefined && { ContinuationToken }),
        });
        const { Contents = [], NextContinuationToken } = await asked(
          `listing ${begin}`,
          (options) => client.send(page, options),
        );
        const given = Contents.flatMap(({ Key }) => Key?.slice(prefix.length) ?? []);
        // A service may take no notice of where it is to start.
        names.push(...given.filter((name) => name > after));
        ContinuationToken = NextContinuationToken;
        more = NextContinuationToken !== undefined && names.length < max;
      }
      return names.sort();
    },
    async delete(name) {
      const remove = new DeleteObjectCommand({ Bucket, Key: prefix + name });
      await asked(`deleting ${name}`, (options) => client.send(remove, options));
    },
    close() {
      close();
      client.destroy();
    },
  };
}
