import type pg from 'pg';
import { adapterMark } from './pgCalls.ts';
import { defaultNowMs, setNowSql } from './virtualFunctions.ts';

export type Outcome = { readonly value: unknown } | { readonly error: unknown };

/** Runs SQL of the adapter itself, and returns the rows of its last SELECT as text. */
export type Query = (sql: string) => Promise<string[][]>;

type Send = (client: pg.Client, config: pg.QueryConfig) => Promise<unknown>;
const sendAsItIs: Send = (client, config) => client.query(config);

/** The code may have changed the type parsers of `pg`. */
const types = { getTypeParser: () => (text: string) => text } as pg.CustomTypesConfig;

export const textQuery = (text: string): pg.QueryArrayConfig => ({ text, rowMode: 'array', types });

export function textRows(value: unknown): string[][] {
  const results = [value as pg.QueryArrayResult<string[]>].flat();
  return results.findLast(({ command }) => command === 'SELECT')?.rows ?? [];
}

/** Applies the settings of ALTER DATABASE and ALTER ROLE that match `pattern`, the most specific last. */
export const defaultsSql = (pattern: string): string =>
  `SELECT set_config(name, substr(entry, length(name) + 2), false)
  FROM pg_db_role_setting, unnest(setconfig) entry, split_part(entry, '=', 1) name
  WHERE name LIKE '${pattern}' AND name NOT LIKE 'idle%' AND setrole IN (0, quote_ident(session_user)::regrole)
    AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
  ORDER BY name = 'role', setrole, setdatabase`;

/** How long a paused session is idle depends on the machine, not on the code. */
const resetSettingsSql = `SET SESSION AUTHORIZATION DEFAULT; RESET ROLE; RESET ALL;
  SET idle_in_transaction_session_timeout = 0; SET idle_session_timeout = 0`;
/** The rest of DISCARD ALL, except that it keeps the cached plans and can follow another statement. */
const discardSql = `CLOSE ALL; DEALLOCATE ALL; UNLISTEN *;
  SELECT pg_advisory_unlock_all(); DISCARD TEMP; DISCARD SEQUENCES`;

/** A real connection. It outlives the instances, because opening one costs more than a schedule. */
export class Connection {
  /** The process that serves it. */
  pid = 0;
  isInTransaction = false;
  #nowMs = defaultNowMs;
  readonly #client: pg.Client;

  constructor(client: pg.Client) {
    this.#client = client;
    Reflect.set(client, adapterMark, true);
    client.connection.on('readyForQuery', ({ status }: { status: string }) => {
      this.isInTransaction = status !== 'I';
    });
    // The next statement reports it.
    client.on('error', () => undefined);
  }

  readonly query: Query = async (sql) => textRows(await this.#client.query(textQuery(sql)));

  /** Runs a statement of the code. Rejects only if the connection is broken. */
  async run(config: pg.QueryConfig, nowMs: number, send: Send = sendAsItIs): Promise<Outcome> {
    // Like the real `now()`, the virtual one stands still during a transaction.
    if (!this.isInTransaction && nowMs !== this.#nowMs)
      await this.query(setNowSql((this.#nowMs = nowMs)));
    try {
      return { value: await send(this.#client, config) };
    } catch (error) {
      // The server reports an error before it releases the locks of the transaction.
      await this.query('');
      return { error };
    }
  }

  /** Does to the transaction and the locks what the loss of the connection would do. */
  async rollBack(): Promise<void> {
    await this.query(`${this.isInTransaction ? 'ROLLBACK; ' : ''}SELECT pg_advisory_unlock_all()`);
  }

  /** Resets the settings and runs `sql`. By default, that makes the connection like a new one. */
  async reset(sql: string = discardSql): Promise<void> {
    await this.query(`${this.isInTransaction ? 'ROLLBACK; ' : ''}${resetSettingsSql}; ${sql}`);
    this.#nowMs = defaultNowMs;
  }

  end(): Promise<void> {
    return this.#client.end();
  }
}
