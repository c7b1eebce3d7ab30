/** What all operations are given. */
import type { SealedObjects, TableBackups } from '../services/backup/tableBackups.ts';
import type { TableHistory } from '../services/backup/tableHistory.ts';
import type { Kinesis } from '../services/kinesis/kinesis.ts';
import type { TableGroups } from '../services/metadata/tableGroups.ts';
import type { Tolls } from '../services/admission/tolls.ts';
import type { ItemClient } from '../services/requests/itemClient.ts';
import type { Coordinator } from '../services/transactions/coordinator.ts';
import type { StepClient } from '../services/transactions/stepClient.ts';
import type { Sweep } from '../services/transactions/sweep.ts';
import type { Buckets } from '../services/backup/buckets.ts';
import type { Clock } from '../world/clock.ts';
import type { Rights } from './policy/authorization.ts';
import type { JobQueue } from './jobs/jobQueue.ts';
import type { Json } from './errors.ts';
import type { Feed } from './indexes/feed.ts';
import type { Regions } from './global/regions.ts';
import type { Contributors } from './insights/contributors.ts';
import type { Parameters } from './input/parameters.ts';
import type { Backup } from './table/table.ts';
import type { Tables } from './table/tables.ts';

export interface Context {
  readonly items: ItemClient;
  readonly tables: Tables;
  /** Undefined: tables have none for themselves. */
  readonly groups?: TableGroups | undefined;
  /** Undefined: nothing is counted, and nobody is throttled. */
  readonly tolls?: Tolls | undefined;
  readonly feed: Feed;
  readonly regions: Regions;
  readonly contributors: Contributors;
  readonly transactions: {
    readonly steps: StepClient;
    readonly coordinator: Coordinator;
    readonly sweep: Sweep;
  };
  /** Undefined: the region has none. */
  readonly archive?:
    | {
        readonly history: TableHistory;
        readonly backups: TableBackups<Backup>;
        readonly objects: SealedObjects;
        readonly buckets: Buckets;
        /** So far back it goes. */
        readonly days: number;
        /** The backups and restores that this endpoint is at. */
        readonly jobs: JobQueue;
        /** Its exports, imports and bulk puts: slow ones keep no backup waiting. */
        readonly transfers: JobQueue;
      }
    | undefined;
  /** There is no other endpoint, and requests wait for their background work: see testMode/. */
  readonly isTestMode?: boolean;
  /** See encryption.ts. */
  readonly acceptsSse: boolean;
  /** Told of what has gone wrong beside requests. */
  readonly failed: (error: unknown, worker?: string) => void;
  readonly clock: Clock;
  /** Of the wall clock. */
  readonly nowMs: () => number;
  /** See services/requests/regionTime.ts. Undefined: no other machine is asked. */
  readonly regionMs?: (() => Promise<number>) | undefined;
  /** HOST:PORT of the endpoint itself. */
  readonly host: string;
  /** An id for a table, as long as `tableIdLength`. */
  readonly newId: () => string;
  /** The ids of the tables whose items this endpoint removes. */
  readonly removing: Set<string>;
  /** Undefined: the region's config names none. */
  readonly kinesis?: Kinesis | undefined;
  /** The ids of the destinations that this endpoint sends to, or tries to claim. */
  readonly forwarding: Set<string>;
  /** For what goes on after the answer; it is ended with the endpoint. */
  readonly later: (work: (signal: AbortSignal) => Promise<void>) => void;
}

/** Who has sent a request. */
export interface Caller {
  /** Undefined: the endpoint serves anybody, and nobody has a name. */
  readonly keyId?: string | undefined;
  /** Undefined: it may do all. */
  readonly rights?: Rights | undefined;
  /** The one that it has signed for. */
  readonly region?: string | undefined;
  /** It has come by HTTPS. */
  readonly isSecure: boolean;
}

/** From the parameters of a request to its answer. Throws `ApiError`, or `Refused` of src/item. */
export type Operation = (
  given: Parameters,
  context: Context,
  caller: Caller,
) => Json | Promise<Json>;
