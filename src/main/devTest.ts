/** `triad dev --test`: an in-memory stand-in for DynamoDB. */
import { BadConfig } from '../services/region/regionConfig.ts';
import type { DevFlags } from './devCommand.ts';
import { startTestServer } from './testServer.ts';

/** The same port as DynamoDB Local uses. */
const defaultPort = 8000;

/** The flags that test mode rejects. `--held` turns on runtime checking against the TLA+ specs. */
const fullRegionFlags = ['data', 'record', 'held', 'canaries', 'regions', 'region'] as const;

export async function runTestMode(flags: DevFlags, shutdown: Promise<void>): Promise<void> {
  const { host, allowRemote, stale: staleReadSeed, throttle, sharedDb, port = defaultPort } = flags;
  const unsupportedFlag = fullRegionFlags.find((name) => (flags[name] ?? false) !== false);
  if (unsupportedFlag !== undefined)
    throw new BadConfig(
      `--${unsupportedFlag} needs a full region, but ${flags.test ? '--test' : '--stale'} runs ` +
        'a minimal one in memory. Omit one of the two.',
    );
  const server = await startTestServer({
    host,
    port,
    allowRemote,
    allowOrigins: flags.allowOrigin,
    allowHosts: flags.allowHost,
    stale: staleReadSeed,
    throttle,
    sharedDb,
  });
  const settings = Object.entries(server.env).map(([name, value]) => `${name}=${value}`);
  const consistencyNote =
    staleReadSeed === undefined
      ? 'Reads and indexes are always up to date'
      : `Eventually consistent reads and indexes lag (seed ${staleReadSeed})`;
  process.stdout.write(
    `A test server is up: ${server.endpoint}\n` +
      `${consistencyNote}. Credentials: any. Data: in memory. Stop: Ctrl-C.\n` +
      `For DynamoDB's clients: export ${settings.join(' ')}\n`,
  );
  await shutdown;
  await server.close();
}
