/** Runs the `triad` command of an installed package, with local servers in place of AWS's. */
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Kinesis } from '@aws-sdk/client-kinesis';
import { S3 } from '@aws-sdk/client-s3';
import { NodeHttpHandler } from '@smithy/node-http-handler';
import { onTestFinished } from 'vitest';
import { loadOrCreateLayout, regionFile } from '../../src/services/local/devLayout.ts';
import { freePorts } from '../../src/services/local/freePorts.ts';
import { clientConfig } from '../triad/api/officialClient.ts';
import { startS3Server } from '../triad/storage/archive/s3Server.ts';

const kinesalite = createRequire(import.meta.url)('kinesalite') as (options: object) => Server;

export const triadOf = (project: string): string =>
  join(project, 'node_modules/bisim/dist/src/main.js');

export interface AwsRegion {
  readonly config: string;
  /** Gives triad its credentials in a file, which the SDK reads with a module that it loads late. */
  readonly environment: Readonly<Record<string, string>>;
  readonly s3: S3;
  readonly archive: { readonly bucket: string; readonly prefix: string };
  readonly kinesis: Kinesis;
}

/** Lays out a region in `folder` that uses S3 and Kinesis, which both run until the test ends. */
export async function layOutAwsRegion(folder: string): Promise<AwsRegion> {
  const s3Server = await startS3Server();
  const kinesisServer = kinesalite({ createStreamMs: 0 });
  await once(kinesisServer.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `http://127.0.0.1:${(kinesisServer.address() as AddressInfo).port}`;
  const { archive } = s3Server;
  const credentials = { accessKeyId: 'S3RVER', secretAccessKey: 'S3RVER' };
  const s3 = new S3({
    ...clientConfig(archive.endpoint!),
    credentials,
    forcePathStyle: true,
    requestChecksumCalculation: 'WHEN_REQUIRED',
  });
  const kinesis = new Kinesis({ ...clientConfig(endpoint), requestHandler: new NodeHttpHandler() });
  onTestFinished(async () => {
    s3.destroy();
    kinesis.destroy();
    await Promise.all([s3Server.close(), new Promise((done) => kinesisServer.close(done))]);
  });

  mkdirSync(folder);
  const [controlPort] = await freePorts(1, '127.0.0.1');
  await loadOrCreateLayout({
    folder,
    groups: 1,
    inMemory: false,
    controlPort: controlPort!,
    hasMetadata: true,
    archive: { kind: 's3', ...archive },
  });
  const config = regionFile(folder);
  const layout = JSON.parse(readFileSync(config, 'utf8')) as object;
  writeFileSync(config, JSON.stringify({ ...layout, kinesis: { endpoint } }));
  const credentialsFile = `${folder}.credentials`;
  writeFileSync(
    credentialsFile,
    '[s3rver]\naws_access_key_id=S3RVER\naws_secret_access_key=S3RVER\n',
  );
  const environment = {
    AWS_SHARED_CREDENTIALS_FILE: credentialsFile,
    AWS_PROFILE: 's3rver',
    AWS_REGION: 'us-east-1',
    AWS_EC2_METADATA_DISABLED: 'true',
  };
  return { config, environment, s3, archive, kinesis };
}
