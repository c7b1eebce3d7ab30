/**
 * Starts triad as a stand-in for DynamoDB in tests, like `triad dev --test`.
 *
 * @module bisim/triad
 */
import { inspect } from 'node:util';
import { endpointUrl, localKey, loopback } from '../services/region/endpointAccess.ts';
import { parseAllowed } from '../services/region/foreignRequests.ts';
import { checkEndpointPortFree } from '../services/region/portCheck.ts';
import { BadConfig } from '../services/region/regionConfig.ts';
import { isLoopback } from '../services/region/regionKeys.ts';
import { importBundle } from './bundle.ts';
import { portMax } from './command.ts';

/** Options for {@link startTestServer}. */
export interface TestServerOptions {
  /** Port to listen on. Default: 0, which picks a free one. */
  readonly port?: number | undefined;
  /** Address to listen on. Default: 127.0.0.1. A non-loopback address requires `allowRemote`. */
  readonly host?: string | undefined;
  /** Permits a `host` that other machines can reach, without authentication or encryption. */
  readonly allowRemote?: boolean | undefined;
  /** Origins of web pages that may use the server, besides those on loopback. */
  readonly allowOrigins?: readonly string[] | undefined;
  /** Host names under which the server answers, besides this machine's own. */
  readonly allowHosts?: readonly string[] | undefined;
  /** A seed (a whole number) that makes eventually consistent reads and indexes reproducibly stale. */
  readonly stale?: number | undefined;
  /** Shows clients of all regions the same tables. Default: false, each region has its own. */
  readonly sharedDb?: boolean | undefined;
  /** Throttles requests that exceed a table's capacity. Default: false. */
  readonly throttle?: boolean | undefined;
}

/** A running in-memory DynamoDB endpoint. */
export interface TestServer {
  /** The URL for clients, such as `http://127.0.0.1:41234`. */
  readonly endpoint: string;
  /** The port that it listens on. */
  readonly port: number;
  /** Environment variables that point AWS's SDKs and CLI at the server, with dummy credentials. */
  readonly env: Readonly<Record<string, string>>;
  /** Stops the server and discards its data. */
  readonly close: () => Promise<void>;
}

const isWholeNumber = (value: number): boolean => Number.isSafeInteger(value) && value >= 0;

function checkOptions({
  host = loopback,
  port = 0,
  stale = 0,
  allowRemote,
}: TestServerOptions): void {
  // Node would treat a port that is a string as the path of a socket file.
  if (!isWholeNumber(port) || port > portMax)
    throw new BadConfig(`port must be a whole number from 0 to ${portMax}, not ${inspect(port)}.`);
  if (!isWholeNumber(stale))
    throw new BadConfig(`stale must be a whole number (the seed), not ${inspect(stale)}.`);
  if (isLoopback(host) || allowRemote === true) return;
  throw new BadConfig(
    `${inspect(host)} is not a loopback address, and test mode has no authentication or ` +
      'encryption. To listen there anyway, pass --allow-remote (allowRemote in code).',
  );
}

/**
 * Starts an empty in-memory database in this process. It accepts any credentials, and finishes table
 * changes and index updates before it responds. Servers are independent of each other.
 *
 * @throws If an option is invalid or the port is in use.
 */
export async function startTestServer(options: TestServerOptions = {}): Promise<TestServer> {
  checkOptions(options);
  const {
    host = loopback,
    port: requestedPort = 0,
    stale,
    throttle = false,
    sharedDb = false,
  } = options;
  const allowed = parseAllowed(options.allowOrigins, options.allowHosts);
  if (requestedPort !== 0) await checkEndpointPortFree({ host, port: requestedPort });
  const { startTestEndpoint } = await importBundle(
    'testEndpoint.js',
    () => import('./testEndpoint.ts'),
  );
  const { port, close } = await startTestEndpoint({
    host,
    port: requestedPort,
    allowed,
    stale,
    throttle,
    sharedDb,
  });
  const endpoint = endpointUrl({ host, port });
  const env = {
    AWS_ENDPOINT_URL_DYNAMODB: endpoint,
    AWS_ENDPOINT_URL_DYNAMODB_STREAMS: endpoint,
    AWS_REGION: 'us-east-1',
    AWS_DEFAULT_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: localKey,
    AWS_SECRET_ACCESS_KEY: localKey,
  };
  return { endpoint, port, env, close };
}
