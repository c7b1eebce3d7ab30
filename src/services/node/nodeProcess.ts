/**
 * Runs a storage node as a process, with its disk, its HTTP status server and its metrics.
 *
 * Invariants:
 * - The node logs that it is ready only after both of its ports are open.
 * - It closes everything that it opened, whatever fails.
 */
import { join } from 'node:path';
import type { Logger } from 'pino';
import { Archive } from '../../storage/archive/archive.ts';
import { watchedStore } from '../../storage/archive/watchedStore.ts';
import type { WatchedStore } from '../../storage/archive/watchedStore.ts';
import { StoreStopped } from '../../storage/items/storeFailure.ts';
import { markDamaged } from '../../storage/items/setAside.ts';
import { LogStopped } from '../../storage/log/log.ts';
import { realClock, wallMs } from '../../world/clock.ts';
import { realDisk } from '../../world/disk.ts';
import type { Disk } from '../../world/disk.ts';
import { freeSpace } from '../../world/freeSpace.ts';
import { memoryDisk } from '../../world/memoryDisk.ts';
import type { KeyRing } from '../../world/keys.ts';
import { securedWire } from '../../world/wire.ts';
import type { Wire } from '../../world/wire.ts';
import { archiveStore } from './archiving/archiveStore.ts';
import { AsideStores } from './asideStores.ts';
import { DiskFailed, endOf, ItemsSetAside } from './disk/diskFailed.ts';
import { FolderBehind } from './disk/otherLogs.ts';
import { dateAt } from '../region/fetchPage.ts';
import { startHttpServer } from '../region/httpServer.ts';
import { nodeStatuses, placedIn } from './status/nodeStatus.ts';
import { nodePages } from './status/nodePages.ts';
import { Notices } from './status/notices.ts';
import { BadConfig } from '../region/regionConfig.ts';
import { certificateLeftMs } from '../region/certificates.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { portsFree } from '../region/portsFree.ts';
import type { Wanted } from '../region/portsFree.ts';
import { regionTime } from '../requests/regionTime.ts';
import { Rejoining } from './status/rejoining.ts';
import { RouteNews } from './routeNews.ts';
import type { RouteNewsOptions } from './routeNews.ts';
import { StorageNode } from './storageNode.ts';
import type { StorageNodeOptions } from './storageNodeOptions.ts';

interface NodeProcessOptions {
  readonly region: RegionConfig;
  readonly node: string;
  /** The region's directory. The node's data is in a subdirectory named after the node. */
  readonly folder: string;
  readonly logger: Logger;
  /** This node is starting as part of a new region. */
  readonly fresh: boolean;
  readonly trace?: NonNullable<StorageNodeOptions['trace']>;
  /** The TLS keys, or undefined if the region uses none. */
  readonly keys?: KeyRing | undefined;
}

export interface NodeProcess {
  readonly node: StorageNode;
  /** Resolves when the node cannot continue, for example because its log has failed. */
  readonly failed: Promise<Error>;
  close(): Promise<void>;
}

interface Kept {
  readonly folder: string;
  readonly itemsFolder: string;
  readonly disk: Disk;
  readonly store: WatchedStore | undefined;
  readonly wire: Wire;
}

/** How a running node reports that it must stop or restart. */
interface Ends {
  readonly fail: (error: Error) => void;
  readonly restart: (why: string) => void;
}

function regionTimeOf({ region, node, keys, logger }: NodeProcessOptions): () => Promise<number> {
  const own = region.nodes.find(({ id }) => id === node)?.http;
  const ask = regionTime({ region, own, clock: realClock, dateOf: (at) => dateAt(at, { keys }) });
  return () =>
    ask().catch((err: unknown) => {
      logger.warn({ err }, 'cannot remove archived data older than backupDays; will retry');
      throw err;
    });
}

/** Starts the node on the real network and clock, and logs its events. */
function startStorage(
  o: NodeProcessOptions,
  { folder, itemsFolder, disk, store, wire }: Kept,
  { fail, restart }: Ends,
): Promise<StorageNode> {
  const { region, node, fresh, logger, trace } = o;
  return StorageNode.start({
    region,
    node,
    fresh,
    disk,
    itemsFolder: region.inMemory ? undefined : itemsFolder,
    wire,
    clock: realClock,
    wallMs,
    restart,
    jumped: () => logger.warn(clocksDiffer),
    stopped: (error) => {
      logger.error({ err: error }, 'fatal error; the node is stopping');
      const isDisk = [LogStopped, StoreStopped, FolderBehind].some((kind) => error instanceof kind);
      const end = isDisk ? endOf(folder, error) : error;
      if (!(end instanceof ItemsSetAside)) return fail(end);
      // If even the damage marker cannot be written, the disk itself has failed.
      markDamaged(disk).then(
        () => fail(end),
        () => fail(new DiskFailed(folder, error)),
      );
    },
    refused: (why) => logger.error({ why }, 'rejected a peer node'),
    damaged: (group, err) =>
      logger.error({ group, err }, 'found damaged items; they will not be served or copied'),
    ...(trace !== undefined && { trace }),
    ...(store !== undefined && {
      archive: {
        to: new Archive(store),
        failing: told(logger),
        stalled: () => store.stalled,
        regionMs: regionTimeOf(o),
      },
    }),
  });
}

export async function startNode(o: NodeProcessOptions): Promise<NodeProcess> {
  let fail: (error: Error) => void = () => undefined;
  const failed = new Promise<Error>((done) => (fail = done));
  let isClosed = false;
  let restarting: Promise<void> | undefined;
  const reopen = async (): Promise<void> => {
    await run.close();
    if (!isClosed) run = await startRun({ ...o, fresh: false }, { fail, restart });
  };
  const restart = (why: string): void => {
    if (isClosed || restarting !== undefined) return;
    o.logger.info({ why }, 'restarting the node');
    restarting = reopen().then(() => (restarting = undefined), fail);
  };
  let run = await startRun(o, { fail, restart });
  return {
    get node() {
      return run.node;
    },
    failed,
    async close() {
      isClosed = true;
      await restarting;
      await run.close();
      o.logger.info({ node: o.node }, 'closed');
    },
  };
}

/** Starts one run of the node, which lasts until it is closed or restarted. */
async function startRun(o: NodeProcessOptions, ends: Ends): Promise<Omit<NodeProcess, 'failed'>> {
  const { region, logger, keys } = o;
  const wire = securedWire(keys);
  requireNode(o);
  const folder = join(o.folder, o.node);
  const itemsFolder = join(folder, 'items');
  await portsFree(listening(o), 'Stop the process that uses the port, or change the config.');
  const disk = region.inMemory ? memoryDisk() : await realDisk(folder);
  const store = region.archive && watchedStore(await archiveStore(region.archive), realClock);
  const node = await startStorage(o, { folder, itemsFolder, disk, store, wire }, ends);
  const opened: { close(): unknown }[] = [node];
  const close = async (): Promise<void> => {
    for (const each of opened.splice(0).reverse()) await each.close();
  };
  try {
    const { replicas } = node;
    const connected = () => node.answeringPeers;
    const about = { region, node: o.node, replicas, wire, clock: realClock };
    const placed = async () => placedIn(region, await nodeStatuses(region, keys));
    const rejoining = new Rejoining({ ...about, connected, placed });
    opened.push(rejoining);
    const isWhole = () => rejoining.lacking.size === 0 && node.damagedGroups.length === 0;
    const asides = { disk, folder: itemsFolder, clock: realClock, logger, isWhole };
    opened.push(await AsideStores.watch(asides));
    const notices = new Notices(node, realClock, logger);
    opened.push(notices, ...routeNewsOf(o, replicas));
    const space = region.inMemory ? undefined : () => freeSpace(folder);
    const around = {
      others: region.nodes.length - 1,
      get lacking() {
        return rejoining.lacking;
      },
      certificateLeftMs: () => certificateLeftMs(keys),
      unusableKeys: () => keys?.unusable,
    };
    const pages = nodePages(node, around, { space, notices });
    opened.push(await startHttpServer(node.entry.http, pages, keys));
  } catch (error) {
    await close();
    throw error;
  }
  logger.info({ node: o.node, address: node.entry.address, groups: node.replicas.size }, 'ready');
  return { node, close };
}

/** Starts publishing this node's routes, if the region has a metadata service. */
function routeNewsOf(
  { region, node, keys }: NodeProcessOptions,
  replicas: RouteNewsOptions['replicas'],
): readonly RouteNews[] {
  const instances = (region.metadata ?? []).map(({ address }) => address);
  if (instances.length === 0) return [];
  const wire = securedWire(keys, 'metadata');
  return [
    new RouteNews({ instances, region: region.region, node, replicas, wire, clock: realClock }),
  ];
}

function requireNode({ region, node }: NodeProcessOptions): void {
  const ids = region.nodes.map(({ id }) => id);
  if (ids.includes(node)) return;
  throw new BadConfig(`${node} is not one of the region's nodes: ${ids.join(', ')}`);
}

const clocksDiffer =
  'clock jump detected: this machine was suspended or its time was changed. Giving ' +
  'up leadership, because other nodes may have taken over';

function listening({ region, node }: NodeProcessOptions): Wanted[] {
  const entry = region.nodes.find(({ id }) => id === node);
  return [entry?.address ?? [], entry?.http ?? []].flat().map((address) => {
    return { whose: node, address };
  });
}

/** Logs once when archiving starts failing, and once when it recovers. */
function told(logger: Logger): (error: Error | undefined) => void {
  return (err) => {
    if (err === undefined) logger.info('archiving has resumed');
    else logger.error({ err }, 'archiving failed; will retry, and logs grow meanwhile');
  };
}
