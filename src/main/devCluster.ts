/**
 * `triad dev` runs a whole region on this machine, by default with a child process for each role.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { controlPort, regionFile } from '../services/local/devLayout.ts';
import type { DevLayout } from '../services/local/devLayout.ts';
import { startDevRegion } from '../services/local/devRegion.ts';
import { startInProcessRegion } from '../services/local/inProcessRegion.ts';
import { accessOf, clientLine, loopback } from '../services/region/endpointAccess.ts';
import { endpointFree } from '../services/region/portsFree.ts';
import { BadConfig } from '../services/region/regionConfig.ts';
import type { RegionConfig } from '../services/region/regionConfig.ts';
import { operatorKeys } from '../services/region/regionKeys.ts';
import { startCanariesOf } from './canaryCommand.ts';
import type { DevFlags } from './devCommand.ts';
import { startEndpointOf } from './endpointCommand.ts';
import { logger } from './logger.ts';
import { devRegions } from './regionsFlags.ts';
import { startWhole } from './startWhole.ts';
import type { AtEnd } from './startWhole.ts';

const main = fileURLToPath(new URL('../main.js', import.meta.url));

interface Starting {
  readonly folder: string;
  readonly others: ReturnType<typeof devRegions>;
  readonly signal: AbortSignal;
  readonly atEnd: AtEnd;
}

function layoutOf({ groups, inMemory, control, port }: DevFlags, folder: string): DevLayout {
  return { folder, groups, inMemory, controlPort: control, hasMetadata: port !== undefined };
}

async function startProcesses(flags: DevFlags, o: Starting): Promise<RegionConfig> {
  const { port, auth, throttle, record, held } = flags;
  const started = await startDevRegion({
    ...layoutOf(flags, o.folder),
    logger: logger('dev'),
    signal: o.signal,
    held,
    ...(record !== undefined && { record: resolve(record) }),
    ...(port !== undefined && { endpoint: { port, auth, throttle, ...o.others } }),
    program: [process.execPath, ...process.execArgv, main],
  });
  o.atEnd(() => started.close());
  return started.region;
}

async function startInProcess(flags: DevFlags, o: Starting): Promise<RegionConfig> {
  const { port, auth, throttle, record, held } = flags;
  if (record !== undefined || held) {
    const flag = held ? '--held' : '--record';
    throw new BadConfig(`${flag} cannot be combined with --in-process`);
  }
  // Check the port first, so that a new region is not created in vain.
  if (port !== undefined) await endpointFree({ host: loopback, port });
  const started = await startInProcessRegion({
    ...layoutOf(flags, o.folder),
    logger: logger('dev'),
  });
  o.atEnd(() => started.close());
  if (port === undefined) return started.region;
  const endpoint = await startEndpointOf(
    { config: regionFile(o.folder), host: loopback, port, throttle, acceptSse: true, ...o.others },
    accessOf({ host: loopback, auth }),
    logger('endpoint'),
  );
  o.atEnd(() => endpoint.close());
  return started.region;
}

export async function runCluster(flags: DevFlags, asked: Promise<void>): Promise<void> {
  const { data, port } = flags;
  if (flags.canaries && port === undefined) throw new BadConfig('--canaries requires --port.');
  const others = devRegions(flags);
  const broken = new AbortController();
  const ended = asked.then(() => broken.abort());
  const folder = data ?? (await mkdtemp(join(tmpdir(), 'triad-')));
  try {
    const all = await startWhole(async (atEnd) => {
      const start = flags.inProcess ? startInProcess : startProcesses;
      const region = await start(flags, { folder, others, signal: broken.signal, atEnd });
      if (flags.canaries)
        await startCanariesOf(regionFile(folder), `http://${loopback}:${port}`, atEnd);
      process.stdout.write(greeting(region, flags));
    });
    await ended;
    await all.close();
  } catch (error) {
    if (!broken.signal.aborted) throw error;
  } finally {
    if (data === undefined) await rm(folder, { recursive: true, force: true });
  }
}

function greeting(region: RegionConfig, { data, port }: DevFlags): string {
  const { nodes, control } = region;
  const addresses = nodes.map(({ address }) => `${address.host}:${address.port}`).join(' ');
  const hasKeys = data !== undefined && operatorKeys(region, regionFile(data))?.isOffered === false;
  const page = hasKeys ? `triad page --data ${data}` : `http://${control.host}:${control.port}/`;
  return (
    `A region of ${nodes.length} nodes is up: ${addresses}\n` +
    `Watch it in a browser: ${page}\n` +
    `Data: ${data ?? 'temporary, deleted on exit'}. ` +
    `Status: triad status${whereControl(region)}. Stop: Ctrl-C.\n` +
    (port === undefined ? '' : clientLine({ host: loopback, port }))
  );
}

const whereControl = ({ control: { host, port } }: RegionConfig): string =>
  port === controlPort ? '' : ` --control ${host}:${port}`;
