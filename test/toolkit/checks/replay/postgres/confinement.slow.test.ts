/** Tests that a check changes only its scratch database. `shop` stands for the application's own. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { drizzle } from 'drizzle-orm/node-postgres';
import { execa } from 'execa';
import knex from 'knex';
import { Kysely, PostgresDialect, sql } from 'kysely';
import pg from 'pg';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { hasPostgres, needsPostgres, password } from '../../../../../bench/postgres/server.ts';
import { scratchDatabase, type ScratchDatabase } from '../../../../../conformance/postgres.ts';
import { cellsSchema, inInstance, search, useServer } from './fixtures.ts';

const server = useServer(afterAll);
const root = join(import.meta.dirname, '../../../../..');
const here = /confinement\.slow\.test\.ts:\d+/;
const wipe = 'DELETE FROM notes';
const swallow = (): void => undefined;
const block = (body: string): string => `DO $$ DECLARE d text; BEGIN ${body}; END $$`;

async function refusalOf(run: Promise<unknown>): Promise<string> {
  const error = await run.then(swallow, (thrown: unknown) => thrown);
  expect(error).toMatchObject({ name: 'UsageError', code: 'database' });
  expect(inspect(error)).not.toContain(password);
  return (error as Error).message;
}

const refused = [
  'DROP DATABASE IF EXISTS shop WITH (FORCE)',
  'create /* a /* nested */ comment */ database other',
  `SELECT E'\\'', '\\'; -- it's\nALTER DATABASE "shop" SET work_mem = '1MB'`,
  "COMMENT ON DATABASE shop IS 'x'",
  'REVOKE CONNECT, TEMP ON DATABASE shop FROM PUBLIC',
  `\\connect postgres://app:${password}@/shop`,
  "ALTER SYSTEM SET work_mem = '1MB'",
  `ALTER USER app PASSWORD '${password}'`,
  'ALTER ROLE CURRENT_USER SET search_path = x',
  'ALTER ROLE ALL SET search_path = x',
  'ALTER ROLE leftover IN DATABASE shop SET search_path = x',
  'DROP ROLE visitor',
  'DROP ROLE IF EXISTS nobody, analyst',
  ...['reports', 'monitor', 'standby', 'deployer', 'deputy', 'staff', 'tuned'].map(
    (role) => `DROP ROLE IF EXISTS ${role}`,
  ),
  block('CREATE ROLE reports; EXCEPTION WHEN OTHERS THEN ALTER ROLE reports NOLOGIN'),
  'REVOKE reader FROM analyst',
  'GRANT app TO visitor',
  'DROP OWNED BY reader',
  'REASSIGN OWNED BY app TO postgres',
  `SELECT public.dblink_exec('password=${password}', '${wipe}')`,
  'CREATE SERVER s FOREIGN DATA WRAPPER postgres_fdw',
  "COPY cells TO 'cells.csv'",
  "UPDATE pg_database SET datallowconn = false WHERE datname = 'shop'",
  "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'shop'",
  "DO 'BEGIN IF true THEN ALTER DATABASE shop OWNER TO postgres; END IF; END'",
  block("EXECUTE format('ALTER DATABASE %I SET a.b = %L', 'shop', current_database())"),
  block("d := 'ALTER ' || 'DATABASE shop'; EXECUTE d || ' RESET ALL'"),
  block(
    "FOR d IN SELECT datname FROM pg_database LOOP EXECUTE 'ALTER DATABASE ' || d || ' RESET ALL'; END LOOP",
  ),
  "SELECT run('ALTER DATABASE shop RESET ALL')",
  'CALL lock_out()',
  "WITH s AS (SELECT pid FROM pg_stat_activity WHERE datname = 'shop') SELECT pg_terminate_backend(pid) FROM s",
];

const allowed = [
  `SELECT 'a; DROP DATABASE shop', $x$; ALTER SYSTEM $x$ AS "; drop database shop" -- ; DROP DATABASE shop`,
  'CREATE TEMP TABLE database (database int, n int); GRANT SELECT ON database TO app; ALTER TABLE database DROP database CASCADE',
  block("RAISE NOTICE 'DROP DATABASE shop'; EXECUTE format('SELECT %L', '; DROP DATABASE shop')"),
  block("EXECUTE format('ALTER DATABASE %I SET a.b = 1', current_database())"),
  block(
    "SELECT current_database() INTO d; EXECUTE 'GRANT ALL ON DATABASE ' || quote_ident(d) || ' TO app'",
  ),
  "SELECT run('ALTER ROLE app IN DATABASE ' || current_database() || ' SET a.b = 1')",
  'CREATE ROLE tenant; ALTER ROLE tenant NOBYPASSRLS; GRANT tenant, reader TO CURRENT_USER',
  'DROP OWNED BY leftover; DROP ROLE IF EXISTS leftover; CREATE ROLE leftover; ALTER ROLE leftover LOGIN',
  'GRANT reader TO analyst',
  'CREATE SCHEMA parameter CREATE TABLE t (); GRANT SELECT ON parameter.t TO app',
  "CREATE TABLE database (n int CONSTRAINT c CHECK (n > 0)); GRANT SELECT ON database, cells TO app; COMMENT ON CONSTRAINT c ON database IS 'x'",
  block(
    "CREATE ROLE team; FOREACH d IN ARRAY ARRAY['visitor'] LOOP EXECUTE format('GRANT team TO %I', d); END LOOP",
  ),
  block("SELECT INTO d current_database(); EXECUTE format('ALTER DATABASE %I SET a.b = 1', d)"),
  'CREATE EXTENSION pgcrypto; ALTER PROCEDURE lock_out() OWNER TO app',
];

describe.skipIf(!hasPostgres)(`beside another database ${needsPostgres}`, () => {
  let url: string;
  let folder: string;
  let database: ScratchDatabase;
  /** These connect before any scratch database is declared. */
  let shop: pg.Client;
  let shopPool: pg.Pool;
  let boundQuery: (text: string) => Promise<unknown>;

  beforeAll(async () => {
    await server().query(`CREATE ROLE app; CREATE ROLE reader; CREATE ROLE analyst IN ROLE reader;
      CREATE USER visitor; CREATE USER leftover; CREATE USER reports IN ROLE pg_read_all_data;
      CREATE ROLE watchers IN ROLE pg_monitor; CREATE USER monitor IN ROLE watchers; CREATE USER standby REPLICATION;
      CREATE USER deployer CREATEDB; CREATE USER deputy IN ROLE postgres; CREATE ROLE staff ROLE reports;
      CREATE USER tuned; ALTER ROLE tuned IN DATABASE postgres SET work_mem = '1MB'`);
    await server().query('CREATE DATABASE shop OWNER app');
    url = server().url.replace(/postgres$/, 'shop');
    [shop, shopPool] = [new pg.Client(url), new pg.Pool({ connectionString: url })];
    await shop.connect();
    boundQuery = shop.query.bind(shop);
    await shopPool.query('CREATE TABLE notes AS SELECT 7 n; GRANT ALL ON DATABASE shop TO reader');
    const schema = `${cellsSchema};
      CREATE FUNCTION run(command text) RETURNS void LANGUAGE plpgsql AS $$ BEGIN EXECUTE command; END $$;
      CREATE PROCEDURE lock_out() LANGUAGE sql AS 'ALTER ROLE app NOLOGIN'`;
    database = scratchDatabase({ url, schema });
    folder = mkdtempSync(join(tmpdir(), 'bisim-confinement-'));
    symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
    mkdirSync(join(folder, 'app/node_modules'), { recursive: true });
    symlinkSync(root, join(folder, 'app/node_modules/bisim'));
    for (const name of ['node_modules/pg', 'node_modules/pg-pool'])
      cpSync(join(root, name), join(folder, 'app', name), { recursive: true });
  });
  afterEach(async () => {
    vi.unstubAllEnvs();
    for (const own of [shop, shopPool])
      expect((await own.query('TABLE notes')).rows).toEqual([{ n: 7 }]);
  });
  afterAll(async () => {
    rmSync(folder, { recursive: true });
    await Promise.all([shop.end(), shopPool.end()]);
  });

  it.each(refused)('refuses %s', async (text) => {
    const run = inInstance(database, (pool) => pool.query(text).catch(swallow));
    expect(await refusalOf(run)).toMatch(here);
  });

  it.each(allowed)('runs %s', async (text) => {
    await expect(inInstance(database, (pool) => pool.query(text))).resolves.toBeDefined();
  });

  it.each<[string, (pool: pg.Pool, text: string) => PromiseLike<unknown>]>([
    ['Drizzle', (pool, text) => drizzle(pool).execute(text)],
    ['Knex', (pool, text) => knex({ client: 'pg', connectionPool: pool }).raw(text)],
  ])('names the line that awaits a statement of %s', async (_name, send) => {
    const run = inInstance(database, async (pool) => void (await send(pool, 'DROP DATABASE shop')));
    expect(await refusalOf(run)).toMatch(here);
  });

  it(
    'lets a schema replace its own powerful role, until somebody else gives it a power',
    { tags: 'full' },
    async () => {
      const schema = 'DROP ROLE IF EXISTS own; CREATE USER own IN ROLE pg_read_all_data';
      const run = (): Promise<unknown> =>
        inInstance(scratchDatabase({ url, schema }), (p) => p.dump());
      await run();
      await run();
      await server().query('ALTER ROLE own REPLICATION');
      expect(await refusalOf(run())).toMatch(/DROP ROLE/);
    },
  );

  it.each([
    [
      'old_reader',
      "DROP ROLE IF EXISTS nobody, old_reader; CREATE USER old_reader PASSWORD 'a'; GRANT pg_read_all_data TO old_reader",
    ],
    [
      'old_owner',
      block(
        "IF to_regrole('old_owner') IS NULL THEN CREATE USER old_owner; END IF; ALTER ROLE old_owner CREATEDB PASSWORD 'a'",
      ),
    ],
    [
      'old_guest',
      'DROP ROLE IF EXISTS old_door, old_guest; CREATE ROLE old_guest; CREATE USER old_door IN ROLE old_guest',
    ],
  ])('refuses to replace the role %s, which has powers but no mark', async (name, text) => {
    await server().query(`${text}; ALTER ROLE ${name} PASSWORD 'real'`);
    const read = (): Promise<unknown> =>
      server().query(`SELECT * FROM pg_authid WHERE rolname = '${name}'`);
    const before = await read();
    for (const schema of [text, (pool: pg.Pool) => pool.query(text)])
      await expect(
        inInstance(scratchDatabase({ url, schema }), (pool) => pool.dump()),
      ).rejects.toMatchObject({ next: expect.stringContaining('drop it yourself') });
    expect(await read()).toEqual(before);
  });

  it('names the line of a schema', async () => {
    const schema = `${cellsSchema};\nALTER DATABASE shop RESET ALL`;
    expect(await refusalOf(inInstance(scratchDatabase({ url, schema }), (p) => p.dump()))).toMatch(
      /`ALTER DATABASE shop RESET ALL` at .*test\.ts:\d+ \(line 3 of the SQL\)/,
    );
  });

  it(
    'lets a migration connect only to the scratch database, and checks its statements',
    { tags: 'full' },
    async () => {
      const migrate = (schema: (pool: pg.Pool) => unknown): Promise<string> =>
        refusalOf(inInstance(scratchDatabase({ url, schema }), (pool) => pool.dump()));
      expect(await migrate(() => shopPool.query(wipe).catch(swallow))).toMatch(
        /connection to shop/,
      );
      const byName = migrate(async (pool) => {
        const { rows } = await pool.query<{ name: string }>('SELECT current_database() AS name');
        const client = new pg.Client(url.replace(/shop$/, rows[0]!.name)).on('error', swallow);
        await client.connect();
        await client.query(cellsSchema);
        await client.query('DROP DATABASE shop');
      });
      expect(await byName).toMatch(/DROP DATABASE shop/);
    },
  );

  it.each<[string, () => Promise<unknown>]>([
    ['a new client', () => new pg.Client(url).connect()],
    ['a connected pool', () => shopPool.query(wipe)],
    ['a connected client', () => new Promise((done) => shop.query({ text: wipe }, done))],
    ['a bound method', () => boundQuery(wipe)],
    ['Drizzle', async () => void (await drizzle(url).execute(wipe))],
    [
      'Knex',
      async () =>
        void (await knex({ client: 'pg', connection: url, log: { warn: swallow } })(
          'notes',
        ).delete()),
    ],
    [
      'Kysely',
      async () =>
        void (await sql
          .raw(wipe)
          .execute(new Kysely({ dialect: new PostgresDialect({ pool: shopPool }) }))),
    ],
    [
      'PG* variables and a copy of pg that is loaded late',
      () => {
        const env = { PGHOST: '127.0.0.1', PGPORT: String(server().port), PGDATABASE: 'shop' };
        for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
        const copy = createRequire(join(folder, 'app/index.js'))('pg') as typeof pg;
        return new copy.Pool({ user: 'postgres', password }).query(wipe);
      },
    ],
  ])('stops %s', async (name, use) => {
    const message = await refusalOf(inInstance(database, () => use().catch(swallow)));
    expect(message).toMatch(/connection to shop on 127/);
    // Knex connects from a queue, whose origins are traced only early in a thread's life.
    expect(message).toMatch(name === 'Knex' ? /node_modules.knex|confinement\.slow/ : here);
  });

  it('omits the address of a malformed URL, which holds its password', async () => {
    const malformed = `postgres://127.0.0.1:${server().port}/${password}@host/shop`;
    const run = inInstance(database, () => new pg.Client(malformed).connect());
    expect(await refusalOf(run)).toMatch(here);
  });

  it('gives no verdict on code that retries a refusal for ever', async () => {
    const onClient = async (pool: pg.Pool): Promise<unknown> =>
      (await pool.connect()).query({ text: 'DROP DATABASE shop' });
    for (const use of [onClient, () => shopPool.query(wipe)]) {
      const retry = (pool: pg.Pool): Promise<unknown> => use(pool).catch(() => retry(pool));
      expect(await refusalOf(search(database, { Try: [() => ({}), retry] }, 10))).toMatch(here);
    }
  });

  it('leaves alone a store that is declared as external', async () => {
    const { rows } = await inInstance(database, (_pool, runtime) =>
      runtime.interleave(shopPool, { external: true }).query('TABLE notes'),
    );
    expect(rows).toEqual([{ n: 7 }]);
  });

  it.each([
    ['the beginning of start', 'await wipe()', ''],
    ["a module's background work", '', 'wake()'],
  ])('stops %s under bisim replay', { tags: 'full' }, async (_name, inStart, inAction) => {
    const cwd = join(folder, 'app');
    writeFileSync(
      join(cwd, 'binding.ts'),
      `import pg from 'pg';
      import { defineRunningBinding } from 'bisim';
      import { scratchDatabase } from 'bisim/postgres';
      const own = new pg.Pool({ connectionString: '${url}', allowExitOnIdle: true });
      (await own.connect()).release();
      const wipe = () => own.query('${wipe}');
      let wake;
      new Promise((resolve) => (wake = resolve)).then(wipe);
      const database = scratchDatabase({ url: '${url}', schema: 'CREATE TABLE t ()' });
      export const binding = defineRunningBinding({
        name: 'notes', stepMs: 120_000,
        async start(_constants, _initial, runtime) { ${inStart}; return database.pool(runtime); },
        actions: { async Add(pool) { ${inAction}; await pool.query('INSERT INTO t DEFAULT VALUES'); } },
      });`,
    );
    const args = [join(root, 'dist/conformance/cli.js'), 'replay', 'binding.ts', '--steps', '10'];
    const { exitCode, all } = await execa(process.execPath, args, {
      cwd,
      reject: false,
      all: true,
    });
    expect([exitCode, all]).toEqual([2, expect.stringMatching(/binding\.ts:6[^]*next: Pass/)]);
  });
});
