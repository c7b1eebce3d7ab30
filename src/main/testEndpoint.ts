/**
 * Starts the endpoint and in-memory databases of test mode (`triad dev --test`). This is the entry
 * point of a bundle: see scripts/rolldown.config.js.
 */
import { inspect } from 'node:util';
import { startEndpoint } from '../api/http/endpoint.ts';
import { TableService } from '../api/tableService.ts';
import type { TableServiceOptions } from '../api/tableService.ts';
import { StaleReads } from '../api/testMode/staleReads.ts';
import { TestMode } from '../api/testMode/testMode.ts';
import { TestRegions } from '../api/testMode/testRegions.ts';
import { startMemoryRegion } from '../services/local/memoryRegion.ts';
import type { Allowed } from '../services/region/foreignRequests.ts';
import { realClock, wallMs } from '../platform/clock.ts';
import { startWithCleanup } from './startWithCleanup.ts';
import type { OnClose } from './startWithCleanup.ts';

// `bisim/dynamodb` shares this bundle, since it needs most of the same code.
export { ScratchApi } from '../api/scratch/scratchApi.ts';

interface Options {
  readonly host: string;
  readonly port: number;
  readonly allowed: Allowed;
  /** The seed for stale reads, or undefined if reads are always up to date. */
  readonly stale: number | undefined;
  readonly throttle: boolean;
  readonly sharedDb: boolean;
}

interface RunningEndpoint {
  readonly port: number;
  readonly close: () => Promise<void>;
}

function warn(error: unknown, source = 'request'): void {
  process.stderr.write(`triad: ${source} failed: ${inspect(error)}\n`);
}

type DatabaseOptions = Omit<TableServiceOptions, 'host' | 'regions' | 'testMode'> & {
  readonly testMode: TestMode;
};

async function startDatabase(
  { stale, throttle }: Options,
  onClose: OnClose,
): Promise<DatabaseOptions> {
  const region = await startMemoryRegion((error) => warn(error, 'storage'));
  onClose(() => region.close());
  return {
    client: region.client,
    groups: region.groups,
    clock: realClock,
    nowMs: wallMs,
    acceptsSse: true,
    admission: { isEnforced: throttle },
    testMode: new TestMode(stale === undefined ? undefined : new StaleReads(region, stale)),
    warn,
  };
}

async function startService(
  options: Options,
  host: string,
  onClose: OnClose,
): Promise<TableService> {
  const service = new TableService({ ...(await startDatabase(options, onClose)), host });
  onClose(() => service.close());
  service.start();
  return service;
}

export async function startTestEndpoint(options: Options): Promise<RunningEndpoint> {
  let endpoint!: RunningEndpoint;
  const databases = await startWithCleanup(async (onClose) => {
    const firstDatabase = await startDatabase(options, onClose);
    // Unless the database is shared, each AWS region that clients name gets its own.
    const testMode = options.sharedDb
      ? firstDatabase.testMode
      : new TestRegions(firstDatabase.testMode, (host) => startService(options, host, onClose));
    endpoint = await startEndpoint({
      ...firstDatabase,
      host: options.host,
      port: options.port,
      allowed: options.allowed,
      testMode,
    });
  });
  // Close the endpoint first, because its pending requests may use databases that were started
  // after it.
  return { port: endpoint.port, close: () => endpoint.close().finally(databases.close) };
}
