/**
 * Runs each session on a connection of its own. As in PostgreSQL's isolation tester, a statement is
 * blocked if the server says that it waits for another of these sessions: for a lock of any kind, or
 * for a safe snapshot. Timers decide only when to ask, and never the answer.
 */
import pg from 'pg';
import { realTimers } from '../runtime/realTimers.ts';
import type { StoreHost } from '../runtime/storeHost.ts';
import { shorten } from '../text/shorten.ts';
import type { Connection, Outcome } from './connection.ts';
import { hasInnerCommit, runUntilCommit, type Uncommitted } from './implicitCommit.ts';
import { Sessions, type Session, type Statement } from './sessions.ts';

export interface Connections {
  readonly monitor: Connection;
  take(): Promise<Connection>;
  giveBack(connection: Connection): void;
}

/** For each running statement, the sessions for which it waits. */
type WaitGraph = ReadonlyMap<Statement, readonly Session[]>;

const probeDelayMsMin = 2;
const probeDelayMsMax = 32;
const quotedLengthMax = 60;
const queryCanceled = '57014';
const terminated = (): Outcome => ({ error: new Error('Connection terminated') });

export class ServerSessions extends Sessions {
  #onReply: (() => void) | undefined;
  #brokenBy: { readonly error: unknown } | undefined;
  #isSettling = false;
  readonly #connections: Connections;

  constructor(host: StoreHost, connections: Connections) {
    super(host);
    this.#connections = connections;
  }

  protected async settle(): Promise<void> {
    this.#isSettling = true;
    try {
      for (const statement of this.running) if (!statement.isSent) await this.#send(statement);
      await this.#awaitEndOrBlock();
      if (this.#brokenBy !== undefined) throw this.#brokenBy.error;
    } finally {
      this.#isSettling = false;
    }
  }

  protected async rollBack(session: Session): Promise<void> {
    await this.#interrupt(session);
    await session.connection?.rollBack();
  }

  protected async disconnect(session: Session): Promise<void> {
    const { connection } = session;
    if (connection === undefined) return;
    await this.#interrupt(session);
    session.connection = undefined;
    this.active.delete(session);
    if (session.lastCall !== undefined) await connection.reset();
    this.#connections.giveBack(connection);
  }

  async #send(statement: Statement): Promise<void> {
    const { session, finish } = statement;
    if (finish !== undefined && !session.owesCommit) {
      statement.outcome = terminated();
      return;
    }
    session.owesCommit = false;
    if (statement.stopsAtCommit) await this.#noteInnerCommit(statement);
    session.connection ??= await this.#connections.take();
    this.active.add(session);
    statement.isSent = true;
    void this.#run(statement, session.connection)
      .catch((error: unknown) => (this.#brokenBy = { error }))
      .then((outcome) => {
        statement.outcome = outcome;
        this.#onReply?.();
        // A wait can also end by itself, as at a `lock_timeout`.
        if (!this.#isSettling && !this.isStopped) void this.thenSettle(() => undefined);
      });
  }

  async #run(statement: Statement, connection: Connection): Promise<Outcome | Uncommitted> {
    const { session, config, stopsAtCommit, finish } = statement;
    if (finish !== undefined) return finish();
    if (!stopsAtCommit) return connection.run(config, this.host.nowMs);
    const outcome = await runUntilCommit(connection, config, this.host.nowMs);
    if (!('finish' in outcome)) return outcome;
    // A waiter ends within the step of the call that wakes it, and saved schedules rely on that.
    if (statement.wasBlocked) return outcome.finish();
    session.owesCommit = true;
    return outcome;
  }

  async #awaitEndOrBlock(): Promise<void> {
    const mayBlock = [...this.active].some(({ connection }) => connection!.isInTransaction);
    let delayMs = mayBlock && this.active.size > 1 ? probeDelayMsMin : probeDelayMsMax / 2;
    for (let hasProbed = false; !this.isStopped;) {
      const { running } = this;
      if (running.length === 0) return;
      if (hasProbed || running.some(({ wasBlocked }) => !wasBlocked)) {
        if (await this.#awaitReply(delayMs)) continue;
        delayMs = Math.min(2 * delayMs, probeDelayMsMax);
      }
      const waits = await this.#probe(running);
      hasProbed = true;
      if (running.some((each) => each.outcome || waits.get(each)!.length === 0)) continue;
      for (const [statement, holders] of waits) this.noteBlocked(statement, holders);
      const victim = running.find((statement) => isOnCycle(statement, waits));
      // A commit for which a statement waits is the next step, so no second waiter can join that one.
      const waiters = [...waits.values()].filter((holders) =>
        holders.some((each) => !each.owesCommit),
      );
      // One COMMIT can wake both waiters, which then race on the server.
      if (victim === undefined) return waiters.length > 1 ? this.host.noteRace() : undefined;
      if (running.length === 2 || (await this.#waitOnlyForRows(running))) await this.#abort(victim);
    }
  }

  async #probe(running: readonly Statement[]): Promise<WaitGraph> {
    const columns = running.map(({ session }) => {
      const { pid } = session.connection!;
      return `array_to_json(pg_blocking_pids(${pid}) || pg_safe_snapshot_blocking_pids(${pid}))`;
    });
    const [row] = await this.#connections.monitor.query(`SELECT ${columns.join()}`);
    return new Map(
      running.map((statement, i) => {
        const pids = JSON.parse(row![i]!) as number[];
        return [statement, [...this.active].filter((each) => pids.includes(each.connection!.pid))];
      }),
    );
  }

  /**
   * The server may break a longer cycle without a victim, by reordering the queue for a table or an
   * advisory lock. Such a cycle is left to it.
   */
  async #waitOnlyForRows(running: readonly Statement[]): Promise<boolean> {
    const pids = running.map(({ session }) => session.connection!.pid).join();
    const others = await this.#connections.monitor.query(
      `SELECT FROM pg_locks WHERE pid IN (${pids}) AND NOT granted AND locktype NOT IN ('transactionid', 'tuple')`,
    );
    return others.length === 0;
  }

  /**
   * Ends a deadlock as the server would after `deadlock_timeout`: the longest waiter fails. Lowering
   * that timeout instead would need a superuser, and would leave the victim to chance.
   */
  async #abort(victim: Statement): Promise<void> {
    await this.#cancel(victim);
    const { error } = victim.outcome as { error?: pg.DatabaseError };
    if (error?.code !== queryCanceled) return;
    const deadlock = new pg.DatabaseError('deadlock detected', error.length, 'error');
    victim.outcome = { error: Object.assign(deadlock, { severity: 'ERROR', code: '40P01' }) };
  }

  async #interrupt(session: Session): Promise<void> {
    const statement = this.running.find((each) => each.session === session);
    if (statement !== undefined) {
      await this.#cancel(statement);
      statement.outcome = terminated();
    }
    if (!session.owesCommit) return;
    // A real server has the whole query by now, and commits without its client.
    session.owesCommit = false;
    await session.connection!.run({ text: 'COMMIT' }, this.host.nowMs);
  }

  /** The server ignores a request that arrives before the statement. */
  async #cancel(statement: Statement): Promise<void> {
    const { pid } = statement.session.connection!;
    while (statement.outcome === undefined) {
      await this.#connections.monitor.query(`SELECT pg_cancel_backend(${pid})`);
      if (statement.outcome === undefined) await this.#awaitReply(probeDelayMsMax);
    }
  }

  async #noteInnerCommit({ config: { text } }: Statement): Promise<void> {
    if (!(await hasInnerCommit(text, this.#connections.monitor.query))) return;
    const start = shorten(text.trim().replaceAll(/\s+/g, ' '), quotedLengthMax);
    this.host.noteGap({
      id: 'unscheduled-step',
      text: `no other call ran just before or after a COMMIT in the middle of a query: ${start}`,
      next: 'In the code, send each transaction as a query of its own. Otherwise, accept this gap in `gaps.accept` of bisim.config.ts.',
    });
  }

  #awaitReply(ms: number): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = realTimers.setTimeout(resolve, ms, false);
      this.#onReply = () => {
        realTimers.clearTimeout(timer);
        resolve(true);
      };
    });
  }
}

function isOnCycle(start: Statement, waits: WaitGraph): boolean {
  const reached = new Set(waits.get(start));
  for (const session of reached) {
    for (const [statement, holders] of waits)
      if (statement.session === session) for (const holder of holders) reached.add(holder);
  }
  return reached.has(start.session);
}
