/**
 * The package entry `bisim/postgres`, which gives the code under test a scratch database whose
 * statements are the steps of a schedule. It loads `pg`, and PGlite, only when they are used.
 */
export { scratchDatabase } from './base/postgres/scratchDatabase.ts';
export type {
  PoolOptions,
  ScratchDatabase,
  ScratchDatabaseOptions,
  ScratchPool,
} from './base/postgres/options.ts';
