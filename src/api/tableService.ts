/**
 * Serves the tables of a region independently of the transport, and runs the background workers,
 * such as item expiry and index propagation.
 *
 * Invariant: all background work stops when the service is closed.
 */
import { setMaxListeners } from 'node:events';
import { ChecksummedObjects, TableBackups } from '../services/backup/tableBackups.ts';
import { TableHistory } from '../services/backup/tableHistory.ts';
import type { ArchiveAccess } from '../services/backup/archiveAccess.ts';
import type { Kinesis } from '../services/kinesis/kinesis.ts';
import { TableGroups } from '../services/metadata/tableGroups.ts';
import type { TableGroupsOptions } from '../services/metadata/tableGroups.ts';
import { decodeTokenResponse, encodeTokenRequest } from '../services/admission/tokenCodec.ts';
import type { RegionWire } from '../services/global/regionWire.ts';
import { AdmissionClient } from '../services/admission/admissionClient.ts';
import { ItemClient } from '../services/requests/itemClient.ts';
import { tableIdLength } from '../services/requests/keyLayout.ts';
import { isUnanswered } from '../services/requests/client.ts';
import type { Client } from '../services/requests/client.ts';
import type { ItemRouter } from '../services/requests/itemClient.ts';
import { unlessAborted } from '../services/requests/unlessAborted.ts';
import { sleep } from '../platform/clock.ts';
import type { Clock } from '../platform/clock.ts';
import { randomBytes, randomName } from '../platform/random.ts';
import { dispatchRequest } from './dispatch.ts';
import { JobQueue } from './jobs/jobQueue.ts';
import type { Caller, Context } from './context.ts';
import type { Json } from './errors.ts';
import { IndexFeed } from './indexes/feed.ts';
import { findRegionProblems } from './global/link.ts';
import { Regions } from './global/regions.ts';
import { Contributors } from './insights/contributors.ts';
import { AvailabilityReporter } from './availabilityReporter.ts';
import type { AvailabilityReporterOptions } from './availabilityReporter.ts';
import { swapBackupFields } from './table/tableCodec.ts';
import { Tables } from './table/tables.ts';
import { createTransactionServices } from './transaction/transactions.ts';
import { workersFor } from './workers.ts';

const retryDelayMs = 1_000;

export interface TableServiceOptions {
  /** The client of the region's storage nodes. The caller must close it. */
  readonly client: Client;
  /** The number of shared replication groups in the region's config. */
  readonly groups: number;
  /** Consulted for each request: see src/services/router/router.ts. */
  readonly router?: ItemRouter | undefined;
  readonly clock: Clock;
  /** Reads the wall clock. */
  readonly nowMs: () => number;
  /** Reads the time that the region agrees on. If undefined, only the local clock is used. */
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
  readonly report?: AvailabilityReporterOptions['send'] | undefined;
  /** If undefined, no table can have a Kinesis destination. The caller must close it. */
  readonly kinesis?: Kinesis | undefined;
  /** The transport for global tables, or undefined if there are no other regions. */
  readonly regions?: RegionWire | undefined;
  /** Whether requests may specify server-side encryption: see src/api/table/encryption.ts. */
  readonly acceptsSse?: boolean | undefined;
  /** Set by `triad dev --test`. Its function handles requests in place of the normal dispatcher. */
  readonly testMode?: { readonly answer: typeof dispatchRequest } | undefined;
  /** Receives unexpected errors, with the worker's name if a background worker failed. */
  readonly warn: (error: unknown, worker?: string) => void;
}

/** The options of admission control: see src/services/admission. */
export interface AdmissionOptions {
  /** If true, requests beyond a table's capacity are throttled. Otherwise they are only counted. */
  readonly isEnforced: boolean;
  /**
   * An admission server that does not respond within this time is presumed down, and the next one
   * is used.
   */
  readonly serverTimeoutMs?: number;
}

function newAdmissionClient(
  { client, clock }: TableServiceOptions,
  options: AdmissionOptions,
): AdmissionClient {
  const { isEnforced, serverTimeoutMs = 250 } = options;
  return new AdmissionClient({
    clock,
    isEnforced,
    router: randomName(),
    servers: client.stayingNodes,
    requestFromServer: async (node, request) => {
      const text = await client.askNode(node, encodeTokenRequest(request), serverTimeoutMs);
      const response = decodeTokenResponse(text ?? null);
      for (const { id, hostPort } of response?.servers ?? []) client.addNode(id, hostPort);
      return response;
    },
  });
}

type BackgroundWork = (signal: AbortSignal) => Promise<void>;

export class TableService {
  readonly context: Context;
  readonly availability: AvailabilityReporter | undefined;
  readonly #options: TableServiceOptions;
  readonly #shutdown = new AbortController();
  readonly #backgroundTasks = new Set<Promise<void>>();

  constructor(options: TableServiceOptions) {
    // Every background task listens to this signal.
    setMaxListeners(0, this.#shutdown.signal);
    this.#options = options;
    const { client, clock, nowMs, host } = options;
    const items = new ItemClient(client, options.groups);
    if (options.router !== undefined) items.useRouter(options.router);
    const groups = options.ownGroups && new TableGroups(items, options.ownGroups);
    const tables = new Tables({ items, clock, nowMs, groups });
    const regionProblems =
      options.regions && (() => findRegionProblems(this.context.regions.links.values(), options));
    this.availability =
      options.report &&
      new AvailabilityReporter({ tables, clock, regionProblems, send: options.report });
    const reportError = (error: unknown, worker?: string): void => this.#reportError(error, worker);
    this.context = {
      items,
      clock,
      nowMs,
      host,
      groups,
      admission: options.admission && newAdmissionClient(options, options.admission),
      tables,
      transactions: createTransactionServices({ items, tables, groups, clock, nowMs }, (error) =>
        reportError(error, 'transaction-recovery'),
      ),
      reportError,
      isTestMode: options.testMode !== undefined,
      regionMs: options.regionMs,
      acceptsSse: options.acceptsSse ?? false,
      archive: options.archive && {
        history: new TableHistory(options.archive),
        backups: new TableBackups(options.archive.store, swapBackupFields),
        objects: new ChecksummedObjects(options.archive.store),
        buckets: options.archive.buckets,
        days: options.archive.days,
        jobs: new JobQueue(),
        transfers: new JobQueue(),
      },
      feed: new IndexFeed(items, clock, randomName),
      contributors: new Contributors(nowMs),
      regions: new Regions(options.regions, clock),
      newId: () => randomBytes(tableIdLength / 2).toString('hex'),
      deletingTables: new Set(),
      kinesis: options.kinesis,
      activeDestinations: new Set(),
      runInBackground: (work) => this.#runInBackground(work),
    };
  }

  handleRequest(operation: string, request: Json, caller?: Caller): Promise<Json> {
    const result =
      this.#options.testMode?.answer(operation, request, this.context, caller) ??
      dispatchRequest(operation, request, this.context, caller);
    this.availability?.trackRequest(operation, request, result);
    return result;
  }

  /** Starts the background workers. */
  start(): void {
    const workers = workersFor({
      sharedGroups: this.#options.groups,
      hasTableGroups: this.context.groups !== undefined,
      hasArchive: this.context.archive !== undefined,
      isTestMode: this.#options.testMode !== undefined,
      hasOtherRegions: this.#options.regions !== undefined,
      isMetered: this.context.admission !== undefined,
    });
    for (const { name, run } of workers) {
      const context: Context = {
        ...this.context,
        reportError: (error) => this.context.reportError(error, name),
        runInBackground: (work) => this.#runInBackground(work, name),
      };
      context.runInBackground((signal) => run(context, signal));
    }
  }

  #reportError(error: unknown, worker?: string): void {
    // An unresponsive region is not logged here, because client requests already report it.
    if (!this.#shutdown.signal.aborted && !isUnanswered(error)) this.#options.warn(error, worker);
  }

  /** Runs background work, and retries it until it succeeds or the service is closed. */
  #runInBackground(work: BackgroundWork, worker?: string): void {
    const { signal } = this.#shutdown;
    const run = async (): Promise<void> => {
      while (!signal.aborted) {
        try {
          // Do not let an unresponsive region delay shutdown.
          return await unlessAborted(work(signal), signal);
        } catch (error) {
          if (signal.aborted) return;
          this.#reportError(error, worker);
          await sleep(this.#options.clock, retryDelayMs, signal);
        }
      }
    };
    const task = run().finally(() => this.#backgroundTasks.delete(task));
    this.#backgroundTasks.add(task);
  }

  async close(): Promise<void> {
    this.#shutdown.abort();
    await Promise.all([...this.#backgroundTasks, this.availability?.close()]);
  }
}
