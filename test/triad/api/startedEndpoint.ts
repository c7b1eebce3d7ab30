/** Starts an endpoint and its region in this process, and sends requests to it. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import pino from 'pino';
import { startEndpoint } from '../../../src/api/http/endpoint.ts';
import type { Endpoint, EndpointOptions } from '../../../src/api/http/endpoint.ts';
import { streamOperations } from '../../../src/api/operations.ts';
import { reportsPage } from '../../../src/services/availability/report.ts';
import { openArchiveAccess } from '../../../src/services/backup/archiveAccess.ts';
import { freePorts } from '../../../src/services/local/freePorts.ts';
import { startInProcessRegion } from '../../../src/services/local/inProcessRegion.ts';
import { fetchPage, postPage } from '../../../src/services/region/fetchPage.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import { connect } from '../../../src/services/requests/client.ts';
import { ItemClient } from '../../../src/services/requests/itemClient.ts';
import { wallMs } from '../../../src/platform/clock.ts';
import { signerOf } from './signer.ts';

const host = '127.0.0.1';
const sharedGroupCount = 3;

export interface StartedEndpoint {
  readonly url: string;
  readonly region: RegionConfig;
  /** The region's data directory. */
  readonly folder: string;
  /** Unexpected errors that the endpoint has logged. */
  readonly warnings: readonly unknown[];
  /** Accesses the region's items directly, bypassing the endpoint. */
  readonly items: ItemClient;
  /** Starts a second endpoint for the same region and returns its URL. `close` stops both. */
  startSecond(): Promise<string>;
  /** Stops only the first endpoint, permanently. */
  stopFirst(): Promise<void>;
  close(): Promise<void>;
}

type Options = Partial<
  Pick<
    EndpointOptions,
    'secrets' | 'nowMs' | 'certificate' | 'limits' | 'admission' | 'kinesis' | 'regions'
  >
> & {
  /** Whether the region stores its data on disk and has an archive. */ readonly hasArchive?: boolean;
};

/** By default, the endpoint behaves like that of `triad dev`. */
export async function startedEndpoint(options: Options = {}): Promise<StartedEndpoint> {
  const { certificate } = options;
  const folder = await mkdtemp(join(tmpdir(), 'triad-endpoint-'));
  const [controlPort = 0, port = 0, otherPort = 0] = await freePorts(3, host);
  const logger = pino({ level: 'silent' });
  const region = await startInProcessRegion({
    folder,
    groups: sharedGroupCount,
    inMemory: options.hasArchive !== true,
    controlPort,
    logger,
  });
  const client = connect(region.region.nodes, sharedGroupCount, { timeoutMs: 60_000 });
  const archive = await openArchiveAccess(region.region);
  const warnings: unknown[] = [];
  const endpoints: Endpoint[] = [];
  const startOn = async (listenPort: number): Promise<string> => {
    const endpoint = await startEndpoint({
      report: (report) =>
        postPage(region.region.control, reportsPage, report, { timeoutMs: 60_000 }),
      archive,
      ownGroups: {
        onDemandGroupCount: 2,
        wake: () => void fetchPage(region.region.control, '/placing').catch(() => undefined),
      },
      host,
      port: listenPort,
      client,
      groups: sharedGroupCount,
      warn: (error) => warnings.push(error),
      acceptsSse: true,
      nowMs: wallMs,
      admission: { isEnforced: false },
      ...options,
    });
    endpoints.push(endpoint);
    return `${certificate === undefined ? 'http' : 'https'}://${host}:${listenPort}/`;
  };
  const url = await startOn(port);
  const startSecond = (): Promise<string> => startOn(otherPort);
  const stopFirst = async (): Promise<void> => endpoints.shift()?.close();
  const close = async (): Promise<void> => {
    for (const endpoint of endpoints) await endpoint.close();
    client.close();
    await region.close();
    await rm(folder, { recursive: true });
  };
  return {
    url,
    items: new ItemClient(client, sharedGroupCount),
    region: region.region,
    folder,
    warnings,
    startSecond,
    stopFirst,
    close,
  };
}

export interface ApiResponse {
  readonly status: number;
  readonly json: Readonly<Record<string, unknown>>;
  readonly headers: Headers;
  readonly bytes: Buffer;
}

export const headersFor = (operation: string): Readonly<Record<string, string>> => ({
  'x-amz-target': `DynamoDB${streamOperations.includes(operation) ? 'Streams' : ''}_20120810.${operation}`,
  'content-type': 'application/x-amz-json-1.0',
});

/** Signs the request with the `local` key. Other DynamoDB servers also require a signature. */
export async function sendSigned(
  url: string,
  operation: string,
  body: string,
): Promise<ApiResponse> {
  const { host, hostname, protocol } = new URL(url);
  const headers = { host, ...headersFor(operation) };
  const request = { method: 'POST', protocol, hostname, path: '/', headers, body };
  return sendRequest(
    url,
    operation,
    body,
    (await signerOf('local', 'local').sign(request)).headers,
  );
}

export async function sendRequest(
  url: string,
  operation: string,
  body: string,
  headers = headersFor(operation),
): Promise<ApiResponse> {
  const response = await fetch(url, { method: 'POST', headers, body });
  const bytes = Buffer.from(await response.arrayBuffer());
  // Some responses have no body.
  const json = JSON.parse(bytes.toString() || '{}') as ApiResponse['json'];
  return { status: response.status, headers: response.headers, bytes, json };
}
