/**
 * The backend of the option `pglite`. PGlite has one connection, so a session keeps it from BEGIN to
 * COMMIT, and the statements of the others are blocked meanwhile. `pg` talks to it in the wire
 * protocol, so that results and errors are the same as from a server.
 */
import { Duplex } from 'node:stream';
import pg from 'pg';
import { realTimers } from '../runtime/realTimers.ts';
import type { StoreHost } from '../runtime/storeHost.ts';
import { Connection, defaultsSql } from './connection.ts';
import { environmentError, importPeer } from './errors.ts';
import { Sessions, type Backend, type Session, type Statement } from './sessions.ts';

interface Pglite {
  execProtocolRaw(message: Uint8Array): Promise<Uint8Array>;
  close(): Promise<void>;
}

/** AuthenticationOk and ReadyForQuery. */
const greeting = Buffer.from('R\0\0\0\x08\0\0\0\0Z\0\0\0\x05I', 'latin1');
/** The types of the messages after which a client waits: Query, Sync and Flush. */
const finalMessageTypes = Buffer.from('QSH');
const serverAdvice = 'Give `scratchDatabase` the `url` of a PostgreSQL server.';
/** Idleness is counted in ticks, so that a descheduled process does not mistake it for a hang. */
const tickMs = 100;
const stuckAfterTicks = 30;
/** No view lists custom settings such as `app.tenant`, so names are taken from the statements. */
const settingPattern =
  /(?:(?:^|[;']|\bbegin)\s*set\s+(?:session\s+)?"?|set_config\s*\(\s*'?)(?!local\b|transaction)([\w.$]+)/gim;
/** SET has a special syntax for these. The role is last, as it may lack the right to set the others. */
const specialSettings = ['timezone', 'search_path', 'default_transaction_isolation', 'role'];

class PgliteSocket extends Duplex {
  #messages: Buffer[] | undefined;
  readonly #database: Pglite;

  constructor(database: Pglite) {
    super();
    this.#database = database;
  }

  setNoDelay(): void {}

  connect(): void {
    process.nextTick(() => this.emit('connect'));
  }

  override _read(): void {}

  override _write(message: Buffer, _encoding: string, done: (error?: Error) => void): void {
    if (this.#messages === undefined) {
      this.#messages = [];
      this.push(greeting);
      return done();
    }
    this.#messages.push(message);
    if (!finalMessageTypes.includes(message[0]!)) return done();
    this.#database.execProtocolRaw(Buffer.concat(this.#messages.splice(0))).then((reply) => {
      this.push(Buffer.from(reply));
      done();
    }, done);
  }
}

class PgliteSessions extends Sessions {
  /** The session whose transaction is open. */
  #holder: Session | undefined;
  /** The session whose settings the connection has. */
  #current: Session | undefined;
  #timer: NodeJS.Timeout | undefined;
  readonly #connection: Connection;
  readonly #settingNames: Set<string>;

  constructor(host: StoreHost, connection: Connection, settingNames: Set<string>) {
    super(host);
    this.#connection = connection;
    this.#settingNames = settingNames;
    host.noteGap({
      id: 'single-connection',
      text: 'without a server, the code ran on PGlite: one transaction at a time, and by default as a superuser, who bypasses row security',
    });
  }

  override async stop(): Promise<void> {
    await super.stop();
    realTimers.clearTimeout(this.#timer);
    await this.#connection.reset();
  }

  protected async settle(): Promise<void> {
    realTimers.clearTimeout(this.#timer);
    for (;;) {
      const next = this.running.find(({ session }) => session === (this.#holder ?? session));
      if (next === undefined) break;
      if (this.host.isServingActions && /\bpg_(try_)?advisory_lock/i.test(next.config.text))
        throw environmentError(
          "PGlite cannot keep one session's advisory lock from another",
          serverAdvice,
        );
      this.active.add(next.session);
      await this.#switchSettings(next);
      next.outcome = await this.#connection.run(next.config, this.host.nowMs);
      this.#holder = this.#connection.isInTransaction ? next.session : undefined;
    }
    for (const statement of this.running) this.noteBlocked(statement, [this.#holder!]);
    if (this.running.length > 0) this.#failAfter(stuckAfterTicks);
  }

  protected async rollBack(session: Session): Promise<void> {
    for (const statement of this.running)
      if (statement.session === session)
        statement.outcome = { error: new Error('Connection terminated') };
    if (session !== this.#holder) return;
    this.#holder = undefined;
    await this.#connection.rollBack();
  }

  protected async disconnect(session: Session): Promise<void> {
    this.active.delete(session);
    await this.rollBack(session);
  }

  /** Otherwise one session would run with the role or the tenant of another. */
  async #switchSettings({ session, config, storeCall }: Statement): Promise<void> {
    if (storeCall === undefined) return;
    const connection = this.#connection;
    const settingNames = this.#settingNames;
    const previous = this.#current;
    this.#current = session;
    if (previous === undefined) await connection.reset(defaultsSql('%'));
    else if (previous !== session && settingNames.size > 0) {
      const names = [...settingNames, ...specialSettings].map(pg.escapeLiteral).join();
      const rows =
        await connection.query(`SELECT format('RESET ROLE; SELECT set_config(%L, %L, false)', name, value)
        FROM unnest(ARRAY[${names}]) name, current_setting(name, true) value WHERE value IS NOT NULL`);
      previous.settingsSql = rows.join(';');
      await connection.reset(`${defaultsSql('%')}; ${session.settingsSql ?? ''}`);
    }
    for (const [, name] of config.text.matchAll(settingPattern))
      settingNames.add(name!.replace(/^\$(\d+)/, (_, n) => String(config.values?.[n - 1])));
  }

  /** On a server the statement might not wait at all, so this hang must not count as a violation. */
  #failAfter(ticks: number): void {
    if (ticks > 0) {
      this.#timer = realTimers.setTimeout(() => this.#failAfter(ticks - 1), tickMs);
      return;
    }
    void this.thenSettle(() => {
      throw environmentError(
        'a statement needs a second connection while a transaction stays open, and PGlite has only one',
        serverAdvice,
      );
    });
  }
}

export async function openPglite(): Promise<Backend> {
  // A computed name keeps PGlite's declarations, which need those of Emscripten, out of the build.
  const name = '@electric-sql/pglite';
  const { PGlite } = await importPeer(
    name,
    () => import(name) as Promise<{ PGlite: { create(): Promise<Pglite> } }>,
    `${serverAdvice} Or run: npm install --save-dev ${name}`,
  );
  const database = await PGlite.create();
  const socket = new PgliteSocket(database);
  const client = new pg.Client({ stream: () => socket, user: 'postgres', ssl: false });
  const monitor = new Connection(client);
  await client.connect();
  const settingNames = new Set<string>();
  return {
    monitor,
    createSessions: (host) => new PgliteSessions(host, monitor, settingNames),
    close() {
      socket.destroy();
      return database.close();
    },
  };
}
