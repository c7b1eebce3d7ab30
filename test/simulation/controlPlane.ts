/**
 * The active parts of a control plane, in a simulation. It replaces failed members of groups, and
 * creates and splits the dedicated groups of tables.
 */
import type { Logger } from 'pino';
import { ArchiveMarker } from '../../src/services/control/archiveMarker.ts';
import { Healer } from '../../src/services/control/healer.ts';
import { NodeAsks } from '../../src/services/control/nodeAsks.ts';
import { Placing } from '../../src/services/control/placing.ts';
import { Metadata } from '../../src/services/metadata/metadata.ts';
import { TableRecords } from '../../src/services/metadata/tableRecords.ts';
import { nodeStatuses } from '../../src/services/node/status/nodeStatus.ts';
import { jsonPage } from '../../src/services/region/httpServer.ts';
import type { GroupConfig, RegionConfig } from '../../src/services/region/regionConfig.ts';
import { Splitter, SplitRefused } from '../../src/services/control/splitter.ts';
import { Splitting } from '../../src/services/control/splitting.ts';
import { Client, OutcomeUnknown, Unavailable } from '../../src/services/requests/client.ts';
import { ItemClient } from '../../src/services/requests/itemClient.ts';
import type { ObjectStore } from '../../src/storage/archive/objectStore.ts';
import type { Wire } from '../../src/world/wire.ts';
import type { Pages } from './pages.ts';
import type { ProcessLife } from './processLife.ts';

export interface ControlPlaneOptions {
  readonly region: RegionConfig;
  readonly wire: Wire;
  readonly pages: Pages;
  /** The time after which a silent node counts as failed. Undefined selects the default. */
  readonly failedMs: number | undefined;
  readonly log: (what: string) => void;
}

export class ControlPlane {
  readonly life: ProcessLife;
  readonly #o: ControlPlaneOptions;
  readonly #logger: Logger;
  /** The number of splits that `split` has completed. */
  splits = 0;
  /** Set by `beginSplitting`. */
  splitting: Splitting | undefined;
  #placing: Placing | undefined;
  #items: ItemClient | undefined;
  #splitter: Splitter | undefined;

  constructor(life: ProcessLife, o: ControlPlaneOptions) {
    this.life = life;
    this.#o = o;
    const tell = (level: string) => (about: unknown, what?: string) =>
      o.log(`control (${level}): ${what ?? ''} ${JSON.stringify(about)}`);
    const logger = { info: tell('info'), warn: tell('warn'), error: tell('error') };
    this.#logger = logger as unknown as Logger;
    const { region, wire, failedMs } = o;
    new Healer({
      ...{ region, wire, clock: life.clock, logger: this.#logger },
      fetchPage: o.pages.fetcherOf(life),
      placed: () => this.placed,
      ...(failedMs !== undefined && { failedMs }),
    });
  }

  /** The dedicated groups of tables. */
  get placed(): readonly GroupConfig[] {
    return this.#placing?.groups ?? none;
  }

  /** Available after `place` has been called. */
  get splitter(): Splitter {
    return this.#splitter!;
  }

  get isPlacing(): boolean {
    return this.#placing !== undefined;
  }

  /** Starts the placement service, so that tables get dedicated groups. */
  place(): void {
    const { region, wire, pages } = this.#o;
    const { clock } = this.life;
    const ask = pages.fetcherOf(this.life);
    const client = new Client(region.nodes, region.groups.length, {
      ...{ region: region.region, wire, clock },
    });
    const statuses = (): ReturnType<typeof nodeStatuses> => nodeStatuses(region, undefined, ask);
    const placing = new Placing({
      ...{ region, wire, clock, client, logger: this.#logger, statuses },
    });
    this.#placing = placing;
    this.#items = new ItemClient(client, region.groups.length);
    this.#splitter = new Splitter({
      ...{ items: this.#items, clock, statuses },
      nodes: new NodeAsks({ region, wire, clock }),
    });
    pages.open(this.life, region.control, {
      '/placing': () => {
        placing.wake();
        return jsonPage({});
      },
    });
  }

  /** Starts publishing the archive's completeness marks. */
  beginMarking(store: ObjectStore): ArchiveMarker {
    const { region, wire, pages } = this.#o;
    const { clock, wallMs } = this.life;
    const ask = pages.fetcherOf(this.life);
    return new ArchiveMarker({
      ...{ store, clock, wallMs, logger: this.#logger },
      nodes: new NodeAsks({ region, wire, clock }),
      groups: () =>
        this.#placing?.hasLooked === false
          ? undefined
          : [...region.groups, ...this.placed].map(({ number }) => number),
      statuses: () => nodeStatuses(region, undefined, ask),
    });
  }

  /**
   * Starts splitting groups automatically when they reach the threshold, as a real control plane
   * does.
   */
  beginSplitting(enough: number): Splitter {
    const [items, splitter] = [this.#items!, this.#splitter!];
    this.splitting = new Splitting({
      items,
      splitter,
      enough,
      clock: this.life.clock,
      logger: this.#logger,
    });
    return splitter;
  }

  /**
   * Completes the table's unfinished splits, as a real control plane does every few seconds.
   * Returns false if one may still be unfinished.
   */
  async endSplits(table: string): Promise<boolean> {
    const end = async (): Promise<boolean> => {
      const items = this.#items!;
      const record =
        (await new Metadata(items).find()) && (await new TableRecords(items).find(table));
      if (record) await this.#splitter!.goOn(record);
      return true;
    };
    return end().catch(() => false);
  }

  /**
   * Splits the table's group that owns the key hash `at`. Returns false if the split was refused or
   * its outcome is unknown.
   */
  async split(table: string, at: string): Promise<boolean> {
    try {
      const done = await this.#splitter!.split(table, at);
      this.splits += 1;
      this.#o.log(`group ${done.group} has split at ${at}: ${done.child}`);
      return true;
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      const isUsual = [SplitRefused, Unavailable, OutcomeUnknown].some((c) => error instanceof c);
      if (!isUsual && !error.message.includes('the split may still happen')) throw error;
      this.#o.log(`no split at ${at}: ${error.message}`);
      return false;
    }
  }
}

const none: readonly GroupConfig[] = [];
