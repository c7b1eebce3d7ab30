/**
 * A control plane in a simulated world: the part of it that changes anything. It heals groups, and makes
 * those that tables have for themselves.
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
  /** When a node that is silent has failed; undefined: as usual. */
  readonly failedMs: number | undefined;
  readonly say: (what: string) => void;
}

export class ControlPlane {
  readonly life: ProcessLife;
  readonly #o: ControlPlaneOptions;
  readonly #logger: Logger;
  /** So many groups have split for it. */
  splits = 0;
  /** There once it looks for groups that are due. */
  splitting: Splitting | undefined;
  #placing: Placing | undefined;
  #items: ItemClient | undefined;
  #splitter: Splitter | undefined;

  constructor(life: ProcessLife, o: ControlPlaneOptions) {
    this.life = life;
    this.#o = o;
    const tell = (level: string) => (about: unknown, what?: string) =>
      o.say(`control (${level}): ${what ?? ''} ${JSON.stringify(about)}`);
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

  /** The groups that tables have for themselves. */
  get placed(): readonly GroupConfig[] {
    return this.#placing?.groups ?? none;
  }

  /** There once it places. */
  get splitter(): Splitter {
    return this.#splitter!;
  }

  get isPlacing(): boolean {
    return this.#placing !== undefined;
  }

  /** From now on tables have groups for themselves. */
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

  /** From now on it publishes the archive's completeness marks. */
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

  /** From now on it looks for groups that are due, as a real one does. */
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

  /** As a real one does every few seconds; false: a split that was begun may be open still. */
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

  /** The group of a table that has a place splits there; false: it does not, or nobody knows. */
  async split(table: string, at: string): Promise<boolean> {
    try {
      const done = await this.#splitter!.split(table, at);
      this.splits += 1;
      this.#o.say(`group ${done.group} has split at ${at}: ${done.child}`);
      return true;
    } catch (error) {
      if (!(error instanceof Error)) throw error;
      const isUsual = [SplitRefused, Unavailable, OutcomeUnknown].some((c) => error instanceof c);
      if (!isUsual && !error.message.includes('the split may still happen')) throw error;
      this.#o.say(`no split at ${at}: ${error.message}`);
      return false;
    }
  }
}

const none: readonly GroupConfig[] = [];
