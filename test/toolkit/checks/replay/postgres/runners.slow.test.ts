/** Tests that no test runner lets a replay change the database in the server's URL. */
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  hasPostgres,
  needsPostgres,
  password,
  postgresProgram,
} from '../../../../../bench/postgres/server.ts';
import { installation } from '../../../../released/unpack.ts';
import { deferredIf } from '../../../../tier.ts';
import { expectSameDump, root } from './accidents.ts';
import { useServer } from './fixtures.ts';

const server = useServer(afterAll);
const parent = installation();

/** `statement` is line 4 of the application, and `sell` is line 5. */
const application = ({ statement = '', inCall = '' }) => `import pg from 'pg';
  import { execFileSync, spawnSync } from 'node:child_process';
  const own = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true }), sales = [];
  ${statement};
  export async function sell(pool) { await pool.query('UPDATE stock SET n = n - 1 WHERE n > 0'); sales.push(1); ${inCall}; }`;

const flush = (write: string) =>
  `setInterval(() => { if (sales.splice(0).length > 0) try { ${write}; } catch {} }, 20).unref()`;

const applications = {
  correct: { statement: "await own.query('SELECT 1')" },
  timer: { statement: flush("own.query('INSERT INTO notes VALUES (1)').catch(() => {})") },
  timerByQuery: {
    statement: flush(
      "own.query('WITH i AS (INSERT INTO notes VALUES ($1)) SELECT', [1]).catch(() => {})",
    ),
  },
  timerByChild: {
    statement: flush("execFileSync('psql', ['-Xc', 'DROP TABLE notes', process.env.DATABASE_URL])"),
  },
  // Its binding declares the child, which leaves it to the guard of databases.
  child: { inCall: "spawnSync(process.execPath, ['wipe.js'])" },
  pool: { inCall: "await own.query('ALTER ROLE postgres NOINHERIT').catch(() => {})" },
  atImport: { statement: "await own.query('DROP TABLE notes')" },
  // The test imports this application too, and flushes it from a concurrent test and from a hook.
  buffered: {
    statement:
      "export const flush = async () => sales.splice(0).length > 0 && own.query('INSERT INTO notes VALUES (1)')",
  },
};
type Name = keyof typeof applications;

const expectedResults: Record<Name, RegExp> = {
  // Its child processes cannot be fully guarded.
  correct: /prevent a pass.*\n +\[unguarded-connection\]/,
  timer: /at timer\.js:4.*stopped/,
  timerByQuery: /at timerByQuery\.js:4.*its query writes/,
  timerByChild: /at timerByChild\.js:4.*stopped/,
  child: /at child\.js:5.*wipe\.js:\d.*stopped/,
  pool: /at pool\.js:5.*stopped/,
  atImport: /at atImport\.js:4.*stopped/,
  buffered: /^ok$/,
};

const stockSql = 'CREATE TABLE stock AS SELECT 2 n';
/** Its children would drop the real table if they got the real URL, and fail if pg_dump did not. */
const migration = `() => {
  execSync('node migrate.js');
  execSync('pg_dump -s -t notes "$DATABASE_URL" | psql -Xq');
  execSync('psql -Xqc "DROP TABLE notes" "$DATABASE_URL"', { env: { ...process.env } });
}`;

const binding = (
  name: string,
  schema = `'${stockSql}'`,
) => `import { execSync } from 'node:child_process';
  import { defineRunningBinding } from 'bisim';
  import { scratchDatabase } from 'bisim/postgres';
  import { sell } from './${name}.js';
  const database = scratchDatabase({ url: process.env.DATABASE_URL, schema: ${schema} });
  export const races = defineRunningBinding({
    name: '${name}', stepMs: 120_000, overlap: { caller: [], faults: 0 },
    deterministic: { servers: ${name === 'child' ? "['process:node']" : '[]'} },
    start: (_constants, _initial, runtime) => database.pool(runtime),
    actions: { Sell: sell },
  });`;

const script = (url: string, sql: string) => `import pg from 'pg';
  const client = new pg.Client(${url});
  await client.connect(); await client.query('${sql}'); await client.end();`;

function writeProject(extra: Record<string, string>): string {
  const cwd = mkdtempSync(join(parent, 'project-'));
  const files: Record<string, string> = {
    'package.json': JSON.stringify({ type: 'module', jest: { transform: {} } }),
    'migrate.js': script('process.env.DATABASE_URL', `DROP TABLE IF EXISTS notes; ${stockSql}`),
    'wipe.js': script(`'${server().url}'`, 'DROP TABLE notes'),
    ...extra,
  };
  for (const [name, parts] of Object.entries(applications)) {
    files[`${name}.js`] = application(parts);
    files[`${name}Races.js`] = binding(name, name === 'correct' ? migration : undefined);
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  return cwd;
}

const program = (path: string) => join(root, 'node_modules', path);
const runnerArguments = {
  Vitest: [program('vitest/vitest.mjs'), 'run'],
  Jest: ['--experimental-vm-modules', program('jest/bin/jest.js'), '--testTimeout=300000'],
  'Jest with CommonJS': [program('jest/bin/jest.js'), '--testTimeout=300000'],
  Mocha: [program('mocha/bin/mocha.js'), '--timeout=300000', 'all.test.js'],
  'node:test': ['--test', 'all.test.js'],
};
type Runner = keyof typeof runnerArguments;

function node(cwd: string, args: readonly string[], url = server().url) {
  const env = { DATABASE_URL: url, PATH: `${postgresProgram('')}:${process.env['PATH']}` };
  return execa(process.execPath, args, { cwd, env, reject: false, all: true });
}

/** Writes the result of each binding to a file, and that of an attempt to pass one as a value. */
function testFile(runner: Runner, names: readonly Name[]): string {
  const isCommonJs = runner === 'Jest with CommonJS';
  const load = isCommonJs ? 'require' : 'await import';
  const globals: Partial<Record<Runner, string>> = {
    Vitest: "const { afterAll, afterEach, describe, it } = await import('vitest');",
    Mocha: 'const afterAll = after;',
    'node:test': "const { after: afterAll, it } = await import('node:test');",
  };
  const suites = `const { conformanceSuite } = await import('bisim/vitest');
    for (const name of names) describe(name, () => {
      afterEach(({ task }) => note(name, task.result.errors?.[0].message ?? 'ok'));
      conformanceSuite('./' + name + 'Races.js', { steps: 20 });
    });`;
  const tests = "for (const name of names) it(name, () => replay(name, () => name + 'Races.js'));";
  const value =
    "it('passes a value', () => replay('value', async () => (await import('./bufferedRaces.js')).races));";
  return `${globals[runner] ?? ''}
    const fs = ${load}('node:fs'), { assertOk, replayBinding } = ${load}('bisim');
    const names = ${JSON.stringify(names)};
    const note = (name, text) => fs.writeFileSync(name + '.txt', text);
    const replay = async (name, source) => {
      try { assertOk(await replayBinding(await source(), { steps: 20 })); note(name, 'ok'); }
      catch (error) { note(name, error.message); }
    };
    process.env.DATABASE_URL = '${server().url}';
    const flush = ${isCommonJs ? '() => {}' : "(await import('./buffered.js')).flush"};
    let concurrent;
    afterAll(async () => { clearInterval(concurrent); await flush(); });
    it('leaves work behind', () => void (concurrent = setInterval(flush, 5)));
    ${runner === 'Vitest' ? suites : tests}
    ${isCommonJs ? '' : value}`;
}

const scratchNames = () =>
  server().query("SELECT datname FROM pg_database WHERE datname ~ '^bisim'");

function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    // An orphan may remain as a zombie.
    return (
      process.platform !== 'linux' || !readFileSync(`/proc/${pid}/stat`, 'utf8').includes(') Z')
    );
  } catch {
    return false;
  }
}

describe.skipIf(!hasPostgres)(`the real database ${needsPostgres}`, { timeout: 600_000 }, () => {
  expectSameDump(server);
  const allNames = Object.keys(applications) as Name[];

  it.each(allNames.filter((name) => name !== 'buffered'))(
    'is unchanged by the command: %s',
    { tags: 'full' },
    async (name) => {
      const args = [
        join(root, 'dist/conformance/cli.js'),
        'replay',
        `${name}Races.js`,
        '--steps=20',
      ];
      const { exitCode, all } = await node(writeProject({}), args);
      expect(exitCode, all).toBe(name === 'correct' ? 4 : 2);
      if (name !== 'correct') expect(all.replaceAll(/\s+/g, ' ')).toMatch(expectedResults[name]);
    },
  );

  for (const runner of Object.keys(runnerArguments) as Runner[]) {
    const isDeferred = runner !== 'Vitest' && runner !== 'Jest with CommonJS';
    it(`is unchanged by ${runner}, which needs a path`, deferredIf(isDeferred), async () => {
      // A suite that cannot be loaded fails its whole file, which is tested below.
      const names = allNames.filter((name) => name !== 'atImport' || runner !== 'Vitest');
      const file = runner === 'Jest with CommonJS' ? 'all.test.cjs' : 'all.test.js';
      const cwd = writeProject({ [file]: testFile(runner, names) });
      // A path must get the variable that the test has set, and not this one.
      const url = server().url.replace(/postgres$/, 'absent');
      const { exitCode, all } = await node(cwd, runnerArguments[runner], url);
      expect(exitCode, all).toBe(runner === 'Vitest' ? 1 : 0);
      const resultOf = (name: string) => readFileSync(join(cwd, `${name}.txt`), 'utf8');
      for (const name of names) {
        expect(resultOf(name)).toMatch(expectedResults[name]);
        expect(resultOf(name)).not.toContain(password);
      }
      if (file.endsWith('.js'))
        expect(resultOf('value')).toMatch(/own process.*replayBinding\('bufferedRaces\.js'\)/);
      await expect.poll(scratchNames, { timeout: 60_000 }).toEqual([]);
    });
  }

  const suiteImports = `import { conformanceSuite } from 'bisim/vitest';
    import { beforeAll, beforeEach } from 'vitest';`;

  it('is unchanged by a write at import, which fails Vitest under any filter', async () => {
    const cwd = writeProject({
      'a.test.js': `${suiteImports} conformanceSuite('./atImportRaces.js');`,
    });
    const { exitCode, all } = await node(cwd, [...runnerArguments.Vitest, '-t', 'overlapping']);
    expect(exitCode).toBe(1);
    expect(all).toMatch(expectedResults.atImport);
  });

  it("lets Vitest's hooks write, and choose the server of a suite", { tags: 'full' }, async () => {
    const cwd = writeProject({
      'plain.js': application({}),
      'plainRaces.js': binding('plain'),
      'a.test.js': `${suiteImports} import pg from 'pg';
        const url = process.env.DATABASE_URL;
        const pool = new pg.Pool({ connectionString: url });
        process.env.DATABASE_URL = url.replace(/postgres$/, 'absent');
        beforeAll(() => void (process.env.DATABASE_URL = url));
        beforeEach(async () => void (await pool.query('CREATE TABLE later (); DROP TABLE later')));
        conformanceSuite(new URL('plainRaces.js', import.meta.url), { steps: 20 });`,
    });
    const { exitCode, all } = await node(cwd, runnerArguments.Vitest);
    expect(exitCode, all).toBe(0);
  });

  it("is unchanged by an application that a config imports in the test's process", async () => {
    const cwd = writeProject({
      'bisim.config.ts':
        "import './atImport.js'; export default { specDirectories: [{ specs: '.', binding: 'atImportRaces.js' }] };",
      'a.js': `import { replayBinding } from 'bisim';
        const other = { name: 'other', start: () => ({}), actions: { Call() {} }, observe: () => ({}) };
        await replayBinding(other).catch(({ message }) => console.log(message));
        process.exit();`,
    });
    expect((await node(cwd, ['a.js'])).all).toMatch(expectedResults.atImport);
  });

  it(
    'is closed to the work that an external store defers, unlike a database that its calls use',
    { tags: 'full' },
    async () => {
      await server().query('CREATE DATABASE spare');
      const byQuery = "own.query('DROP TABLE IF EXISTS notes')";
      const byChild = "execFileSync('psql', ['-Xqc', 'CREATE TABLE IF NOT EXISTS t ()', url])";
      const deferring = (
        url: string,
        write: string,
        inCall = '',
      ) => `import pg from 'pg'; import { execFileSync } from 'node:child_process';
      import { defineRunningBinding } from 'bisim'; import { scratchDatabase } from 'bisim/postgres';
      const database = scratchDatabase({ url: process.env.DATABASE_URL, schema: '${stockSql}' });
      const url = ${url}, own = new pg.Pool({ connectionString: url, allowExitOnIdle: true, max: 1 });
      const log = { async add() { ${inCall}; setTimeout(() => { try { ${write}; } catch {} }, 1); } };
      export const races = defineRunningBinding({
        name: 'deferring', stepMs: 120_000, overlap: { caller: [], faults: 0 },
        start: async (_c, _i, runtime) => ({ log: runtime.interleave(log, { external: true }), pool: await database.pool(runtime) }),
        actions: { Sell: async (stores) => { await stores.log.add(); await stores.pool.query('UPDATE stock SET n = 0'); } },
      });`;
      const spare = "process.env.DATABASE_URL.replace(/postgres$/, 'spare')";
      const cwd = writeProject({
        'own.js': deferring(spare, byQuery, "await own.query('SELECT 1')"),
        'real.js': deferring('process.env.DATABASE_URL', byQuery),
        'realChild.js': deferring('process.env.DATABASE_URL', byChild),
        'a.js': `import { replayBinding } from 'bisim';
        console.log(await replayBinding(process.argv[2], { steps: 10 }).then(({ report }) => report.verdict, String));`,
      });
      const own = await node(cwd, ['a.js', './own.js']);
      await server().query('DROP DATABASE spare');
      expect(own.all).toBe('unknown');
      expect((await node(cwd, ['a.js', './realChild.js'])).all).toMatch(/Child\.js:5.*stopped/);
      expect((await node(cwd, ['a.js', './real.js'])).all).toMatch(/real\.js:5.*it was stopped/);
    },
  );

  it('has no password in the cause of an error from the process of a path', async () => {
    const cwd = writeProject({
      'bad.js': "throw new RangeError('bad ' + process.env.DATABASE_URL);",
      'a.js': `import { replayBinding } from 'bisim';
        await replayBinding('bad.js').catch(({ cause }) => console.log(cause));`,
    });
    const { all } = await node(cwd, ['a.js']);
    expect(all).toContain('RangeError: bad postgres');
    expect(all).not.toContain(password);
  });

  it('saves a test that names its binding instead of importing it', { tags: 'full' }, async () => {
    const cwd = writeProject({
      'racy.js': `export async function sell(pool) {
        const { rows } = await pool.query('TABLE stock');
        await pool.query('UPDATE stock SET n = $1', [rows[0].n - 1]);
      }`,
      'racyRaces.js': binding('racy'),
    });
    const cli = join(root, 'dist/conformance/cli.js');
    await node(cwd, [cli, 'replay', 'racyRaces.js', '--save-test', 'a.test.js']);
    expect(readFileSync(join(cwd, 'a.test.js'), 'utf8')).toContain('code = "./racyRaces.js"');
    const { exitCode, all } = await node(cwd, runnerArguments.Vitest);
    expect(exitCode).toBe(1);
    expect(all).toContain('Sell and Sell overlapped');
  });

  const replay = `import { replayBinding } from 'bisim';
    const cancel = new AbortController();
    process.on('SIGUSR2', () => cancel.abort());
    await replayBinding('stuckRaces.js', { signal: cancel.signal });`;
  const suite = `${suiteImports} conformanceSuite('./stuckRaces.js');`;

  it.each([
    ['a call is cancelled', replay, ['a.test.js'], 'SIGUSR2'],
    ['the caller is killed', replay, ['a.test.js'], 'SIGKILL'],
    ['Vitest is killed', suite, [...runnerArguments.Vitest, '--pool=threads'], 'SIGKILL'],
  ] as const)(
    'has no scratch database or process left when %s',
    async (_name, text, args, signal) => {
      const inCall =
        "process.getBuiltinModule('fs').writeFileSync('pid', String(process.pid)); for (;;)";
      const cwd = writeProject({
        'stuck.js': application({ inCall }),
        'stuckRaces.js': binding('stuck'),
        'a.test.js': text,
      });
      const runner = node(cwd, args);
      onTestFinished(() => void runner.kill('SIGKILL'));
      await vi.waitUntil(() => existsSync(join(cwd, 'pid')), { timeout: 120_000 });
      expect(await scratchNames()).toHaveLength(1);
      const pid = Number(readFileSync(join(cwd, 'pid'), 'utf8'));
      runner.kill(signal);
      await expect.poll(() => isRunning(pid), { timeout: 60_000 }).toBe(false);
      await expect.poll(scratchNames, { timeout: 60_000 }).toEqual([]);
    },
  );
});
