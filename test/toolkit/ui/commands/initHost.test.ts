/** Tests how `bisim init` adapts to the tools of an existing project. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { initReportSchema } from '../../../../conformance/results/schemas/initReport.ts';
import { init } from '../../../../conformance/ui/commands/init/init.ts';

const parent = mkdtempSync(join(tmpdir(), 'bisim-host-'));
afterAll(() => rmSync(parent, { recursive: true, force: true }));

type Files = Record<string, string | object>;

async function initIn(files: Files, folder = '.') {
  const cwd = mkdtempSync(join(parent, 'host-'));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), typeof content === 'string' ? content : JSON.stringify(content));
  }
  const report = initReportSchema.parse((await init({ folder, cwd, version: '0.0.0' })).report);
  const read = (path: string): string => readFileSync(join(cwd, folder, path), 'utf8');
  return { ...report, notes: report.notes.join('\n'), read };
}

const manifest = (test: string, fields: object = {}): Files => ({
  'package.json': { scripts: { test }, devDependencies: { bisim: 'file:bisim.tgz' }, ...fields },
});
const aTest = "it('works', () => {});";

describe('the test', () => {
  it.each([
    ['jest', 'src/app/app.spec.ts', 'src/app/bisim.spec.ts', "from 'bisim'", 'test'],
    ['jest --coverage', '__tests__/app.js', '__tests__/bisim.js', "require('bisim')", 'test'],
    ['vitest run', 'tests/app.test.ts', 'tests/bisim.test.ts', "from 'vitest'", 'tests'],
    ['nyc mocha', 'test/test-app.js', 'test/test-bisim.js', '.timeout(', 'test'],
    ['mocha -r tsx test/*.ts', 'test/app.ts', 'test/bisim.ts', "from 'bisim'", 'specs'],
    ['node --test', 'test/app.test.mjs', 'test/bisim.test.mjs', "from 'node:test'", 'specs'],
  ])('under %s imitates %s', async (script, existing, path, text, bindingFolder) => {
    const { written, read, next } = await initIn({ ...manifest(script), [existing]: aTest });
    expect(read(path)).toContain(text);
    expect(written).toContain(`${bindingFolder}/lockBinding.ts`);
    expect(read('bisim.config.ts')).toContain(`'${bindingFolder}/lockBinding.ts'`);
    expect([...written, ...next].join()).not.toMatch(/vitest|tsconfig|lock\.test/);
  });

  it.each([
    [manifest('mocha'), 'test/bisim.test.js'],
    [manifest("mocha 'spec/**/*.spec.ts'"), 'spec/bisim.spec.ts'],
    [manifest('tsc && node --test dist/test/*.test.js'), 'test/bisim.test.ts'],
    [
      manifest('jest', {
        jest: { preset: 'ts-jest', rootDir: 'src', testRegex: '.*\\.spec\\.ts$' },
      }),
      'src/bisim.spec.ts',
    ],
    [manifest('', { scripts: { test: 'npm run unit', unit: 'jest' } }), 'test/bisim.test.js'],
  ])('follows the settings of a project without tests: %j', async (files, path) => {
    expect((await initIn(files)).written).toContain(path);
  });

  it('must be added to a command that lists its files', async () => {
    const { notes } = await initIn({ ...manifest('mocha test/app.js'), 'test/app.js': aTest });
    expect(notes).toContain('add test/bisim.js');
  });

  it('is replaced by the command under an unknown runner', async () => {
    expect((await initIn(manifest('ava'))).next).toContain(
      "npm pkg set scripts.test='ava && bisim verify'",
    );
  });
});

describe('a tsconfig', () => {
  it('that would build the new files gets a whole list to exclude, with what it inherits', async () => {
    const { notes } = await initIn({
      ...manifest('jest'),
      'config/base.json': { exclude: ['../dist'] },
      'tsconfig.json': { extends: './config/base.json' },
      'tsconfig.check.json': { compilerOptions: { noEmit: true } },
    });
    expect(notes.match(/"exclude": .*/g)).toEqual([
      '"exclude": ["dist", "src/lock.ts", "test/lockBinding.ts", "bisim.config.ts"]',
    ]);
  });

  it.each([
    [{ module: 'commonjs' }, "'../src/lock'"],
    [{ module: 'NodeNext' }, "'../src/lock.js'"],
    [{ module: 'nodenext', allowImportingTsExtensions: true }, "'../src/lock.ts'"],
  ])('with %j imports %s', async (compilerOptions, specifier) => {
    const { read } = await initIn({ ...manifest('jest'), 'tsconfig.json': { compilerOptions } });
    expect(read('test/lockBinding.ts')).toContain(specifier);
  });

  it.each(['{ "extends": "./tsconfig.json" }', '{ "compilerOptions": {'])(
    'that is broken is named: %s',
    async (text) => {
      await expect(initIn({ ...manifest('jest'), 'tsconfig.json': text })).rejects.toThrow(
        'tsconfig.json',
      );
    },
  );
});

it("takes the runner, the package manager, the linter and bisim from a workspace's root", async () => {
  const { next, notes, read, written } = await initIn(
    {
      ...manifest('jest'),
      'pnpm-workspace.yaml': '',
      'eslint.config.js': '',
      'packages/a/package.json': {},
    },
    'packages/a',
  );
  expect(next).toContain('pnpm exec bisim verify');
  expect(notes).toContain('{ ignores: ["packages/a/src/lock.ts", ');
  expect(read('test/bisim.test.js')).toContain('verify({ from: __dirname })');
  expect(written.join()).not.toContain('.tgz');
});

it.each([
  [{ packageManager: 'pnpm@10.1.0' }, 'pnpm add --save-dev --workspace-root vitest'],
  [{ packageManager: 'yarn@1.22.0' }, 'yarn add --dev -W vitest'],
  [{ packageManager: 'yarn@4.1.0' }, 'yarn add --dev vitest'],
])('adds packages to the root of a workspace with %j', async (fields, command) => {
  const { next } = await initIn(
    manifest('', { ...fields, scripts: {}, workspaces: ['packages/*'] }),
  );
  expect(next).toContainEqual(expect.stringContaining(command));
});

it('does not send a project of Yarn to npm for its scripts', async () => {
  const { next, notes } = await initIn(manifest('jest', { packageManager: 'yarn@4.1.0' }));
  expect(next.join()).not.toContain('npm');
  expect(notes).toContain('"verify": "bisim verify"');
});

it('lists the future baseline for a formatter to ignore', async () => {
  const { notes } = await initIn({ ...manifest('jest'), '.prettierrc': '{}' });
  expect(notes).toMatch(/\.prettierignore[^]*bisim\.baseline\.json/);
});

it.each<[string, Files, boolean]>([
  ['Yarn 4', manifest('jest', { packageManager: 'yarn@4.1.0' }), true],
  ['a modern lockfile', { ...manifest('jest'), 'yarn.lock': '__metadata:\n  version: 8\n' }, true],
  ['Yarn 1', { ...manifest('jest'), 'yarn.lock': '# yarn lockfile v1\n' }, false],
  [
    'another linker',
    { ...manifest('jest'), 'yarn.lock': '', '.yarnrc.yml': 'nodeLinker: "node-modules"\r\n' },
    false,
  ],
])("sets Yarn's linker only under Plug'n'Play: %s", async (_, files, isNeeded) => {
  expect((await initIn(files)).next.includes('yarn config set nodeLinker node-modules')).toBe(
    isNeeded,
  );
});

it.each([
  ['*.tgz\n', true],
  ['*.tgz\n!bisim.tgz\n', false],
  ['*.log\n', false],
])('says whether Git ignores the tarball under %j', async (rules, isIgnored) => {
  const { notes } = await initIn({ ...manifest('jest'), 'bisim.tgz': '', '.gitignore': rules });
  expect(notes.includes('git add --force bisim.tgz')).toBe(isIgnored);
});
