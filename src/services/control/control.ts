/**
 * The control plane of a region: it watches the nodes, has failed replicas replaced, and tells
 * operators and clients how the region stands. What must hold: nothing that serves a read or a write depends on it.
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

/** A node that is slower is shown as down: who asks for the status of a region waits no longer. */
const nodeAskMs = 500;
const hourMs = 3_600_000;

/** Asks for the same pages again and again: those that are as they were are not sent. */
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

/** Sees to the groups of tables, and ends the client by which it does. */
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
  const splitting = new Splitting({ items, splitter, enough, logger, clock: realClock });
  return {
    get tables() {
      return splitting.tables;
    },
    // The engine in memory cannot estimate sizes.
    bytesOf: (table, group) => (region.inMemory ? undefined : splitting.bytesOf(table, group)),
    consumers: new Consumers({ region, items, clock: realClock, fetchPage: o.fetchLast }),
    async close() {
      client.close();
      nodes.close();
      await splitting.close();
    },
  };
}

function endedOf(
  region: RegionConfig,
  logger: Logger,
  { keys, placing }: Pick<Shown, 'keys'> & { readonly placing: Placing },
): EndedArchives | undefined {
  const { archive, control: own, backupDays = usualBackupDays } = region;
  if (archive === undefined) return undefined;
  return new EndedArchives({
    store: () => archiveStore(archive),
    there: () => placing.there,
    keepMs: backupDays * dayMs,
    regionMs: regionTime({ region, own, clock: realClock, dateOf: (at) => dateAt(at, { keys }) }),
    clock: realClock,
    nowMs: wallMs,
    logger,
  });
}

async function markerOf(
  { whole, placing }: { readonly whole: () => RegionConfig; readonly placing: Placing },
  logger: Logger,
  o: { readonly keys: KeyRing | undefined; readonly fetchLast: HealerOptions['fetchPage'] },
): Promise<ArchiveMarker | undefined> {
  const region = whole();
  if (region.archive === undefined) return undefined;
  return new ArchiveMarker({
    store: await archiveStore(region.archive),
    nodes: new NodeAsks({ region, wire: securedWire(o.keys), clock: realClock }),
    groups: () => (placing.hasLooked ? whole().groups.map(({ number }) => number) : undefined),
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

/** Who asks has shown a certificate of the region: nobody else may know the secrets of clients. */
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
  /** With the groups of tables. */
  readonly whole: () => RegionConfig;
  readonly splitting: Pick<Splitting, 'tables' | 'bytesOf'>;
  readonly marker: Pick<ArchiveMarker, 'throughMs'> | undefined;
  readonly scrubbing: Scrubbing;
  readonly availability: Availability;
  readonly placing: Pick<Placing, 'splitsOf'>;
}

/** Nodes that are down, in memory or of an earlier version are left out. */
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
    const shown = regionStatus(o.whole(), seen, disks);
    const leaders = new Map(shown.groups.map(({ group, leader }) => [group, leader]));
    const tables = tableStatuses(
      o.splitting.tables,
      (group) => leaders.get(group) ?? '',
      (id) => o.placing.splitsOf(id),
      (id, group) => o.splitting.bytesOf(id, group),
    );
    const availability = o.availability.status();
    const archive = region.archive && {
      archive: archiveStatus(o.marker?.throughMs, startedMs, wallMs()),
    };
    const scrub = o.scrubbing.status;
    return { ...shown, tables, metadata, availability, scrub, ...archive, ...certificate };
  };
}

/** Those that tell how the region stands. */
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
  const placing = placingOf(region, logger, { keys, fetchLast });
  const splitting = splittingOf(region, logger, { keys, fetchLast });
  /** With the groups that tables have for themselves. */
  const whole = (): RegionConfig => ({ ...region, groups: [...region.groups, ...placing.groups] });
  const ended = endedOf(region, logger, { keys, placing });
  const scrubbing = scrubbingOf(whole, logger, keys);
  const availability = availabilityOf(region, logger);
  const marker = await markerOf({ whole, placing }, logger, { keys, fetchLast });
  const shown = { region, keys, agents, whole, splitting, scrubbing, placing, availability };
  const pages = {
    ...access,
    '/health': () => jsonPage({ ...keysHealth(keys), program }),
    '/region': () => jsonPage(region),
    // Whoever has written down that a table is to have groups, or none any more, asks for this.
    '/placing': () => {
      placing.wake();
      return jsonPage({});
    },
    [reportsPage]: availability,
    ...shownPages({ ...shown, marker }, splitting.consumers),
  };
  const httpServer = await startHttpServer(region.control, pages, keys);
  const written = new GroupWrites(splitting.consumers, realClock);
  const healer = new Healer({
    written: () => written.current,
    region,
    logger,
    wire: securedWire(keys),
    clock: realClock,
    fetchPage: fetchLast,
    placed: () => placing.groups,
  });
  logger.info({ address: region.control }, 'ready');
  return {
    async close() {
      healer.close();
      written.close();
      availability.close();
      await Promise.all([placing.close(), splitting.close(), ended?.close(), marker?.close()]);
      await scrubbing.close();
      await httpServer.close();
      agents.destroy();
      logger.info('closed');
    },
  };
}
