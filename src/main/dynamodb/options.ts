/** The public types of the adapter. */
import type { CreateTableCommandInput, DynamoDB } from '@aws-sdk/client-dynamodb';
import type { Runtime } from 'bisim';

/** Something that DynamoDB may do, and that the search therefore tries. */
export type DynamoBehaviour =
  | 'stale-reads'
  | 'index-lag'
  | 'lost-replies'
  | 'transaction-conflicts'
  | 'unprocessed-items'
  | 'short-pages'
  | 'unprocessed-rounds'
  | 'batch-order'
  | 'short-pages-under-limit'
  | 'late-requests';

/** Items by table, as plain values like those of the document client. */
export type TableItems = Readonly<Record<string, readonly Readonly<Record<string, unknown>>[]>>;

/** Options for `scratchTables`. */
export interface ScratchTablesOptions {
  /** The input of `CreateTable` for each table. `BillingMode` may be omitted. */
  readonly tables: readonly CreateTableCommandInput[];
  /** The items that are in place at the start of every run. */
  readonly items?: TableItems;
  /** What `dump` leaves out, as `table` or `table.attribute`. */
  readonly ignore?: readonly string[];
  /** The behaviours that the search leaves out. The result lists them. Default: none. */
  readonly without?: readonly DynamoBehaviour[];
  /** The behaviours after which every failure is a violation, where it could be a gap. Default: none. */
  readonly mustSurvive?: readonly DynamoBehaviour[];
  /** The virtual time that a request takes. Default: 1 without a spec, and 0 with one. */
  readonly requestMs?: number | undefined;
  /** Whether a call may give up because the SDK's retry fails on the call's own write. Default: false. */
  readonly allowOwnWriteConflicts?: boolean;
}

/** The options of `DynamoDBClient` that do not concern the connection. */
export interface ClientOptions {
  /** How often the SDK sends a request. Default: 4. */
  readonly maxAttempts?: number;
}

/** A client of scratch tables. Each of its requests is a step of the schedule. */
export interface ScratchClient extends DynamoDB {
  /** The current items of each table. */
  dump(): Promise<TableItems>;
}

/** Tables in memory, which are reset for each instance of the code. */
export interface ScratchTables {
  /** Call this first in `start`. From then on, the code's own clients use these tables too. */
  client(runtime: Runtime, options?: ClientOptions): Promise<ScratchClient>;
}
