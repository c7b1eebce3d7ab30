/**
 * Runs the statements of one instance of the code. After each, it waits until every statement has
 * either ended or is blocked, and only then delivers the replies, in the order of the statements. The
 * runtime stands still meanwhile, so the speed of the server cannot change a schedule.
 */
import type pg from 'pg';
import type { StoreCall } from '../runtime/controller.ts';
import type { StoreHost } from '../runtime/storeHost.ts';
import type { Connection, Outcome } from './connection.ts';
import { toAdapterError } from './errors.ts';
import type { Uncommitted } from './implicitCommit.ts';

/** What the code takes for a connection. It runs one statement at a time. */
export interface Session {
  /** Assigned by its first statement. */
  connection?: Connection | undefined;
  /** On PGlite: SQL that restores its settings after another session has had the connection. */
  settingsSql?: string;
  /** Absent if only the adapter has used the session. */
  lastCall?: StoreCall | undefined;
  /** Its query is paused before its commit. */
  owesCommit?: boolean;
}

export interface Statement {
  readonly session: Session;
  readonly config: pg.QueryConfig;
  readonly storeCall: StoreCall | undefined;
  readonly stopsAtCommit?: boolean;
  /** Present if this is the second step of a query, which commits it. */
  readonly finish?: Uncommitted['finish'];
  readonly deliver: (outcome: Outcome | Uncommitted) => void;
  outcome?: Outcome | Uncommitted;
  isSent?: boolean;
  wasBlocked?: boolean;
}

/** A database, on a server or in PGlite. */
export interface Backend {
  /** For the adapter's own statements, while no instance is using the database. */
  readonly monitor: Connection;
  createSessions(host: StoreHost): Sessions;
  /** Closes the idle connections, since only new ones get the defaults that a migration has set. */
  closeIdle?(): void;
  close(): Promise<void>;
}

export abstract class Sessions {
  protected isStopped = false;
  /** The statements whose replies have not been delivered, oldest first. */
  protected pending: Statement[] = [];
  /** The sessions that have a connection. */
  protected readonly active: Set<Session> = new Set();
  #queue: Promise<void> = Promise.resolve();

  constructor(protected readonly host: StoreHost) {}

  /** Never settles once the instance has stopped, as its timers never fire. */
  async execute(session: Session, config: pg.QueryConfig, storeCall?: StoreCall): Promise<unknown> {
    const stopsAtCommit = storeCall !== undefined && this.host.mayBePreempted;
    let outcome = await this.#submit({ session, config, storeCall, stopsAtCommit });
    while ('finish' in outcome) {
      await this.host.pause({ kind: 'commit', storeCall: storeCall! });
      outcome = await this.#submit({ session, config, storeCall, finish: outcome.finish });
    }
    if ('error' in outcome) throw outcome.error;
    return outcome.value;
  }

  #submit(statement: Omit<Statement, 'deliver'>): Promise<Outcome | Uncommitted> {
    const { session, storeCall } = statement;
    return new Promise((deliver) => {
      void this.thenSettle(() => {
        session.lastCall = storeCall ?? session.lastCall;
        this.pending.push({ ...statement, deliver });
      });
    });
  }

  /** Closes a session, which rolls back its transaction and releases its locks. */
  end(session: Session): Promise<void> {
    return this.thenSettle(() => this.disconnect(session));
  }

  /** Rolls back the transactions and releases the locks of all sessions, which stay open. */
  rollBackAll(): Promise<void> {
    return this.thenSettle(async () => {
      for (const session of this.active) await this.rollBack(session);
    });
  }

  /** Resolves when the database is free for another instance. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await this.#queue;
    // Ending the holder of a lock first would let its waiter take effect.
    const waiters = this.running.map(({ session }) => session);
    for (const session of new Set([...waiters, ...this.active])) await this.disconnect(session);
  }

  protected get running(): Statement[] {
    return this.pending.filter(({ outcome }) => outcome === undefined);
  }

  /** Resolves when each pending statement has its outcome or is blocked. */
  protected abstract settle(): Promise<void>;
  protected abstract rollBack(session: Session): Promise<void>;
  protected abstract disconnect(session: Session): Promise<void>;

  protected noteBlocked(statement: Statement, holders: readonly Session[]): void {
    statement.wasBlocked = true;
    const calls = holders.flatMap(({ lastCall }) => lastCall ?? []);
    if (statement.storeCall !== undefined) this.host.noteBlocked(statement.storeCall, calls);
  }

  protected thenSettle(change: () => unknown): Promise<void> {
    const work = async (): Promise<void> => {
      if (this.isStopped) return;
      try {
        await change();
        await this.settle();
      } catch (cause) {
        const error = toAdapterError(cause);
        this.host.fail(error);
        for (const statement of this.pending) statement.outcome = { error };
      }
      if (this.isStopped) return;
      const ended = this.pending.filter(({ outcome }) => outcome !== undefined);
      this.pending = this.running;
      for (const { deliver, outcome } of ended) deliver(outcome!);
    };
    return this.host.awaitStore(() => (this.#queue = this.#queue.then(work)));
  }
}
