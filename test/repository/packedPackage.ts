/** Packs this checkout and installs the tarball in a new project, as a user would. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const repository = fileURLToPath(new URL('../..', import.meta.url));
export const installTimeoutMs = 300_000;

/** Keeps npm quiet, and makes it use cached packages instead of fetching them again. */
const npmEnvironment = {
  CI: '1',
  NO_COLOR: '1',
  npm_config_prefer_offline: 'true',
  npm_config_audit: 'false',
  npm_config_fund: 'false',
  npm_config_update_notifier: 'false',
};

/** Only installers get the extra certificates, which slow every start of Node; see vitest.config.ts. */
export const registryEnvironment = {
  NODE_EXTRA_CA_CERTS:
    process.env['BISIM_EXTRA_CA_CERTS'] ?? process.env['NODE_EXTRA_CA_CERTS'] ?? '',
};

export interface ProcessResult {
  readonly exit: number | null;
  readonly out: string;
  readonly err: string;
}

export function run(
  command: string,
  args: readonly string[],
  cwd: string,
  environment: NodeJS.ProcessEnv = {},
): ProcessResult {
  const { status, stdout, stderr } = spawnSync(command, args, {
    cwd,
    env: { ...process.env, ...npmEnvironment, ...environment },
    encoding: 'utf8',
  });
  return { exit: status, out: stdout, err: stderr };
}

/** Writes the tarball to `folder`, and returns its path. */
export function packRepository(folder: string): string {
  const packed = execFileSync(
    'npm',
    ['pack', '--ignore-scripts', '--json', '--pack-destination', folder],
    { cwd: repository, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] },
  );
  const [{ filename }] = JSON.parse(packed) as [{ filename: string }];
  return join(folder, filename);
}

/** Creates the folder `project` and installs tarballs or registry packages there, without scripts. */
export function installWithNpm(project: string, ...packages: readonly string[]): void {
  mkdirSync(project, { recursive: true });
  writeFileSync(join(project, 'package.json'), '{"name":"stranger","private":true}');
  const args = ['install', '--ignore-scripts', ...packages];
  const { exit, err } = run('npm', args, project, registryEnvironment);
  if (exit !== 0) throw new Error(`npm ${args.join(' ')} failed: ${err}`);
}

/**
 * Copies one of the repository's examples into a standalone project, which imports `bisim` as a
 * package.
 */
export function copyExample(name: string, target: string): void {
  mkdirSync(target);
  const from = join(repository, 'test/toolkit/examples', name);
  for (const file of readdirSync(from)) {
    if (file.endsWith('.test.ts') || !/\.(ts|tla|cfg|json)$/.test(file)) continue;
    cpSync(join(from, file), join(target, file));
  }
}
