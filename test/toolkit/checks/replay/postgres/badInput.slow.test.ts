/** Tests that the adapter leaves a server as it found it, and explains what it cannot use. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { execa } from 'execa';
import pg from 'pg';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { closeSharedStores } from '../../../../../conformance/base/runtime/storeHost.ts';
import {
  scratchDatabase,
  type ScratchDatabaseOptions,
} from '../../../../../conformance/postgres.ts';
import { hasPostgres, needsPostgres, password } from '../../../../../bench/postgres/server.ts';
import { hasJava } from '../../../tlcPresent.ts';
import { cellsSchema as schema, inInstance, useServer } from './fixtures.ts';
import { isLong } from '../../../../tier.ts';

const server = useServer(afterEach);
const root = join(import.meta.dirname, '../../../../..');
const polling = { timeout: 150_000, interval: 100 };

/** The scratch databases, and the connections of anyone else. */
const leftovers = (): Promise<unknown[]> =>
  server().query(`SELECT datname FROM pg_database WHERE datname LIKE 'bisim%' UNION ALL
    SELECT datname FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()`);
const expectNoLeftovers = (): Promise<void> =>
  vi.waitFor(async () => expect(await leftovers()).toEqual([]), polling);

const open = async (options: ScratchDatabaseOptions): Promise<unknown> =>
  inInstance(scratchDatabase(options), (pool) => pool.dump());

async function errorOf(options: object): Promise<unknown> {
  const error: unknown = await open({ schema, ...options }).then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  expect(inspect(error, { showHidden: true, depth: null })).not.toContain(password);
  return error;
}

const failure = (name: string, message: RegExp, next: RegExp): object => ({
  name,
  code: 'database',
  message: expect.stringMatching(message) as string,
  next: expect.stringMatching(next) as string,
});

it.each([
  [{ url: `mysql://me:${password}@127.0.0.1:1/db` }, /not a PostgreSQL URL/],
  [{ url: `host=127.0.0.1 password=${password}` }, /not a PostgreSQL URL/],
  [{ url: `postgres://me:1/${password}@127.0.0.1:1/db` }, /not a PostgreSQL URL/],
  [{ url: `postgres://me:${password}#1@127.0.0.1:1/db` }, /not a PostgreSQL URL/],
  [{ url: `postgres://me:${password}` }, /not a PostgreSQL URL/],
  [{ connectionString: `postgres://me:${password}@127.0.0.1:1` }, /no option `connectionString`/],
  [{ schema: undefined }, /needs a `schema`/],
  [{ pglite: 'false' }, /not a boolean/],
])('refuses the options %j', async (options, message) => {
  expect(await errorOf(options)).toMatchObject(failure('UsageError', message, /./));
});

it.each([undefined, ''])('says how to get a server if the URL is %j', async (url) => {
  expect(await errorOf({ url })).toMatchObject(
    failure('EnvironmentError', /needs a PostgreSQL server/, /docker run.*pglite: true/),
  );
});

it('needs a deterministic binding', async () => {
  await expect(scratchDatabase({ schema }).pool({} as never)).rejects.toMatchObject(
    failure('UsageError', /runtime/, /deterministic: true/),
  );
});

describe.skipIf(!hasPostgres)(`a server ${needsPostgres}`, () => {
  const urlOf = (user: string, secret: string, rest: string): string =>
    `postgres://${user}:${secret}@127.0.0.1:${server().port}/${rest}`;

  it('that refuses the password, the database or the right to create one gives the next step', async () => {
    await server().query(`CREATE ROLE guest LOGIN PASSWORD '${password}'`);
    for (const [url, message, next] of [
      [urlOf('postgres', `${password}x`, 'postgres'), /authentication failed/, /the password/],
      [urlOf('postgres', password, password), /"\*\*\*" does not exist/, /database that exists/],
      [urlOf('guest', password, 'postgres'), /permission denied/, /CREATEDB/],
    ] as const)
      expect(await errorOf({ url })).toMatchObject(failure('EnvironmentError', message, next));
    await expectNoLeftovers();
  });

  it('keeps nothing of a schema that fails, or of an unknown name in `ignore`', async () => {
    const { url } = server();
    expect(await errorOf({ url, schema: 'CREATE TABEL t ()' })).toMatchObject(
      failure('UsageError', /TABEL/, /./),
    );
    expect(await errorOf({ url, ignore: ['cell.n'] })).toMatchObject(
      failure('UsageError', /cell\.n/, /cells/),
    );
    await expectNoLeftovers();
  });

  it(
    'keeps the database of the URL as it is, for two runs at once of a user who is no superuser',
    { tags: 'full' },
    async () => {
      await server().query(`CREATE ROLE owner LOGIN CREATEDB PASSWORD '${password}'`);
      await server().query('CREATE DATABASE shop OWNER owner');
      const url = urlOf('owner', password, 'shop?database=shop&dbname=shop');
      const shop = new pg.Client(url);
      await shop.connect();
      await shop.query("CREATE TABLE cells AS SELECT 'precious' AS name");
      const contents = async (): Promise<unknown> =>
        (
          await shop.query(
            'SELECT name, (SELECT count(*) FROM pg_class) a, (SELECT count(*) FROM pg_proc) b FROM cells',
          )
        ).rows;
      const before = await contents();
      const run = (): Promise<unknown> =>
        inInstance(scratchDatabase({ url, schema }), async (pool) => {
          expect(inspect(pool, { showHidden: true, depth: null })).not.toContain(password);
          expect((await pool.query('DELETE FROM cells')).rowCount).toBe(2);
          return (await pool.query<{ name: string }>('SELECT current_database() AS name')).rows[0]!
            .name;
        });
      expect(new Set(['shop', ...(await Promise.all([run(), run()]))]).size).toBe(3);
      await closeSharedStores();
      expect(await contents()).toEqual(before);
      await shop.end();
      await expectNoLeftovers();
    },
  );

  it('that ends a session causes an error of the environment, which the code cannot swallow', async () => {
    const run = inInstance(scratchDatabase({ url: server().url, schema }), (pool) =>
      pool.query('SELECT pg_terminate_backend(pg_backend_pid())').catch(() => undefined),
    );
    await expect(run).rejects.toMatchObject(
      failure('EnvironmentError', /scratch database failed/, /running/),
    );
  });

  it(
    'loses the scratch database although its user is killed in a transaction',
    { tags: 'full' },
    async () => {
      const script = `
      import { scratchDatabase } from 'bisim/postgres';
      import { SubjectRuntime } from './dist/conformance/base/runtime/subjectRuntime.js';
      import { thread } from './dist/conformance/base/runtime/storeHost.js';
      thread.job = {};
      const runtime = new SubjectRuntime({ below: () => 0 });
      const database = scratchDatabase({ url: process.env.POSTGRES_URL, schema: 'CREATE TABLE t ()' });
      await runtime.run(async () => (await (await database.pool(runtime.api)).connect()).query('BEGIN; LOCK t'));
      console.log('ready');
      setInterval(() => {}, 1000);`;
      const env = { ...process.env, POSTGRES_URL: server().url };
      const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
        cwd: root,
        env,
      });
      await once(child.stdout, 'data');
      expect(await leftovers()).not.toEqual([]);
      child.kill('SIGKILL');
      await expectNoLeftovers();
    },
  );

  describe.skipIf(!hasJava)('under bisim replay', () => {
    const replayFile = (file: string, url: string, ...flags: string[]) =>
      execa(process.execPath, [join(root, 'dist/conformance/cli.js'), 'replay', file, ...flags], {
        cwd: join(root, 'test/toolkit/examples/stores'),
        env: { POSTGRES_URL: url },
        reject: false,
        all: true,
      });

    const replay = (url: string, ...flags: string[]) =>
      replayFile('postgres/binding.ts', url, ...flags);

    it('keeps nothing after two shards that pass at once', { tags: 'full' }, async () => {
      const runs = ['1/2', '2/2'].map((shard) =>
        replay(server().url, '--steps', isLong ? '60' : '20', '--shard', shard),
      );
      for (const { exitCode, all } of await Promise.all(runs)) expect(exitCode, all).toBe(0);
      await expectNoLeftovers();
    });

    it('gives the first verdict of the guide without a spec', { tags: 'full' }, async () => {
      const { exitCode, all } = await replayFile(
        'postgres/races.ts',
        server().url,
        '--steps',
        isLong ? '400' : '150',
      );
      expect(exitCode, all).toBe(0);
      await expectNoLeftovers();
    });

    it('keeps nothing after Ctrl-C', { tags: 'full' }, async () => {
      const run = replay(server().url, '--steps', '100000000');
      const isInUse =
        "SELECT FROM pg_stat_activity WHERE datname LIKE 'bisim%' AND query LIKE '%seat%'";
      await vi.waitFor(async () => expect(await server().query(isInUse)).not.toEqual([]), polling);
      run.kill('SIGINT');
      expect((await run).exitCode).toBe(130);
      await expectNoLeftovers();
    });

    it(
      'that cannot be reached is no violation, and its password is not printed',
      { tags: 'full' },
      async () => {
        const { url } = server();
        await server().stop();
        const { exitCode, all } = await replay(url, '--debug');
        expect([exitCode, all]).toEqual([
          3,
          expect.stringMatching(/cannot connect[^]*next: Start the server/),
        ]);
        expect(all).not.toContain(password);
      },
    );
  });
});
