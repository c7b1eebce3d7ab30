/**
 * Serves the tables of a region independently of the transport, and runs the background workers,
 * such as item expiry and index propagation.
 *
 * Invariant: all background work stops when the service is closed.
 */
import { setMaxListeners } from 'node:events';
import { SealedObjects, TableBackups } from '../services/backup/tableBackups.ts';
import { TableHistory } from '../services/backup/tableHistory.ts';
import type { ArchiveAccess } from '../services/backup/archiveAccess.ts';
import type { Kinesis } from '../services/kinesis/kinesis.ts';
import { TableGroups } from '../services/metadata/tableGroups.ts';
import type { TableGroupsOptions } from '../services/metadata/tableGroups.ts';
import { readTokens, tokensKey } from '../services/admission/tokensText.ts';
import type { RegionWire } from '../services/global/regionWire.ts';
import { Tolls } from '../services/admission/tolls.ts';
import { ItemClient } from '../services/requests/itemClient.ts';
import { tableIdLength } from '../services/requests/keyLayout.ts';
import { isUnanswered } from '../services/requests/client.ts';
import type { Client } from '../services/requests/client.ts';
import type { ItemRouter } from '../services/requests/itemClient.ts';
import { unlessAborted } from '../services/requests/unlessAborted.ts';
import { sleep } from '../world/clock.ts';
import type { Clock } from '../world/clock.ts';
import { randomBytes, randomName } from '../world/random.ts';
import { answer } from './answer.ts';
import { JobQueue } from './jobs/jobQueue.ts';
import type { Caller, Context } from './context.ts';
import type { Json } from './errors.ts';
import { Feed } from './indexes/feed.ts';
import { regionTroubles } from './global/link.ts';
import { Regions } from './global/regions.ts';
import { Contributors } from './insights/contributors.ts';
import { Served } from './served.ts';
import type { ServedOptions } from './served.ts';
import { Tables } from './table/tables.ts';
import { transactionsOf } from './transaction/transactions.ts';
import { workersFor } from './workers.ts';

const retryMs = 1_000;

export interface TableServiceOptions {
  /** The client of the region's storage nodes. The caller must close it. */
  readonly client: Client;
  readonly groups: number;
  /** Consulted for each request: see src/services/router/router.ts. */
  readonly router?: ItemRouter | undefined;
  readonly clock: Clock;
  /** Reads the wall clock. */
  readonly nowMs: () => number;
  /** See `Context`. */
  readonly regionMs?: Context['regionMs'];
  /** The endpoint's own HOST:PORT. */
  readonly host: string;
  /** If set, each new table gets dedicated groups, which the control plane creates. */
  readonly ownGroups?: TableGroupsOptions | undefined;
  readonly admission?: AdmissionOptions | undefined;
  /** The archive for backups, or undefined if the region has none. The caller must close it. */
  readonly archive?: ArchiveAccess | undefined;
  /**
   * Sends availability reports to the control plane. If undefined, availability is not measured.
   */
  readonly report?: ServedOptions['send'] | undefined;
  /** If undefined, no table can have a Kinesis destination. The caller must close it. */
  readonly kinesis?: Kinesis | undefined;
  /** The transport for global tables, or undefined if there are no other regions. */
  readonly regions?: RegionWire | undefined;
  /** Whether requests may specify server-side encryption: see src/api/table/encryption.ts. */
  readonly acceptsSse?: boolean | undefined;
  /** Handles the requests of `triad dev --test`. */
  readonly testMode?: { readonly answer: typeof answer } | undefined;
  /** Receives unexpected errors, with the worker's name if a background worker failed. */
  readonly warn: (error: unknown, worker?: string) => void;
}

/** The options of admission control: see src/services/admission. */
export interface AdmissionOptions {
  /** If true, requests beyond a table's capacity are throttled. Otherwise they are only counted. */
  readonly isHeld: boolean;
  /**
   * An admission server that does not respond within this time is presumed down, and the next one
   * is used.
   */
  readonly serverMs?: number;
}

function tollsOf({ client, clock }: TableServiceOptions, o: AdmissionOptions): Tolls {
  const { isHeld, serverMs = 250 } = o;
  return new Tolls({
    clock,
    isHeld,
    router: randomName(),
    servers: client.nodes,
    ask: async (node, asked) =>
      readTokens((await client.askNode(node, tokensKey(asked), serverMs)) ?? null),
  });
}

type Work = (signal: AbortSignal) => Promise<void>;

export class TableService {
  readonly context: Context;
  readonly served: Served | undefined;
  readonly #o: TableServiceOptions;
  readonly #ending = new AbortController();
  readonly #later = new Set<Promise<void>>();

  constructor(o: TableServiceOptions) {
    // Every background task listens to this signal.
    setMaxListeners(0, this.#ending.signal);
    this.#o = o;
    const { client, clock, nowMs, host } = o;
    const items = new ItemClient(client, o.groups);
    if (o.router !== undefined) items.goBy(o.router);
    const groups = o.ownGroups && new TableGroups(items, o.ownGroups);
    const tables = new Tables({ items, clock, nowMs, groups });
    const troubles = o.regions && (() => regionTroubles(this.context.regions.links.values(), o));
    this.served =
      o.report && new Served({ tables, clock, regionTroubles: troubles, send: o.report });
    const failed = (error: unknown, worker?: string): void => this.#failed(error, worker);
    this.context = {
      items,
      clock,
      nowMs,
      host,
      groups,
      tolls: o.admission && tollsOf(o, o.admission),
      tables,
      transactions: transactionsOf({ items, tables, groups, clock, nowMs }, (error) =>
        failed(error, 'transaction-recovery'),
      ),
      failed,
      isTestMode: o.testMode !== undefined,
      regionMs: o.regionMs,
      acceptsSse: o.acceptsSse ?? false,
      archive: o.archive && {
        history: new TableHistory(o.archive),
        backups: new TableBackups(o.archive.store),
        objects: new SealedObjects(o.archive.store),
        buckets: o.archive.buckets,
        days: o.archive.days,
        jobs: new JobQueue(),
        transfers: new JobQueue(),
      },
      feed: new Feed(items, clock, randomName),
      contributors: new Contributors(nowMs),
      regions: new Regions(o.regions, clock),
      newId: () => randomBytes(tableIdLength / 2).toString('hex'),
      removing: new Set(),
      kinesis: o.kinesis,
      forwarding: new Set(),
      later: (work) => this.#begin(work),
    };
  }

  answer(operation: string, request: Json, caller?: Caller): Promise<Json> {
    const answered =
      this.#o.testMode?.answer(operation, request, this.context, caller) ??
      answer(operation, request, this.context, caller);
    this.served?.watch(operation, request, answered);
    return answered;
  }

  /** Starts the background workers. */
  begin(): void {
    const workers = workersFor({
      sharedGroups: this.#o.groups,
      hasTableGroups: this.context.groups !== undefined,
      hasArchive: this.context.archive !== undefined,
      isTestMode: this.#o.testMode !== undefined,
      hasOtherRegions: this.#o.regions !== undefined,
      isMetered: this.context.tolls !== undefined,
    });
    for (const { name, run } of workers) {
      const context: Context = {
        ...this.context,
        failed: (error) => this.context.failed(error, name),
        later: (work) => this.#begin(work, name),
      };
      context.later((signal) => run(context, signal));
    }
  }

  #failed(error: unknown, worker?: string): void {
    // An unresponsive region is not logged here, because client requests already report it.
    if (!this.#ending.signal.aborted && !isUnanswered(error)) this.#o.warn(error, worker);
  }

  /** Runs background work, and retries it until it succeeds or the service is closed. */
  #begin(work: Work, worker?: string): void {
    const { signal } = this.#ending;
    const run = async (): Promise<void> => {
      while (!signal.aborted) {
        try {
          // Do not let an unresponsive region delay shutdown.
          return await unlessAborted(work(signal), signal);
        } catch (error) {
          if (signal.aborted) return;
          this.#failed(error, worker);
          await sleep(this.#o.clock, retryMs, signal);
        }
      }
    };
    const done = run().finally(() => this.#later.delete(done));
    this.#later.add(done);
  }

  async close(): Promise<void> {
    this.#ending.abort();
    await Promise.all([...this.#later, this.served?.close()]);
  }
}
