/** What differs between a scaffold for npm and one for pnpm. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

export interface PackageManager {
  readonly name: 'npm' | 'pnpm';
  readonly add: string;
  readonly exec: string;
  readonly cleanInstall: string;
  /** Workflow steps that install the package manager itself. */
  readonly setup: string;
  /** Settings that a new project needs, by path. */
  readonly files: Readonly<Record<string, string>>;
}

const npm: PackageManager = {
  name: 'npm',
  add: 'npm install --save-dev',
  exec: 'npx',
  cleanInstall: 'npm ci',
  setup: '',
  files: {},
};

const pnpmSettings = `# pnpm rejects install scripts that are not listed here. Only the triad store uses this package.
allowBuilds:
  classic-level: false
`;

function pnpm(version: string): PackageManager {
  return {
    name: 'pnpm',
    add: 'pnpm add --save-dev --allow-build=classic-level',
    exec: 'pnpm exec',
    cleanInstall: 'pnpm install --frozen-lockfile',
    setup: `\n      - run: npm install --global pnpm@${version}`,
    files: { 'pnpm-workspace.yaml': pnpmSettings },
  };
}

/** The one whose lockfile is in `folder`, or else the one that started this process. */
export function packageManagerOf(folder: string): PackageManager {
  if (existsSync(join(folder, 'package-lock.json'))) return npm;
  const major = /^pnpm\/(\d+)/.exec(process.env['npm_config_user_agent'] ?? '')?.[1];
  if (major !== undefined) return pnpm(major);
  return existsSync(join(folder, 'pnpm-lock.yaml')) ? pnpm('latest') : npm;
}
