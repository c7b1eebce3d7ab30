/** The tests that every backend for import and export buckets must pass. */
import { mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  backUpBuckets,
  bucketsPart,
  restoreBuckets,
} from '../../../src/services/backup/bucketsPart.ts';
import { readPart } from '../../../src/services/backup/parts.ts';
import { Buckets } from '../../../src/storage/buckets/buckets.ts';
import { directoryBuckets } from '../../../src/storage/buckets/directoryBuckets.ts';
import { s3Buckets } from '../../../src/storage/buckets/s3Buckets.ts';
import { startS3Server } from './archive/s3Server.ts';
import type { S3Server } from './archive/s3Server.ts';

let folder: string;
let server: S3Server;
let backends: Record<'directory' | 's3', Buckets>;

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'triad-buckets-'));
  server = await startS3Server();
  for (const [name, value] of Object.entries(server.environment)) vi.stubEnv(name, value);
  backends = {
    directory: new Buckets(directoryBuckets(folder)),
    s3: new Buckets(s3Buckets({ ...server.archive, pageMax: 2 })),
  };
}, 60_000);

afterAll(async () => {
  backends.s3.close();
  vi.unstubAllEnvs();
  await server.close();
  await rm(folder, { recursive: true });
});

/** Reads a file of the bucket named `long`, which is expected to have this many bytes. */
async function contentOf(buckets: Buckets, key: string, bytes: number): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of buckets.read('long', { key, bytes })) chunks.push(chunk);
  return Buffer.concat(chunks);
}

it('backs up the buckets of an S3 archive, and restores them under another prefix', async () => {
  const [from, to] = ['from/', 'to/'].map((prefix) => ({
    kind: 's3' as const,
    ...server.archive,
    prefix,
  }));
  const [source, restored] = [from!, to!].map((archive) => new Buckets(s3Buckets(archive)));
  onTestFinished(() => [source!, restored!].forEach((each) => each.close()));
  const backup = await mkdtemp(join(tmpdir(), 'triad-backup-'));
  onTestFinished(() => rm(backup, { recursive: true }));
  await source!.put('long', 'export/é 1', Buffer.from('exported'));
  await backUpBuckets(from!, backup, 'config');
  await restoreBuckets(backup, (await readPart(backup, bucketsPart))!, to!);
  expect((await contentOf(restored!, 'export/é 1', 8)).toString()).toBe('exported');
});

describe.each(['directory', 's3'] as const)('buckets backed by %s', (kind) => {
  it('lists the files of one bucket that have a key prefix', async () => {
    for (const key of ['ab/é d', 'a/2', 'b', 'a/1', 'a/x/y'])
      await backends[kind].put('one', key, Buffer.from('xy'));
    await backends[kind].put('one-more', 'a/3', Buffer.from('z'));
    const keys = async (prefix: string) =>
      (await backends[kind].list('one', prefix)).map(({ key }) => key);
    expect(await keys('a')).toEqual(['a/1', 'a/2', 'a/x/y', 'ab/é d']);
    expect(await keys('a/x/')).toEqual(['a/x/y']);
    expect(await backends[kind].list('one', 'b')).toEqual([{ key: 'b', bytes: 2 }]);
    expect(await backends[kind].list('none', '')).toEqual([]);
  });

  it('lists the files of all buckets', async () => {
    for (const bucket of ['aaa', 'bbb']) await backends[kind].put(bucket, 'x/y', Buffer.from('z'));
    const paths: string[] = [];
    for await (const { bucket, key } of backends[kind].listAll()) paths.push(`${bucket}/${key}`);
    expect(paths).toEqual(expect.arrayContaining(['aaa/x/y', 'bbb/x/y']));
  });

  it('reads a long file in chunks, and reports a file that has changed', async () => {
    const bytes = Buffer.alloc((4 << 20) + 5, 'abcdefg');
    await backends[kind].put('long', 'file', bytes);
    expect((await contentOf(backends[kind], 'file', bytes.length)).equals(bytes)).toBe(true);
    await expect(contentOf(backends[kind], 'file', bytes.length + 1)).rejects.toThrow(
      'has changed',
    );
    await expect(contentOf(backends[kind], 'gone', 1)).rejects.toThrow('has changed');
  });

  it.each([
    ['..', 'x'],
    ['one/..', 'x'],
    ['ONE', 'x'],
    ['one', '../x'],
    ['one', 'a/../../x'],
    ['one', '/x'],
    ['one', '..\\x'],
    ['one', 'x\0'],
    ['one', 'x'.repeat(201)],
  ])('rejects the bucket %j with the key %j', async (bucket, key) => {
    const expectedError = { name: 'PermanentBucketError', code: 'S3InvalidKey' };
    await expect(backends[kind].put(bucket, key, Buffer.from('x'))).rejects.toMatchObject(
      expectedError,
    );
    await expect(backends[kind].list(bucket, key)).rejects.toMatchObject(expectedError);
  });
});

it('follows no symlink within a bucket, and reports a file where a directory is needed', async () => {
  const [outside, bucket] = [join(folder, 'outside'), join(folder, 'buckets', 'linked')];
  for (const each of [outside, bucket]) await mkdir(each, { recursive: true });
  await writeFile(join(outside, 'own'), 'x');
  await symlink(outside, join(bucket, 'folder'));
  await symlink(join(outside, 'own'), join(bucket, 'file'));
  const put = (key: string) => backends.directory.put('linked', key, Buffer.from('x'));
  expect(await backends.directory.list('linked', 'folder/')).toEqual([]);
  expect(await backends.directory.list('linked', '')).toEqual([]);
  await expect(put('folder/new/file')).rejects.toThrow('s3://linked/folder is a link');
  expect(await readdir(outside)).toEqual(['own']);
  await put('plain');
  await expect(put('plain/file')).rejects.toThrow('s3://linked/plain/file cannot be used: ENOTDIR');
});

it.skipIf(process.platform !== 'linux')('reports a file name that is not valid UTF-8', async () => {
  const bucket = join(folder, 'buckets', 'latin');
  await mkdir(bucket, { recursive: true });
  await writeFile(Buffer.concat([Buffer.from(`${bucket}/`), Buffer.from('é.csv', 'latin1')]), 'x');
  await expect(backends.directory.list('latin', '')).rejects.toMatchObject({
    code: 'S3InvalidKey',
  });
});
