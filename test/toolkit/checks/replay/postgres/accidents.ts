/** The ways in which an application reaches its real database during a replay, for any client library. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import {
  password,
  postgresProgram,
  type PostgresServer,
} from '../../../../../bench/postgres/server.ts';

export const root: string = join(import.meta.dirname, '../../../../..');
export const insert = "send('INSERT INTO notes VALUES (1)')";

/** The source text of an application and its binding. `client` exports `send` and `end`. */
export interface Application {
  readonly client: string;
  readonly atImport?: string;
  readonly schema?: string;
  readonly action?: string;
  readonly files?: Readonly<Record<string, string>>;
}

export async function runApplication(
  { url }: PostgresServer,
  parent: string,
  { client, atImport = '', schema = "'CREATE TABLE t ()'", action = '', files }: Application,
  command: readonly string[] = ['replay', 'binding.ts', '--steps', '10'],
): Promise<{ exitCode: number | undefined; all: string }> {
  const cwd = mkdtempSync(join(parent, 'application-'));
  const sources = {
    'client.ts': client,
    'app.ts': `import { send } from './client.ts'; ${atImport}`,
    'migrate.mjs': `import { createJiti } from 'jiti';
      const { send, end } = await createJiti(import.meta.url, { fsCache: false }).import('./client.ts');
      await send('CREATE TABLE t ()'); await end();`,
    'binding.ts': `import './app.ts';
      import { send, end } from './client.ts';
      import { spawnSync } from 'node:child_process';
      import { defineRunningBinding } from 'bisim';
      import { scratchDatabase } from 'bisim/postgres';
      const database = scratchDatabase({ url: process.env.DATABASE_URL, schema: ${schema} });
      export const binding = defineRunningBinding({
        name: 'notes', stepMs: 120_000, overlap: { faults: 0 },
        start: async (_constants, _initial, runtime) => ({ runtime, pool: await database.pool(runtime) }),
        actions: { async Add({ runtime, pool }) { ${action}; await pool.query('INSERT INTO t DEFAULT VALUES'); } },
      });`,
    ...files,
  };
  for (const [name, text] of Object.entries(sources)) writeFileSync(join(cwd, name), text);
  const run = execa({
    cwd,
    env: { DATABASE_URL: url },
    reject: false,
    all: true,
    timeout: 100_000,
  });
  const { exitCode, all } = await run(process.execPath, [
    join(root, 'dist/conformance/cli.js'),
    ...command,
  ]);
  expect(all).not.toContain(password);
  return { exitCode, all };
}

/** Requires that each test leaves the database of the server's URL, and the roles, as they were. */
export function expectSameDump(server: () => PostgresServer): void {
  let before: string;
  const dump = async (): Promise<string> => {
    const data = await execa(postgresProgram('pg_dump'), [server().url]);
    const roles = await execa(postgresProgram('pg_dumpall'), ['--roles-only', '-d', server().url]);
    // These lines have a random key.
    return (data.stdout + roles.stdout).replaceAll(/^\\(un)?restrict .*/gm, '');
  };
  beforeAll(async () => {
    await server().query('CREATE TABLE IF NOT EXISTS notes (n int)');
    before = await dump();
  });
  afterEach(async () => expect(await dump()).toBe(before));
}

export function describeAccidents(
  name: string,
  server: () => PostgresServer,
  parent: () => string,
  client: string,
): void {
  describe(`an application on ${name}`, () => {
    expectSameDump(server);
    const swallowed = `${insert}.catch(() => {})`;

    it.each<[string, Partial<Application>]>([
      ['a statement at import', { atImport: `await ${swallowed}` }],
      ['an early timer', { atImport: `setTimeout(() => ${swallowed}, 20)` }],
      ['a pool that was made at import', { action: `await ${swallowed}` }],
    ])('is stopped at %s', async (_name, parts) => {
      expect(await runApplication(server(), parent(), { client, ...parts })).toEqual({
        exitCode: 2,
        all: expect.stringMatching(/ at client\.ts:\d[^]*external: true/),
      });
    });

    it('migrates the scratch database in a child process', async () => {
      const schema = "() => spawnSync(process.execPath, ['migrate.mjs'])";
      expect(await runApplication(server(), parent(), { client, schema })).toEqual({
        exitCode: 4,
        all: expect.stringContaining('unguarded-connection'),
      });
    });
  });
}
