/** A query outside a transaction can be overtaken before its commit, and is otherwise unchanged. */
import type { Pool, PoolClient } from 'pg';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres, needsPostgres } from '../../../../../bench/postgres/server.ts';
import { schema, send, statements } from '../../../../../bench/postgres/statements.ts';
import type { SubjectRuntime } from '../../../../../conformance/base/runtime/subjectRuntime.ts';
import { defineRunningBinding, replayBinding } from '../../../../../conformance/index.ts';
import {
  scratchDatabase,
  type ScratchDatabase,
  type ScratchPool,
} from '../../../../../conformance/postgres.ts';
import type { ReplayReport } from '../../../../../conformance/results/schemas/replayReport.ts';
import { read, write } from './anomalies.ts';
import { cellsSchema, inInstance, search, useServer, type Actions } from './fixtures.ts';

const server = useServer(afterAll);

const deferredTrigger = (table: string, body: string): string => `CREATE TABLE ${table} (n int);
  CREATE FUNCTION on_${table}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${body}; RETURN NULL; END $$;
  CREATE CONSTRAINT TRIGGER late AFTER INSERT ON ${table} INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION on_${table}()`;
const fullSchema = `${schema};
  CREATE TABLE notes (job int REFERENCES jobs INITIALLY DEFERRED UNIQUE INITIALLY DEFERRED);
  CREATE PROCEDURE tag_twice() LANGUAGE plpgsql AS $$ BEGIN
    INSERT INTO tags VALUES ('a'); COMMIT; INSERT INTO tags VALUES ('b'); END $$;
  ${deferredTrigger('seats', "IF (SELECT count(*) FROM seats) > 1 THEN RAISE 'full'; END IF")};
  ${deferredTrigger('orders', 'INSERT INTO notes VALUES (9); INSERT INTO jobs VALUES (9)')}`;
const insert = "INSERT INTO tags VALUES ('a')";

async function race(sql: string, faults = 0): Promise<ReplayReport> {
  const database = scratchDatabase({ url: server().url, schema: fullSchema });
  const binding = defineRunningBinding<ScratchPool>({
    name: 'statement',
    stepMs: 60_000,
    start: (_constants, _initial, runtime) => database.pool(runtime),
    actions: { Send: (pool, { caller }: { caller: string }) => send(pool, sql, caller) },
    args: { Send: { caller: ['ann', 'bob'] } },
    overlap: { faults },
  });
  return (await replayBinding(binding, { steps: 60, gaps: {} })).report;
}

describe.skipIf(!hasPostgres)(`two calls of one query ${needsPostgres}`, () => {
  // `npm run bench -- statementRaces` confirms these verdicts without Bisim.
  it.each(statements)('$name: safe is $isSafe', { tags: 'full' }, async ({ sql, isSafe }) => {
    const { verdict, failures, schedules } = await race(sql);
    expect(failures.map(({ kind }) => kind)).toEqual(isSafe ? [] : ['forbidden']);
    expect(verdict === 'ok').toBe(isSafe);
    expect(schedules?.hasStoreRace).toBeUndefined();
  });

  it.each([
    'BEGIN; SELECT bump(); COMMIT',
    'DO $$ BEGIN PERFORM bump(); END $$',
    'INSERT INTO seats VALUES (1)',
  ])('race in %s', { tags: 'full' }, async (sql) => {
    expect((await race(sql)).failures.map(({ kind }) => kind)).toEqual(['forbidden']);
  });

  it(
    'let no time pass before a commit, so the loser of a lock sees the write after a delay',
    { tags: 'full' },
    async () => {
      const database = scratchDatabase({ url: server().url, schema: cellsSchema });
      const lockSql = "SELECT name FROM cells WHERE name = 'x' FOR UPDATE NOWAIT";
      const sql = `UPDATE cells SET n = 1 WHERE name = (${lockSql})`;
      let losses = 0;
      const set = async (pool: Pool): Promise<void> => {
        await pool.query(sql).catch(async () => {
          losses += 1;
          await new Promise((resolve) => setTimeout(resolve, 100));
          expect(await read(pool, 'x')).toBe(1);
        });
      };
      const { verdict } = await search(database, { Set: [() => ({ x: 1 }), set] }, 60);
      expect(verdict).toBe('ok');
      expect(losses).toBeGreaterThan(0);
    },
  );

  it('keep SKIP LOCKED correct beside a reader', async () => {
    const database = scratchDatabase({ url: server().url, schema: cellsSchema });
    const take = `UPDATE cells SET n = 1
      WHERE name = (SELECT name FROM cells WHERE name = 'x' AND n = 0 FOR UPDATE SKIP LOCKED)`;
    const actions: Actions = {
      Take: [
        ({ x }) => x === 0 && { x: 1 },
        async (pool) => (await pool.query(take)).rowCount === 1,
      ],
      IsFree: [({ x }) => x === 0 && {}, async (pool) => (await read(pool, 'x')) === 0],
    };
    expect((await search(database, actions, 300)).verdict).toBe('ok');
  });

  it(
    'complete the first bound with a budget that just sufficed in 0.4.0',
    { tags: 'full' },
    async () => {
      const database = scratchDatabase({ url: server().url, schema: cellsSchema });
      const actions: Actions = { Set: [() => ({ x: 1 }), (pool) => write(pool, 'x', 1)] };
      const { schedules } = await search(database, actions, 50);
      expect(schedules!.completed).toContainEqual({ calls: 2, preemptions: 1, faults: 0 });
    },
  );

  it(
    'keep a deferred unique constraint, also with lost replies and crashes',
    { tags: 'full' },
    async () => {
      expect((await race('INSERT INTO notes VALUES (1)', 1)).verdict).toBe('ok');
    },
  );
});

describe.skipIf(!hasPostgres)(`a query that stops at its commit ${needsPostgres}`, () => {
  let database: ScratchDatabase;
  beforeAll(() => void (database = scratchDatabase({ url: server().url, schema: fullSchema })));

  function atEachCommit(subject: SubjectRuntime, intervene: () => unknown): void {
    subject.controller = {
      mayPreempt: true,
      mayAdvance: true,
      isCallWaiting: false,
      hasOverlap: false,
      wantsCallSites: false,
      timeLimitMs: Infinity,
      hold: async ({ kind }) => void (kind === 'commit' && (await intervene())),
      noteUnpaused: () => undefined,
      noteBlocked: () => undefined,
      runningCall: () => undefined,
      onAdvance: () => undefined,
    };
  }

  /** SAVEPOINT shows whether a transaction has stayed open. */
  const effectsOf = (texts: readonly string[], onCommit?: () => void): Promise<unknown> =>
    inInstance(database, async (pool, _runtime, subject) => {
      if (onCommit !== undefined) atEachCommit(subject, onCommit);
      const client = await pool.connect();
      const replies: string[] = [];
      for (const text of [...texts, 'SAVEPOINT probe'])
        replies.push(await client.query(text).then(JSON.stringify, String));
      return { replies, rows: await pool.dump() };
    });

  it.each<[string[], number]>([
    [[`${insert} RETURNING name; -- done`], 1],
    [['TABLE tags', 'SELECT lower(name) FROM tags', 'DELETE FROM tags'], 0],
    [['SELECT FROM jobs FOR SHARE'], 1],
    [['VACUUM tags', 'CREATE INDEX CONCURRENTLY i ON tags (name)', 'DROP INDEX CONCURRENTLY i'], 0],
    [['LOCK tags', `${insert}; VACUUM`, `${insert}; SAVEPOINT s`, `${insert}; SELECT 1 / 0`], 0],
    [['INSERT INTO tags VALUES ($1)', 'INSERT INTO', `${insert}; ROLLBACK`], 0],
    [['CALL tag_twice()', `DO $$ BEGIN ${insert}; COMMIT; END $$`], 1],
    [['INSERT INTO notes VALUES (7)', 'INSERT INTO orders VALUES (1)'], 0],
    [
      [
        `SET LOCAL work_mem = 77; SET lock_timeout = 999; ${insert}`,
        'SHOW work_mem; SHOW lock_timeout',
      ],
      1,
    ],
    [
      [
        'SET default_transaction_isolation = serializable',
        `${insert} RETURNING current_setting('transaction_isolation')`,
      ],
      1,
    ],
    [
      [
        'SELECT pg_advisory_lock(1), pg_advisory_xact_lock(2), bump()',
        "SELECT objid FROM pg_locks WHERE locktype = 'advisory'",
      ],
      1,
    ],
    [[`LISTEN news; NOTIFY news; ${insert}`, 'SELECT pg_listening_channels()'], 1],
    [[`BEGIN; ${insert}; COMMIT; TABLE tags`, 'BEGIN', `${insert}; COMMIT AND CHAIN`], 2],
    [[`BEGIN; ${insert}; COMMIT; ${insert}`, `${insert}; BEGIN`, insert], 1],
    [[`BEGIN; ${insert}; SELECT 1 / 0; COMMIT`], 0],
  ])('keeps the effects of %j, with %i more steps', async (texts, expected) => {
    let commits = 0;
    expect(await effectsOf(texts, () => (commits += 1))).toEqual(await effectsOf(texts));
    expect(commits).toBe(expected);
  });

  it.each([
    ['CALL tag_twice()', true],
    ['DO $$ BEGIN CALL tag_twice(); END $$', true],
    [`DO $$ BEGIN ${insert}; COMMIT; END $$`, true],
    [`BEGIN; ${insert}; COMMIT; ${insert}`, true],
    [`BEGIN; ${insert}; COMMIT`, false],
    ["DO $$ BEGIN INSERT INTO tags VALUES ('commit'); END $$", false],
  ])('reports an inner commit of %s: %s', (text, isReported) =>
    inInstance(database, async (pool, _runtime, subject) => {
      atEachCommit(subject, () => undefined);
      await pool.query(text);
      const ids = [...subject.storeUse!.gaps.values()].map(({ id }) => id);
      expect(ids.includes('unscheduled-step')).toBe(isReported);
    }),
  );

  it.each<[string, (client: PoolClient, subject: SubjectRuntime) => void]>([
    ['is destroyed', (client) => client.release(true)],
    ['crashes', (_client, subject) => subject.crash()],
  ])('commits if its client %s', (_, lose) =>
    inInstance(database, async (pool, _runtime, subject) => {
      const client = await pool.connect();
      atEachCommit(subject, () => lose(client, subject));
      await expect(client.query(insert)).rejects.toThrow('Connection terminated');
      expect((await pool.dump())['tags']).toEqual([{ name: 'a' }]);
    }),
  );
});
