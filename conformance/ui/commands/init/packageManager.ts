/** Detects the package manager of a `bisim init` project. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { launchers } from '../../../base/io/launcher.ts';
import { manifestIn, type HostProject } from './hostProject.ts';

export interface PackageManager {
  readonly name: 'npm' | 'pnpm' | 'yarn' | 'bun';
  /** The command that adds a development dependency. */
  readonly add: string;
  /** The command that runs a binary of an installed package. */
  readonly exec: string;
  /** The command that runs the script `test`. */
  readonly test: string;
  /** The usual one comes first. */
  readonly lockfiles: readonly string[];
  /** The version that CI installs. */
  readonly version?: string | undefined;
}

const managers: readonly PackageManager[] = [
  {
    name: 'npm',
    add: 'npm install --save-dev',
    exec: launchers.npm,
    test: 'npm test',
    lockfiles: ['package-lock.json', 'npm-shrinkwrap.json'],
  },
  {
    name: 'pnpm',
    add: 'pnpm add --save-dev',
    exec: launchers.pnpm,
    test: 'pnpm test',
    lockfiles: ['pnpm-lock.yaml', 'pnpm-workspace.yaml'],
  },
  {
    name: 'yarn',
    add: 'yarn add --dev',
    exec: launchers.yarn,
    test: 'yarn test',
    lockfiles: ['yarn.lock'],
  },
  {
    name: 'bun',
    add: 'bun add --dev',
    exec: launchers.bun,
    test: 'bun run test',
    lockfiles: ['bun.lock', 'bun.lockb'],
  },
];

/** The field `packageManager` decides, then a lockfile, and then the program that started this one. */
export function detectPackageManager({ folder, workspace, homes }: HostProject): PackageManager {
  const running = named(process.env['npm_config_user_agent']);
  const [ofProject] = homes.flatMap(
    (home) =>
      named(manifestIn(home).packageManager) ??
      managers.filter(({ lockfiles }) => lockfiles.some((name) => existsSync(join(home, name)))),
  );
  const found = ofProject ?? running ?? managers[0]!;
  const version = found.version ?? (running?.name === found.name ? running.version : undefined);
  const manager = { ...found, version };
  if (folder !== workspace) return manager;
  // These two refuse to add a package to the root of a workspace without a flag.
  if (manager.name === 'pnpm') return { ...manager, add: `${manager.add} --workspace-root` };
  const isYarn1 =
    version === undefined ? !existsSync(join(folder, '.yarnrc.yml')) : version === '1';
  return manager.name === 'yarn' && isYarn1 ? { ...manager, add: `${manager.add} -W` } : manager;
}

/** Reads `pnpm@9.1.0` or `pnpm/9.1.0`. */
function named(text = ''): PackageManager | undefined {
  const [, name, version] = /^(\w+)[@/](\d+)/.exec(text) ?? [];
  const manager = managers.find((each) => each.name === name);
  return manager && { ...manager, version };
}
