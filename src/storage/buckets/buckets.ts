/**
 * The S3 buckets that clients name in table exports and imports. triad emulates each one as a
 * folder under `buckets/` in the archive's location.
 *
 * Invariant: No bucket name or key can escape that folder, whatever the backend is.
 *
 * The backends, directoryBuckets.ts and s3Buckets.ts, pass one shared test suite.
 */
export interface BucketFile {
  readonly key: string;
  readonly bytes: number;
}

/**
 * A backend that stores files by their paths under `bucketsFolder`. The paths are already
 * validated.
 */
export interface BucketFiles {
  /** Writes a file atomically. It is durable once the call returns. */
  put(path: string, bytes: Uint8Array): Promise<void>;
  /** Returns fewer bytes if the file ends early or does not exist. */
  read(path: string, from: number, length: number): Promise<Uint8Array>;
  /** Yields the files of a bucket whose keys start with `prefix`, in any order. */
  list(bucket: string, prefix: string): AsyncIterable<BucketFile>;
  /** The names in `bucketsFolder` that may be buckets. */
  folders(): Promise<readonly string[]>;
  close?(): void;
}

/** This cannot collide with the archive's own objects, whose names contain no slash. */
export const bucketsFolder = 'buckets';

/**
 * A permanent failure, which a retry cannot fix. `code` is the failure code that AWS would report
 * for the job.
 */
export class PermanentBucketError extends Error {
  override readonly name = 'PermanentBucketError';
  readonly code: string;

  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** AWS's limit on the number of files in one import. */
const filesMax = 50_000;
const readChunkBytes = 4 << 20;
/**
 * The limit on one path segment. File systems allow 255 bytes, and a temporary file has a longer
 * name than the final one.
 */
const nameBytesMax = 200;
/** S3 allows keys of 1,024 bytes, which must include the archive's own prefix. */
const keyBytesMax = 700;

/**
 * Returns why a bucket name is invalid, if it is. Upper case is forbidden, because a
 * case-insensitive file system would confuse two buckets.
 */
export const bucketNameProblem = (bucket: string): string | undefined =>
  /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/.test(bucket)
    ? undefined
    : 'a bucket name must have 3 to 63 lower-case letters, digits, dots and hyphens';

/** Returns why a key prefix is invalid, or undefined if it is valid. */
export function keyPrefixProblem(prefix: string): string | undefined {
  if (Buffer.byteLength(prefix) > keyBytesMax) return `it has more than ${keyBytesMax} bytes`;
  if (/[\p{Cc}\\]/u.test(prefix)) return 'it has a backslash or a control character';
  const names = prefix.split('/');
  if (names.slice(0, -1).includes('') || names.includes('.') || names.includes('..'))
    return 'a path segment is empty, "." or ".."';
  if (names.some((name) => Buffer.byteLength(name) > nameBytesMax))
    return `a path segment has more than ${nameBytesMax} bytes`;
  return undefined;
}

function validatedPath(bucket: string, key: string): string {
  const problem = bucketNameProblem(bucket) ?? keyPrefixProblem(key);
  if (problem !== undefined)
    throw new PermanentBucketError('S3InvalidKey', `s3://${bucket}/${key}: ${problem}`);
  return `${bucket}/${key}`;
}

/** All methods throw `PermanentBucketError` for permanent failures. */
export class Buckets {
  readonly #files: BucketFiles;

  constructor(files: BucketFiles) {
    this.#files = files;
  }

  async put(bucket: string, key: string, bytes: Uint8Array): Promise<void> {
    await this.#files.put(validatedPath(bucket, key), bytes);
  }

  /** Returns the files in key order. */
  async list(bucket: string, prefix: string): Promise<readonly BucketFile[]> {
    const path = validatedPath(bucket, prefix);
    const found: BucketFile[] = [];
    for await (const file of this.#files.list(bucket, prefix))
      if (found.push(file) > filesMax)
        throw new PermanentBucketError(
          'S3TooManyObjects',
          `s3://${path} has over ${filesMax} files`,
        );
    return found.sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  /** Yields every file of every bucket. */
  async *listAll(): AsyncGenerator<BucketFile & { readonly bucket: string }> {
    for (const bucket of await this.#files.folders()) {
      if (bucketNameProblem(bucket) !== undefined) continue;
      for await (const file of this.#files.list(bucket, '')) {
        validatedPath(bucket, file.key);
        yield { ...file, bucket };
      }
    }
  }

  async *read(bucket: string, { key, bytes }: BucketFile): AsyncGenerator<Uint8Array> {
    const path = validatedPath(bucket, key);
    for (let from = 0; from < bytes; from += readChunkBytes) {
      const length = Math.min(readChunkBytes, bytes - from);
      const chunk = await this.#files.read(path, from, length);
      if (chunk.length !== length)
        throw new PermanentBucketError(
          'S3ObjectChanged',
          `s3://${path} has changed while it was read`,
        );
      yield chunk;
    }
  }

  close(): void {
    this.#files.close?.();
  }
}
