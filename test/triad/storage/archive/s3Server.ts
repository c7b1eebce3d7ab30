/** Runs an S3-compatible server in a child process, with an empty bucket, on a free port. */
import { execa } from 'execa';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { S3StoreOptions } from '../../../../src/storage/archive/s3Store.ts';

export interface S3Server {
  readonly archive: Required<Omit<S3StoreOptions, 'region' | 'pageMax' | 'clock' | 'limitMs'>>;
  /** The environment variables that a process needs to archive to this server. */
  readonly environment: Readonly<Record<string, string>>;
  readonly folder: string;
  close(): Promise<void>;
}

const bucket = 'triad-archive';
const environment = {
  AWS_ACCESS_KEY_ID: 'S3RVER',
  AWS_SECRET_ACCESS_KEY: 'S3RVER',
  AWS_EC2_METADATA_DISABLED: 'true',
};

export async function startS3Server(): Promise<S3Server> {
  const folder = mkdtempSync(join(tmpdir(), 'triad-s3-'));
  const program = join(import.meta.dirname, '../../../../node_modules/s3rver/bin/s3rver.js');
  const locationArgs = ['--directory', folder, '--address', '127.0.0.1', '--port', '0'];
  // s3rver encrypts its continuation tokens with a cipher that OpenSSL now considers legacy.
  const legacyCipherFlag = '--openssl-legacy-provider';
  const atomicPutsPatch = join(import.meta.dirname, 'wholePuts.mjs');
  const args = [
    legacyCipherFlag,
    '--import',
    atomicPutsPatch,
    program,
    ...locationArgs,
    '--configure-bucket',
    bucket,
  ];
  const server = execa(process.execPath, args, { reject: false, all: true, buffer: false });
  let output = '';
  const port = await new Promise<string>((resolve, reject) => {
    server.all.on('data', (text: Buffer) => {
      output += text.toString();
      const [, found] = /listening on 127\.0\.0\.1:(\d+)/.exec(output) ?? [];
      if (found !== undefined) resolve(found);
    });
    void server.then(() => reject(new Error(`the S3 server ended: ${output}`)));
  });
  const endpoint = `http://127.0.0.1:${port}`;
  return {
    archive: { bucket, prefix: 'region/one/', endpoint, forcePathStyle: true },
    environment,
    folder,
    async close() {
      server.kill('SIGKILL');
      await server;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
