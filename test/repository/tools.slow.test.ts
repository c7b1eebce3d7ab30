/** Installs a small package of tools from local tarballs, with the real npm. The tests share it, in order. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, it } from 'vitest';

const repository = join(import.meta.dirname, '../..');
const root = mkdtempSync(join(tmpdir(), 'bisim-tools-'));
const run = execa({ cwd: root, reject: false });

function write(path: string, content: string | object): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  const text = typeof content === 'string' ? content : JSON.stringify(content);
  writeFileSync(join(root, path), text, { mode: 0o755 });
}

/** Locks a version of a tool whose program prints that version. */
async function lockTool(version: string): Promise<void> {
  const bin = { tool: 'tool.sh' };
  write('package/package.json', { name: '@scope/tool', version, bin });
  write('package/tool.sh', `#!/bin/sh\necho ${version}`);
  const dependencies = { '@scope/tool': '*' };
  const locked = { version, bin, resolved: `file:${version}.tgz` };
  write('test/tools/package.json', { dependencies });
  write('test/tools/package-lock.json', {
    lockfileVersion: 3,
    packages: { '': { dependencies }, 'node_modules/@scope/tool': locked },
  });
  await run('tar', ['-czf', `test/tools/${version}.tgz`, 'package']);
}

const install = (env: NodeJS.ProcessEnv = {}) =>
  run(process.execPath, ['scripts/installTools.js'], {
    env: {
      npm_lifecycle_event: 'lint',
      npm_config_offline: 'true',
      npm_config_cache: join(root, 'cache'),
      ...env,
    },
  });

const installedVersion = async (): Promise<string> =>
  (await run(join(root, 'node_modules/.bin/tool'), [])).stdout;

beforeAll(() => {
  cpSync(join(repository, 'scripts'), join(root, 'scripts'), { recursive: true });
  write('package.json', { type: 'module' });
  mkdirSync(join(root, 'node_modules'));
  for (const name of ['execa', 'proper-lockfile'])
    symlinkSync(join(repository, 'node_modules', name), join(root, 'node_modules', name));
});
afterAll(() => rmSync(root, { recursive: true }));

it('installs once for two concurrent commands, and leaves their stdout alone', async () => {
  await lockTool('1.0.0');
  const results = await Promise.all([install(), install()]);
  for (const result of results) expect(result).toMatchObject({ exitCode: 0, stdout: '' });
  expect(results.filter(({ stderr }) => stderr.includes('Installing'))).toHaveLength(1);
  expect(await installedVersion()).toBe('1.0.0');
});

it('only restores the links after the root was installed again', async () => {
  for (const name of ['.bin', '@scope'])
    rmSync(join(root, 'node_modules', name), { recursive: true });
  expect(await install()).toMatchObject({ exitCode: 0, stderr: '' });
  expect(existsSync(join(root, 'node_modules/@scope/tool/package.json'))).toBe(true);
  expect(await installedVersion()).toBe('1.0.0');
});

it('installs again if a package has been removed', async () => {
  rmSync(join(root, 'test/tools/node_modules/@scope/tool'), { recursive: true });
  await install();
  expect(await installedVersion()).toBe('1.0.0');
});

it('follows a changed lock file, whatever flags the outer npm had', async () => {
  await lockTool('2.0.0');
  const { exitCode, stderr } = await install({
    NODE_ENV: 'production',
    npm_config_dry_run: 'true',
    npm_config_global: 'true',
    npm_config_location: 'global',
    npm_config_package_lock_only: 'true',
    npm_config_prefix: join(root, 'elsewhere'),
    npm_config_local_prefix: root,
  });
  expect(exitCode, stderr).toBe(0);
  expect(await installedVersion()).toBe('2.0.0');
});

it('ends npm when it is interrupted, and installs again the next time', async () => {
  await lockTool('3.0.0');
  const script =
    "process.kill(process.ppid, 'SIGINT'); setTimeout(() => console.error('survived'), 20_000);";
  write('bin/npm', `#!/bin/sh\nexec node -e "${script}"`);
  const { failed, stderr } = await install({
    PATH: [join(root, 'bin'), process.env['PATH']].join(delimiter),
  });
  expect(failed).toBe(true);
  expect(stderr).toBe('Installing the packages of test/tools, which `npm run lint` needs.');
  expect(existsSync(join(root, 'test/tools/node_modules.lock'))).toBe(false);
  await install();
  expect(await installedVersion()).toBe('3.0.0');
});

it('names the command that needed the tools, if they cannot be installed', async () => {
  await lockTool('4.0.0');
  rmSync(join(root, 'test/tools/4.0.0.tgz'));
  const { exitCode, stderr } = await install();
  expect(exitCode).toBe(1);
  expect(stderr).toContain('`npm run lint` needs the packages of test/tools');
});

const readOwn = (path: string): string => readFileSync(join(repository, path), 'utf8');

it.each(['package-lock.json', 'test/tools/package-lock.json'])('has no registry in %s', (path) => {
  expect(readOwn(path)).not.toContain('"resolved"');
});

it('has no tool whose link would replace a package of the root', () => {
  const { dependencies } = JSON.parse(readOwn('test/tools/package.json')) as {
    dependencies: object;
  };
  const { packages } = JSON.parse(readOwn('package-lock.json')) as { packages: object };
  expect(Object.keys(dependencies).filter((name) => `node_modules/${name}` in packages)).toEqual(
    [],
  );
});
