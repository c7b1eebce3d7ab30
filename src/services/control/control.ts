/**
 * Starts the control plane of a region. It monitors the nodes, replaces failed replicas, and
 * reports the region's status to operators and clients.
 *
 * Invariant: serving reads and writes never depends on the control plane.
 */
import type { Logger } from 'pino';
import { program } from '../region/formats.ts';
import { realClock, wallMs } from '../../platform/clock.ts';
import type { KeyRing } from '../../platform/keys.ts';
import { securedWire } from '../../platform/wire.ts';
import type { Address } from '../../platform/wire.ts';
import { consumptionPage } from '../admission/consumption.ts';
import { Availability } from '../availability/availability.ts';
import { reportsPage } from '../availability/report.ts';
import { ArchiveMarker } from './archive/archiveMarker.ts';
import { GroupWriteRates } from './healing/groupWrites.ts';
import { ConsumptionMonitor } from './consumers.ts';
import { controlMetrics } from './status/controlMetrics.ts';
import { certificateLeftMs, keysHealth } from '../region/certificateHealth.ts';
import { fetchServerTime, fetchPage, createKeepAliveAgents } from '../region/fetchPage.ts';
import type { Agents, FetchOptions } from '../region/fetchPage.ts';
import { ArchiveCleaner } from './archive/endedArchives.ts';
import { archiveStore } from '../node/archiving/archiveStore.ts';
import { defaultBackupDays } from '../node/archiving/createArchiver.ts';
import { Healer } from './healing/healer.ts';
import type { HealerOptions } from './healing/healer.ts';
import { accessKeysPath, clientKeyFile } from '../region/clientKeys.ts';
import { jsonPage, startHttpServer } from '../region/httpServer.ts';
import type { GetHandler } from '../region/httpServer.ts';
import { BadConfig } from '../region/regionConfig.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { zonesOf } from '../region/configValidation.ts';
import { fetchNodeStatuses, withoutDepartedNodes } from '../node/status/nodeStatus.ts';
import { diskSpacePath } from '../node/status/nodePages.ts';
import type { Space } from '../../platform/freeSpace.ts';
import { operatorsPage } from './page/operatorsPage.ts';
import { overviewPage, OverviewCache } from './page/overview.ts';
import { GroupPlacer } from './placement/groupPlacer.ts';
import { NodeControlClient } from './nodeControlClient.ts';
import { Splitter } from './splits/splitter.ts';
import { AutoSplitter, defaultSplitBytes } from './splits/autoSplitter.ts';
import { ItemClient } from '../requests/itemClient.ts';
import { checkPortsFree } from '../region/portCheck.ts';
import { connect } from '../requests/client.ts';
import { createRegionClock } from '../requests/regionTime.ts';
import { regionStatus } from './status/regionStatus.ts';
import type { RegionStatus } from './status/regionStatus.ts';
import { archiveStatus } from './status/storageStatus.ts';
import { instanceStatuses, tableStatuses } from './status/tableStatus.ts';
import { scrub } from '../scrub/scrub.ts';
import type { ArchiveCheckpoint } from '../scrub/scrub.ts';
import { dayMs, ScrubScheduler } from '../scrub/scrubScheduler.ts';

interface ControlPlane {
  close(): Promise<void>;
}

/** A node that takes longer is shown as down, so that it cannot delay the region's status. */
const nodeStatusTimeoutMs = 500;
const hourMs = 3_600_000;

/**
 * Returns a fetch function for polling. It caches pages by ETag, so that unchanged ones are not
 * sent again.
 */
function createCachingFetch(agents: Agents, keys: KeyRing | undefined): HealerOptions['fetchPage'] {
  const cache: FetchOptions['cache'] = new Map();
  return (address, path) => fetchPage(address, path, { agents, keys, cache });
}

function startScrubbing(
  region: () => RegionConfig,
  logger: Logger,
  keys: KeyRing | undefined,
): ScrubScheduler {
  const { scrubHours, archive } = region();
  const archiveCheckpoints = new Map<number, ArchiveCheckpoint>();
  const onSnapshotFailed = (group: number, err: unknown): void =>
    logger.warn({ group, err }, 'cannot archive a snapshot of a group; the next scrub will retry');
  return new ScrubScheduler({
    groups: () => region().groups.map(({ number }) => number),
    everyMs: scrubHours === undefined ? dayMs : scrubHours * hourMs,
    clock: realClock,
    wallMs,
    hasArchive: archive !== undefined,
    scrubGroup: async (group, signal) =>
      (
        await scrub({
          region: region(),
          groups: [group],
          signal,
          keys,
          checkpoints: archiveCheckpoints,
          onSaveFailed: onSnapshotFailed,
        })
      ).groups[0]!,
    onFinding: (group, differences) =>
      logger.error({ group, told: differences }, 'replicas of a group differ'),
    onFailure: (group, err) => logger.warn({ group, err }, 'scrub failed; will retry'),
  });
}

/** Starts creating and dropping the groups of tables. The result owns the client and closes it. */
function startGroupPlacer(
  region: RegionConfig,
  logger: Logger,
  options: { readonly keys: KeyRing | undefined; readonly fetchCached: HealerOptions['fetchPage'] },
): GroupPlacer {
  const wire = securedWire(options.keys);
  const groups = region.groups.length;
  const client = connect(region.nodes, groups, { region: region.region, wire });
  return new GroupPlacer({
    region,
    wire,
    logger,
    clock: realClock,
    client,
    statuses: () => fetchNodeStatuses(region, options.keys, options.fetchCached),
  });
}

function startAutoSplitter(
  region: RegionConfig,
  logger: Logger,
  options: { readonly keys: KeyRing | undefined; readonly fetchCached: HealerOptions['fetchPage'] },
): {
  readonly tables: AutoSplitter['tables'];
  readonly bytesOf: AutoSplitter['bytesOf'];
  readonly consumers: ConsumptionMonitor;
  close(): Promise<void>;
} {
  const connection = { region, wire: securedWire(options.keys), clock: realClock };
  const client = connect(region.nodes, region.groups.length, {
    ...connection,
    region: region.region,
  });
  const items = new ItemClient(client, region.groups.length);
  const nodes = new NodeControlClient(connection);
  const statuses = async () =>
    withoutDepartedNodes(
      region,
      await fetchNodeStatuses(region, options.keys, options.fetchCached),
    );
  const splitter = new Splitter({ items, nodes, statuses, clock: realClock });
  const splitBytes = region.splitBytes ?? defaultSplitBytes;
  const autoSplitter = new AutoSplitter({ items, splitter, splitBytes, logger, clock: realClock });
  return {
    get tables() {
      return autoSplitter.tables;
    },
    // The in-memory engine cannot estimate sizes.
    bytesOf: (table, group) => (region.inMemory ? undefined : autoSplitter.bytesOf(table, group)),
    consumers: new ConsumptionMonitor({
      region,
      items,
      clock: realClock,
      fetchPage: options.fetchCached,
    }),
    async close() {
      client.close();
      nodes.close();
      await autoSplitter.close();
    },
  };
}

function startArchiveCleaner(
  region: RegionConfig,
  logger: Logger,
  { keys, placer }: Pick<StatusSources, 'keys'> & { readonly placer: GroupPlacer },
): ArchiveCleaner | undefined {
  const { archive, control: controlAddress, backupDays = defaultBackupDays } = region;
  if (archive === undefined) return undefined;
  return new ArchiveCleaner({
    store: () => archiveStore(archive),
    existingGroups: () => placer.existingGroups,
    keepMs: backupDays * dayMs,
    regionMs: createRegionClock({
      region,
      own: controlAddress,
      clock: realClock,
      fetchTime: (at) => fetchServerTime(at, { keys }),
    }),
    clock: realClock,
    nowMs: wallMs,
    logger,
  });
}

async function startArchiveMarker(
  { fullRegion, placer }: { readonly fullRegion: () => RegionConfig; readonly placer: GroupPlacer },
  logger: Logger,
  options: { readonly keys: KeyRing | undefined; readonly fetchCached: HealerOptions['fetchPage'] },
): Promise<ArchiveMarker | undefined> {
  const region = fullRegion();
  if (region.archive === undefined) return undefined;
  return new ArchiveMarker({
    store: await archiveStore(region.archive),
    nodes: new NodeControlClient({ region, wire: securedWire(options.keys), clock: realClock }),
    groups: () =>
      placer.hasReadRecords ? fullRegion().groups.map(({ number }) => number) : undefined,
    statuses: () => fetchNodeStatuses(region, options.keys, options.fetchCached),
    clock: realClock,
    wallMs,
    logger,
  });
}

function startAvailabilityMonitor(region: RegionConfig, logger: Logger): Availability {
  return new Availability({
    clock: realClock,
    nowMs: wallMs,
    zones: zonesOf(region),
    canaries: region.canaries ?? [],
    onAlarmChange: (alarm) =>
      alarm.untilMs === undefined
        ? logger.error({ alarm }, 'alarm raised')
        : logger.warn({ alarm }, 'alarm cleared'),
  });
}

/**
 * Serves the clients' access keys. They are secret, so this requires mTLS: every caller has
 * presented a certificate of the region.
 */
function accessPages(
  credentials: string,
  keys: KeyRing | undefined,
  logger: Logger,
): Readonly<Record<string, GetHandler>> {
  if (keys?.isOptional !== false)
    throw new BadConfig(
      'Distributing access keys requires mTLS: run `triad keys` and set `"keys": ' +
        '"required"`, or pass --credentials to each endpoint instead.',
    );
  const file = clientKeyFile(credentials, (message) => logger.warn(message));
  return { [accessKeysPath]: () => jsonPage(file.current) };
}

interface StatusSources {
  readonly region: RegionConfig;
  readonly keys: KeyRing | undefined;
  readonly agents: Agents;
  /** The region's config, extended with the groups of tables. */
  readonly fullRegion: () => RegionConfig;
  readonly autoSplitter: Pick<AutoSplitter, 'tables' | 'bytesOf'>;
  readonly marker: Pick<ArchiveMarker, 'throughMs'> | undefined;
  readonly scrubbing: ScrubScheduler;
  readonly availability: Availability;
  readonly placer: Pick<GroupPlacer, 'splitsOf'>;
}

/** Fetches each node's disk space. Omits nodes that are down or run in memory. */
async function fetchDiskSpace(
  { nodes }: RegionConfig,
  fetchJson: (http: Address, path: string) => Promise<unknown>,
): Promise<ReadonlyMap<string, Space>> {
  const disks = new Map<string, Space>();
  await Promise.all(
    nodes.map(async ({ id, http }) => {
      const space = (await fetchJson(http, diskSpacePath).catch(() => undefined)) as
        | Space
        | undefined;
      if (space !== undefined && space.sizeBytes > 0) disks.set(id, space);
    }),
  );
  return disks;
}

function createStatusFetcher({
  region,
  keys,
  agents,
  ...sources
}: StatusSources): () => Promise<RegionStatus> {
  const fetchJson = (http: Address, path: string): Promise<unknown> =>
    fetchPage(http, path, { agents, keys, timeoutMs: nodeStatusTimeoutMs });
  const startedMs = wallMs();
  return async () => {
    const [statuses, metadata, disks] = await Promise.all([
      fetchNodeStatuses(region, keys, fetchJson),
      instanceStatuses(region, fetchJson),
      fetchDiskSpace(region, fetchJson),
    ]);
    const leftMs = certificateLeftMs(keys);
    const certificate = leftMs === undefined ? {} : { certificateLeftMs: leftMs };
    const baseStatus = regionStatus(sources.fullRegion(), statuses, disks);
    const leaders = new Map(baseStatus.groups.map(({ group, leader }) => [group, leader]));
    const tables = tableStatuses(
      sources.autoSplitter.tables,
      (group) => leaders.get(group) ?? '',
      (id) => sources.placer.splitsOf(id),
      (id, group) => sources.autoSplitter.bytesOf(id, group),
    );
    const availability = sources.availability.status();
    const archive = region.archive && {
      archive: archiveStatus(sources.marker?.throughMs, startedMs, wallMs()),
    };
    const scrubStatus = sources.scrubbing.status;
    return {
      ...baseStatus,
      tables,
      metadata,
      availability,
      scrub: scrubStatus,
      ...archive,
      ...certificate,
    };
  };
}

/** The pages that report the region's status. */
function statusPages(
  sources: StatusSources,
  consumers: ConsumptionMonitor,
): Readonly<Record<string, GetHandler>> {
  const status = createStatusFetcher(sources);
  const metrics = controlMetrics();
  const overviews = new OverviewCache({
    status,
    availability: () => sources.availability.status({ withWindows: true }),
    consumers: () => consumers.page(),
    clock: realClock,
  });
  return {
    '/': async () => operatorsPage(await overviews.get()),
    [overviewPage]: async () => jsonPage(await overviews.get()),
    '/status': async () => jsonPage(await status()),
    [consumptionPage]: async () => jsonPage(await consumers.page()),
    '/metrics': async () => {
      return { type: 'text/plain; version=0.0.4', body: await metrics(await status()) } as const;
    },
  };
}

/**
 * `keys` secures the connections within the region. `credentials` is the path of the clients'
 * access keys, if the control plane distributes them.
 */
export async function startControl(
  region: RegionConfig,
  logger: Logger,
  keys?: KeyRing,
  credentials?: string,
): Promise<ControlPlane> {
  const accessKeyPages = credentials === undefined ? {} : accessPages(credentials, keys, logger);
  const requiredPorts = [{ owner: 'the control plane', address: region.control }];
  await checkPortsFree(requiredPorts, 'Stop the process that uses the port, or change the config.');
  const agents = createKeepAliveAgents();
  const fetchCached = createCachingFetch(agents, keys);
  const placer = startGroupPlacer(region, logger, { keys, fetchCached });
  const autoSplitter = startAutoSplitter(region, logger, { keys, fetchCached });
  /** The region's config, extended with the groups that are dedicated to tables. */
  const fullRegion = (): RegionConfig => ({
    ...region,
    groups: [...region.groups, ...placer.groups],
  });
  const archiveCleaner = startArchiveCleaner(region, logger, { keys, placer });
  const scrubbing = startScrubbing(fullRegion, logger, keys);
  const availability = startAvailabilityMonitor(region, logger);
  const archiveMarker = await startArchiveMarker({ fullRegion, placer }, logger, {
    keys,
    fetchCached,
  });
  const sources = {
    region,
    keys,
    agents,
    fullRegion,
    autoSplitter,
    scrubbing,
    placer,
    availability,
  };
  const pages = {
    ...accessKeyPages,
    '/health': () => jsonPage({ ...keysHealth(keys), program }),
    '/region': () => jsonPage(region),
    // An endpoint requests this page after it has recorded that a table needs groups, or that its
    // groups must be dropped.
    '/placing': () => {
      placer.wake();
      return jsonPage({});
    },
    [reportsPage]: { handle: (json: unknown) => availability.addReport(json) },
    ...statusPages({ ...sources, marker: archiveMarker }, autoSplitter.consumers),
  };
  const httpServer = await startHttpServer(region.control, pages, keys);
  const writeRates = new GroupWriteRates(autoSplitter.consumers, realClock);
  const healer = new Healer({
    writeRates: () => writeRates.current,
    region,
    logger,
    wire: securedWire(keys),
    clock: realClock,
    fetchPage: fetchCached,
    placedGroups: () => placer.groups,
  });
  logger.info({ address: region.control }, 'ready');
  return {
    async close() {
      healer.close();
      writeRates.close();
      availability.close();
      await Promise.all([
        placer.close(),
        autoSplitter.close(),
        archiveCleaner?.close(),
        archiveMarker?.close(),
      ]);
      await scrubbing.close();
      await httpServer.close();
      agents.destroy();
      logger.info('closed');
    },
  };
}
