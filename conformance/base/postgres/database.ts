/** One scratch database, and its use by one instance of the code at a time. */
import type pg from 'pg';
import type { StoreCall } from '../runtime/controller.ts';
import type { AttachedStore, StoreDump, StoreHost } from '../runtime/storeHost.ts';
import { canonicalDump } from './canonicalDump.ts';
import { passportSql } from './confinement/childEnvironment.ts';
import type { ChildTarget } from './confinement/childPlan.ts';
import type { LoadedCode } from './confinement/loadedCode.ts';
import { textQuery, textRows, type Query } from './connection.ts';
import { isAdapterError, messageOf, toAdapterError, usageError } from './errors.ts';
import { commitFunctionSql } from './implicitCommit.ts';
import type { PoolOptions, ScratchDatabaseOptions, ScratchPool } from './options.ts';
import { connectionGuard, type Migration } from './ownConnections.ts';
import { openPglite } from './pglite.ts';
import { ScheduledPool, type PoolTarget } from './pool.ts';
import { openServer, scratchAddress } from './server.ts';
import { readServerFacts } from './serverRoles.ts';
import { ServerRules } from './serverRules.ts';
import type { ServerUrl } from './serverUrl.ts';
import type { Backend, Session, Sessions } from './sessions.ts';
import { StatementCheck } from './statementCheck.ts';
import { Tables, type Seed, type SequenceValues } from './tables.ts';
import { virtualFunctionsSql } from './virtualFunctions.ts';

export interface DatabaseSettings extends Pick<ScratchDatabaseOptions, 'schema'> {
  readonly url: ServerUrl | undefined;
  readonly mayUsePglite: boolean;
  readonly ignore: readonly string[];
  /** The line that declared the database. */
  readonly source: string;
  readonly code: LoadedCode;
  readonly getSeed: (own: Seed) => Seed;
}

export class Database {
  /** Resolves when the latest instance has left. */
  #vacated: Promise<void> = Promise.resolve();
  readonly #backend: Backend;
  readonly #check: StatementCheck | undefined;
  readonly #tables: Tables;
  readonly #ignore: readonly string[];

  private constructor(
    backend: Backend,
    check: StatementCheck | undefined,
    tables: Tables,
    ignore: readonly string[],
    readonly childTarget: ChildTarget | undefined,
  ) {
    this.#backend = backend;
    this.#check = check;
    this.#tables = tables;
    this.#ignore = ignore;
  }

  static async open(
    { url, schema, ignore, source, code, getSeed }: DatabaseSettings,
    nowMs: number,
  ): Promise<Database> {
    const backend = await (url === undefined ? openPglite() : openServer(url));
    try {
      await backend.monitor.query(`${virtualFunctionsSql}; ${commitFunctionSql}`);
      if (url !== undefined) await backend.monitor.query(passportSql);
      const rules = url && new ServerRules(await readServerFacts(backend.monitor.query));
      const check = rules && new StatementCheck(rules);
      const target = url &&
        rules &&
        check && { address: scratchAddress(url, rules.database), facts: rules.facts, check };
      // A text is refused before any of it runs.
      const refusal = typeof schema === 'string' ? check?.refusalOf(schema) : undefined;
      if (refusal !== undefined) throw refusal(source);
      const markRoles = async (): Promise<void> => rules?.markCreatedRoles(backend.monitor.query);
      await migrate(backend, { check, code, target }, schema, nowMs, markRoles);
      await markRoles();
      const tables = await Tables.open(backend.monitor.query, getSeed);
      checkIgnored(tables, ignore);
      return new Database(backend, check, tables, ignore, target);
    } catch (error) {
      await backend.close().catch(() => undefined);
      throw error;
    }
  }

  /** Resets the rows for a new instance. `onStop` is called when another one may have them. */
  async lend(host: StoreHost, onStop: () => void): Promise<Loan> {
    await this.#vacated;
    await this.#tables.reset(this.#backend.monitor.query);
    const sessions = this.#backend.createSessions(host);
    return new Loan(host, this.#check, sessions, this.#tables, this.#ignore, () => {
      this.#vacated = sessions.stop();
      // The next instance reports it, if there is one.
      this.#vacated.catch(() => undefined);
      onStop();
    });
  }

  close(): Promise<void> {
    return this.#backend.close();
  }
}

/** The database as one instance has it. */
export class Loan implements AttachedStore, PoolTarget {
  readonly #pools: ScheduledPool[] = [];
  #baseline: Promise<SequenceValues>;
  #hasStartWritten = false;
  /** The sessions for reading the tables. A read is blocked while the code locks a whole table. */
  readonly #idleReaders: Session[] = [];
  readonly #sessions: Sessions;
  readonly #tables: Tables;
  readonly #ignore: readonly string[];

  constructor(
    readonly host: StoreHost,
    readonly check: StatementCheck | undefined,
    sessions: Sessions,
    tables: Tables,
    ignore: readonly string[],
    readonly stop: () => void,
  ) {
    this.#sessions = sessions;
    this.#tables = tables;
    this.#ignore = ignore;
    this.#baseline = Promise.resolve(tables.seed.sequenceValues);
  }

  createPool(options: PoolOptions): ScratchPool {
    const pool = new ScheduledPool(this, options);
    this.#pools.push(pool);
    return pool as unknown as ScratchPool;
  }

  execute(session: Session, config: pg.QueryConfig, storeCall: StoreCall): Promise<unknown> {
    if (this.host.isServingActions) this.#fixBaseline();
    else this.#hasStartWritten ||= !/^\s*select\b/i.test(config.text);
    storeCall.serialFields = this.#tables.catalog.serials;
    return this.#sessions.execute(session, config, storeCall);
  }

  end(session: Session): Promise<void> {
    return this.#sessions.end(session);
  }

  async dump(listedBy: 'name' | 'root' = 'root'): Promise<StoreDump> {
    this.#fixBaseline();
    const [contents, baseline] = await Promise.all([
      this.#tables.read(this.#query),
      this.#baseline,
    ]);
    const { host } = this;
    const ignore = this.#ignore;
    if (ignore.length > 0)
      host.noteGap({ id: 'ignored-data', text: `not compared: ${ignore.join(', ')}` });
    return canonicalDump(contents, { baseline, generatedIds: host.generatedIds, ignore, listedBy });
  }

  crash(fault: Error): void {
    for (const pool of this.#pools) pool.crash(fault);
    void this.#sessions.rollBackAll();
  }

  /** Rows that `start` inserted keep their ids, like those of the schema, since actions may name them. */
  #fixBaseline(): void {
    if (!this.#hasStartWritten) return;
    this.#hasStartWritten = false;
    this.#baseline = this.#tables.read(this.#query).then(({ sequenceValues }) => sequenceValues);
    this.#baseline.catch(() => undefined);
  }

  readonly #query: Query = async (sql) => {
    const reader = this.#idleReaders.pop() ?? {};
    try {
      return textRows(await this.#sessions.execute(reader, textQuery(sql)));
    } catch (error) {
      throw toAdapterError(error);
    } finally {
      this.#idleReaders.push(reader);
    }
  };
}

/** Runs the schema on a pool like that of the code, but in real time and without pauses. */
async function migrate(
  backend: Backend,
  migration: Omit<Migration, 'fail'>,
  schema: DatabaseSettings['schema'],
  nowMs: number,
  markRoles: () => Promise<void>,
): Promise<void> {
  const ignore = (): void => undefined;
  let fail: StoreHost['fail'] = ignore;
  // A migration tool may swallow a refusal, or wrap it in an error that quotes a password.
  const failed = new Promise<never>((_, reject) => (fail = reject));
  const host: StoreHost = {
    nowMs,
    isServingActions: false,
    mayBePreempted: false,
    hasExternalStore: false,
    generatedIds: new Set(),
    attach: ignore,
    noteBlocked: ignore,
    noteRace: ignore,
    noteGap: ignore,
    fail,
    open: (_store, work) => work(),
    awaitStore: (work) => work(),
    captureSite: () => ({}),
    pause: () => Promise.resolve(),
  };
  const sessions = backend.createSessions(host);
  const target: PoolTarget = {
    host,
    check: migration.check,
    async execute(session, config, storeCall) {
      const result = await sessions.execute(session, config, storeCall);
      // Another thread may be about to run the same schema.
      if (/\b(role|user|grant|commit)\b/i.test(config.text)) await markRoles();
      return result;
    },
    end: (session) => sessions.end(session),
    dump: () => Promise.reject(new Error('the tables cannot be dumped before the schema has run')),
  };
  const pool = new ScheduledPool(target, {}) as unknown as ScratchPool;
  try {
    const run = async (): Promise<unknown> =>
      await (typeof schema === 'string' ? pool.query(schema) : schema(pool));
    const result = await Promise.race([
      failed,
      connectionGuard().guardMigration({ ...migration, fail }, run),
    ]);
    // Kysely's migrator returns its error.
    const { error } = Object(result) as { error?: unknown };
    if (error instanceof Error) throw error;
  } catch (error) {
    if (isAdapterError(error)) throw error;
    throw usageError(
      `the \`schema\` of scratchDatabase failed: ${messageOf(error)}`,
      'Correct it. It runs in an empty database, and a function must use the pool that it is given.',
    );
  }
  await sessions.stop();
  backend.closeIdle?.();
}

function checkIgnored({ catalog }: Tables, ignore: readonly string[]): void {
  const tables = catalog.relations.filter(({ kind }) => kind === 'r' || kind === 'p');
  const names = tables.flatMap(({ name, columns }) => [
    name,
    ...columns.map((column) => `${name}.${column.name}`),
  ]);
  const unknown = ignore.find((name) => !names.includes(name));
  if (unknown === undefined) return;
  throw usageError(
    `\`ignore\` of scratchDatabase names ${unknown}, which the schema does not have`,
    `Write \`table\` or \`table.column\`. The tables are ${tables.map(({ name }) => name).join(', ')}.`,
  );
}
