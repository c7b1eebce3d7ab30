/** The setup of a `bisim init` project: its package.json and the configuration of its tools. */
import { existsSync, lstatSync, readFileSync, statSync, type Stats } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { shellWord } from '../../../base/text/shellWord.ts';
import { readManifest, type StringMap } from './hostProject.ts';
import type { Layout } from './layout.ts';
import type { PackageManager } from './packageManager.ts';
import { hasTestScript, type TestRunner } from './testRunner.ts';
import { readTemplate, readTemplates, type TemplateFile } from './templates.ts';

function manifestTemplate(): { name: string; devDependencies: StringMap & { typescript: string } } {
  const text = readTemplate({ template: 'project/new', path: 'package.json' });
  return JSON.parse(text) as ReturnType<typeof manifestTemplate>;
}

/**
 * Returns the text of a new package.json. The dependency specifier for bisim always names a file,
 * because in a registry the name could belong to another package.
 */
export function newManifest(folder: string, bisimSpecifier: string, packages: StringMap): string {
  const name = basename(folder)
    .toLowerCase()
    .replace(/[^a-z0-9-]+/g, '-')
    .replace(/^-+|-+$/g, '');
  const template = manifestTemplate();
  const manifest = {
    ...template,
    name: name === '' ? template.name : name,
    devDependencies: { ...template.devDependencies, ...packages, bisim: bisimSpecifier },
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
  layout: Layout,
  bisimSpecifier: string | undefined,
  manager: PackageManager,
  examplePackages: StringMap,
): string[] {
  const { host, runner } = layout;
  const typescriptRange = manifestTemplate().devDependencies.typescript;
  const wanted = {
    ...(runner === undefined && { vitest: 'vitest', typescript: `typescript@${typescriptRange}` }),
    // Yarn alone does not install this peer of Vitest.
    ...(runner === undefined && manager.name === 'yarn' && { vite: 'vite' }),
    ...Object.fromEntries(Object.keys(examplePackages).map((name) => [name, name])),
  };
  const missingPackages = Object.entries(wanted)
    .filter(([name]) => !host.packages.has(name))
    .map(([, range]) => range);
  if (bisimSpecifier !== undefined)
    missingPackages.unshift(manager.name === 'yarn' ? `bisim@${bisimSpecifier}` : bisimSpecifier);
  return [
    ...(missingPackages.length > 0 ? [`${manager.add} ${missingPackages.join(' ')}`] : []),
    ...(manager.name === 'npm' ? missingScripts(layout).map(npmScriptCommand) : []),
  ];
}

const testScripts = {
  vitest: 'vitest run',
  jest: 'jest',
  mocha: 'mocha',
  'node:test': 'node --test',
  other: 'bisim verify',
} as const;

type Script = readonly [name: string, command: string];

function missingScripts({ host, runner }: Layout): Script[] {
  const { scripts = {} } = host.manifest;
  const test = newTestScript(scripts, runner?.name ?? 'vitest');
  return [
    ...(test === undefined ? [] : [['test', test] as const]),
    ...(scripts['verify'] === undefined ? [['verify', 'bisim verify'] as const] : []),
  ];
}

function newTestScript(scripts: StringMap, runner: TestRunner['name']): string | undefined {
  if (!hasTestScript(scripts)) return testScripts[runner];
  const script = scripts['test']!;
  if (runner !== 'other' || script.includes(testScripts.other)) return undefined;
  return `${script} && ${testScripts.other}`;
}

/** Double quotes also work in cmd.exe, but do not protect the user's own script. */
const npmScriptCommand = ([name, command]: Script): string =>
  `npm pkg set scripts.${name}=${/^[\w -]+$/.test(command) ? `"${command}"` : shellWord(command)}`;

/** Only npm has a command that sets a script in all its versions. */
export function scriptNotes(layout: Layout, manager: PackageManager): string[] {
  const entries = missingScripts(layout).map(
    ([name, command]) => `"${name}": ${JSON.stringify(command)}`,
  );
  if (manager.name === 'npm' || entries.length === 0) return [];
  return [`Set these scripts in package.json:\n  ${entries.join(',\n  ')}`];
}

export interface ToolConfigFile extends TemplateFile {
  /** If any of these files exists, it is kept and this file is not written. */
  readonly equivalents: readonly string[];
  /** The advice to print in that case. */
  readonly note?: string;
}

const configFileNames = (name: string): string[] =>
  ['ts', 'mts', 'cts', 'js', 'mjs', 'cjs'].map((extension) => `${name}.config.${extension}`);

export const editorTasks: ToolConfigFile = {
  template: 'project/editor',
  path: '.vscode/tasks.json',
  equivalents: ['.vscode/tasks.json'],
  note: 'docs/bisim/ci.md in the bisim package has a task that shows problems at their lines',
};

/** Tool configuration files, which most existing projects already have. */
export const toolConfigFiles: readonly ToolConfigFile[] = [
  {
    template: 'project/tools',
    path: 'vitest.config.mts',
    equivalents: [...configFileNames('vitest'), ...configFileNames('vite')],
    note: 'add bisimPlugin() of bisim/vitest to its plugins, so that watch mode sees changed specs',
  },
  {
    template: 'project/tools',
    path: 'tsconfig.json',
    equivalents: ['tsconfig.json'],
  },
  {
    template: 'project/tools',
    path: '.gitignore',
    equivalents: ['.gitignore'],
    note: 'add .bisim-cache/ and reports/ to it',
  },
  editorTasks,
];

/** A new config of Vitest or TypeScript would change how the host's own code is tested or compiled. */
export function toolConfigFilesOf({ runner, tsconfigs }: Layout): ToolConfigFile[] {
  const isWanted: Readonly<Record<string, boolean>> = {
    'vitest.config.mts': runner === undefined,
    'tsconfig.json': runner === undefined && tsconfigs.length === 0,
  };
  return toolConfigFiles.filter(({ path }) => isWanted[path] ?? true);
}

/** Returns those of the files that the project lacks, and advice on the others that it has. */
export function configFilesFor(
  folder: string,
  wanted: readonly ToolConfigFile[],
): { readonly files: Record<string, string>; readonly notes: readonly string[] } {
  const existingFile = ({ equivalents }: ToolConfigFile): string | undefined =>
    equivalents.find((path) => isTaken(folder, path));
  const isOurs = (file: ToolConfigFile): boolean =>
    existsSync(join(folder, file.path)) &&
    statSync(join(folder, file.path)).isFile() &&
    readFileSync(join(folder, file.path), 'utf8').replaceAll('\r\n', '\n') === readTemplate(file);
  const kept = wanted.filter((each) => existingFile(each) !== undefined);
  return {
    files: readTemplates(wanted.filter((each) => !kept.includes(each))),
    notes: kept
      .filter((each) => each.note !== undefined && !isOurs(each))
      .map((each) => `${existingFile(each)} is kept: ${each.note}`),
  };
}

/** A folder that is a symbolic link counts as taken, because it may lead out of the project. */
function isTaken(folder: string, path: string): boolean {
  const entry = (name: string): Stats | undefined =>
    lstatSync(join(folder, name), { throwIfNoEntry: false });
  const parent = dirname(path);
  if (parent !== '.' && entry(parent)?.isDirectory() === false) return true;
  return entry(path) !== undefined;
}
