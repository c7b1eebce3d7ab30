import type pg from 'pg';
import { adapterMark } from './pgCalls.ts';
import { defaultNowMs, setNowSql } from './virtualFunctions.ts';

export type Outcome = { readonly value: unknown } | { readonly error: unknown };

/** Runs SQL of the adapter itself, and returns the rows of its last SELECT as text. */
export type Query = (sql: string) => Promise<string[][]>;

/** The code may have changed the type parsers of `pg`. */
const types = { getTypeParser: () => (text: string) => text } as pg.CustomTypesConfig;

export const textQuery = (text: string): pg.QueryArrayConfig => ({ text, rowMode: 'array', types });

export function textRows(value: unknown): string[][] {
  const results = [value as pg.QueryArrayResult<string[]>].flat();
  return results.findLast(({ command }) => command === 'SELECT')?.rows ?? [];
}

/** DISCARD ALL, except that it keeps the cached plans and can follow another statement. */
const resetSql = `CLOSE ALL; SET SESSION AUTHORIZATION DEFAULT; RESET ALL; DEALLOCATE ALL; UNLISTEN *;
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
  async run(config: pg.QueryConfig, nowMs: number): Promise<Outcome> {
    // Like the real `now()`, the virtual one stands still during a transaction.
    if (!this.isInTransaction && nowMs !== this.#nowMs)
      await this.query(setNowSql((this.#nowMs = nowMs)));
    try {
      return { value: await this.#client.query(config) };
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

  /** Makes the connection like a new one. */
  async reset(): Promise<void> {
    await this.query(`${this.isInTransaction ? 'ROLLBACK; ' : ''}${resetSql}`);
    this.#nowMs = defaultNowMs;
  }

  end(): Promise<void> {
    return this.#client.end();
  }
}
