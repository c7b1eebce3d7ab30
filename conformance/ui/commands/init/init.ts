/**
 * Implements `bisim init`, which writes a working example into a new or existing project. Unless
 * the project already has a usable copy of bisim, the running copy is packed into it as a tarball.
 *
 * Invariants:
 * - No existing file is changed, and nothing is written outside the project's folder.
 * - Either the whole example is written or, if any of its files already exists, none of it.
 * - The project's own configuration (package.json, tsconfig.json, …) is kept, and the output lists
 *   what to add to it.
 */
import {
  existsSync,
  lstatSync,
  realpathSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { attempt } from '../../../base/errors/attempt.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import type { InitReport } from '../../../results/schemas/initReport.ts';
import { baselinePathOf } from '../../../base/io/configNames.ts';
import { exitCodes } from '../../../base/verdict/exitCodes.ts';
import { UsageError } from '../../../base/errors/usageError.ts';
import { EnvironmentError } from '../../../base/errors/environmentError.ts';
import { projectExamples } from './examples.ts';
import {
  setupCommands,
  needsToolkit,
  newManifest,
  toolConfigFilesOf,
  configFilesFor,
  scriptNotes,
} from './projectSetup.ts';
import { compilerNotes } from './hostCompiler.ts';
import { linterNotes } from './hostLinters.ts';
import { ignoredTarballNotes } from './ignoredTarball.ts';
import { fitExample, planLayout, withBindingFolder, type Layout } from './layout.ts';
import { detectPackageManager } from './packageManager.ts';
import { packTarball } from './tarball.ts';
import { readTemplates, toolkitFolder } from './templates.ts';
import { moveNote, planWorkflow, workflowPath } from './workflow.ts';
import { linkerCommand, linkerNote, usesPlugAndPlay } from './yarnLinker.ts';
import { hasWindowsShell, shellWord } from '../../../base/text/shellWord.ts';
import { makeFolder } from '../../../base/io/makeFolder.ts';

export interface InitOptions {
  readonly folder: string;
  readonly cwd: string;
  /** The version of bisim that the project will depend on. */
  readonly version: string;
  readonly kind?: keyof typeof projectExamples;
}

/** What a project contains besides its package, tools and workflow. */
export interface ProjectContent {
  readonly files: Readonly<Record<string, string | Buffer>>;
  /** Further new files, which `finish` writes after the others. */
  readonly laterFiles?: readonly string[];
  readonly finish?: () => void;
  /** Whether the project may have a workflow and a copy of bisim from an earlier `init`. */
  readonly isAddition?: boolean;
  readonly notes: readonly string[];
  /** The subcommands to suggest. */
  readonly bisimCommands: readonly string[];
  /** The tests fail until the user has completed the binding, with the help of those subcommands. */
  readonly isSkeleton?: boolean;
  readonly packages?: Readonly<Record<string, string>>;
  readonly jobSettings?: string;
}

export async function init({ kind = 'pure', ...options }: InitOptions): Promise<Outcome> {
  const example = projectExamples[kind];
  const layout = layoutOf(options);
  const files = fitExample(readTemplates(example.files), layout);
  const bisimCommands = example.bisimCommands.map((each) => withBindingFolder(each, layout));
  return writeProject(options, { ...example, files, bisimCommands }, layout);
}

export function layoutOf({ folder: target, cwd }: Omit<InitOptions, 'kind'>): Layout {
  const folder = resolve(cwd, target);
  requireFolder(folder);
  return planLayout(folder);
}

export async function writeProject(
  options: Omit<InitOptions, 'kind'>,
  content: ProjectContent,
  layout = layoutOf(options),
): Promise<Outcome> {
  const { laterFiles = [], isAddition = false, packages = {} } = content;
  const { cwd, version } = options;
  const { host, test, tsconfigs } = layout;
  const { folder } = host;
  const isNewProject = !exists(join(folder, 'package.json'));
  const lacksToolkit =
    isNewProject || host.homes.every((home) => needsToolkit(join(home, 'package.json')));
  const manager = detectPackageManager(host);
  const tarball = `vendor/bisim-${version}.tgz`;
  const toolkitSpecifier = `file:${tarball}`;
  const needs = (path: string): boolean => !isAddition || !exists(join(folder, path));
  const workflow = planWorkflow(folder, manager, content.jobSettings);
  const needsWorkflow = needs(workflowPath) && !(isAddition && workflow.isAtRoot);
  const example = {
    ...content.files,
    ...(test && { [test.path]: test.text }),
    ...(needsWorkflow && { [workflowPath]: workflow.text }),
    ...(lacksToolkit && needs(tarball) && { [tarball]: await packTarball(toolkitFolder()) }),
  };
  rejectExistingFiles(folder, [...Object.keys(example), ...laterFiles]);
  const tools = configFilesFor(folder, toolConfigFilesOf(layout));
  const files = {
    ...(isNewProject && { 'package.json': newManifest(folder, toolkitSpecifier, packages) }),
    ...example,
    ...tools.files,
  };
  writeAll(folder, files);
  content.finish?.();
  const checks = content.bisimCommands.map((each) => `${manager.exec} bisim ${each}`);
  const needsLinker = usesPlugAndPlay(host, manager);
  const nextCommands = [
    ...cdCommands(folder, cwd),
    ...(needsLinker ? [linkerCommand] : []),
    ...(isNewProject || needsLinker ? [`${manager.name} install`] : []),
    ...(isNewProject
      ? []
      : setupCommands(layout, lacksToolkit ? toolkitSpecifier : undefined, manager, packages)),
    ...(content.isSkeleton ? [...checks, manager.test] : [manager.test, ...checks]),
  ];
  const written = [...Object.keys(files), ...laterFiles];
  const notes = [
    ...(isNewProject ? [] : scriptNotes(layout, manager)),
    ...(test?.notes ?? []),
    ...compilerNotes(host, tsconfigs, written, test),
    ...linterNotes(host, [...written, baselinePathOf('bisim.config.ts')]),
    ...tools.notes,
  ];
  if (tarball in files) notes.push(`Commit ${tarball} and the lockfile: CI installs from them.`);
  notes.push(...ignoredTarballNotes(host, lacksToolkit ? tarball : undefined));
  if (needsLinker) notes.push(linkerNote);
  notes.push(...content.notes);
  const workflowMove = needsWorkflow ? workflow.move : undefined;
  if (workflowMove) notes.push(moveNote(workflowMove));
  return buildInitOutcome({ folder, written, notes, next: nextCommands, workflowMove });
}

export function rejectExistingFiles(folder: string, paths: readonly string[]): void {
  const existing = paths.filter((path) => exists(join(folder, path)));
  if (existing.length === 0) return;
  throw new UsageError(
    'exists',
    `${folder} has ${existing.join(', ')}: nothing was written`,
    'Give another folder (bisim init DIR), or move these files away.',
  );
}

/**
 * Writes all files. If a write fails, everything written so far is removed, unless the cause is a
 * concurrent `bisim init`.
 */
export function writeAll(folder: string, files: Readonly<Record<string, string | Buffer>>): void {
  for (const name of Object.keys(files)) rejectLinkOutOf(folder, name);
  const writtenFiles: string[] = [];
  const createdFolders: string[] = [];
  for (const [name, text] of Object.entries(files)) {
    const path = join(folder, name);
    try {
      createdFolders.unshift(...missingFolders(dirname(path)));
      makeFolder(dirname(path));
      writtenFiles.push(path);
      writeFileSync(path, text, { flag: 'wx' });
    } catch (cause) {
      const { code, message } = cause as NodeJS.ErrnoException;
      if (code === 'EEXIST') {
        const advice = 'Run only one bisim init at a time.';
        throw new UsageError('exists', `${path} was created by another process`, advice, cause);
      }
      rollBack(writtenFiles, createdFolders);
      const advice = 'Give a writable folder on a disk with free space. Nothing was left there.';
      throw new EnvironmentError('disk', `${path} cannot be written: ${message}`, advice, cause);
    }
  }
}

function rejectLinkOutOf(folder: string, name: string): void {
  const parent = dirname(join(folder, name));
  const existing = dirname(missingFolders(parent).at(-1) ?? join(folder, name));
  if (!existsSync(folder) || isInside(realpathSync(folder), realpathSync(existing))) return;
  throw new UsageError(
    'exists',
    `${existing} is a link to a place outside ${folder}: nothing was written`,
    'Give another folder (bisim init DIR), or remove the link.',
  );
}

export function isInside(folder: string, path: string): boolean {
  const inner = relative(folder, path);
  return inner.split(sep)[0] !== '..' && !isAbsolute(inner);
}

/** Lists the directories on a path that do not exist yet, deepest first. */
const missingFolders = (path: string): string[] =>
  existsSync(path) || dirname(path) === path ? [] : [path, ...missingFolders(dirname(path))];

function rollBack(files: readonly string[], folders: readonly string[]): void {
  for (const file of files) rmSync(file, { force: true });
  for (const folder of folders) {
    // It may never have been created, or another process may have put files in it.
    attempt(() => rmdirSync(folder));
  }
}

interface InitResult {
  readonly folder: string;
  readonly written: readonly string[];
  readonly notes: readonly string[];
  readonly next: readonly string[];
  readonly workflowMove?: InitReport['workflowMove'];
}

export function buildInitOutcome({
  folder,
  written,
  notes,
  next,
  workflowMove,
}: InitResult): Outcome {
  const text = [
    written.length > 0 ? `wrote to ${folder}:` : `wrote nothing to ${folder}`,
    ...written.map((path) => `  ${path}`),
    ...(notes.length > 0 ? ['', ...notes] : []),
    ...(next.length > 0 ? ['', 'next:', ...next.map((command) => `  ${command}`)] : []),
    '',
  ].join('\n');
  const report: InitReport = {
    schema: 'bisim.init.1',
    verdict: 'ok',
    folder,
    written: [...written],
    notes: [...notes],
    next: [...next],
    ...(workflowMove && { workflowMove }),
  };
  return { exitCode: exitCodes.ok, report, text, cases: [] };
}

export function exists(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}

/**
 * Throws unless the nearest existing ancestor of the path, or the path itself, is a directory. The
 * missing ones are created later.
 */
export function requireFolder(folder: string): void {
  let ancestor = folder;
  while (!existsSync(ancestor) && ancestor !== dirname(ancestor)) ancestor = dirname(ancestor);
  if (statSync(ancestor).isDirectory()) return;
  throw new UsageError(
    'no-folder',
    `${ancestor} is not a folder`,
    'Give a folder, or one that can be made.',
  );
}

export function cdCommands(folder: string, cwd: string): string[] {
  const path = relative(cwd, folder);
  if (path === '') return [];
  if (hasWindowsShell()) return [`cd ${shellWord(path)}`];
  // A POSIX shell expands some characters within double quotes.
  const isSafeInQuotes = !/[$`!\p{Cc}]/u.test(path);
  const quoted = isSafeInQuotes ? JSON.stringify(path) : shellWord(path);
  return [`cd ${/^[\w./-]+$/.test(path) ? path : quoted}`];
}
