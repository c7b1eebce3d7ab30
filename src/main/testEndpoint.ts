/** Assembles test mode. This is the entry point of a bundle: see rolldown.config.js. */
import { inspect } from 'node:util';
import { startEndpoint } from '../api/http/endpoint.ts';
import { TableService } from '../api/tableService.ts';
import type { TableServiceOptions } from '../api/tableService.ts';
import { StaleReads } from '../api/testMode/staleReads.ts';
import { TestMode } from '../api/testMode/testMode.ts';
import { TestRegions } from '../api/testMode/testRegions.ts';
import { startMemoryRegion } from '../services/local/memoryRegion.ts';
import { realClock, wallMs } from '../world/clock.ts';
import { startWhole } from './startWhole.ts';
import type { AtEnd } from './startWhole.ts';

interface Options {
  readonly host: string;
  readonly port: number;
  readonly stale: number | undefined;
  readonly throttle: boolean;
  readonly sharedDb: boolean;
}

interface Started {
  readonly port: number;
  readonly close: () => Promise<void>;
}

function warn(error: unknown, source = 'request'): void {
  process.stderr.write(`triad: ${source} failed: ${inspect(error)}\n`);
}

type Database = Omit<TableServiceOptions, 'host' | 'regions' | 'testMode'> & {
  readonly testMode: TestMode;
};

async function startDatabase({ stale, throttle }: Options, atEnd: AtEnd): Promise<Database> {
  const region = await startMemoryRegion((error) => warn(error, 'storage'));
  atEnd(() => region.close());
  return {
    client: region.client,
    groups: region.groups,
    clock: realClock,
    nowMs: wallMs,
    acceptsSse: true,
    admission: { isHeld: throttle },
    testMode: new TestMode(stale === undefined ? undefined : new StaleReads(region, stale)),
    warn,
  };
}

async function startService(options: Options, host: string, atEnd: AtEnd): Promise<TableService> {
  const service = new TableService({ ...(await startDatabase(options, atEnd)), host });
  atEnd(() => service.close());
  service.begin();
  return service;
}

export async function startTestEndpoint(options: Options): Promise<Started> {
  let endpoint!: Started;
  const databases = await startWhole(async (atEnd) => {
    const first = await startDatabase(options, atEnd);
    const testMode = options.sharedDb
      ? first.testMode
      : new TestRegions(first.testMode, (host) => startService(options, host, atEnd));
    endpoint = await startEndpoint({ ...first, host: options.host, port: options.port, testMode });
  });
  // The endpoint drains first: its requests may use databases that were started after it.
  return { port: endpoint.port, close: () => endpoint.close().finally(databases.close) };
}
