/**
 * `triad dev` runs a whole region on this machine, by default with a child process for each role.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { controlPort, regionFile } from '../services/local/devLayout.ts';
import type { DevLayoutOptions } from '../services/local/devLayout.ts';
import { startDevRegion } from '../services/local/devRegion.ts';
import { startInProcessRegion } from '../services/local/inProcessRegion.ts';
import {
  loadEndpointAccess,
  clientSetupLine,
  loopback,
} from '../services/region/endpointAccess.ts';
import { parseAllowed } from '../services/region/foreignRequests.ts';
import type { Allowed } from '../services/region/foreignRequests.ts';
import { checkEndpointPortFree } from '../services/region/portCheck.ts';
import { BadConfig } from '../services/region/regionConfig.ts';
import type { RegionConfig } from '../services/region/regionConfig.ts';
import { operatorKeys } from '../services/region/regionKeys.ts';
import { startZoneCanaries } from './canaryCommand.ts';
import type { DevFlags } from './devCommand.ts';
import { startRegionEndpoint } from './endpointCommand.ts';
import { createLogger } from './logger.ts';
import { validateDevRegions } from './regionsFlags.ts';
import { startWithCleanup } from './startWithCleanup.ts';
import type { OnClose } from './startWithCleanup.ts';

const mainScript = fileURLToPath(new URL('../main.js', import.meta.url));

interface StartContext {
  readonly folder: string;
  readonly globalTableFlags: ReturnType<typeof validateDevRegions>;
  readonly allowed: Allowed;
  readonly signal: AbortSignal;
  readonly onClose: OnClose;
}

function layoutOf(flags: DevFlags, folder: string): DevLayoutOptions {
  const { data, groups, inMemory, control, port } = flags;
  return {
    folder,
    isTemporary: data === undefined,
    groups,
    inMemory,
    controlPort: control,
    hasMetadata: port !== undefined,
  };
}

async function startProcesses(flags: DevFlags, context: StartContext): Promise<RegionConfig> {
  const { port, auth, throttle, record, held: shouldCheckSpec } = flags;
  const devRegion = await startDevRegion({
    ...layoutOf(flags, context.folder),
    logger: createLogger('dev'),
    signal: context.signal,
    held: shouldCheckSpec,
    ...(record !== undefined && { record: resolve(record) }),
    ...(port !== undefined && {
      endpoint: { port, auth, throttle, allowed: context.allowed, ...context.globalTableFlags },
    }),
    program: [process.execPath, ...process.execArgv, mainScript],
  });
  context.onClose(() => devRegion.close());
  return devRegion.region;
}

async function startInProcess(flags: DevFlags, context: StartContext): Promise<RegionConfig> {
  const { port, auth, throttle, record, held: shouldCheckSpec } = flags;
  if (record !== undefined || shouldCheckSpec) {
    const flag = shouldCheckSpec ? '--held' : '--record';
    throw new BadConfig(`${flag} cannot be combined with --in-process`);
  }
  // Check the port first, so that a new region is not created in vain.
  if (port !== undefined) await checkEndpointPortFree({ host: loopback, port });
  const devRegion = await startInProcessRegion({
    ...layoutOf(flags, context.folder),
    logger: createLogger('dev'),
  });
  context.onClose(() => devRegion.close());
  if (port === undefined) return devRegion.region;
  const endpoint = await startRegionEndpoint(
    {
      config: regionFile(context.folder),
      host: loopback,
      port,
      throttle,
      acceptSse: true,
      ...context.globalTableFlags,
    },
    { ...loadEndpointAccess({ host: loopback, auth }), allowed: context.allowed },
    createLogger('endpoint'),
  );
  context.onClose(() => endpoint.close());
  return devRegion.region;
}

export async function runCluster(flags: DevFlags, shutdown: Promise<void>): Promise<void> {
  const { data, port } = flags;
  if (flags.canaries && port === undefined) throw new BadConfig('--canaries requires --port.');
  const globalTableFlags = validateDevRegions(flags);
  const allowed = parseAllowed(flags.allowOrigin, flags.allowHost);
  const abortController = new AbortController();
  const aborted = shutdown.then(() => abortController.abort());
  const folder = data ?? (await mkdtemp(join(tmpdir(), 'triad-')));
  try {
    const cluster = await startWithCleanup(async (onClose) => {
      const start = flags.inProcess ? startInProcess : startProcesses;
      const region = await start(flags, {
        folder,
        globalTableFlags,
        allowed,
        signal: abortController.signal,
        onClose,
      });
      if (flags.canaries)
        await startZoneCanaries(regionFile(folder), `http://${loopback}:${port}`, onClose);
      process.stdout.write(formatStartupMessage(region, flags));
    });
    await aborted;
    await cluster.close();
  } catch (error) {
    if (!abortController.signal.aborted) throw error;
  } finally {
    if (data === undefined) await rm(folder, { recursive: true, force: true });
  }
}

function formatStartupMessage(region: RegionConfig, { data, port }: DevFlags): string {
  const { nodes, control } = region;
  const addresses = nodes.map(({ address }) => `${address.host}:${address.port}`).join(' ');
  const requiresTls =
    data !== undefined && operatorKeys(region, regionFile(data))?.isOptional === false;
  const dashboardHint = requiresTls
    ? `triad page --data ${data}`
    : `http://${control.host}:${control.port}/`;
  return (
    `A region of ${nodes.length} nodes is up: ${addresses}\n` +
    `Watch it in a browser: ${dashboardHint}\n` +
    `Data: ${data ?? 'temporary, deleted on exit'}. ` +
    `Status: triad status${formatControlFlag(region)}. Stop: Ctrl-C.\n` +
    (port === undefined ? '' : clientSetupLine({ host: loopback, port }))
  );
}

const formatControlFlag = ({ control: { host, port } }: RegionConfig): string =>
  port === controlPort ? '' : ` --control ${host}:${port}`;
