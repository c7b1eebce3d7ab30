/**
 * Generates the setup of a `bisim init` project: its package manager commands, package.json and CI
 * workflow.
 */
import { existsSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** The commands and files that differ between npm and pnpm. */
interface PackageManager {
  readonly name: 'npm' | 'pnpm';
  /** The command that adds a development dependency. */
  readonly add: string;
  /** The command that runs a binary of an installed package. */
  readonly exec: string;
  readonly cleanInstall: string;
  /** Workflow steps that install the package manager itself. */
  readonly setup: string;
  /** Configuration files that a new project needs, by path. */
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

/**
 * Detects the package manager. A package-lock.json means npm; otherwise it is pnpm if pnpm started
 * this process or has a lockfile in `folder`.
 */
export function detectPackageManager(folder: string): PackageManager {
  if (existsSync(join(folder, 'package-lock.json'))) return npm;
  const major = /^pnpm\/(\d+)/.exec(process.env['npm_config_user_agent'] ?? '')?.[1];
  if (major !== undefined) return pnpm(major);
  return existsSync(join(folder, 'pnpm-lock.yaml')) ? pnpm('latest') : npm;
}

const vitestRange = '^4.0.0';
/** The last major version of TypeScript with a parser API, which `bisim mutate` needs. */
const typescriptRange = '^6.0.0';

/**
 * Returns the text of a new package.json. The dependency specifier for bisim always names a file,
 * because in a registry the name could belong to another package.
 */
export function newManifest(folder: string, bisimSpecifier: string): string {
  const name = basename(folder)
    .toLowerCase()
    .replace(/[^a-z0-9-]+/g, '-')
    .replace(/^-+|-+$/g, '');
  const manifest = {
    name: name === '' ? 'protocol' : name,
    private: true,
    type: 'module',
    scripts: { test: 'vitest run', verify: 'bisim verify' },
    devDependencies: { bisim: bisimSpecifier, typescript: typescriptRange, vitest: vitestRange },
  };
  return `${JSON.stringify(manifest, null, 2)}\n`;
}

/**
 * Whether a copy of bisim must be packed into the project: it lacks bisim, or takes it from a
 * registry or from a path outside its checkout.
 */
export function needsToolkit(manifestPath: string): boolean {
  const { dependencies, devDependencies } = readManifest(manifestPath);
  const source = devDependencies?.['bisim'] ?? dependencies?.['bisim'];
  // A version range or a tag has no protocol, no path and no archive suffix.
  if (source === undefined || !/[:/]|\.tgz$/.test(source)) return true;
  return /^(?:file:|link:)?(?:\.\.|~?\/|[A-Za-z]:)/.test(source);
}

/**
 * Returns the commands that add the missing dependencies and scripts to an existing package.json.
 */
export function setupCommands(
  manifestPath: string,
  bisimSpecifier: string,
  manager: PackageManager,
): string[] {
  const { scripts = {}, ...packages } = readManifest(manifestPath);
  const installed = { ...packages.dependencies, ...packages.devDependencies };
  const wanted = { vitest: 'vitest', typescript: `typescript@${typescriptRange}` };
  const missingPackages = Object.entries(wanted)
    .filter(([name]) => !Object.hasOwn(installed, name))
    .map(([, range]) => range);
  if (needsToolkit(manifestPath)) missingPackages.unshift(bisimSpecifier);
  const lacksTestScript = /no test specified/.test(scripts['test'] ?? 'no test specified');
  return [
    ...(missingPackages.length > 0 ? [`${manager.add} ${missingPackages.join(' ')}`] : []),
    ...(lacksTestScript ? ['npm pkg set scripts.test="vitest run"'] : []),
    ...(scripts['verify'] === undefined ? ['npm pkg set scripts.verify="bisim verify"'] : []),
  ];
}

type StringMap = Readonly<Record<string, string>>;

function readManifest(path: string): {
  scripts?: StringMap;
  dependencies?: StringMap;
  devDependencies?: StringMap;
} {
  try {
    return (JSON.parse(readFileSync(path, 'utf8')) ?? {}) as ReturnType<typeof readManifest>;
  } catch {
    return {};
  }
}

export const workflowPath = '.github/workflows/conformance.yml';

export const workflow = (manager: PackageManager): string => `name: conformance
on: [push, pull_request]
jobs:
  verify:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4${manager.setup}
      - uses: actions/setup-node@v4
        with:
          node-version: 22
          cache: ${manager.name}
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 21
      - uses: actions/cache@v4
        with:
          path: .bisim-cache
          key: bisim-\${{ github.sha }}
          restore-keys: bisim-
      - run: ${manager.cleanInstall}
      - run: ${manager.name} test
        env:
          BISIM_CACHE: .bisim-cache
      # On GitHub Actions, bisim also writes annotations and a job summary.
      - run: ${manager.exec} bisim verify --reporter text --reporter html=reports/bisim.html
        env:
          BISIM_CACHE: .bisim-cache
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: conformance
          path: reports/
          if-no-files-found: ignore
`;
