/** Tests that a schema's restrictions and defaults hold for the code, and not for the dump or the reset. */
import type pg from 'pg';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres, needsPostgres, password } from '../../../../../bench/postgres/server.ts';
import { scratchDatabase, type ScratchDatabase } from '../../../../../conformance/postgres.ts';
import { replayBinding } from '../../../../../conformance/ui/library/replayBinding.ts';
import type { SpecFreeBinding } from '../../../../../conformance/project/binding/specFreeBinding.ts';
import { inInstance, useServer } from './fixtures.ts';

const server = useServer(afterAll);

const alter = (text: string): string =>
  `DO $$ BEGIN EXECUTE format('ALTER ${text}', current_database()); END $$`;
const force = 'ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY';

const schema = `
  CREATE TABLE notes (tenant int, hidden bool DEFAULT false);
  INSERT INTO notes VALUES (1, false), (1, true), (2, false);
  ALTER TABLE notes ${force};
  CREATE POLICY own ON notes USING (tenant = current_setting('app.tenant')::int);
  CREATE POLICY shown ON notes AS RESTRICTIVE USING (NOT hidden) WITH CHECK (NOT hidden);

  CREATE TABLE kept AS SELECT 1 n;
  CREATE TABLE audit (id serial, n int);
  INSERT INTO audit (n) VALUES (0);
  CREATE RULE keep AS ON DELETE TO kept DO INSTEAD NOTHING;
  CREATE RULE copy AS ON INSERT TO kept DO ALSO INSERT INTO audit (n) VALUES (NEW.n);

  CREATE TABLE sales (no int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, who text, noise float8 DEFAULT random(),
    label text GENERATED ALWAYS AS ('S' || no::text) STORED, loud text GENERATED ALWAYS AS (upper(who)) STORED
  ) PARTITION BY RANGE (no);
  CREATE TABLE sales_old PARTITION OF sales FOR VALUES FROM (0) TO (3);
  CREATE TABLE sales_new PARTITION OF sales DEFAULT PARTITION BY HASH (no);
  CREATE TABLE sales_leaf PARTITION OF sales_new FOR VALUES WITH (MODULUS 1, REMAINDER 0);
  CREATE SEQUENCE numbers;
  CREATE TABLE papers (sale int REFERENCES sales, code text DEFAULT 'INV-' || lpad(nextval('numbers')::text, 4, '0'));
  CREATE TABLE invoices (item text) INHERITS (papers);
  INSERT INTO sales (who) VALUES ('seed');
  INSERT INTO papers VALUES (1);

  CREATE SCHEMA lib;
  SET search_path = public, lib;
  CREATE FUNCTION lib.least_n() RETURNS int RETURN 0;
  CREATE FUNCTION is_valid(n int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN n > least_n(); END';
  ALTER TABLE kept ADD CHECK (is_valid(n));

  GRANT ALL ON SCHEMA public, lib TO clerk;
  GRANT ALL ON ALL TABLES IN SCHEMA public TO clerk;
  GRANT USAGE ON ALL SEQUENCES IN SCHEMA public TO clerk;
  REVOKE ALL ON audit, audit_id_seq FROM CURRENT_USER;
  REVOKE ALL ON audit FROM clerk;
  GRANT INSERT (n) ON audit TO CURRENT_USER;

  ${alter('DATABASE %I SET search_path = public, lib')};
  ${alter('DATABASE %I SET default_transaction_isolation = serializable')};
  ${alter('DATABASE %I SET idle_in_transaction_session_timeout = 60000')};
  ${alter('ROLE CURRENT_USER IN DATABASE %I SET app.mode = of_role')};
  ${alter('DATABASE %I SET app.mode = of_database')};
  ${alter('ROLE CURRENT_USER IN DATABASE %I SET role = clerk')}`;

const valuesOf = async (db: pg.Pool | pg.PoolClient, text: string): Promise<unknown[]> =>
  (await db.query<unknown[]>({ text, rowMode: 'array' })).rows.flat();
const denied = { code: '42501' };
const ignore = ['sales.noise'];

function describeSchema(database: () => ScratchDatabase): void {
  /** The second instance shows that the reset has restored the rows and the restrictions. */
  const twice = async (body: Parameters<typeof inInstance>[1]): Promise<void> => {
    await inInstance(database(), body);
    await inInstance(database(), body);
  };

  it(
    'applies policies to each session by its own settings, and dumps every row',
    { tags: 'full' },
    () =>
      twice(async (pool) => {
        const [one, two] = [await pool.connect(), await pool.connect()];
        await one.query('SET app.tenant = 1');
        await two.query('SELECT set_config($1, $2, false)', ['app.tenant', '2']);
        await two.query('INSERT INTO notes VALUES (2)');
        expect((await pool.dump())['notes']).toHaveLength(4);
        expect(await valuesOf(one, 'SELECT tenant FROM notes')).toEqual([1]);
        expect(await valuesOf(two, 'SELECT tenant FROM notes')).toEqual([2, 2]);
        await expect(one.query('INSERT INTO notes VALUES (1, true)')).rejects.toMatchObject(denied);
      }),
  );

  it('keeps rules and revoked rights', () =>
    twice(async (pool) => {
      await pool.query('INSERT INTO kept VALUES (2); DELETE FROM kept');
      const rows = { kept: [{ n: 1 }, { n: 2 }], audit: [{ n: 0 }, { n: 2 }] };
      expect(await pool.dump()).toMatchObject(rows);
      await expect(pool.query('DELETE FROM audit')).rejects.toMatchObject(denied);
    }));

  it('starts each session with the defaults of the database and the role', () =>
    twice(async (pool) => {
      const sql = `SELECT current_user, current_setting('transaction_isolation'), current_setting('app.mode'),
        current_setting('idle_in_transaction_session_timeout')`;
      for (const client of [await pool.connect(), await pool.connect()]) {
        expect(await valuesOf(client, sql)).toEqual(['clerk', 'serializable', 'of_role', '0']);
        await client.query('SET app.mode = changed; SET ROLE NONE');
      }
    }));

  it('recognizes ids in partitions, child tables, generated columns and texts', async () => {
    const sell = `WITH s AS (INSERT INTO sales (who) VALUES ($1) RETURNING no)
      INSERT INTO invoices (sale, item) SELECT no, $2 FROM s`;
    const dumpAfter = (...sales: string[][]) =>
      inInstance(database(), async (pool) => {
        for (const sale of sales) await pool.query(sell, sale);
        return pool.dump();
      });
    const first = await dumpAfter(['ann', 'tea'], ['bob', 'jam']);
    expect(first['sales']).toHaveLength(3);
    expect(first['sales_old']).toMatchObject([{ loud: 'ANN' }, { label: 'S1' }]);
    expect(Object.keys(first)).toContain('sales_old');
    const { sales, invoices } = await dumpAfter(['bob', 'jam'], ['ann', 'tea']);
    expect([sales, invoices]).toEqual([first['sales'], first['invoices']]);
    expect(await dumpAfter(['ann', 'jam'], ['bob', 'tea'])).not.toEqual(first);
  });
}

describe.skipIf(!hasPostgres)(`a schema on a server, without a superuser ${needsPostgres}`, () => {
  let database: ScratchDatabase;
  beforeAll(async () => {
    await server()
      .query(`CREATE ROLE clerk; CREATE USER app CREATEDB PASSWORD '${password}' IN ROLE clerk;
      GRANT SET ON PARAMETER app.mode TO app`);
    database = scratchDatabase({
      url: server().url.replace('//postgres', '//app'),
      schema,
      ignore,
    });
  });
  describeSchema(() => database);

  /** The schema makes every statement serializable, so even a single UPDATE may have to be repeated. */
  const withRetries = <T>(send: () => Promise<T>): Promise<T> =>
    send().catch((error: unknown) => {
      if ((error as pg.DatabaseError).code !== '40001') throw error;
      return withRetries(send);
    });

  it('applies the default isolation to a single statement', async () => {
    const binding: SpecFreeBinding<pg.Pool> = {
      name: 'counter',
      stepMs: 60_000,
      overlap: { faults: 0 },
      start: (_constants, _initial, runtime) => database.pool(runtime),
      actions: { Count: (pool) => valuesOf(pool, 'UPDATE kept SET n = n + 1 RETURNING n') },
    };
    const { report } = await replayBinding(binding, { steps: 30, gaps: {} });
    expect(JSON.stringify(report.failures)).toContain('could not serialize');
  });

  it('recognizes serial columns in results, and no other numbers', { tags: 'full' }, async () => {
    const verdictOf = async (count: string): Promise<string> => {
      const binding: SpecFreeBinding<{ pool: pg.Pool }> = {
        name: 'sales',
        stepMs: 60_000,
        overlap: { faults: 0 },
        start: async (_constants, _initial, runtime) => ({ pool: await database.pool(runtime) }),
        actions: {
          async Sell({ pool }) {
            const sql = 'INSERT INTO sales DEFAULT VALUES RETURNING no AS sale_no, label';
            const { sale_no: saleNo, label } = (await pool.query(sql)).rows[0];
            const [rank] = await withRetries(() => valuesOf(pool, count));
            return { saleNo, label, code: `S-00${saleNo}`, rank };
          },
        },
      };
      return (await replayBinding(binding, { steps: 30, gaps: {} })).report.verdict;
    };
    expect(await verdictOf('UPDATE kept SET n = n + 1 RETURNING n')).toBe('ok');
    expect(await verdictOf('SELECT count(*) FROM sales')).toBe('violation');
  });

  it('dumps beside an open transaction, and leaves the owner restricted', () =>
    inInstance(database, async (pool) => {
      const owner = await pool.connect();
      await owner.query('SET ROLE NONE; SET app.tenant = 1');
      await owner.query('BEGIN; INSERT INTO notes VALUES (1); INSERT INTO audit (n) VALUES (1)');
      expect((await pool.dump())['notes']).toHaveLength(3);
      expect(await valuesOf(owner, 'SELECT tenant FROM notes')).toEqual([1, 1]);
      await expect(owner.query('TABLE audit')).rejects.toMatchObject(denied);
    }));

  it('dumps the rows that the code hides after the schema has run', () =>
    inInstance(database, async (pool) => {
      await pool.query('SET ROLE NONE; CREATE TABLE late AS SELECT 1 n');
      for (const sql of [
        'SELECT',
        `ALTER TABLE late ${force}`,
        'CREATE POLICY p ON late AS RESTRICTIVE USING (false)',
        'ALTER POLICY p ON late USING (n > 1)',
      ]) {
        await pool.query(sql);
        expect((await pool.dump())['late']).toEqual([{ n: 1 }]);
      }
    }));
});

describe('a schema on PGlite', () => {
  const database = scratchDatabase({
    pglite: true,
    schema: `CREATE ROLE clerk; ${schema}`,
    ignore,
  });
  describeSchema(() => database);
});
