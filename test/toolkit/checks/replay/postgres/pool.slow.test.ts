/** Tests what the code sees of a scratch database, on a server and on PGlite. */
import { randomUUID } from 'node:crypto';
import { eq } from 'drizzle-orm';
import { drizzle } from 'drizzle-orm/node-postgres';
import { integer, pgTable, text } from 'drizzle-orm/pg-core';
import knex from 'knex';
import { Kysely, PostgresDialect } from 'kysely';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { withVirtualFunctions } from '../../../../../conformance/base/postgres/virtualFunctions.ts';
import { scratchDatabase, type ScratchDatabase } from '../../../../../conformance/postgres.ts';
import { hasPostgres, needsPostgres } from '../../../../../bench/postgres/server.ts';
import { cellsSchema, inInstance, search, transaction, useServer } from './fixtures.ts';

const server = useServer(afterAll);

const shopSchema = `
  CREATE TABLE orders (
    id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, buyer text, token uuid DEFAULT gen_random_uuid(),
    at timestamptz DEFAULT CURRENT_TIMESTAMP, loud text GENERATED ALWAYS AS (upper(buyer)) STORED);
  CREATE TABLE items (parent int REFERENCES orders ON DELETE RESTRICT, name text, secret float8 DEFAULT random());
  CREATE TABLE log (entry jsonb);
  CREATE FUNCTION log_item() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
    IF TG_OP = 'DELETE' THEN RAISE 'items stay'; END IF;
    INSERT INTO log VALUES (jsonb_build_object('orderId', NEW.parent, 'at', now()));
    RETURN NEW; END $$;
  CREATE TRIGGER logged BEFORE INSERT OR DELETE ON items FOR EACH ROW EXECUTE FUNCTION log_item();
  INSERT INTO orders (buyer) VALUES ('it''s "seeded"');
  INSERT INTO items VALUES (1, 'cup');`;

/** Migrates with a query builder, which then ends the pool. */
async function migrate(pool: pg.Pool): Promise<void> {
  const db = new Kysely({ dialect: new PostgresDialect({ pool }) });
  await db.schema.createTable('notes').addColumn('body', 'text').execute();
  await pool.query(`${cellsSchema}; ${shopSchema}`);
  await db.destroy();
}

const order = async (pool: pg.Pool, buyer: string, item: string): Promise<unknown> =>
  pool.query(
    'WITH o AS (INSERT INTO orders (buyer) VALUES ($1) RETURNING id) INSERT INTO items SELECT id, $2 FROM o',
    [buyer, item],
  );
const rowsOf = async (pool: pg.Pool, sql: string): Promise<unknown[]> =>
  (await pool.query(sql)).rows;
const undo = new Error('undo');

/** Each sets x in a transaction, sets y in a savepoint that it rolls back, and returns the count of the first. */
const builders: Record<string, (pool: pg.Pool, end: () => void) => Promise<unknown>> = {
  async Kysely(pool, end) {
    const db = new Kysely<{ cells: { name: string; n: number } }>({
      dialect: new PostgresDialect({ pool }),
    });
    const tx = await db.startTransaction().setIsolationLevel('serializable').execute();
    const set = (name: string) =>
      tx.updateTable('cells').set({ n: 1 }).where('name', '=', name).executeTakeFirst();
    const { numUpdatedRows } = await set('x');
    const saved = await tx.savepoint('s').execute();
    await set('y');
    await saved.rollbackToSavepoint('s').execute();
    try {
      end();
    } catch (error) {
      await tx.rollback().execute();
      throw error;
    }
    await tx.commit().execute();
    return Number(numUpdatedRows);
  },
  Drizzle(pool, end) {
    const cells = pgTable('cells', { name: text(), n: integer() });
    return drizzle(pool).transaction(async (tx) => {
      const changed = await tx.update(cells).set({ n: 1 }).where(eq(cells.name, 'x')).returning();
      const nested = tx.transaction(async (inner) => {
        await inner.update(cells).set({ n: 1 }).where(eq(cells.name, 'y'));
        throw undo;
      });
      await expect(nested).rejects.toBe(undo);
      end();
      return changed[0]!.n;
    });
  },
  Knex: (pool, end) =>
    knex({ client: 'pg', connectionPool: pool }).transaction(async (tx) => {
      const count = await tx('cells').update({ n: 1 }).where({ name: 'x' });
      const nested = tx.transaction(async (inner) => {
        await inner('cells').update({ n: 1 }).where({ name: 'y' });
        throw undo;
      });
      await expect(nested).rejects.toBe(undo);
      end();
      return count;
    }),
};

function describePool(isPglite: boolean): () => ScratchDatabase {
  let database: ScratchDatabase;
  beforeAll(() => {
    const url = isPglite ? undefined : server().url;
    database = scratchDatabase({
      url,
      pglite: true,
      schema: migrate,
      ignore: ['items.secret', 'notes'],
    });
  });

  it.each(Object.entries(builders))(
    'serves %s, with transactions and savepoints',
    { tags: 'full' },
    (_, change) =>
      inInstance(database, async (pool) => {
        const values = async () =>
          (await pool.dump())['cells']!.map(({ n }) => n).sort((a, b) => Number(a) - Number(b));
        const abort = (): never => {
          throw undo;
        };
        await expect(change(pool, abort)).rejects.toBe(undo);
        expect(await values()).toEqual([0, 0]);
        expect(await change(pool, () => undefined)).toBe(1);
        expect(await values()).toEqual([0, 1]);
        expect(pool.idleCount).toBe(pool.totalCount);
      }),
  );

  it('is a pg.Pool, with each form of query and its errors', () =>
    inInstance(database, async (pool, runtime) => {
      expect(pool).toBeInstanceOf(pg.Pool);
      const sql = 'SELECT $1::int AS n';
      const viaCallback = await new Promise<pg.QueryResult>((done) =>
        pool.connect((_error, client, release) =>
          client!.query(sql, [1], (_failure, result) => (release(), done(result))),
        ),
      );
      expect(viaCallback).toMatchObject({ command: 'SELECT', rowCount: 1, rows: [{ n: 1 }] });
      expect((await pool.query({ text: sql, name: 'one', rowMode: 'array' }, [2])).rows).toEqual([
        [2],
      ]);
      expect((await pool.query({ name: 'one', values: [3] } as pg.QueryConfig)).rows).toEqual([
        { n: 3 },
      ]);
      const types = {
        getTypeParser: () => (value: string) => `<${value}>`,
      } as pg.CustomTypesConfig;
      expect((await pool.query({ text: sql, values: [4], types })).rows).toEqual([{ n: '<4>' }]);
      expect((await (await database.pool(runtime, { types })).query(sql, [5])).rows).toEqual([
        { n: '<5>' },
      ]);
      const error = await new Promise((done) =>
        pool.query('INSERT INTO cells VALUES ($1)', ['x'], done),
      );
      expect(error).toBeInstanceOf(pg.DatabaseError);
      expect(error).toMatchObject({ code: '23505', constraint: 'cells_pkey' });
      expect((await pool.query(sql, [6])).rows).toEqual([{ n: 6 }]);
      await pool.end();
    }));

  it('has the class names of pg, and refuses a second text for a prepared statement', () =>
    inInstance(database, async (pool) => {
      const client = await pool.connect();
      expect([pool, client].map((each) => each.constructor.name)).toEqual(['BoundPool', 'Client']);
      await client.query({ name: 'one', text: 'SELECT 1' });
      await expect(client.query({ name: 'one', text: 'SELECT 2' })).rejects.toThrow('unique');
      client.release();
    }));

  it('makes a caller wait beyond `max`, and runs the statements of a client in order', () =>
    inInstance(database, async (_, runtime) => {
      const pool = await database.pool(runtime, { max: 1 });
      const client = await pool.connect();
      const waiting = rowsOf(pool, 'SELECT n FROM cells LIMIT 1');
      await Promise.all(
        [1, 2, 3, 4].map((n) => client.query('UPDATE cells SET n = 10 * n + $1', [n])),
      );
      expect(pool.waitingCount).toBe(1);
      client.release();
      expect(await waiting).toEqual([{ n: 1234 }]);
    }));

  it('restores rows, their order, sequences, settings and random values for each instance', async () => {
    const run = () =>
      inInstance(database, async (pool) => {
        const before = await rowsOf(pool, 'SHOW work_mem');
        for (const buyer of ['ann', 'bob']) await order(pool, buyer, 'tea');
        await pool.query(
          "SET work_mem = '77kB'; CREATE TABLE IF NOT EXISTS late (id serial); INSERT INTO late DEFAULT VALUES",
        );
        const tables = ['orders', 'items', 'log', 'late'];
        return [
          before,
          ...(await Promise.all(tables.map((name) => rowsOf(pool, `SELECT * FROM ${name}`)))),
        ];
      });
    const first = await run();
    expect(first.map(({ length }) => length)).toEqual([1, 3, 3, 3, 1]);
    expect(await run()).toEqual(first);
  });

  it('follows the virtual clock, which stands still in a transaction', () =>
    inInstance(database, async (pool, runtime) => {
      await runtime.advance(5_000);
      const now = new Date();
      await order(pool, 'ann', 'tea');
      const times = await transaction(pool, 'READ COMMITTED', async (client) => {
        await runtime.advance(1_000);
        return (await client.query("SELECT now(), at FROM orders WHERE buyer = 'ann'"))
          .rows as unknown;
      });
      expect(times).toEqual([{ now, at: now }]);
    }));

  it('dumps the same state whichever ids were drawn, and another for other rows', async () => {
    const dumpAfter = (...orders: [string, string][]) =>
      inInstance(database, async (pool, _, subject) => {
        for (const [buyer, item] of orders) {
          if (buyer === 'gap')
            await pool.query('BEGIN; INSERT INTO orders DEFAULT VALUES; ROLLBACK');
          else await order(pool, buyer, `${item} ${randomUUID()}`);
        }
        return (await subject.dumpStores())[0]!;
      });
    const [ann, bob]: [string, string][] = [
      ['ann', 'tea'],
      ['bob', 'jam'],
    ];
    const first = await dumpAfter(ann!, bob!);
    expect(first.state['items']).toEqual([
      { name: 'cup', parent: 1 },
      {
        name: expect.stringMatching(/^jam uuid#\d$/) as string,
        parent: expect.stringMatching(/^orders#\d$/) as string,
      },
      expect.anything(),
    ]);
    expect(first.state).not.toHaveProperty('notes');
    expect(await dumpAfter(['gap', ''], ann!, ['gap', ''], bob!)).toEqual(first);
    const reversed = await dumpAfter(bob!, ann!);
    expect(reversed.state).toEqual(first.state);
    expect(reversed.key).not.toEqual(first.key);
    expect((await dumpAfter(['ann', 'jam'], ['bob', 'tea'])).state).not.toEqual(first.state);
  });

  it('reports what its dump ignores', () =>
    inInstance(database, async (pool, _, { storeUse }) => {
      await pool.dump();
      expect(storeUse!.gaps.get('ignored-data')?.text).toContain('items.secret');
    }));

  return () => database;
}

describe.skipIf(!hasPostgres)(`a pool on a server ${needsPostgres}`, () => {
  const database = describePool(false);

  it('gives instances that exist at once a database each', () =>
    inInstance(database(), async (pool, _, subject) => {
      await pool.query('DELETE FROM cells');
      const other = await subject.awaitStore(() => inInstance(database(), (own) => own.dump()));
      expect([other['cells']!.length, (await pool.dump())['cells']!.length]).toEqual([2, 0]);
    }));
});

describe('a pool on PGlite', () => {
  const database = describePool(true);

  it('produces no lost update, and says so', { tags: 'full' }, async () => {
    const set = (pool: pg.Pool) =>
      transaction(pool, 'READ COMMITTED', async (db) => {
        const { rowCount } = await db.query("SELECT FROM cells WHERE name = 'x' AND n = 0");
        return rowCount === 1 && db.query("UPDATE cells SET n = 1 WHERE name = 'x'");
      });
    const result = await search(database(), { Set: [({ x }) => x === 0 && { x: 1 }, set] }, 80, {
      faults: 1,
    });
    expect(result).toMatchObject({ verdict: 'ok', storeGaps: ['single-connection'] });
  });

  it.each([
    [
      'a second connection',
      (pool: pg.Pool) => transaction(pool, 'READ COMMITTED', () => pool.query('SELECT')),
    ],
    [
      'the advisory lock of a session',
      (pool: pg.Pool) => pool.query('SELECT pg_try_advisory_lock(1)'),
    ],
  ])('asks for a server if the code needs %s', async (_, use) => {
    await expect(inInstance(database(), use)).rejects.toMatchObject({
      name: 'EnvironmentError',
      code: 'database',
    });
  });
});

it.each([
  ['SELECT NOW( ), pg_catalog.now()', 'SELECT _bisim."now"(), _bisim."now"()'],
  ['DEFAULT CURRENT_TIMESTAMP(3)', 'DEFAULT _bisim."current_timestamp"(3)'],
  [
    "-- it's\nDO $f$ SELECT now(), 'now()' $f$",
    `-- it's\nDO $f$ SELECT _bisim."now"(), 'now()' $f$`,
  ],
  [
    `SELECT 'now()', E'\\'now()', "now()", $$now()$$, my.now(), snow(), 1 AS current_date`,
    undefined,
  ],
])('replaces the clock in %j only where it is called', (sql, expected) => {
  expect(withVirtualFunctions(sql)).toBe(expected ?? sql);
});
