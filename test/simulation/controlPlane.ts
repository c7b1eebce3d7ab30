/**
 * The background services of a simulated control plane. It replaces failed members of groups, and
 * creates ("places") and splits the groups that are dedicated to one table.
 */
import type { Logger } from 'pino';
import { ArchiveMarker } from '../../src/services/control/archive/archiveMarker.ts';
import { Healer } from '../../src/services/control/healing/healer.ts';
import { NodeControlClient } from '../../src/services/control/nodeControlClient.ts';
import { GroupPlacer } from '../../src/services/control/placement/groupPlacer.ts';
import { Metadata } from '../../src/services/metadata/metadata.ts';
import { TableRecords } from '../../src/services/metadata/tableRecords.ts';
import { fetchNodeStatuses } from '../../src/services/node/status/nodeStatus.ts';
import { jsonPage } from '../../src/services/region/httpServer.ts';
import type { GroupConfig, RegionConfig } from '../../src/services/region/regionConfig.ts';
import { Splitter, SplitRefused } from '../../src/services/control/splits/splitter.ts';
import { AutoSplitter } from '../../src/services/control/splits/autoSplitter.ts';
import { Client, OutcomeUnknown, Unavailable } from '../../src/services/requests/client.ts';
import { ItemClient } from '../../src/services/requests/itemClient.ts';
import type { ObjectStore } from '../../src/storage/archive/objectStore.ts';
import type { Wire } from '../../src/platform/wire.ts';
import type { SimulatedHttp } from './simulatedHttp.ts';
import type { SimulatedProcess } from './simulatedProcess.ts';

export interface ControlPlaneOptions {
  readonly region: RegionConfig;
  readonly wire: Wire;
  readonly pages: SimulatedHttp;
  /** The time after which a silent node counts as failed. Undefined selects the default. */
  readonly failedMs: number | undefined;
  readonly log: (message: string) => void;
}

export class ControlPlane {
  readonly proc: SimulatedProcess;
  readonly #options: ControlPlaneOptions;
  readonly #logger: Logger;
  /** The number of splits that `split` has completed. */
  splits = 0;
  /** The automatic splitter, which is set by `startSplitting`. */
  autoSplitter: AutoSplitter | undefined;
  #placer: GroupPlacer | undefined;
  #items: ItemClient | undefined;
  #splitter: Splitter | undefined;

  constructor(proc: SimulatedProcess, options: ControlPlaneOptions) {
    this.proc = proc;
    this.#options = options;
    const logAt = (level: string) => (fields: unknown, message?: string) =>
      options.log(`control (${level}): ${message ?? ''} ${JSON.stringify(fields)}`);
    const logger = { info: logAt('info'), warn: logAt('warn'), error: logAt('error') };
    this.#logger = logger as unknown as Logger;
    const { region, wire, failedMs } = options;
    new Healer({
      region,
      wire,
      clock: proc.clock,
      logger: this.#logger,
      fetchPage: options.pages.fetcherOf(proc),
      placedGroups: () => this.placedGroups,
      ...(failedMs !== undefined && { failedMs }),
    });
  }

  /** The dedicated groups of tables. */
  get placedGroups(): readonly GroupConfig[] {
    return this.#placer?.groups ?? noGroups;
  }

  /** Available after `startPlacement` has been called. */
  get splitter(): Splitter {
    return this.#splitter!;
  }

  get hasStartedPlacement(): boolean {
    return this.#placer !== undefined;
  }

  /** Starts the placement service, so that tables get dedicated groups. */
  startPlacement(): void {
    const { region, wire, pages } = this.#options;
    const { clock } = this.proc;
    const fetchJson = pages.fetcherOf(this.proc);
    const client = new Client(region.nodes, region.groups.length, {
      region: region.region,
      wire,
      clock,
    });
    const statuses = (): ReturnType<typeof fetchNodeStatuses> =>
      fetchNodeStatuses(region, undefined, fetchJson);
    const placer = new GroupPlacer({
      region,
      wire,
      clock,
      client,
      logger: this.#logger,
      statuses,
    });
    this.#placer = placer;
    this.#items = new ItemClient(client, region.groups.length);
    this.#splitter = new Splitter({
      items: this.#items,
      clock,
      statuses,
      nodes: new NodeControlClient({ region, wire, clock }),
    });
    pages.open(this.proc, region.control, {
      '/placing': () => {
        placer.wake();
        return jsonPage({});
      },
    });
  }

  /**
   * Starts publishing the archive's completeness marks, which are the region-wide checkpoints that
   * a restore needs.
   */
  startPublishingCheckpoints(store: ObjectStore): ArchiveMarker {
    const { region, wire, pages } = this.#options;
    const { clock, wallMs } = this.proc;
    const fetchJson = pages.fetcherOf(this.proc);
    return new ArchiveMarker({
      store,
      clock,
      wallMs,
      logger: this.#logger,
      nodes: new NodeControlClient({ region, wire, clock }),
      groups: () =>
        this.#placer?.hasReadRecords === false
          ? undefined
          : [...region.groups, ...this.placedGroups].map(({ number }) => number),
      statuses: () => fetchNodeStatuses(region, undefined, fetchJson),
    });
  }

  /**
   * Starts splitting groups automatically when they reach the threshold, as a real control plane
   * does.
   */
  startSplitting(thresholdBytes: number): Splitter {
    const [items, splitter] = [this.#items!, this.#splitter!];
    this.autoSplitter = new AutoSplitter({
      items,
      splitter,
      splitBytes: thresholdBytes,
      clock: this.proc.clock,
      logger: this.#logger,
    });
    return splitter;
  }

  /**
   * Completes the table's unfinished splits, as a real control plane does every few seconds.
   * Returns false if one may still be unfinished.
   */
  async finishSplits(table: string): Promise<boolean> {
    const finish = async (): Promise<boolean> => {
      const items = this.#items!;
      const record =
        (await new Metadata(items).find()) && (await new TableRecords(items).find(table));
      if (record) await this.#splitter!.resumeSplits(record);
      return true;
    };
    return finish().catch(() => false);
  }

  /**
   * Splits the table's group that owns the key hash `at`. Returns false if the split was refused or
   * its outcome is unknown.
   */
  async split(table: string, at: string): Promise<boolean> {
    try {
      const result = await this.#splitter!.split(table, at);
      this.splits += 1;
      this.#options.log(`group ${result.group} has split at ${at}: ${result.child}`);
      return true;
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      const isExpected = [SplitRefused, Unavailable, OutcomeUnknown].some(
        (errorClass) => error instanceof errorClass,
      );
      if (!isExpected && !error.message.includes('the split may still happen')) throw error;
      this.#options.log(`no split at ${at}: ${error.message}`);
      return false;
    }
  }
}

const noGroups: readonly GroupConfig[] = [];
