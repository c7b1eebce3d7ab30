/** Tests that no library, import or child of a binding reaches the database in the server's URL. */
import childProcess from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import net, { type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import tls from 'node:tls';
import workerThreads from 'node:worker_threads';
import postgres from 'postgres';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  hasPostgres,
  needsPostgres,
  postgresProgram,
} from '../../../../../bench/postgres/server.ts';
import { ClientMessages } from '../../../../../conformance/base/postgres/confinement/clientMessages.ts';
import { guardPrismaEngine } from '../../../../../conformance/base/postgres/confinement/nativeClients.ts';
import { scratchDatabase } from '../../../../../conformance/postgres.ts';
import { isLong } from '../../../../tier.ts';
import { describeAccidents, expectSameDump, insert, root, runApplication } from './accidents.ts';
import { inInstance, useServer } from './fixtures.ts';

const server = useServer(afterEach);
const opening = Buffer.from('\0\0\0\x20\0\x03\0\0user\0ann\0database\0shop\0\0');
const query = Buffer.from('Q\0\0\0\x0cTABLE t\0');

const client = `import postgres from 'postgres';
  const sql = postgres(process.env.DATABASE_URL);
  export const send = async (text) => void (await sql.unsafe(text));
  export const end = () => sql.end();`;
const pgClient = `import pg from 'pg';
  const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });
  export const send = async (text) => void (await pool.query(text));
  export const end = () => pool.end();`;

describe('ClientMessages', () => {
  it('reads a connection however its bytes are divided', () => {
    const bytes = Buffer.concat([opening, query]);
    for (let cut = 0; cut < bytes.length; cut += 1) {
      const reader = new ClientMessages(false);
      const messages = [bytes.subarray(0, cut), bytes.subarray(cut)].flatMap((part) =>
        reader.read(part),
      );
      expect(reader.database).toBe('shop');
      expect(messages).toMatchObject([{ type: 'opening' }, { text: 'TABLE t' }]);
    }
  });

  it('recognizes a connection that was already open', () => {
    expect(new ClientMessages(true).read(query)).toMatchObject([{ text: 'TABLE t' }]);
  });

  it.each(['POST / HTTP/1.1\r\n', '*1\r\n$4\r\nPING\r\n', '\0\0\0\x0a\0\x03\0\0\0\0\0\x01\0\0'])(
    'ignores %j',
    (text) => {
      for (const isJoined of [false, true])
        expect(new ClientMessages(isJoined).read(Buffer.from(text))).toEqual([]);
    },
  );
});

it("stops a stand-in for Prisma's native engine only if it connects to PostgreSQL itself", async () => {
  class Engine {
    query = (): Promise<string> => Promise.resolve('sent');
    startTransaction = this.query;
  }
  const Guarded = guardPrismaEngine(Engine, () => ({
    refusal: Promise.reject(new Error('stopped')),
  }));
  const send = (provider: string, adapter?: object): Promise<string> =>
    (new Guarded({ datamodel: `provider = "${provider}"` }, undefined, adapter) as Engine).query();
  await expect(send('postgresql')).rejects.toThrow('stopped');
  expect([await send('postgresql', {}), await send('sqlite')]).toEqual(['sent', 'sent']);
});

describe.skipIf(!hasPostgres)(`beside a real database ${needsPostgres}`, () => {
  let outer: string;
  let cwd: string;
  beforeAll(() => {
    outer = mkdtempSync(join(tmpdir(), 'bisim-connections-'));
    cwd = join(outer, 'project');
    symlinkSync(join(root, 'node_modules'), join(outer, 'node_modules'));
    mkdirSync(join(cwd, 'node_modules'), { recursive: true });
    symlinkSync(root, join(cwd, 'node_modules/bisim'));
  });
  afterAll(() => rmSync(outer, { recursive: true }));

  const migrate = (schema: () => unknown): Promise<unknown> =>
    inInstance(scratchDatabase({ url: server().url, schema }), (pool) => pool.dump());

  describeAccidents('postgres.js', server, () => cwd, client);
  if (isLong) describeAccidents('pg', server, () => cwd, pgClient);

  it.each(['TLS', 'a Unix socket'])('sends no write through %s', async (kind) => {
    // A shared key needs no certificate.
    const psk = Buffer.alloc(16, 1);
    const ciphers = 'PSK+HIGH';
    const received: Buffer[] = [];
    const receive = (socket: net.Socket): void =>
      void socket.on('data', (bytes: Buffer) => received.push(bytes)).on('error', () => undefined);
    const path = join(outer, 'socket');
    const listener =
      kind === 'TLS'
        ? tls.createServer({ ciphers, pskCallback: () => psk }, receive).listen(0, '127.0.0.1')
        : net.createServer(receive).listen(path);
    await once(listener, 'listening');
    const run = migrate(async () => {
      const { port } = listener.address() as AddressInfo;
      const socket =
        kind === 'TLS'
          ? tls.connect({
              socket: net.connect(port, '127.0.0.1'),
              ciphers,
              pskCallback: () => ({ psk, identity: 'ann' }),
              checkServerIdentity: () => undefined,
            })
          : net.connect(path);
      await once(socket, kind === 'TLS' ? 'secureConnect' : 'connect');
      socket.write(opening);
      socket.end('Q\0\0\0\x0fTRUNCATE t\0');
    });
    await expect(run).rejects.toThrow(/to shop on .* at .*connections\.slow/);
    await once(listener.close(), 'close');
    expect(Buffer.concat(received)).toEqual(opening);
  });

  describe('a child', () => {
    expectSameDump(server);
    const psql = `${postgresProgram('psql')} -X -c 'CREATE TABLE t ()'`;
    const script = (url: string, text: string): string => {
      const path = join(cwd, 'script.mjs');
      writeFileSync(
        path,
        `import postgres from 'postgres';\nconst sql = postgres(${url});\nawait sql\`${text}\`; await sql.end();`,
      );
      return path;
    };

    it.each(['', '"$DATABASE_URL"', '"${SHOP_URL:?}"'])(
      'reaches the scratch database by psql %s',
      async (target) => {
        writeFileSync(join(cwd, '.env'), `SHOP_URL="${server().url}"`);
        expect(await migrate(() => childProcess.execSync(`${psql} ${target}`, { cwd }))).toEqual({
          t: [],
        });
      },
    );

    it('cannot name another database to psql', async () => {
      await expect(
        migrate(() => childProcess.execSync(`${psql} postgres`, { stdio: 'pipe' })),
      ).rejects.toThrow(/only_the_scratch/);
      await expect(
        migrate(() => childProcess.execSync(`${psql} ${server().url}`)),
      ).rejects.toMatchObject({ next: expect.stringContaining('external: true') });
    });

    it.each<[string, (path: string) => unknown]>([
      [
        'a process',
        (path) => new Promise((done) => childProcess.execFile(process.execPath, [path], done)),
      ],
      ['a thread', (path) => once(new workerThreads.Worker(path), 'exit')],
    ])('fails the run from %s with a URL of its own', async (_name, start) => {
      const path = script(`'${server().url}'`, 'DROP TABLE notes');
      await expect(migrate(() => start(path))).rejects.toThrow(/script\.mjs:3/);
    });

    it('cannot change a real role', async () => {
      const path = script('process.env.DATABASE_URL', 'ALTER ROLE postgres NOINHERIT');
      await expect(migrate(() => childProcess.spawnSync(process.execPath, [path]))).rejects.toThrow(
        /ALTER ROLE/,
      );
    });

    it.each(['-f roles.sql', '<roles.sql', '--command="ALTER ROLE postgres NOINHERIT"'])(
      'cannot change a real role by psql %s',
      async (args) => {
        writeFileSync(
          join(cwd, 'roles.sql'),
          '\\set ON_ERROR_STOP on\nALTER ROLE postgres NOINHERIT;',
        );
        const command = `${postgresProgram('psql')} -X ${args}`;
        await expect(migrate(() => childProcess.execSync(command, { cwd }))).rejects.toThrow(
          /ALTER ROLE/,
        );
      },
    );

    it('is stopped at import, when there is no scratch database', async () => {
      const path = script('process.env.DATABASE_URL', 'DROP TABLE notes');
      const atImport = `(await import('node:child_process')).spawnSync(process.execPath, [${JSON.stringify(path)}])`;
      expect(await runApplication(server(), cwd, { client, atImport })).toEqual({
        exitCode: 2,
        all: expect.stringContaining('app.ts:1'),
      });
    });

    it('of an action is stopped if it runs Node, which could send anywhere', async () => {
      const action = "globalThis.child ??= spawnSync(process.execPath, ['--version'])";
      expect(await runApplication(server(), cwd, { client, action })).toEqual({
        exitCode: 2,
        all: expect.stringContaining('the code starts process:node at binding.ts:10'),
      });
    });

    it('ends a run whose binding only names `scratchDatabase`', { tags: 'full' }, async () => {
      const files = {
        'server.mjs': `import postgres from 'postgres';
          const sql = postgres(process.env.DATABASE_URL);
          process.stdin.on('data', () => sql\`DROP TABLE notes\`.execute());`,
        'binding.ts': `import { spawn } from 'node:child_process';
          import { once } from 'node:events';
          import { defineRunningBinding } from 'bisim';
          import { scratchDatabase } from 'bisim/postgres';
          export const unused = () => scratchDatabase({ schema: '' });
          const child = spawn(process.execPath, ['server.mjs']), exit = once(child, 'exit');
          const server = { async ask() { child.stdin.write('go'); await exit; throw new Error('no answer'); } };
          export const binding = defineRunningBinding({
            name: 'own', stepMs: 120_000, overlap: { faults: 0 }, close: () => child.kill(),
            start: (_constants, _initial, runtime) => runtime.interleave(server, { external: true }),
            actions: { Ask: (store) => store.ask() },
            observe: () => ({}),
          });`,
      };
      expect(await runApplication(server(), cwd, { client, files })).toEqual({
        exitCode: 2,
        all: expect.stringMatching(/server\.mjs:\d.*it was stopped.*import no file that names/s),
      });
    });
  });

  describe('a connection', () => {
    expectSameDump(server);

    it('is stopped when a config imports the application', async () => {
      const files = {
        'bisim.config.ts':
          "import './app.ts'; export default { specDirectories: [{ specs: '.', binding: 'binding.ts' }] };",
      };
      const application = { client, atImport: `await ${insert}`, files };
      expect(await runApplication(server(), cwd, application, ['verify'])).toEqual({
        exitCode: 2,
        all: expect.stringContaining('client.ts:3'),
      });
    });

    it('works in a binding without a scratch database', async () => {
      const binding = `import { send, end } from './client.ts';
        import { defineRunningBinding } from 'bisim';
        import { scratchDatabase } from 'bisim/postgres';
        export const unused = () => scratchDatabase({ schema: '' });
        // So \`close\` ends connections that no call has used.
        await Promise.all([1, 2, 3, 4].map(() => send('TABLE notes')));
        export const binding = defineRunningBinding({
          name: 'own', overlap: { faults: 0 }, close: end,
          start: (_constants, _initial, runtime) => ({ store: runtime.interleave({ send }, { external: true }), count: 0 }),
          actions: { Read: (subject) => subject.store.send('TABLE notes').then(() => void (subject.count += 1)) },
          observe: ({ count }) => ({ count }),
        });`;
      const application = { client: pgClient, files: { 'binding.ts': binding } };
      expect(await runApplication(server(), cwd, application)).toEqual({
        exitCode: 0,
        all: expect.any(String),
      });
    });

    it('works as an external store if it was opened at import', async () => {
      const application = {
        client: `import pg from 'pg';
          const own = new pg.Client(process.env.DATABASE_URL);
          await own.connect();
          export const send = async (text) => void (await Promise.all([own.query(text), own.query(text)]));`,
        action: "await runtime.interleave({ send }, { external: true }).send('TABLE notes')",
      };
      // The connection is guarded. The only gap is that the binding does not observe this store.
      expect(await runApplication(server(), cwd, application)).toEqual({
        exitCode: 4,
        all: expect.stringMatching(/\[unobserved-store\].*; 1 open gap/s),
      });
    });

    it('may not set up an external store at import', async () => {
      await server().query('CREATE DATABASE audit');
      const second = client.replace('DATABASE_URL', "DATABASE_URL, { database: 'audit' }");
      const setUp = "send('CREATE TABLE IF NOT EXISTS notes (n int)')";
      const action = `await runtime.interleave({ send }, { external: true }).${setUp}`;
      const atImport = `await ${setUp}`;
      expect(await runApplication(server(), cwd, { client: second, atImport, action })).toEqual({
        exitCode: 2,
        all: expect.stringMatching(/to audit .*client\.ts:3.*stopped.*external: true }\)\.query/s),
      });
    });

    it('is stopped at import if a scratch database is declared under a condition', async () => {
      const binding = `import './app.ts';
        import { scratchDatabase } from 'bisim/postgres';
        if (process.env.DATABASE_URL) scratchDatabase({ schema: '' });`;
      const application = { client, atImport: `await ${insert}`, files: { 'binding.ts': binding } };
      expect(await runApplication(server(), cwd, application)).toEqual({
        exitCode: 2,
        all: expect.stringMatching(/client\.ts:3.*it was stopped.*import no file that names/s),
      });
    });

    it('works in the transaction of an external store', async () => {
      const sql = postgres(server().url);
      onTestFinished(() => sql.end());
      const database = scratchDatabase({ url: server().url, schema: '' });
      const count = await inInstance(database, (_pool, runtime) =>
        runtime
          .interleave(sql, { external: true })
          .begin(async (tx) => (await tx`SELECT 1`).length),
      );
      expect(count).toBe(1);
    });
  });
});
