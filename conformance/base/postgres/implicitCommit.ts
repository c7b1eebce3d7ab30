/**
 * Runs a query up to its commit, so that a schedule can let other calls overtake it there. Two calls of
 * `INSERT … WHERE NOT EXISTS` both insert only if the second takes its snapshot in that interval.
 *
 * BEGIN is sent after the statement, but before the message that would end its implicit transaction.
 * The server then turns that transaction into a block. The statement itself runs outside any block, as
 * the code sent it, so a procedure may commit, and settings and isolation are the session's own.
 */
import pg from 'pg';
import type { Connection, Outcome, Query } from './connection.ts';
import { keyOf, statementsOf, type Token } from './sqlTokens.ts';

/** A query that has done all but commit. Its commit waits for no lock. */
export interface Uncommitted {
  /** Commits, and gives the outcome of the whole query. */
  readonly finish: () => Promise<Outcome>;
}

/**
 * Tells whether the transaction has written or locked a row.
 *
 * Deferred constraints are checked now, since a rival can also come between that check and the commit. If
 * one fails, the check is undone and left to an immediate commit, which gives the real result.
 * `nextval` takes a transaction id only now and then, so any use of a sequence counts, and runs repeat.
 */
export const commitFunctionSql = `CREATE FUNCTION _bisim.prepare_commit() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN
    SET CONSTRAINTS ALL IMMEDIATE;
    IF pg_current_xact_id_if_assigned() IS NOT NULL THEN RETURN true; END IF;
    RETURN EXISTS (SELECT FROM pg_locks JOIN pg_sequence ON seqrelid = relation WHERE pid = pg_backend_pid());
  EXCEPTION WHEN OTHERS OR assert_failure THEN RETURN false; END $$`;

const writeCommand = /^(insert|update|delete|merge|truncate|call|do|execute)$/;
const readCommand = /^(select|with|values|table|\()$/;
const writeOrLockWord = /^(insert|update|delete|merge|share)$/;
/** Before a parenthesis, these call nothing that writes. A word that is missing only costs time. */
const harmlessWord =
  /^([-+*/=<>,(]|select|from|join|on|where|and|or|not|in|any|exists|as|count|sum|min|max|coalesce|now)$/;
const beginCommand = /^(begin|start)$/;
const commitCommand = /^(commit|end)$/;
const otherControlCommand = /^(rollback|abort|savepoint|release|prepare)$/;

const startsWith =
  (command: RegExp) =>
  (tokens: readonly Token[]): boolean =>
    command.test(tokens[0]!.key);

/** Spares plain reads the question to the server. */
function mayWrite(tokens: readonly Token[]): boolean {
  if (!startsWith(readCommand)(tokens)) return startsWith(writeCommand)(tokens);
  return tokens.some(
    ({ key }, i) =>
      writeOrLockWord.test(key) || (tokens[i + 1]?.key === '(' && !harmlessWord.test(key)),
  );
}

/** The last commit of a query: an implicit one after one or several statements, or the offset of a COMMIT. */
type CommitPlace = 'after one' | 'after several' | number;

function commitPlaceOf(config: pg.QueryConfig, isInTransaction: boolean): CommitPlace | undefined {
  const { text, values, rows, queryMode } = config as pg.QueryConfig & Record<string, unknown>;
  if ((isInTransaction && !text.includes(';')) || rows !== undefined) return undefined;
  const statements = statementsOf(text).filter(({ length }) => length > 0);
  const has = (word: string): boolean => statements.flat().some(({ key }) => key === word);
  const isExtended = Boolean(values?.length) || queryMode === 'extended';
  // The semicolons of BEGIN ATOMIC end no statement.
  if (!statements.some(mayWrite) || (has('create') && has('atomic'))) return undefined;
  // The server rejects these, with an error that depends on the protocol.
  if (isExtended ? statements.length > 1 : statements.length === 1 && has('$1')) return undefined;
  const commitAt = statements.findLastIndex(startsWith(commitCommand));
  const last = statements.slice(commitAt + 1);
  if (commitAt >= 0 && !last.some(mayWrite)) {
    const isBlock = isInTransaction || statements.slice(0, commitAt).some(startsWith(beginCommand));
    return isBlock ? statements[commitAt]![0]!.offset : undefined;
  }
  const staysOpen = commitAt < 0 ? isInTransaction : has('chain');
  if (
    staysOpen ||
    last.some(startsWith(beginCommand)) ||
    last.some(startsWith(otherControlCommand))
  )
    return undefined;
  return statements.length > 1 ? 'after several' : 'after one';
}

/** Whether a query may commit writes where it cannot be stopped: in a procedure, or before its last transaction. */
export async function hasInnerCommit(text: string, query: Query): Promise<boolean> {
  if (!/\b(call|commit|end)\b/i.test(text)) return false;
  const statements = statementsOf(text).filter(({ length }) => length > 0);
  const betweenWrites = statements.slice(
    statements.findIndex(mayWrite),
    statements.findLastIndex(mayWrite),
  );
  if (betweenWrites.some(startsWith(commitCommand))) return true;
  const words = statements
    .filter(startsWith(/^(call|do)$/))
    .flatMap((tokens) =>
      tokens[0]!.key === 'do'
        ? tokens.flatMap(({ value = '' }) => statementsOf(value).flat())
        : tokens,
    )
    .map(({ key }) => key);
  if (words.includes('commit')) return true;
  if (!words.includes('call')) return false;
  const procedures = await query(`WITH RECURSIVE committing AS (
      SELECT proname FROM pg_proc WHERE prokind = 'p' AND prosrc ~* '[[:<:]]commit[[:>:]]'
      UNION SELECT p.proname FROM pg_proc p, committing c WHERE prokind = 'p' AND strpos(lower(prosrc), lower(c.proname)) > 0
    ) TABLE committing`);
  return procedures.some(([name]) => words.includes(keyOf(name!)));
}

/** Uses the extended protocol, since a procedure cannot commit in a text of several statements. */
class QueryThenBegin extends pg.Query {
  requiresPreparation(): boolean {
    return true;
  }

  /** In `pg`, it sends Execute and Sync. */
  _getRows(connection: pg.Connection): void {
    connection.execute({}, true);
    connection.parse({ name: '', text: 'BEGIN', types: [] }, true);
    connection.bind({}, true);
    connection.execute({}, true);
    connection.sync();
  }
}

function sendThenBegin(client: pg.Client, config: pg.QueryConfig): Promise<unknown> {
  return new Promise((resolve, reject) => {
    client.query(
      new QueryThenBegin(config, (error, value) => (error ? reject(error) : resolve(value))),
    );
  });
}

/** Like `connection.run`, but stops before the commit if the query has written or locked a row. */
export async function runUntilCommit(
  connection: Connection,
  config: pg.QueryConfig,
  nowMs: number,
): Promise<Outcome | Uncommitted> {
  const place = commitPlaceOf(config, connection.isInTransaction);
  if (place === undefined) return connection.run(config, nowMs);
  const run = (text: string): Promise<Outcome> =>
    connection.run({ ...config, text, values: [] }, nowMs);
  const isExplicit = typeof place === 'number';
  const head = await (place === 'after one'
    ? connection.run(config, nowMs, sendThenBegin)
    : run(isExplicit ? config.text.slice(0, place) : `${config.text}\n;BEGIN`));
  // The server knows nothing of an error in one of the code's type parsers, and commits.
  if ('error' in head && head.error instanceof pg.DatabaseError) return head;
  const finish = async (): Promise<Outcome> => {
    const tail = await run(isExplicit ? config.text.slice(place) : 'COMMIT');
    if ('error' in head) return head;
    if ('error' in tail) return tail;
    const results = isExplicit
      ? [head.value, tail.value].flat()
      : (head.value as unknown[]).slice(0, -1);
    return { value: results.length === 1 ? results[0] : results };
  };
  if (!connection.isInTransaction) return finish();
  const prepared = await run('SELECT WHERE _bisim.prepare_commit()');
  if ('value' in prepared)
    return (prepared.value as pg.QueryResult).rowCount === 1 ? { finish } : finish();
  // It was cancelled while a deferred constraint waited for a lock.
  await connection.query('ROLLBACK');
  return prepared;
}
