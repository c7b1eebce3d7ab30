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
import { realClock, wallMs } from '../../platform/clock.ts';
import { realDisk } from '../../platform/disk.ts';
import type { Disk } from '../../platform/disk.ts';
import { freeSpace } from '../../platform/freeSpace.ts';
import { memoryDisk } from '../../platform/memoryDisk.ts';
import type { KeyRing } from '../../platform/keys.ts';
import { securedWire } from '../../platform/wire.ts';
import type { Wire } from '../../platform/wire.ts';
import { archiveStore } from './archiving/archiveStore.ts';
import { DamagedStoreCleaner } from './damagedStoreCleaner.ts';
import { DiskFailed, toExitError, ItemsSetAside } from './disk/diskFailed.ts';
import { FolderBehind } from './disk/peerLogTracker.ts';
import { fetchPage, fetchServerTime, isPlainHttpError } from '../region/fetchPage.ts';
import { startHttpServer } from '../region/httpServer.ts';
import { fetchNodeStatuses, runtimeGroupsOf } from './status/nodeStatus.ts';
import { nodePages } from './status/nodePages.ts';
import { NodeEventLogger } from './status/nodeEventLogger.ts';
import { BadConfig } from '../region/regionConfig.ts';
import { certificateLeftMs } from '../region/certificateHealth.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { checkPortsFree } from '../region/portCheck.ts';
import type { RequiredAddress } from '../region/portCheck.ts';
import { createRegionClock } from '../requests/regionTime.ts';
import { RejoinMonitor } from './status/rejoinMonitor.ts';
import { RoutePublisher } from './routePublisher.ts';
import type { RoutePublisherOptions } from './routePublisher.ts';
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

interface NodeResources {
  readonly folder: string;
  readonly itemsFolder: string;
  readonly disk: Disk;
  readonly store: WatchedStore | undefined;
  readonly wire: Wire;
}

/** How a running node reports that it must stop or restart. */
interface RunCallbacks {
  readonly fail: (error: Error) => void;
  readonly restart: (reason: string) => void;
}

function createNodeRegionClock({
  region,
  node,
  keys,
  logger,
}: NodeProcessOptions): () => Promise<number> {
  const ownAddress = region.nodes.find(({ id }) => id === node)?.http;
  const fetchRegionTime = createRegionClock({
    region,
    own: ownAddress,
    clock: realClock,
    fetchTime: (address) => fetchServerTime(address, { keys }),
  });
  return () =>
    fetchRegionTime().catch((err: unknown) => {
      logger.warn({ err }, 'cannot remove archived data older than backupDays; will retry');
      throw err;
    });
}

/** Starts the node on the real network and clock, and logs its events. */
function startStorage(
  options: NodeProcessOptions,
  { folder, itemsFolder, disk, store: archiveObjectStore, wire }: NodeResources,
  { fail, restart }: RunCallbacks,
): Promise<StorageNode> {
  const { region, node, fresh, logger, trace, keys } = options;
  return StorageNode.start({
    region,
    node,
    fresh,
    disk,
    itemsFolder: region.inMemory ? undefined : itemsFolder,
    wire,
    fetchHealth: (http) =>
      fetchPage(http, '/health', { keys }).catch((error: Error) => {
        // A peer that only offers mutual TLS has authenticated its link, but serves plain HTTP.
        if (!isPlainHttpError(error)) throw error;
        return fetchPage(http, '/health');
      }),
    clock: realClock,
    wallMs,
    restart,
    onClockJump: () => logger.warn(clockJumpMessage),
    onFatalError: (error) => {
      logger.error({ err: error }, 'fatal error; the node is stopping');
      const isDiskError = [LogStopped, StoreStopped, FolderBehind].some(
        (kind) => error instanceof kind,
      );
      const exitError = isDiskError ? toExitError(folder, error) : error;
      if (!(exitError instanceof ItemsSetAside)) return fail(exitError);
      // Mark the item store as damaged, so that the next start replaces it. If even that marker
      // cannot be written, the disk itself has failed.
      markDamaged(disk).then(
        () => fail(exitError),
        () => fail(new DiskFailed(folder, error)),
      );
    },
    onPeerRejected: (reason) => logger.error({ why: reason }, 'rejected a peer node'),
    onDamaged: (group, err) =>
      logger.error({ group, err }, 'found damaged items; they will not be served or copied'),
    ...(trace !== undefined && { trace }),
    ...(archiveObjectStore !== undefined && {
      archive: {
        destination: new Archive(archiveObjectStore),
        onHealthChange: archiveFailureLogger(logger),
        stalled: () => archiveObjectStore.stalled,
        regionMs: createNodeRegionClock(options),
      },
    }),
  });
}

export async function startNode(options: NodeProcessOptions): Promise<NodeProcess> {
  let fail: (error: Error) => void = () => undefined;
  const failed = new Promise<Error>((done) => (fail = done));
  let isClosed = false;
  let pendingRestart: Promise<void> | undefined;
  const reopen = async (): Promise<void> => {
    await currentRun.close();
    if (!isClosed) currentRun = await startRun({ ...options, fresh: false }, { fail, restart });
  };
  const restart = (reason: string): void => {
    if (isClosed || pendingRestart !== undefined) return;
    options.logger.info({ why: reason }, 'restarting the node');
    pendingRestart = reopen().then(() => (pendingRestart = undefined), fail);
  };
  let currentRun = await startRun(options, { fail, restart });
  return {
    get node() {
      return currentRun.node;
    },
    failed,
    async close() {
      isClosed = true;
      await pendingRestart;
      await currentRun.close();
      options.logger.info({ node: options.node }, 'closed');
    },
  };
}

/**
 * Starts one run of the node. A restart within the process closes the current run and starts
 * another.
 */
async function startRun(
  options: NodeProcessOptions,
  callbacks: RunCallbacks,
): Promise<Omit<NodeProcess, 'failed'>> {
  const { region, logger, keys } = options;
  const wire = securedWire(keys);
  requireNode(options);
  const folder = join(options.folder, options.node);
  const itemsFolder = join(folder, 'items');
  await checkPortsFree(
    requiredPorts(options),
    'Stop the process that uses the port, or change the config.',
  );
  const disk = region.inMemory ? memoryDisk() : await realDisk(folder);
  const archiveObjectStore =
    region.archive && watchedStore(await archiveStore(region.archive), realClock);
  const node = await startStorage(
    options,
    { folder, itemsFolder, disk, store: archiveObjectStore, wire },
    callbacks,
  );
  const openResources: { close(): unknown }[] = [node];
  const close = async (): Promise<void> => {
    for (const each of openResources.splice(0).reverse()) await each.close();
  };
  try {
    const { replicas } = node;
    const connected = () => node.responsivePeers;
    const sharedOptions = { region, node: options.node, replicas, wire, clock: realClock };
    const fetchRuntimeGroups = async () =>
      runtimeGroupsOf(region, await fetchNodeStatuses(region, keys));
    const rejoinMonitor = new RejoinMonitor({
      ...sharedOptions,
      connectedPeers: connected,
      fetchRuntimeGroups,
    });
    openResources.push(rejoinMonitor);
    // `lacking` lists the groups that this node has not rejoined yet.
    const isRebuilt = () =>
      rejoinMonitor.rejoinBlockers.size === 0 && node.damagedGroups.length === 0;
    const cleanerOptions = {
      disk,
      folder: itemsFolder,
      clock: realClock,
      logger,
      isRebuilt,
    };
    openResources.push(await DamagedStoreCleaner.watch(cleanerOptions));
    const eventLogger = new NodeEventLogger(node, realClock, logger);
    openResources.push(eventLogger, ...startRoutePublishers(options, replicas));
    const space = region.inMemory ? undefined : () => freeSpace(folder);
    const healthContext = {
      peerCount: region.nodes.length - 1,
      get lacking() {
        return rejoinMonitor.rejoinBlockers;
      },
      certificateLeftMs: () => certificateLeftMs(keys),
      keyFileError: () => keys?.unusable,
    };
    const pages = nodePages(node, healthContext, { space, eventLogger });
    openResources.push(await startHttpServer(node.entry.http, pages, keys));
  } catch (error) {
    await close();
    throw error;
  }
  logger.info(
    { node: options.node, address: node.entry.address, groups: node.replicas.size },
    'ready',
  );
  return { node, close };
}

/** Starts publishing this node's routes, if the region has a metadata service. */
function startRoutePublishers(
  { region, node, keys }: NodeProcessOptions,
  replicas: RoutePublisherOptions['replicas'],
): readonly RoutePublisher[] {
  const instances = (region.metadata ?? []).map(({ address }) => address);
  if (instances.length === 0) return [];
  const wire = securedWire(keys, 'metadata');
  return [
    new RoutePublisher({
      instances,
      region: region.region,
      node,
      replicas,
      wire,
      clock: realClock,
    }),
  ];
}

function requireNode({ region, node }: NodeProcessOptions): void {
  const ids = region.nodes.map(({ id }) => id);
  if (ids.includes(node)) return;
  throw new BadConfig(`${node} is not one of the region's nodes: ${ids.join(', ')}`);
}

const clockJumpMessage =
  'clock jump detected: this machine was suspended or its time was changed. Giving ' +
  'up leadership, because other nodes may have taken over';

function requiredPorts({ region, node }: NodeProcessOptions): RequiredAddress[] {
  const entry = region.nodes.find(({ id }) => id === node);
  return [entry?.address ?? [], entry?.http ?? []].flat().map((address) => {
    return { owner: node, address };
  });
}

/** Logs once when archiving starts failing, and once when it recovers. */
function archiveFailureLogger(logger: Logger): (error: Error | undefined) => void {
  return (err) => {
    if (err === undefined) logger.info('archiving has resumed');
    else logger.error({ err }, 'archiving failed; will retry, and logs grow meanwhile');
  };
}
