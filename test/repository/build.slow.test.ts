/** Runs the build's scripts on a repository of two small projects. The tests share it, in order. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';

const repository = join(import.meta.dirname, '../..');
const root = mkdtempSync(join(tmpdir(), 'bisim-build-'));
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

function write(path: string, content: string | object): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), typeof content === 'string' ? content : JSON.stringify(content));
}

const run = (script: string, ...args: string[]) =>
  execa(process.execPath, [`scripts/${script}.js`, ...args], { cwd: root });
const steps = (): string[] => read('steps').split('\n').slice(0, -1);

/** Builds, and returns the steps that ran. */
async function build(...args: string[]): Promise<string[]> {
  write('steps', '');
  await run('build', ...args);
  return steps();
}

const logStep = (name: string): string =>
  `process.getBuiltinModule('fs').appendFileSync('steps', '${name}\\n')`;

const bundleConfig = (project: string, folder: string): string => `[{
  input: 'dist/${project}/index.js',
  output: { dir: 'dist/${folder}' },
  plugins: [{ buildStart: () => ${logStep(folder)} }],
}]`;

const allSteps = ['bundle', 'bundle-triad', 'declare', 'compiler', 'list'];

beforeAll(() => {
  cpSync(join(repository, 'scripts'), join(root, 'scripts'), { recursive: true });
  write(
    'scripts/build/copyCompiler.js',
    `export const copyCompiler = () => ${logStep('compiler')};`,
  );
  write('scripts/packageFiles.js', logStep('list'));
  write(
    'scripts/rolldown.config.js',
    `export const toolkitBundles = ${bundleConfig('conformance', 'bundle')};
     export const triadBundles = ${bundleConfig('src', 'bundle-triad')};`,
  );
  const compiler = 'node_modules/typescript7/bin/tsc';
  write(compiler, `${logStep('declare')}; import(${JSON.stringify(join(repository, compiler))});`);
  for (const name of ['proper-lockfile', 'rolldown', 'signal-exit'])
    symlinkSync(join(repository, 'node_modules', name), join(root, 'node_modules', name));
  write('package.json', { type: 'module' });
  write('tsconfig.json', {
    compilerOptions: { target: 'ES2023' },
    files: [],
    references: [{ path: 'conformance' }, { path: 'src' }],
  });
  for (const project of ['conformance', 'src']) {
    const outDir = `../dist/${project}`;
    const tsBuildInfoFile = `${outDir}/.tsbuildinfo`;
    write(`${project}/tsconfig.json`, {
      compilerOptions: {
        composite: true,
        emitDeclarationOnly: true,
        lib: ['ES5'],
        outDir,
        tsBuildInfoFile,
      },
    });
    write(`${project}/index.ts`, 'export const value = 1;');
  }
});
afterAll(() => rmSync(root, { recursive: true }));

it('runs each step once for two concurrent builds', async () => {
  await Promise.all([run('build', '--package'), run('build', '--package')]);
  expect(steps()).toEqual(allSteps);
});

it('repeats only the steps that an edit affects', async () => {
  write('src/index.ts', 'export const value = 2;');
  expect(await build('conformance')).toEqual([]);
  expect(await build('--package')).toEqual(['bundle-triad', 'declare', 'list']);
  expect(read('dist/bundle-triad/index.js')).toContain('value = 2');
});

it('compiles an edit that is older than the build, even with the same size and time', async () => {
  for (const value of [9, 3]) {
    write('src/index.ts', `export const value = ${value};`);
    utimesSync(join(root, 'src/index.ts'), 1, 1);
    await build('--types');
    for (const suffix of ['js', 'd.ts'])
      expect(read(`dist/src/index.${suffix}`)).toContain(`value = ${value}`);
  }
});

it('replaces an edited declaration, in a project named by its absolute path', async () => {
  write('dist/src/index.d.ts', 'export declare const value: any;');
  await build('--types', realpathSync(join(root, 'src')));
  expect(read('dist/src/index.d.ts')).toContain('value = 3');
});

it('compiles an added source, and removes the output of a deleted one', async () => {
  const outputs = ['js', 'js.map', 'd.ts'].map((suffix) => join(root, `dist/src/added.${suffix}`));
  write('src/added.ts', 'export {};');
  await build('--types');
  expect(outputs.filter(existsSync)).toEqual(outputs);
  rmSync(join(root, 'src/added.ts'));
  await build('--types');
  expect(outputs.filter(existsSync)).toEqual([]);
});

it('replaces output that is missing or half written', async () => {
  write('dist/src/index.js', 'export const');
  rmSync(join(root, 'dist/bundle/index.js'));
  expect(await build()).toEqual(['bundle']);
  expect(read('dist/src/index.js')).toContain('value = 3');
});

it.each(['package-lock.json', 'scripts/added.js', 'node_modules/.package-lock.json'])(
  'repeats every step after a change of %s',
  async (path) => {
    write(path, { packages: { added: { version: '1' } } });
    expect(await build('--package')).toEqual(allSteps);
  },
);

it.each([
  ['ci', 'the clone', ['bundle-triad']],
  ['install', 'the clone', ['bundle-triad', 'declare', 'list']],
  ['ci', 'a project that depends on it', ['bundle-triad', 'declare', 'list']],
])('prepares for npm %s in %s with %j', async (command, place, expected) => {
  write('src/index.ts', `export const value = '${command}';`);
  write('steps', '');
  const project = place === 'the clone' ? realpathSync(root) : tmpdir();
  const env = { npm_command: command, npm_config_local_prefix: project };
  await execa(process.execPath, ['scripts/build.js', '--prepare'], { cwd: root, env });
  expect(steps()).toEqual(expected);
});

it('refuses syntax that would need a helper at run time', async () => {
  write('src/index.ts', 'using value = null;');
  await expect(build()).rejects.toThrow('es2023');
});

it('fails again after a failed build', async () => {
  write('src/index.ts', 'export const value = ;');
  await expect(build()).rejects.toThrow('src/index.ts cannot be compiled');
  await expect(build()).rejects.toThrow('src/index.ts cannot be compiled');
});

it('leaves a type error to the check, which leaves the build fresh', async () => {
  const compiledMs = (): number => statSync(join(root, 'dist/src/.compiled')).mtimeMs;
  write('src/index.ts', 'export const value: string = 4;');
  await build('--package');
  const before = compiledMs();
  await expect(run('checkTypes', 'src')).rejects.toThrow('TS2322');
  await expect(run('checkTypes', 'src')).rejects.toThrow('TS2322');
  expect(await build('--package')).toEqual([]);
  expect(compiledMs()).toBe(before);
});

it('ends the compiler when it is interrupted', async () => {
  write(
    'node_modules/typescript7/bin/tsc',
    `process.kill(process.ppid, 'SIGINT'); setTimeout(() => ${logStep('survived')}, 20_000);`,
  );
  write('src/index.ts', 'export const value = 5;');
  await expect(build('--types')).rejects.toThrow('scripts/build.js');
  expect(steps()).toEqual([]);
  expect(existsSync(join(root, 'dist/.build.lock'))).toBe(false);
});

it('refuses an unknown project', async () => {
  await expect(build('scr')).rejects.toThrow('Choose from: conformance, src');
});
