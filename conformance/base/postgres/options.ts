/** The public types of the adapter. */
import type { Pool, PoolConfig } from 'pg';
import type { Runtime } from '../runtime/runtime.ts';

/** Options for `scratchDatabase`. */
export interface ScratchDatabaseOptions {
  /**
   * The server, as in `postgres://user:password@localhost:5432/postgres`. The user needs the right
   * to create databases. Statements that would change another database, such as the one in the URL,
   * are refused.
   */
  readonly url?: string | undefined;
  /**
   * Whether to use PGlite if `url` is not set. It cannot overlap transactions, so a run on it has the
   * gap `single-connection`. Default: false.
   */
  readonly pglite?: boolean;
  /** SQL, or a function that runs migrations. It runs once. Its rows are in place in every run. */
  readonly schema: string | ((pool: Pool) => unknown);
  /** What `dump` leaves out, as `table` or `table.column`. */
  readonly ignore?: readonly string[];
}

/** The options of `pg.Pool` that do not concern the connection. */
export type PoolOptions = Pick<PoolConfig, 'max' | 'types' | 'connectionTimeoutMillis'>;

/** A `pg.Pool` on a scratch database. Each of its statements is a step of the schedule. */
export interface ScratchPool extends Pool {
  /** The committed rows of each table, sorted, with generated ids replaced by canonical names. */
  dump(): Promise<Readonly<Record<string, readonly Readonly<Record<string, unknown>>[]>>>;
}

/** A database that is created on first use, reset for each instance, and dropped after the run. */
export interface ScratchDatabase {
  /** Call this in `start`. Further calls with the same runtime give more pools on the same rows. */
  pool(runtime: Runtime, options?: PoolOptions): Promise<ScratchPool>;
}
