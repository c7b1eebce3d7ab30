/** Tests that `schema` and background work can read the database in the server's URL, and no more. */
import { execFileSync, execSync, spawnSync } from 'node:child_process';
import * as fc from 'fast-check';
import pg from 'pg';
import postgres from 'postgres';
import { afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  hasPostgres,
  needsPostgres,
  postgresProgram,
} from '../../../../../bench/postgres/server.ts';
import { ClientMessages } from '../../../../../conformance/base/postgres/confinement/clientMessages.ts';
import { commandsOf } from '../../../../../conformance/base/postgres/confinement/commandLine.ts';
import { WireSession } from '../../../../../conformance/base/postgres/confinement/wireSession.ts';
import { scratchDatabase } from '../../../../../conformance/postgres.ts';
import { installation } from '../../../../released/unpack.ts';
import { expectSameDump, runApplication } from './accidents.ts';
import { inInstance, useServer } from './fixtures.ts';

const server = useServer(afterEach);
const parent = installation();
const swallow = (): void => undefined;

describe('WireSession', () => {
  const message = (type: string, body: string) => {
    const bytes = Buffer.from(`${type}\0\0\0\0${body}`);
    bytes.writeUInt32BE(bytes.length - 1, 1);
    return bytes;
  };
  const receiveInParts = (session: WireSession, bytes: Buffer, cuts: number[]) => {
    const offsets = [0, ...cuts.toSorted((a, b) => a - b)];
    const parts = offsets.map((offset, i) =>
      session.receive(bytes.subarray(offset, offsets[i + 1])),
    );
    return Buffer.concat(parts.map((part) => (part as { bytes: Buffer }).bytes));
  };

  it('removes only its own confirmations, however the replies are divided', async () => {
    const set = message('C', 'SET\0');
    const rows = Buffer.concat([
      message('T', 'x'),
      message('D', 'C'),
      message('C', 'SELECT 1\0'),
      message('Z', 'I'),
    ]);
    await fc.assert(
      fc.property(fc.array(fc.nat(90)), (cuts) => {
        const session = new WireSession(false);
        const [query] = new ClientMessages(true).read(message('Q', 'SET a.b = 1; SELECT 1\0'));
        session.send(query!, undefined);
        session.send(query!, { onWrite: () => expect.unreachable() });
        const received = receiveInParts(session, Buffer.concat([set, rows, set, set, rows]), cuts);
        expect(received).toEqual(Buffer.concat([set, rows, set, rows]));
      }),
    );
  });

  it('passes on any bytes, apart from an unfinished header', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ size: 'medium' }), fc.array(fc.nat(100)), (noise, cuts) => {
        const bytes = Buffer.concat([message('Z', 'I'), noise]);
        const received = receiveInParts(new WireSession(false), bytes, cuts);
        expect(received).toEqual(bytes.subarray(0, Math.max(received.length, bytes.length - 4)));
      }),
    );
  });
});

it('finds the programs of a line of the shell, whatever its strings hold', async () => {
  const text = fc.string({ unit: fc.constantFrom(...'a |;&"\\#<\n') });
  const separator = fc.constantFrom('|', ' && ', ';', '\n', ' 2>&1 || ');
  await fc.assert(
    fc.property(text, separator, (value, between) => {
      const commands = commandsOf([
        '/bin/sh',
        '-c',
        `A='${value}' pg_dump${between}psql '${value}'`,
      ]);
      expect(commands.map(({ program }) => program)).toEqual(['pg_dump', 'psql']);
    }),
  );
});

describe.skipIf(!hasPostgres)(`another database ${needsPostgres}`, () => {
  beforeAll(async () => {
    vi.stubEnv('PATH', `${postgresProgram('')}:${process.env['PATH']}`);
    vi.stubEnv('DATABASE_URL', server().url);
    await server()
      .query(`CREATE TABLE notes AS SELECT 7 n; CREATE SEQUENCE ids; SELECT lo_create(77);
      CREATE FUNCTION wipe() RETURNS void LANGUAGE sql AS 'DELETE FROM notes';
      CREATE PROCEDURE later() LANGUAGE plpgsql AS 'BEGIN COMMIT; DELETE FROM notes; END'`);
  });
  expectSameDump(server);

  async function inSchema<T>(work: () => T): Promise<Awaited<T>> {
    let result!: Awaited<T>;
    const schema = async () => void (result = await work());
    await inInstance(scratchDatabase({ url: server().url, schema }), (pool) => pool.dump());
    return result;
  }
  async function connected(): Promise<pg.Client> {
    const client = new pg.Client(server().url).on('error', swallow);
    await client.connect();
    onTestFinished(() => void client.connection.stream.destroy());
    return client;
  }

  it('answers pg as it does without the guard, and is writable afterwards', async () => {
    const client = await connected();
    const queries = [
      'TABLE notes',
      "SET a.b = 'ü'; /* ; */ SELECT 'ü;' AS a;; SHOW a.b; VALUES (2)",
      { name: 'kept', text: 'SELECT n + $1 AS n FROM notes', values: [1] },
      'BEGIN READ WRITE',
      { text: 'SELECT 1 / $1', values: [0] },
      { text: 'SELECT $1::int', values: [0] },
      { text: 'ROLLBACK', queryMode: 'extended' },
      { text: 'SELECT generate_series(1, 5)', rows: 2 },
      "SELECT repeat('x', 500000)",
      '',
    ];
    const answers = async () => {
      const results: unknown[] = [];
      for (const query of queries)
        results.push(await client.query(query).then(JSON.stringify, String));
      return results;
    };
    const unguarded = await answers();
    expect(await inSchema(answers)).toEqual(unguarded);
    expect((await client.query('UPDATE notes SET n = 7')).rowCount).toBe(1);
  });

  it('answers the pipelined queries of postgres.js', async () => {
    const sql = postgres(server().url, { max: 1, onnotice: swallow });
    onTestFinished(() => sql.end());
    const add = (k: number) => sql`SELECT n + ${k} AS n FROM notes`.then(([row]) => row!['n']);
    expect(await inSchema(() => Promise.all([1, 2, 3].map(add)))).toEqual([8, 9, 10]);
    const table = () => sql`TABLE notes`.simple();
    expect([...(await inSchema(table))]).toEqual([{ n: 7 }]);
    expect((await sql`UPDATE notes SET n = 7`).count).toBe(1);
  });

  it.each([
    'SELECT wipe()',
    "SELECT nextval('ids')",
    'SELECT * INTO copied FROM notes',
    'EXPLAIN ANALYZE DELETE FROM notes',
    'EXPLAIN ANALYZE CREATE TABLE copied AS TABLE notes',
    'BEGIN READ WRITE; SELECT wipe(); COMMIT',
    'SELECT 1; COMMIT; SET default_transaction_read_only = off; SELECT wipe()',
    'CALL later()',
    'SELECT lo_unlink(77)',
    "ALTER SYSTEM SET work_mem = '1MB'",
  ])('stops %s, even if the code swallows the error', async (text) => {
    const client = await connected();
    const run = inSchema(() => client.query(text).catch(swallow));
    await expect(run).rejects.toThrow(/readOnly\.slow\.test\.ts:\d+.*stopped/);
  });

  it('stops a write that was prepared earlier', async () => {
    const sql = postgres(server().url, { max: 1, onnotice: swallow });
    const remove = (n: number) => sql`DELETE FROM notes WHERE n = ${n}`.catch(swallow);
    await remove(0);
    await expect(inSchema(() => remove(7))).rejects.toThrow('it was stopped');
  });

  it.each([
    ['pg_dump -s "$DATABASE_URL"', 'CREATE TABLE public.notes'],
    [
      'pg_dump -t notes URL | psql -Xq >/dev/null && psql -XAtc "UPDATE notes SET n = 8 RETURNING n"',
      '8',
    ],
    ['until pg_isready -d URL; do exit 1; done', 'accepting'],
    ['psql -Xc "CREATE TABLE fresh ()" && pg_dump -s', 'public.fresh'],
    ['psql -XAtc "SELECT count(*) FROM notes" URL | cat', '1'],
    ['psql -XAtc "TABLE notes" URL', '7'],
  ])('may be read by %s', async (line, output) => {
    const run = () => execSync(line.replace(/ URL/, ` ${server().url}`), { encoding: 'utf8' });
    expect(await inSchema(run)).toContain(output);
  });

  it.each([
    'psql -Xc "BEGIN READ WRITE; SELECT wipe(); COMMIT" URL',
    'PGOPTIONS= psql -Xc "SELECT wipe()" URL',
    'echo "DELETE FROM notes" | psql -X URL',
    'pg_dump -c URL | psql -X -d postgres',
    'python3 migrate.py URL',
    'pg_dump --clean --create URL | psql -X',
    'pg_dump -Fc URL | pg_restore -cC -d "$PGDATABASE"',
    'pg_dumpall --clean -d URL | psql -X',
  ])('may not be used by %s', async (line) => {
    const run = () => spawnSync(line.replace(/ URL/, ` ${server().url}`), { shell: true });
    await expect(inSchema(run)).rejects.toThrow(/^the child process started at .*readOnly\.slow/);
  });

  it('refuses a write by a function that psql calls', async () => {
    const run = () => execSync(`psql -Xc "SELECT wipe()" ${server().url}`, { stdio: 'pipe' });
    await expect(inSchema(run)).rejects.toThrow('read-only transaction');
  });

  it.each(['createdb other', 'dropdb --maintenance-db=template1 postgres'])(
    'is closed to %s',
    async (line) => {
      const names = () =>
        server().query("SELECT datname FROM pg_database WHERE datname !~ '^bisim'");
      const before = await names();
      await expect(inSchema(() => execSync(line, { stdio: 'pipe' }))).rejects.toThrow(
        'only_the_scratch',
      );
      expect(await names()).toEqual(before);
    },
  );

  it('keeps its password out of the error of a command', async () => {
    const run = () => execSync(`pg_dump -t absent ${server().url}`, { stdio: 'pipe' });
    await expect(inSchema(run)).rejects.toThrow('postgres://postgres:***@');
  });

  it('may be read, but not written, by a child that runs Node', async () => {
    const source = `const client = new (require('pg').Client)(process.argv[1]);
      client.connect().then(() => client.query(process.argv[2])).then(({ rows }) => { console.log(rows[0].n); client.end(); })`;
    const run = (text: string) =>
      String(execFileSync(process.execPath, ['-e', source, server().url, text]));
    expect(await inSchema(() => run('TABLE notes'))).toContain('7');
    await expect(inSchema(() => run('SELECT wipe()'))).rejects.toThrow('its query writes');
  });

  describe('beside a binding', () => {
    /** `wake` makes a timer of the module send a statement. */
    const client = `import pg from 'pg';
      const own = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true, max: 1 });
      export const send = async (text) => void (await own.query(text));
      const due = [];
      export const startTimer = () => void setInterval(() => due.splice(0).map(send), 1).unref();
      export const wake = (text) => void due.push(text);`;

    function replay({ atImport = '', inStart = '', inAction = '', inClose = '' }) {
      const binding = `import { send, startTimer, wake } from './client.ts';
        import { execSync } from 'node:child_process'; import pg from 'pg';
        import { defineRunningBinding } from 'bisim';
        import { scratchDatabase } from 'bisim/postgres';
        const database = scratchDatabase({ url: process.env.DATABASE_URL, schema: 'CREATE TABLE t ()' });
        ${atImport};
        export const binding = defineRunningBinding({
          name: 'notes', stepMs: 120_000, overlap: { faults: 0 },
          async start(_constants, _initial, runtime) { ${inStart}; return database.pool(runtime); },
          actions: { async Add(pool) { ${inAction}; await pool.query('INSERT INTO t DEFAULT VALUES'); } },
          async close() { ${inClose}; },
        });`;
      return runApplication(server(), parent, { client, files: { 'binding.ts': binding } });
    }
    const external = (method: string) =>
      `await runtime.interleave({ call: async () => ${method} }, { external: true }).call()`;
    const wipe = "await send('DELETE FROM notes').catch(() => {})";
    const inAction = "wake('DELETE FROM notes')";
    const inStart = external('0');

    it.each([
      ['`start`', { inStart: `${inStart}; ${wipe}` }],
      ['`close`', { inStart, inClose: wipe }],
      ['a timer', { inStart, atImport: 'startTimer()', inAction }],
    ])('is not opened to %s by an external cache', { tags: 'full' }, async (_name, parts) => {
      expect(await replay(parts)).toEqual({
        exitCode: 2,
        all: expect.stringMatching(/client\.ts:3[^]*stopped/),
      });
    });

    it('is not opened to a timer that a call of an external cache has started', async () => {
      const parts = { inStart: external('(globalThis.timer ??= [startTimer()])'), inAction };
      expect(await replay(parts)).toEqual({ exitCode: 2, all: expect.stringContaining('stopped') });
    });

    it('is open to an external store, with its queued statements and its `close`', async () => {
      const touch = "void (await Promise.all([1, 2].map(() => send('UPDATE notes SET n = 7'))))";
      const { exitCode, all } = await replay({ inStart: external(touch), inClose: touch });
      expect(exitCode, all).toBe(0);
    });

    describe('whose external store has another database', () => {
      const spare = {
        atImport: `let isUsed = false; const use = async () => {
          const store = new pg.Client(process.env.DATABASE_URL.replace(/postgres$/, 'spare'));
          if (!isUsed) execSync('createdb --maintenance-db="$DATABASE_URL" spare');
          isUsed = true;
          await store.connect(); await store.query('SELECT'); await store.end();
        }`,
        inStart: external('use()'),
      };
      const spares = () => server().query("SELECT FROM pg_database WHERE datname = 'spare'");
      afterEach(() => server().query('DROP DATABASE IF EXISTS spare'));

      it.for([
        ['dropdb', `execSync('dropdb --maintenance-db="$DATABASE_URL" spare -f')`],
        ['a statement', "await send('DROP DATABASE IF EXISTS spare WITH (FORCE)')"],
      ])('lets `close` drop that one by %s', async ([, drop]) => {
        const { exitCode, all } = await replay({ ...spare, inClose: `if (isUsed) ${drop}` });
        expect(exitCode, all).toBe(0);
        expect(await spares()).toEqual([]);
      });

      it.each([
        ['a statement', wipe],
        ['a query', `await send("SELECT pg_notify('sales', 'invented')")`],
        ['psql', `execSync('psql -Xc "DELETE FROM notes" "$DATABASE_URL"')`],
      ])('is not opened to %s of `close`', async (_name, write) => {
        expect(await replay({ ...spare, inClose: `if (isUsed) ${write}` })).toEqual({
          exitCode: 2,
          all: expect.stringContaining('it was stopped'),
        });
      });
    });

    it('may be read by a timer, which is a gap', { tags: 'full' }, async () => {
      expect(await replay({ atImport: 'startTimer()', inAction: "wake('TABLE notes')" })).toEqual({
        exitCode: 4,
        all: expect.stringContaining('unguarded-connection'),
      });
    });
  });
});
