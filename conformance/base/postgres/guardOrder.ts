/** What the guard of a scratch database shares with the thread that starts it. */

export interface GuardOrder {
  readonly connectionString: string;
  readonly name: string;
}

/** The server finishes a CREATE DATABASE whose client has died. This lock makes the guard wait for it. */
export const lockSql = (name: string): string =>
  `SELECT pg_advisory_lock(hashtextextended('${name}', 0))`;

export const dropSql = (name: string): string => `DROP DATABASE IF EXISTS ${name} WITH (FORCE)`;
