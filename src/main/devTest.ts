/** `triad dev --test`: an in-memory stand-in for DynamoDB. */
import { BadConfig } from '../services/region/regionConfig.ts';
import type { DevFlags } from './devCommand.ts';
import { startTestServer } from './testServer.ts';

/** The same as DynamoDB Local's. */
const defaultPort = 8000;

/** The flags that test mode rejects. `--held` turns on runtime checking against the TLA+ specs. */
const fullRegionFlags = ['data', 'record', 'held', 'canaries', 'regions', 'region'] as const;

export async function runTestMode(flags: DevFlags, shutdown: Promise<void>): Promise<void> {
  const { host, allowRemote, stale, throttle, sharedDb, port = defaultPort } = flags;
  const unsupported = fullRegionFlags.find((name) => (flags[name] ?? false) !== false);
  if (unsupported !== undefined)
    throw new BadConfig(
      `--${unsupported} needs a full region, but ${flags.test ? '--test' : '--stale'} runs ` +
        'a minimal one in memory. Omit one of the two.',
    );
  const server = await startTestServer({ host, port, allowRemote, stale, throttle, sharedDb });
  const settings = Object.entries(server.env).map(([name, value]) => `${name}=${value}`);
  const reads =
    stale === undefined
      ? 'Reads and indexes are always up to date'
      : `Eventually consistent reads and indexes lag (seed ${stale})`;
  process.stdout.write(
    `A test server is up: ${server.endpoint}\n` +
      `${reads}. Credentials: any. Data: in memory. Stop: Ctrl-C.\n` +
      `For DynamoDB's clients: export ${settings.join(' ')}\n`,
  );
  await shutdown;
  await server.close();
}
