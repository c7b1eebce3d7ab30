/**
 * End-to-end tests of the installed package: every subcommand, and the library under `node:test`,
 * Jest and Mocha. `npm run test:package` runs them.
 */
import { once } from 'node:events';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, it, onTestFinished, vi } from 'vitest';
import { subcommandsFor } from '../../conformance/ui/commands/subcommands.ts';
import { deferredIf } from '../tier.ts';
import { hasJava } from '../toolkit/tlcPresent.ts';
import {
  copyExample,
  installTimeoutMs,
  repository,
  run,
  type ProcessResult,
} from './packedPackage.ts';

let folder = '';
let productionProject = '';

const bisim = (...args: string[]): ProcessResult =>
  run(join(productionProject, 'node_modules/.bin/bisim'), args, productionProject);

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'bisim-installed-'));
  // Node then compiles each module once for all the processes below.
  vi.stubEnv('NODE_COMPILE_CACHE', join(folder, 'compiled'));
  productionProject = join(folder, 'production install');
  cpSync(inject('installation').project, productionProject, {
    recursive: true,
    verbatimSymlinks: true,
  });
}, installTimeoutMs);

afterAll(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));

describe.skipIf(!hasJava)('every subcommand of the installed package, with every reporter', () => {
  const spec = 'twoPhase/TwoPhase.tla';
  const binding = 'twoPhase/binding.ts';
  /** The subcommand, its arguments and its exit code. `explain` reads the report of `check`. */
  const commands: [string, string[], number][] = [
    ['check', [spec], 0],
    ['explain', ['check.json'], 0],
    ['simulate', [spec, '--num', '1', '--depth', '3'], 0],
    ['graph', [spec], 0],
    ['eval', [spec, '1 + 1'], 0],
    ['types', [spec, '--out', 'types.ts'], 0],
    ['replay', [binding], 0],
    ['fuzz', ['idle.mjs', '--rules', 'raft', '--steps', '20'], 4],
    ['explore', [spec, '--out', 'explorer.html'], 0],
    ['coverage', [binding], 0],
    ['mutate', [binding, '--spec', '--max', '1', '--seed', '1'], 0],
    ['validate', [spec, 'early-commit.ndjson'], 1],
    ['verify', ['--config', 'twoPhase/bisim.config.ts'], 0],
    ['linearize', ['phantom-read.jsonl'], 1],
    ['fetch', [], 0],
    ['schema', ['--list'], 0],
    ['init', ['reported'], 0],
    ['doctor', ['--offline'], 0],
  ];

  beforeAll(() => {
    const put = { process: 1, op: 'put', key: 'k', value: 1, invoke: 0, return: 1, status: 'ok' };
    const get = { process: 1, op: 'get', key: 'k', result: 2, invoke: 2, return: 3, status: 'ok' };
    writeFileSync(
      join(productionProject, 'phantom-read.jsonl'),
      `${JSON.stringify(put)}\n${JSON.stringify(get)}\n`,
    );
    // It never applies a write, so it misses a goal of the shipped rules.
    writeFileSync(
      join(productionProject, 'idle.mjs'),
      "export default { name: 'idle', start: () => ({}), receive() {}, view: () => ({ applied: [] }) };",
    );
    writeFileSync(
      join(productionProject, 'early-commit.ndjson'),
      '{"bisim":"trace","version":1,"process":"tm"}\n{"action":"Commit"}\n',
    );
  });

  /** One run writes all the reports. */
  function expectReports(name: string, args: readonly string[], exitCode: number): void {
    const flags = ['json', 'junit', 'github', 'html'].flatMap((kind) => [
      '--reporter',
      `${kind}=${name}.${kind}`,
    ]);
    const { exit, out, err } = bisim(name, ...args, '--reporter', 'text', ...flags);
    const report = (kind: string): string =>
      readFileSync(join(productionProject, `${name}.${kind}`), 'utf8');
    expect(exit, out + err).toBe(exitCode);
    expect(out).not.toBe('');
    expect(JSON.parse(report('json'))).toHaveProperty(
      'schema',
      expect.stringContaining(`bisim.${name}`),
    );
    expect(report('junit')).toContain('<testsuites');
    expect(report('html')).toMatch(/^<!doctype html>[^]*<\/html>/i);
    expect(report('github').includes('::error')).toBe(exitCode !== 0);
  }

  it('is listed here', async () => {
    const tested = [...commands.map(([name]) => name), 'prove', 'worker', 'completion'];
    expect(tested.sort()).toEqual(Object.keys(await subcommandsFor(undefined)).sort());
  });

  it.each(commands)('%s', expectReports);

  it('ran verify', () => {
    const report = readFileSync(join(productionProject, 'verify.json'), 'utf8');
    expect(JSON.parse(report)).toMatchObject({
      verdict: 'ok',
      environment: { node: process.versions.node },
    });
  });

  it('prove, once the optional solver is installed in the project of the spec', () => {
    const args = ['proof/TwoPhase.tla', '--invariant=TypeOK', '--property=TypeOK'];
    const project = join(productionProject, 'proof');
    copyExample('twoPhase', project);
    const { exit, err } = bisim('prove', ...args);
    const manifest = readFileSync(join(repository, 'package.json'), 'utf8');
    const version = /"z3-solver": "(.*)"/.exec(manifest)?.[1];
    expect([exit, err]).toEqual([3, expect.stringContaining(`--save-exact z3-solver@${version}`)]);
    writeFileSync(join(project, 'package.json'), '{}');
    mkdirSync(join(project, 'node_modules'));
    symlinkSync(
      join(repository, 'node_modules/z3-solver'),
      join(project, 'node_modules/z3-solver'),
    );
    expectReports('prove', args, 0);
  });

  it('worker, whose server does not answer', async () => {
    const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    // The command runs synchronously, so the server accepts nothing until it has timed out.
    expectReports('worker', ['127.0.0.1', '--port', `${port}`, '--timeout', '1'], 4);
  });

  it('completion, which has no reporters', () => {
    expect(bisim('completion', 'bash').out).toContain('__complete');
  });
});

describe.skipIf(!hasJava)('the library, in other test runners', () => {
  /** `runnerProject/parity.mjs` makes the same checks through the library, by path and by value. */
  const cases = [
    { command: 'replay', file: 'binding', options: {}, verdict: 'ok' },
    { command: 'replay', file: 'forgetful', options: {}, verdict: 'violation' },
    { command: 'replay', file: 'running', options: { steps: 100 }, verdict: 'ok' },
    { command: 'fuzz', file: 'cluster', options: { steps: 500 }, verdict: 'ok' },
    {
      command: 'fuzz',
      file: 'reordered',
      options: { steps: 500 },
      verdict: 'violation',
    },
    {
      command: 'mutate',
      file: 'binding',
      options: { spec: true, max: 1 },
      verdict: 'ok',
    },
  ];

  const page = readFileSync(join(repository, 'docs/bisim/ci.md'), 'utf8');
  const section = /^## Other test runners\n[^]*?(?=^## )/m.exec(page)![0];
  const example = /^```js .*\n([^]*?)^```/m.exec(section)![1]!;
  const [nodeCommand, jestCommand] = /^```sh\n([^]*?)^```/m.exec(section)![1]!.split('\n');
  const nodeTest: [string, string, RegExp] = ['node:test', nodeCommand!, /^\S+ pass (\d+)$/m];
  const jestTest: [string, string, RegExp] = [
    '@jest/globals',
    jestCommand!,
    /^Tests: +(\d+) passed/m,
  ];
  let project = '';

  beforeAll(() => {
    // Packages resolve upwards, and the subcommands' project has no Jest among its own.
    mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true });
    for (const name of ['jest', 'mocha', '.bin/jest', '.bin/mocha'])
      symlinkSync(join(repository, 'node_modules', name), join(folder, 'node_modules', name));
    project = join(productionProject, 'runners');
    cpSync(join(import.meta.dirname, 'runnerProject'), project, { recursive: true });
    const typeScript = (define: string, file: string): string =>
      `import { ${define} } from 'bisim';\nimport value from './${file}';\nexport default ${define}({ ...value } as never);`;
    const files = {
      'package.json': '{"type":"module"}',
      'bisim.config.ts': "export default { gaps: { accept: { 'unmeasured-code': 'a note' } } };",
      'test/lockBinding.ts': typeScript('defineBinding', 'binding.mjs'),
      'test/cluster.ts': typeScript('defineCluster', 'cluster.mjs'),
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);
    const withReports = cases.map((each) => {
      const flags = Object.entries(each.options).flatMap(([name, value]) =>
        value === true ? [`--${name}`] : [`--${name}`, `${value}`],
      );
      const args = [each.command, `test/${each.file}.mjs`, ...flags, '--json'];
      const { out } = run(join(productionProject, 'node_modules/.bin/bisim'), args, project);
      return { ...each, expected: JSON.parse(out) as object };
    });
    writeFileSync(join(project, 'cases.json'), JSON.stringify(withReports));
  }, 2 * installTimeoutMs);

  for (const [runner, command, summary] of [nodeTest, jestTest]) {
    const options = { ...deferredIf(runner === 'node:test'), timeout: 600_000 };
    it(
      `passes the manual's example, and returns the commands' claims and gaps: ${runner}`,
      options,
      () => {
        const parity = "import { registerTests } from './parity.mjs';\nregisterTests(test);\n";
        writeFileSync(
          join(project, 'conformance.test.mjs'),
          example.replace('node:test', runner) + parity,
        );
        const { exit, out, err } = run('bash', ['-c', command], project);
        expect(exit, out + err).toBe(0);
        // The example has two tests, and parity.mjs has three besides those of the cases.
        expect(Number(summary.exec(out + err)?.[1])).toBe(2 + 3 + 2 * cases.length);
      },
    );
  }

  for (const test of ['jest --coverage', 'mocha', 'node --test --experimental-test-coverage']) {
    const options = { ...deferredIf(test === 'jest --coverage'), timeout: 600_000 };
    it(`runs verify in the CommonJS test that init writes for ${test}`, options, () => {
      const host = mkdtempSync(join(productionProject, 'host-'));
      const manifest = { scripts: { test }, devDependencies: { bisim: 'file:bisim.tgz' } };
      writeFileSync(join(host, 'package.json'), JSON.stringify(manifest));
      writeFileSync(join(host, 'package-lock.json'), '{}');
      expect(bisim('init', host).exit).toBe(0);
      const code = join(host, 'src/lock.ts');
      const withUnrunBranch = readFileSync(code, 'utf8').replace(
        /^export function ask.*/m,
        '$&\n  if (Math.PI < 3) return undefined;',
      );
      writeFileSync(code, withUnrunBranch);
      const open = run('npm', ['test'], host);
      expect([open.exit, open.out + open.err]).toEqual([
        1,
        expect.stringContaining('[unrun-code]'),
      ]);
      expect(bisim('verify', '--baseline', '--config', join(host, 'bisim.config.ts')).exit).toBe(0);
      const carried = run('npm', ['test'], host);
      expect([carried.exit, carried.out + carried.err]).toEqual([
        0,
        expect.stringContaining('1 gap in the baseline'),
      ]);
    });
  }
});
