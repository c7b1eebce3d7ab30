import type { Runtime } from '../runtime/runtime.ts';
import type { SharedStore, StoreHost } from '../runtime/storeHost.ts';
import type { Database, DatabaseSettings, Loan } from './database.ts';
import { environmentError, hostOf, importPeer, toAdapterError, usageError } from './errors.ts';
import type {
  PoolOptions,
  ScratchDatabase,
  ScratchDatabaseOptions,
  ScratchPool,
} from './options.ts';
import { connectionGuard } from './ownConnections.ts';
import { callerLine, requireOwnProcess } from './refusal.ts';
import { ServerUrl } from './serverUrl.ts';
import type { Seed } from './tables.ts';

const serverAdvice =
  'Start one, as with `docker run -d -p 127.0.0.1:5432:5432 -e POSTGRES_PASSWORD=bisim postgres`, and set the variable that `url` reads, as in POSTGRES_URL=postgres://postgres:bisim@127.0.0.1/postgres. The option `pglite: true` needs no server, but misses the races between open transactions.';

/**
 * Declares a database for the instances of a deterministic binding. Nothing connects until `start`
 * asks for a pool. The binding must be given by its path: this throws if a test imports it.
 */
export function scratchDatabase(options: ScratchDatabaseOptions): ScratchDatabase {
  requireOwnProcess('scratchDatabase');
  const databases = new Databases(toSettings(options));
  return { pool: (runtime, poolOptions = {}) => databases.pool(runtime, poolOptions) };
}

function toSettings(options: ScratchDatabaseOptions): DatabaseSettings {
  const {
    url,
    pglite = false,
    schema,
    ignore = [],
    ...others
  } = Object(options) as ScratchDatabaseOptions;
  const [unknown] = typeof options === 'object' ? Object.keys(others) : [];
  if (unknown !== undefined)
    throw usageError(
      `scratchDatabase has no option \`${unknown}\``,
      'Use url, schema, ignore and pglite.',
    );
  if (typeof schema !== 'string' && typeof schema !== 'function')
    throw usageError(
      'scratchDatabase needs a `schema`',
      'Give SQL, or a function that migrates a pool.',
    );
  if (!Array.isArray(ignore))
    throw usageError('`ignore` of scratchDatabase is not a list', "Write it as ['table.column'].");
  if (typeof pglite !== 'boolean')
    throw usageError('`pglite` of scratchDatabase is not a boolean', 'Write true or false.');
  let seed: Seed | undefined;
  const server = url === undefined || url === '' ? undefined : new ServerUrl(url);
  const code = connectionGuard().declare();
  return {
    url: server,
    mayUsePglite: pglite,
    schema,
    ignore,
    code,
    source: callerLine(),
    getSeed: (own) => (seed ??= own),
  };
}

/** Instances that exist at the same time get a database each. */
class Databases implements SharedStore {
  readonly #settings: DatabaseSettings;
  readonly #loans = new WeakMap<StoreHost, Promise<Loan>>();
  readonly #idle: Database[] = [];
  /** The requests that have no loan yet. */
  readonly #starting = new Set<Promise<unknown>>();

  constructor(settings: DatabaseSettings) {
    this.#settings = settings;
  }

  async pool(runtime: Runtime, options: PoolOptions): Promise<ScratchPool> {
    const host = hostOf(runtime, 'pool');
    connectionGuard().guardInstance(host, this.#settings.code);
    let loan = this.#loans.get(host);
    if (loan === undefined) {
      const started = (loan = host.open(this, () => this.#lend(host)));
      const forget = (): void => void this.#starting.delete(started);
      this.#loans.set(host, started);
      this.#starting.add(started);
      started.then(forget, forget);
    }
    return (await loan).createPool(options);
  }

  /** A database that another run of this thread is using stays until that run ends. */
  async close(): Promise<void> {
    // The connections do not keep the process alive.
    const keepAlive = setInterval(() => undefined, 1_000);
    let refusal: Error | undefined;
    try {
      await Promise.allSettled(this.#starting);
      await Promise.all(this.#idle.splice(0).map((database) => database.close()));
    } finally {
      clearInterval(keepAlive);
      refusal = connectionGuard().endRun(this.#settings.code);
    }
    if (refusal !== undefined) throw refusal;
  }

  async #lend(host: StoreHost): Promise<Loan> {
    let database: Database | undefined;
    try {
      const taken = (database = this.#idle.pop() ?? (await this.#open(host.nowMs)));
      const loan = await taken.lend(host, () => this.#idle.push(taken));
      host.attach(loan);
      connectionGuard().setTarget(host, taken.childTarget);
      return loan;
    } catch (error) {
      await database?.close().catch(() => undefined);
      throw toAdapterError(error);
    }
  }

  async #open(nowMs: number): Promise<Database> {
    const { url, mayUsePglite, source } = this.#settings;
    if (url === undefined && !mayUsePglite)
      throw environmentError(
        `scratchDatabase at ${source} needs a PostgreSQL server, but its \`url\` is not set`,
        serverAdvice,
      );
    await importPeer('pg', () => import('pg'), 'Run: npm install --save-dev pg');
    const { Database } = await import('./database.ts');
    return Database.open(this.#settings, nowMs);
  }
}
