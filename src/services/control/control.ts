/**
 * Starts the control plane of a region. It monitors the nodes, replaces failed replicas, and
 * reports the region's status to operators and clients.
 *
 * Invariant: serving reads and writes never depends on the control plane.
 */
import type { Logger } from 'pino';
import { program } from '../region/formats.ts';
import { realClock, wallMs } from '../../world/clock.ts';
import type { KeyRing } from '../../world/keys.ts';
import { securedWire } from '../../world/wire.ts';
import type { Address } from '../../world/wire.ts';
import { consumptionPage } from '../admission/consumption.ts';
import { Availability } from '../availability/availability.ts';
import { reportsPage } from '../availability/report.ts';
import { ArchiveMarker } from './archiveMarker.ts';
import { GroupWrites } from './groupWrites.ts';
import { Consumers } from './consumers.ts';
import { controlMetrics } from './controlMetrics.ts';
import { certificateLeftMs, keysHealth } from '../region/certificates.ts';
import { dateAt, fetchPage, keptAgents } from '../region/fetchPage.ts';
import type { Agents, FetchOptions } from '../region/fetchPage.ts';
import { EndedArchives } from './endedArchives.ts';
import { archiveStore } from '../node/archiving/archiveStore.ts';
import { usualBackupDays } from '../node/archiving/archiving.ts';
import { Healer } from './healer.ts';
import type { HealerOptions } from './healer.ts';
import { accessPage, clientKeyFile } from '../region/clientKeys.ts';
import { jsonPage, startHttpServer } from '../region/httpServer.ts';
import type { PageMaker } from '../region/httpServer.ts';
import { BadConfig } from '../region/regionConfig.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { zonesOf } from '../region/regionFaults.ts';
import { nodeStatuses, withoutLeft } from '../node/status/nodeStatus.ts';
import { spacePage } from '../node/status/nodePages.ts';
import type { Space } from '../../world/freeSpace.ts';
import { operatorsPage } from './page/operatorsPage.ts';
import { overviewPage, Overviews } from './page/overview.ts';
import { Placing } from './placing.ts';
import { NodeAsks } from './nodeAsks.ts';
import { Splitter } from './splitter.ts';
import { Splitting, usualSplitBytes } from './splitting.ts';
import { ItemClient } from '../requests/itemClient.ts';
import { portsFree } from '../region/portsFree.ts';
import { connect } from '../requests/client.ts';
import { regionTime } from '../requests/regionTime.ts';
import { regionStatus } from './regionStatus.ts';
import type { RegionStatus } from './regionStatus.ts';
import { archiveStatus } from './storageStatus.ts';
import { instanceStatuses, tableStatuses } from './tableStatus.ts';
import { scrub } from '../scrub/scrub.ts';
import type { SeenArchive } from '../scrub/scrub.ts';
import { dayMs, Scrubbing } from '../scrub/scrubbing.ts';

interface Control {
  close(): Promise<void>;
}

/** A node that takes longer is shown as down, so that it cannot delay the region's status. */
const nodeAskMs = 500;
const hourMs = 3_600_000;

/**
 * Returns a fetch function for polling. It caches pages by ETag, so that unchanged ones are not
 * sent again.
 */
function fetchKept(agents: Agents, keys: KeyRing | undefined): HealerOptions['fetchPage'] {
  const kept: FetchOptions['kept'] = new Map();
  return (address, path) => fetchPage(address, path, { agents, keys, kept });
}

function scrubbingOf(
  region: () => RegionConfig,
  logger: Logger,
  keys: KeyRing | undefined,
): Scrubbing {
  const { scrubHours, archive } = region();
  const seen = new Map<number, SeenArchive>();
  const unsaved = (group: number, err: unknown): void =>
    logger.warn({ group, err }, 'cannot archive a snapshot of a group; the next scrub will retry');
  return new Scrubbing({
    groups: () => region().groups.map(({ number }) => number),
    everyMs: scrubHours === undefined ? dayMs : scrubHours * hourMs,
    clock: realClock,
    wallMs,
    archives: archive !== undefined,
    scrubGroup: async (group, signal) =>
      (await scrub({ region: region(), groups: [group], signal, keys, seen, unsaved })).groups[0]!,
    found: (group, told) => logger.error({ group, told }, 'replicas of a group differ'),
    failed: (group, err) => logger.warn({ group, err }, 'scrub failed; will retry'),
  });
}

/** Starts creating and dropping the groups of tables. The result owns the client and closes it. */
function placingOf(
  region: RegionConfig,
  logger: Logger,
  o: { readonly keys: KeyRing | undefined; readonly fetchLast: HealerOptions['fetchPage'] },
): Placing {
  const wire = securedWire(o.keys);
  const groups = region.groups.length;
  const client = connect(region.nodes, groups, { region: region.region, wire });
  return new Placing({
    region,
    wire,
    logger,
    clock: realClock,
    client,
    statuses: () => nodeStatuses(region, o.keys, o.fetchLast),
  });
}

function splittingOf(
  region: RegionConfig,
  logger: Logger,
  o: { readonly keys: KeyRing | undefined; readonly fetchLast: HealerOptions['fetchPage'] },
): {
  readonly tables: Splitting['tables'];
  readonly bytesOf: Splitting['bytesOf'];
  readonly consumers: Consumers;
  close(): Promise<void>;
} {
  const to = { region, wire: securedWire(o.keys), clock: realClock };
  const client = connect(region.nodes, region.groups.length, { ...to, region: region.region });
  const items = new ItemClient(client, region.groups.length);
  const nodes = new NodeAsks(to);
  const statuses = async () => withoutLeft(region, await nodeStatuses(region, o.keys, o.fetchLast));
  const splitter = new Splitter({ items, nodes, statuses, clock: realClock });
  const enough = region.splitBytes ?? usualSplitBytes;
  const autoSplitter = new Splitting({ items, splitter, enough, logger, clock: realClock });
  return {
    get tables() {
      return autoSplitter.tables;
    },
    // The in-memory engine cannot estimate sizes.
    bytesOf: (table, group) => (region.inMemory ? undefined : autoSplitter.bytesOf(table, group)),
    consumers: new Consumers({ region, items, clock: realClock, fetchPage: o.fetchLast }),
    async close() {
      client.close();
      nodes.close();
      await autoSplitter.close();
    },
  };
}

function endedOf(
  region: RegionConfig,
  logger: Logger,
  { keys, placer }: Pick<Shown, 'keys'> & { readonly placer: Placing },
): EndedArchives | undefined {
  const { archive, control: own, backupDays = usualBackupDays } = region;
  if (archive === undefined) return undefined;
  return new EndedArchives({
    store: () => archiveStore(archive),
    there: () => placer.there,
    keepMs: backupDays * dayMs,
    regionMs: regionTime({ region, own, clock: realClock, dateOf: (at) => dateAt(at, { keys }) }),
    clock: realClock,
    nowMs: wallMs,
    logger,
  });
}

async function markerOf(
  { fullRegion, placer }: { readonly fullRegion: () => RegionConfig; readonly placer: Placing },
  logger: Logger,
  o: { readonly keys: KeyRing | undefined; readonly fetchLast: HealerOptions['fetchPage'] },
): Promise<ArchiveMarker | undefined> {
  const region = fullRegion();
  if (region.archive === undefined) return undefined;
  return new ArchiveMarker({
    store: await archiveStore(region.archive),
    nodes: new NodeAsks({ region, wire: securedWire(o.keys), clock: realClock }),
    groups: () => (placer.hasLooked ? fullRegion().groups.map(({ number }) => number) : undefined),
    statuses: () => nodeStatuses(region, o.keys, o.fetchLast),
    clock: realClock,
    wallMs,
    logger,
  });
}

function availabilityOf(region: RegionConfig, logger: Logger): Availability {
  return new Availability({
    clock: realClock,
    nowMs: wallMs,
    zones: zonesOf(region),
    canaries: region.canaries ?? [],
    changed: (alarm) =>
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
): Readonly<Record<string, PageMaker>> {
  if (keys?.isOffered !== false)
    throw new BadConfig(
      'Distributing access keys requires mTLS: run `triad keys` and set `"keys": ' +
        '"required"`, or pass --credentials to each endpoint instead.',
    );
  const file = clientKeyFile(credentials, (message) => logger.warn(message));
  return { [accessPage]: () => jsonPage(file.current) };
}

interface Shown {
  readonly region: RegionConfig;
  readonly keys: KeyRing | undefined;
  readonly agents: Agents;
  /** The region's config, extended with the groups of tables. */
  readonly fullRegion: () => RegionConfig;
  readonly autoSplitter: Pick<Splitting, 'tables' | 'bytesOf'>;
  readonly marker: Pick<ArchiveMarker, 'throughMs'> | undefined;
  readonly scrubbing: Scrubbing;
  readonly availability: Availability;
  readonly placer: Pick<Placing, 'splitsOf'>;
}

/**
 * Fetches each node's disk space. Omits nodes that are down, run in memory or run an earlier
 * version.
 */
async function disksOf(
  { nodes }: RegionConfig,
  ask: (http: Address, path: string) => Promise<unknown>,
): Promise<ReadonlyMap<string, Space>> {
  const disks = new Map<string, Space>();
  await Promise.all(
    nodes.map(async ({ id, http }) => {
      const space = (await ask(http, spacePage).catch(() => undefined)) as Space | undefined;
      if (space !== undefined && space.sizeBytes > 0) disks.set(id, space);
    }),
  );
  return disks;
}

function statusOf({ region, keys, agents, ...o }: Shown): () => Promise<RegionStatus> {
  const ask = (http: Address, path: string): Promise<unknown> =>
    fetchPage(http, path, { agents, keys, timeoutMs: nodeAskMs });
  const startedMs = wallMs();
  return async () => {
    const [seen, metadata, disks] = await Promise.all([
      nodeStatuses(region, keys, ask),
      instanceStatuses(region, ask),
      disksOf(region, ask),
    ]);
    const leftMs = certificateLeftMs(keys);
    const certificate = leftMs === undefined ? {} : { certificateLeftMs: leftMs };
    const shown = regionStatus(o.fullRegion(), seen, disks);
    const leaders = new Map(shown.groups.map(({ group, leader }) => [group, leader]));
    const tables = tableStatuses(
      o.autoSplitter.tables,
      (group) => leaders.get(group) ?? '',
      (id) => o.placer.splitsOf(id),
      (id, group) => o.autoSplitter.bytesOf(id, group),
    );
    const availability = o.availability.status();
    const archive = region.archive && {
      archive: archiveStatus(o.marker?.throughMs, startedMs, wallMs()),
    };
    const scrub = o.scrubbing.status;
    return { ...shown, tables, metadata, availability, scrub, ...archive, ...certificate };
  };
}

/** The pages that report the region's status. */
function shownPages(shown: Shown, consumers: Consumers): Readonly<Record<string, PageMaker>> {
  const status = statusOf(shown);
  const metrics = controlMetrics();
  const overviews = new Overviews({
    status,
    availability: () => shown.availability.status({ withWindows: true }),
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

export async function startControl(
  region: RegionConfig,
  logger: Logger,
  keys?: KeyRing,
  credentials?: string,
): Promise<Control> {
  const access = credentials === undefined ? {} : accessPages(credentials, keys, logger);
  const wanted = [{ whose: 'the control plane', address: region.control }];
  await portsFree(wanted, 'Stop the process that uses the port, or change the config.');
  const agents = keptAgents();
  const fetchLast = fetchKept(agents, keys);
  const placer = placingOf(region, logger, { keys, fetchLast });
  const autoSplitter = splittingOf(region, logger, { keys, fetchLast });
  /** The region's config, extended with the groups that are dedicated to tables. */
  const fullRegion = (): RegionConfig => ({ ...region, groups: [...region.groups, ...placer.groups] });
  const ended = endedOf(region, logger, { keys, placer });
  const scrubbing = scrubbingOf(fullRegion, logger, keys);
  const availability = availabilityOf(region, logger);
  const marker = await markerOf({ fullRegion, placer }, logger, { keys, fetchLast });
  const shown = { region, keys, agents, fullRegion, autoSplitter, scrubbing, placer, availability };
  const pages = {
    ...access,
    '/health': () => jsonPage({ ...keysHealth(keys), program }),
    '/region': () => jsonPage(region),
    // An endpoint requests this page after it has recorded that a table needs groups, or that its
    // groups must be dropped.
    '/placing': () => {
      placer.wake();
      return jsonPage({});
    },
    [reportsPage]: availability,
    ...shownPages({ ...shown, marker }, autoSplitter.consumers),
  };
  const httpServer = await startHttpServer(region.control, pages, keys);
  const written = new GroupWrites(autoSplitter.consumers, realClock);
  const healer = new Healer({
    written: () => written.current,
    region,
    logger,
    wire: securedWire(keys),
    clock: realClock,
    fetchPage: fetchLast,
    placed: () => placer.groups,
  });
  logger.info({ address: region.control }, 'ready');
  return {
    async close() {
      healer.close();
      written.close();
      availability.close();
      await Promise.all([placer.close(), autoSplitter.close(), ended?.close(), marker?.close()]);
      await scrubbing.close();
      await httpServer.close();
      agents.destroy();
      logger.info('closed');
    },
  };
}
