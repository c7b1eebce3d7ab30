/** Assembles test mode. This is the entry point of a bundle: see rolldown.config.js. */
import { inspect } from 'node:util';
import { startEndpoint } from '../api/http/endpoint.ts';
import { StaleReads } from '../api/testMode/staleReads.ts';
import { TestMode } from '../api/testMode/testMode.ts';
import { startMemoryRegion } from '../services/local/memoryRegion.ts';
import { wallMs } from '../world/clock.ts';
import { startWhole } from './startWhole.ts';

interface Options {
  readonly host: string;
  readonly port: number;
  readonly stale: number | undefined;
  readonly throttle: boolean;
}

interface Started {
  readonly port: number;
  readonly close: () => Promise<void>;
}

function warn(error: unknown, source = 'request'): void {
  process.stderr.write(`triad: ${source} failed: ${inspect(error)}\n`);
}

export async function startTestEndpoint({
  host,
  port,
  stale,
  throttle,
}: Options): Promise<Started> {
  let boundPort = port;
  const { close } = await startWhole(async (atEnd) => {
    const region = await startMemoryRegion((error) => warn(error, 'storage'));
    atEnd(() => region.close());
    const started = await startEndpoint({
      host,
      port,
      client: region.client,
      groups: region.groups,
      nowMs: wallMs,
      acceptsSse: true,
      admission: { isHeld: throttle },
      testMode: new TestMode(stale === undefined ? undefined : new StaleReads(region, stale)),
      warn,
    });
    atEnd(() => started.close());
    boundPort = started.port;
  });
  return { port: boundPort, close };
}
