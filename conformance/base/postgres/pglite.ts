/**
 * The fallback without a server. PGlite has one connection, so a session keeps it from BEGIN to
 * COMMIT, and the statements of the others are blocked meanwhile. `pg` talks to it in the wire
 * protocol, so that results and errors are the same as from a server.
 */
import { Duplex } from 'node:stream';
import pg from 'pg';
import { realTimers } from '../runtime/realTimers.ts';
import type { StoreHost } from '../runtime/storeHost.ts';
import { Connection } from './connection.ts';
import { environmentError, importPeer } from './errors.ts';
import { Sessions, type Backend, type Session } from './sessions.ts';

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

class PgliteSocket extends Duplex {
  #messages: Buffer[] | undefined;

  constructor(private readonly database: Pglite) {
    super();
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
    this.database.execProtocolRaw(Buffer.concat(this.#messages.splice(0))).then((reply) => {
      this.push(Buffer.from(reply));
      done();
    }, done);
  }
}

class PgliteSessions extends Sessions {
  /** The session whose transaction is open. */
  #holder: Session | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(
    host: StoreHost,
    private readonly connection: Connection,
  ) {
    super(host);
    host.noteGap(
      'single-connection',
      'PGlite ran one transaction at a time, so it produced no lost update, write skew, deadlock or serialization failure between open transactions',
    );
  }

  override async stop(): Promise<void> {
    await super.stop();
    realTimers.clearTimeout(this.#timer);
    await this.connection.reset();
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
      next.outcome = await this.connection.run(next.config, this.host.nowMs);
      this.#holder = this.connection.isInTransaction ? next.session : undefined;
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
    await this.connection.rollBack();
  }

  protected async disconnect(session: Session): Promise<void> {
    this.active.delete(session);
    await this.rollBack(session);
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
  return {
    monitor,
    createSessions: (host) => new PgliteSessions(host, monitor),
    close() {
      socket.destroy();
      return database.close();
    },
  };
}
