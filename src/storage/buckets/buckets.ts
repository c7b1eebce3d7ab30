/**
 * The buckets that clients name in exports and imports: folders under `buckets/` of the archive's place. What must
 * hold: no name of a bucket or a file leads out of there, whatever keeps the files. Implementations, which pass one
 * shared suite: directoryBuckets.ts, s3Buckets.ts.
 */
export interface BucketFile {
  readonly key: string;
  readonly bytes: number;
}

/** Files by their paths under `bucketsFolder`, which have been checked. */
export interface BucketFiles {
  /** Whole or not at all; durable once it returns. */
  put(path: string, bytes: Uint8Array): Promise<void>;
  /** Fewer bytes where the file ends before, or is gone. */
  read(path: string, from: number, length: number): Promise<Uint8Array>;
  /** The files of a bucket whose keys begin so, in any order. */
  list(bucket: string, prefix: string): AsyncIterable<BucketFile>;
  close?(): void;
}

/** No object of the archive itself has a slash in its name. */
export const bucketsFolder = 'buckets';

/** It is of no use to try again. `code`: as AWS tells it of a job that has failed. */
export class BucketRefused extends Error {
  override readonly name = 'BucketRefused';
  readonly code: string;

  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** As AWS has it for one import. */
const filesMax = 50_000;
const readBytes = 4 << 20;
/** File systems take 255, and an unfinished file has a longer name. */
const nameBytesMax = 200;
/** S3 takes keys of 1,024 bytes, and the archive's own prefix counts too. */
const keyBytesMax = 700;

/** Without capitals: some file systems would take two buckets for one. */
export const bucketFault = (bucket: string): string | undefined =>
  /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/.test(bucket)
    ? undefined
    : 'a bucket name must have 3 to 63 lower-case letters, digits, dots and hyphens';

/** Why no key may begin so; undefined: one may. */
export function prefixFault(prefix: string): string | undefined {
  if (Buffer.byteLength(prefix) > keyBytesMax) return `it has more than ${keyBytesMax} bytes`;
  if (/[\p{Cc}\\]/u.test(prefix)) return 'it has a backslash or a control character';
  const names = prefix.split('/');
  if (names.slice(0, -1).includes('') || names.includes('.') || names.includes('..'))
    return 'a path segment is empty, "." or ".."';
  if (names.some((name) => Buffer.byteLength(name) > nameBytesMax))
    return `a path segment has more than ${nameBytesMax} bytes`;
  return undefined;
}

function pathOf(bucket: string, key: string): string {
  const fault = bucketFault(bucket) ?? prefixFault(key);
  if (fault !== undefined)
    throw new BucketRefused('S3InvalidKey', `s3://${bucket}/${key}: ${fault}`);
  return `${bucket}/${key}`;
}

/** All throw `BucketRefused` for what will not get better. */
export class Buckets {
  readonly #files: BucketFiles;

  constructor(files: BucketFiles) {
    this.#files = files;
  }

  async put(bucket: string, key: string, bytes: Uint8Array): Promise<void> {
    await this.#files.put(pathOf(bucket, key), bytes);
  }

  /** In the order of their keys. */
  async list(bucket: string, prefix: string): Promise<readonly BucketFile[]> {
    const path = pathOf(bucket, prefix);
    const found: BucketFile[] = [];
    for await (const file of this.#files.list(bucket, prefix))
      if (found.push(file) > filesMax)
        throw new BucketRefused('S3TooManyObjects', `s3://${path} has over ${filesMax} files`);
    return found.sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  async *read(bucket: string, { key, bytes }: BucketFile): AsyncGenerator<Uint8Array> {
    const path = pathOf(bucket, key);
    for (let from = 0; from < bytes; from += readBytes) {
      const length = Math.min(readBytes, bytes - from);
      const piece = await this.#files.read(path, from, length);
      if (piece.length !== length)
        throw new BucketRefused('S3ObjectChanged', `s3://${path} has changed while it was read`);
      yield piece;
    }
  }

  close(): void {
    this.#files.close?.();
  }
}
