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
import { hasJava } from '../../../tlcPresent.ts';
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
  child: { inCall: "spawnSync(process.execPath, ['wipe.js'])" },
  pool: { inCall: "await own.query('ALTER ROLE postgres NOINHERIT').catch(() => {})" },
  atImport: { statement: "await own.query('DROP TABLE notes')" },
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

/** Writes the result of each binding to a file. Its last test finds the process as it was before. */
function testFile(runner: Runner, form: 'path' | 'value', names: readonly Name[]): string {
  const load = runner === 'Jest with CommonJS' ? 'require' : 'await import';
  const sources = names.map((name) =>
    form === 'path'
      ? `${name}: './${name}Races.js'`
      : `${name}: (await import('./${name}Races.js')).races`,
  );
  const suites = `const { afterEach, describe, it } = await import('vitest');
    const { conformanceSuite } = await import('bisim/vitest');
    for (const [name, source] of Object.entries(sources)) describe(name, () => {
      afterEach(({ task }) => note(name, task.result.errors?.[0].message ?? 'ok'));
      conformanceSuite(source, { steps: 20 });
    });`;
  const tests = `${runner === 'node:test' ? "const { it } = await import('node:test');" : ''}
    const { assertOk, replayBinding } = ${load}('bisim');
    for (const [name, source] of Object.entries(sources)) it(name, () =>
      replayBinding(source, { steps: 20 }).then(assertOk).then(() => note(name, 'ok'), (error) => note(name, error.message)));`;
  return `const fs = ${load}('node:fs'), net = ${load}('node:net'), children = ${load}('node:child_process');
    const { EventEmitter } = ${load}('node:events'), pg = ${load}('pg');
    const note = (name, text) => fs.writeFileSync(name + '.txt', text);
    const state = () => [
      net.Socket.prototype.write, children.ChildProcess.prototype.spawn, EventEmitter.init, pg.Pool.prototype.query,
      process.env, String(children.execSync('echo $PGOPTIONS $DATABASE_URL $NODE_OPTIONS')),
    ];
    process.env.DATABASE_URL = '${server().url}';
    const before = state();
    const sources = { ${sources.join(', ')} };
    ${runner === 'Vitest' ? suites : tests}
    it('leaves nothing behind', async () => {
      const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
      await pool.query('CREATE TABLE later (); DROP TABLE later');
      await pool.end();
      note('changed', JSON.stringify(state().flatMap((each, i) => (each === before[i] ? [] : i))));
    });`;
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

  it.each(allNames)('is unchanged by the command: %s', { tags: 'full' }, async (name) => {
    const args = [join(root, 'dist/conformance/cli.js'), 'replay', `${name}Races.js`, '--steps=20'];
    const { exitCode, all } = await node(writeProject({}), args);
    expect(exitCode, all).toBe(name === 'correct' ? 4 : 2);
    if (name !== 'correct') expect(all.replaceAll(/\s+/g, ' ')).toMatch(expectedResults[name]);
  });

  for (const [runner, form, isDeferred] of [
    ['Vitest', 'path', false],
    ['Vitest', 'value', false],
    ['Jest', 'path', true],
    ['Jest', 'value', false],
    ['Jest with CommonJS', 'path', false],
    ['Mocha', 'path', true],
    ['Mocha', 'value', true],
    ['node:test', 'path', true],
    ['node:test', 'value', true],
  ] as const) {
    it(`is unchanged by ${runner} with a ${form}`, deferredIf(isDeferred), async () => {
      // A suite that cannot be loaded fails its whole file, which is tested below.
      const names = allNames.filter(
        (name) => name !== 'atImport' || (form === 'path' && runner !== 'Vitest'),
      );
      const file = runner === 'Jest with CommonJS' ? 'all.test.cjs' : 'all.test.js';
      const cwd = writeProject({ [file]: testFile(runner, form, names) });
      // A path must get the variable that the test has set, and not this one.
      const url = form === 'path' ? server().url.replace(/postgres$/, 'absent') : server().url;
      const { exitCode, all } = await node(cwd, runnerArguments[runner], url);
      expect(exitCode, all).toBe(runner === 'Vitest' ? 1 : 0);
      for (const name of names) {
        const result = readFileSync(join(cwd, `${name}.txt`), 'utf8');
        expect(result).toMatch(expectedResults[name]);
        expect(result).not.toContain(password);
      }
      expect(readFileSync(join(cwd, 'changed.txt'), 'utf8')).toBe('[]');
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

  it("lets Vitest's hooks write, and choose the server of a suite", async () => {
    const cwd = writeProject({
      'plain.js': application({}),
      'plainRaces.js': binding('plain'),
      'a.test.js': `${suiteImports} import pg from 'pg';
        import { races } from './plainRaces.js';
        const url = process.env.DATABASE_URL;
        const pool = new pg.Pool({ connectionString: url });
        process.env.DATABASE_URL = url.replace(/postgres$/, 'absent');
        beforeAll(() => void (process.env.DATABASE_URL = url));
        beforeEach(async () => void (await pool.query('CREATE TABLE later (); DROP TABLE later')));
        conformanceSuite(races, { steps: 20 });
        conformanceSuite(new URL('plainRaces.js', import.meta.url), { steps: 20 });`,
    });
    const { exitCode, all } = await node(cwd, runnerArguments.Vitest);
    expect(exitCode, all).toBe(0);
  });

  for (const runner of ['Vitest', 'Jest', 'node:test'] as const) {
    const title = `lets a concurrent test of ${runner} write beside a value, but not the timer that a test has set`;
    it(title, deferredIf(runner !== 'Vitest'), async () => {
      const isTyped = runner === 'Vitest';
      const file = isTyped ? 'all.test.ts' : 'all.test.js';
      const tests = (statement: string) => `import { writeFileSync } from 'node:fs';
        import pg from 'pg'; import { replayBinding } from 'bisim'; import { races } from './plainRaces.js';
        ${runner === 'Jest' ? '' : `import { describe, it } from '${isTyped ? 'vitest' : 'node:test'}';`}
        ${isTyped ? 'interface Erased {\n\n\n}' : ''}
        const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true, max: 1 });
        const write = async () => void (await pool.query('CREATE TABLE later (); DROP TABLE later'));
        let isRunning = true;
        describe('both', ${runner === 'node:test' ? '{ concurrency: true }, ' : ''}() => {
          it${runner === 'node:test' ? '' : '.concurrent'}('replays', async () => {
            const result = await replayBinding(races, { steps: 20 }).then(({ report }) => JSON.stringify([report.verdict, report.gaps]), String);
            isRunning = false;
            writeFileSync('result.txt', result);
          }, 120_000);
          it${runner === 'node:test' ? '' : '.concurrent'}('writes', async () => {
            const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
            while (isRunning) { if (globalThis.hasSold) ${statement}; await sleep(5); }
          }, 120_000);
        });`;
      const resultOf = async (statement: string) => {
        const cwd = writeProject({
          'plain.js': application({ inCall: 'globalThis.hasSold = true' }),
          'plainRaces.js': binding('plain'),
          [file]: tests(statement),
        });
        const { exitCode, all } = await node(cwd, runnerArguments[runner]);
        expect(exitCode, all).toBe(0);
        return readFileSync(join(cwd, 'result.txt'), 'utf8');
      };
      expect(await resultOf('await write()')).toMatch(/^\["unknown".*that a concurrent test used/);
      expect(await resultOf('setTimeout(() => isRunning && write())')).toMatch(/it was stopped/);
      // The timer's statement waits for the pool's only client, and so is sent when the test releases that.
      const releases = `{ const client = await pool.connect();
        setTimeout(() => pool.query('WITH i AS (INSERT INTO notes VALUES (1)) SELECT'));
        await sleep(5); client.release(); while (isRunning) await sleep(5); }`;
      expect(await resultOf(releases)).toMatch(/its query writes/);
    });
  }

  it('tells a value with a scratch database from one with only an external store, before either has asked', async () => {
    const early = (imports: string, sql: string, store: string) => `import pg from 'pg';
      import { defineRunningBinding } from 'bisim'; ${imports}
      const own = new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true });
      const open = (runtime) => ${store};
      export const races = defineRunningBinding({
        name: 'early', stepMs: 120_000, overlap: { faults: 0 },
        start: (_constants, _initial, runtime) => own.query('${sql}').then(() => ({ store: open(runtime), n: 0 })),
        actions: { Count: (subject) => subject.store.query('SELECT').then(() => void (subject.n += 1)) },
        observe: ({ n }) => ({ n }),
      });`;
    const scratch =
      "import { scratchDatabase } from 'bisim/postgres'; const database = scratchDatabase({ schema: '' });";
    const helpers = "import { openOwn, openScratch } from './helpers.js';";
    const cwd = writeProject({
      'scratch.js': early(scratch, 'DROP TABLE notes', 'database.pool(runtime)'),
      'external.js': early('', 'DELETE FROM notes', 'runtime.interleave(own, { external: true })'),
      'helpers.js': `import pg from 'pg'; ${scratch}
        export const openScratch = (runtime) => database.pool(runtime);
        export const openOwn = (runtime) => runtime.interleave(new pg.Pool({ connectionString: process.env.DATABASE_URL, allowExitOnIdle: true }), { external: true });`,
      'sharedScratch.js': early(helpers, 'DROP TABLE notes', 'openScratch(runtime)'),
      'sharedExternal.js': early(helpers, 'DELETE FROM notes', 'openOwn(runtime)'),
      'commented.js': early(helpers, 'DELETE FROM notes', 'openOwn(runtime)').replace(
        'start: (_constants, _initial, runtime) =>',
        "$& /* database.pool( */ ({ database: 'openScratch' }) &&",
      ),
      'shorthand.js': early(
        `${scratch} const external = true;`,
        'DELETE FROM notes',
        'runtime.interleave(own, { external })',
      ),
      'aliased.js': early('', 'DROP TABLE notes', "import('@/db').then((db) => db.open(runtime))"),
      'variant.js': `import { races as base } from './external.js';
        export const races = { ...base, start: (...args) => base.start(...args) };`,
      'a.js': `import { replayBinding } from 'bisim';
        const names = ['external', 'sharedExternal', 'variant', 'commented', 'shorthand', 'scratch', 'sharedScratch', 'aliased'];
        for (const { races } of await Promise.all(names.map((name) => import('./' + name + '.js'))))
          console.log(await replayBinding(races, { steps: 10 }).then(({ report }) => report.verdict, String));`,
    });
    expect((await node(cwd, ['a.js'])).stdout).toMatch(
      /^(ok\n){5}(.*\.js:7.*it was stopped\n?){3}$/,
    );
  });

  it('may be changed by a child that a test has started, which is a gap', async () => {
    const statement = "import { thread, child } from './children.js'";
    const cwd = writeProject({
      'idle.js': "process.on('message', () => {});",
      'children.js': `import { fork } from 'node:child_process'; import { Worker } from 'node:worker_threads';
        export const thread = new Worker('./idle.js'), child = fork('idle.js');`,
      'a.js': application({ statement, inCall: 'thread.postMessage(1)' }),
      'b.js': application({ statement, inCall: 'child.send(1)' }),
      'c.js': application({ statement }),
      'd.js': application({ statement: `${statement}; ${flush('thread.postMessage(1)')}` }),
      ...Object.fromEntries(['a', 'b', 'c', 'd'].map((name) => [`${name}Races.js`, binding(name)])),
      'main.js': `import { replayBinding } from 'bisim'; import { child } from './children.js';
        for (const name of 'abcd') {
          const { report } = await replayBinding((await import('./' + name + 'Races.js')).races, { steps: 10 });
          console.log(report.gaps.find(({ id }) => id === 'unguarded-connection')?.text ?? 'none');
        }
        child.kill();`,
    });
    const { all } = await node(cwd, ['main.js']);
    expect(all).toMatch(
      /a\.js:5 uses a thread.*\n.*b\.js:5 uses a process.*\nnone\n.*d\.js:4 uses a thread/,
    );
  });

  it.skipIf(!hasJava).each([
    ['thread', "new Worker('./idle.js')", 'postMessage', 'terminate'],
    ['process', "fork('idle.js')", 'send', 'kill'],
  ])(
    'may be changed by a %s that a hook has started, which is a gap',
    async (kind, start, send, stop) => {
      const cwd = writeProject({
        'idle.js': "process.on('message', () => {});",
        'Stock.tla': `---- MODULE Stock ----
        EXTENDS Naturals
        VARIABLE n
        Init == n = 2
        Sell == n' = IF n > 0 THEN n - 1 ELSE n
        Next == Sell
        ====`,
        'Stock.cfg': 'INIT Init NEXT Next',
        // The first test has the only child that is older than the watchers.
        'a.js': application({ inCall: `if (globalThis.started > 1) globalThis.child.${send}(1)` }),
        'aRaces.js': binding('a').replace(
          'actions:',
          "spec: 'Stock.tla', deterministic: true, observe: async (pool) => (await pool.query('TABLE stock')).rows[0], $&",
        ),
        'a.test.js': `${suiteImports} import { fork } from 'node:child_process';
        import { Worker } from 'node:worker_threads'; import { afterEach } from 'vitest';
        import { races } from './aRaces.js';
        beforeEach(() => void Object.assign(globalThis, { child: ${start}, started: (globalThis.started ?? 0) + 1 }));
        afterEach(() => void child.${stop}());
        conformanceSuite(races, { steps: 10, gaps: { strict: true } });`,
      });
      expect((await node(cwd, runnerArguments.Vitest)).all).toContain(`a.js:5 uses a ${kind}`);
    },
  );

  it('is unchanged by the thread of a Worker that was imported before the run', async () => {
    const cwd = writeProject({
      'note.js': script('process.env.DATABASE_URL', 'DROP TABLE IF EXISTS notes'),
      'a.js': application({
        statement: "const { Worker } = process.getBuiltinModule('node:worker_threads')",
        inCall: "globalThis.thread ??= new Worker('./note.js').on('error', () => {})",
      }),
      'aRaces.js': binding('a').replace(
        '=> database.pool(runtime)',
        '=> database.pool(runtime).finally(() => runtime.interleave({}, { external: true }))',
      ),
      'main.js': `import { replayBinding } from 'bisim'; import { races } from './aRaces.js';
        const { report } = await replayBinding(races, { steps: 10 });
        console.log(report.gaps.find(({ id }) => id === 'unguarded-connection').text, process.env.DATABASE_URL);`,
    });
    const { stdout } = await node(cwd, ['main.js']);
    expect(stdout).toMatch(/a\.js:5 starts a thread/);
    expect(stdout).toContain(server().url);
  });

  it('keeps the pass of strict: true for a value that starts a child before it asks for its database', async () => {
    const source = binding('plain').replace(
      '=> database.pool',
      "=> (execSync('true'), database).pool",
    );
    const cwd = writeProject({
      'plain.js': application({}),
      'main.js': `${source} import { replayBinding } from 'bisim';
        const { report } = await replayBinding(races, { steps: 10 });
        console.log(report.gaps.map(({ id }) => id).filter((id) => id.startsWith('unguarded')).join());`,
    });
    expect((await node(cwd, ['main.js'])).all).toBe('unguarded-connection');
  });

  it('gives no gap to a value for the child of another that has no database', async () => {
    const cwd = writeProject({
      'plain.js': application({}),
      'main.js': `${binding('plain')} import { replayBinding } from 'bisim';
        const start = () => (execSync('true'), { n: 0 });
        const other = defineRunningBinding({ name: 'other', start, actions: { Add: (row) => void (row.n = 1) }, observe: ({ n }) => ({ n }) });
        for (const each of [other, races]) console.log((await replayBinding(each, { steps: 10 })).report.gaps.map(({ id }) => id));`,
    });
    const { exitCode, all } = await node(cwd, ['main.js']);
    expect(exitCode, all).toBe(0);
    expect(all).not.toContain('unguarded');
  });

  it("is closed to the work that a value's external store defers, unlike its own database", async () => {
    await server().query('CREATE DATABASE spare');
    const byQuery = "own.query('DROP TABLE IF EXISTS notes')";
    const byChild = "execFileSync('psql', ['-Xqc', 'CREATE TABLE IF NOT EXISTS t ()', url])";
    const deferring = (
      url: string,
      write: string,
      atImport = '',
    ) => `import pg from 'pg'; import { execFileSync } from 'node:child_process';
      import { defineRunningBinding } from 'bisim'; import { scratchDatabase } from 'bisim/postgres';
      const database = scratchDatabase({ url: process.env.DATABASE_URL, schema: '${stockSql}' });
      const url = ${url}, own = new pg.Pool({ connectionString: url, allowExitOnIdle: true, max: 1 }); ${atImport}
      const log = { add: async () => void setTimeout(() => { try { ${write}; } catch {} }, 1), own };
      export const races = defineRunningBinding({
        name: 'deferring', stepMs: 120_000, overlap: { caller: [], faults: 0 },
        start: async (_c, _i, runtime) => ({ log: runtime.interleave(log, { external: true }), pool: await database.pool(runtime) }),
        actions: { Sell: async (stores) => { await stores.log.add(); await stores.pool.query('UPDATE stock SET n = 0'); } },
      });`;
    const spare = "process.env.DATABASE_URL.replace(/postgres$/, 'spare')";
    const cwd = writeProject({
      'own.js': deferring(spare, byQuery, `setInterval(() => ${byQuery}, 20).unref();`),
      'ownChild.js': deferring(spare, `globalThis.done ??= ${byChild}`),
      'real.js': deferring('process.env.DATABASE_URL', byQuery),
      'realChild.js': deferring('process.env.DATABASE_URL', byChild),
      'a.js': `import { replayBinding } from 'bisim';
        const { races } = await import(process.argv[2]);
        console.log(await replayBinding(races, { steps: 10 }).then(({ report }) => report.verdict, String));`,
    });
    const own = await node(cwd, ['a.js', './own.js']);
    const ownChild = await node(cwd, ['a.js', './ownChild.js']);
    await server().query('DROP DATABASE spare');
    expect(own.all).toBe('unknown');
    expect(ownChild.all).toBe('unknown');
    expect((await node(cwd, ['a.js', './realChild.js'])).all).toMatch(/Child\.js:5.*stopped/);
    expect((await node(cwd, ['a.js', './real.js'])).all).toMatch(/real\.js:5.*it was stopped/);
  });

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

  it('saves a test that names its binding instead of importing it', async () => {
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
