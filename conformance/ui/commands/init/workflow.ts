/**
 * The GitHub workflow of a `bisim init` project. GitHub runs workflows only from the root of a
 * repository, but `init` writes nothing outside its folder. For a project below the root, it
 * therefore writes a workflow that works from the root, and tells the user where to move it.
 */
import { existsSync, lstatSync, readFileSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';
import { attempt } from '../../../base/errors/attempt.ts';
import { findGitRoot } from '../../../base/io/findUpwards.ts';
import { printable } from '../../../base/text/printable.ts';
import { hasWindowsShell, shellWord } from '../../../base/text/shellWord.ts';
import type { InitReport } from '../../../results/schemas/initReport.ts';
import type { PackageManager } from './packageManager.ts';
import { readTemplate } from './templates.ts';

export const workflowPath = '.github/workflows/conformance.yml';

/** File systems limit a name to 255 bytes. */
const nameLengthMax = 100;

type WorkflowMove = NonNullable<InitReport['workflowMove']>;

export interface Workflow {
  readonly text: string;
  /** Set if the project is below the root of a repository. */
  readonly move?: WorkflowMove;
  /** Whether the root already has a workflow for this project. */
  readonly isAtRoot: boolean;
}

export function planWorkflow(folder: string, manager: PackageManager, jobSettings = ''): Workflow {
  const { name, version = 'latest' } = manager;
  const template = readTemplate({ template: `project/${name}`, path: workflowPath });
  const text = template
    .replace(`${name}@latest`, `${name}@${version}`)
    .replace(/^ +steps:/m, (line) => jobSettings + line);
  // Git follows no symbolic link, so the folder belongs to the repository around its target.
  const realFolder = realPath(folder);
  const root = findGitRoot(realFolder);
  if (root === undefined || root === realFolder) return { text, isAtRoot: false };
  // With `./`, YAML reads no name as a number, and a glob none as a negation or a comment.
  const directory = `./${relative(root, realFolder).replaceAll(sep, '/')}`;
  const { taken, free } = destinations(root, directory);
  return {
    text: inSubfolder(text, { title: basename(free, '.yml'), directory, manager }),
    move: { from: join(folder, workflowPath), to: free },
    isAtRoot: taken.some((path) => hasLine(path, workingDirectory(directory))),
  };
}

export function moveNote(move: WorkflowMove): string {
  return `GitHub runs workflows only from the root of the repository, so move this one there:\n  ${moveCommands(move).join('\n  ')}`;
}

function moveCommands({ from, to }: WorkflowMove): string[] {
  const folder = shellWord(dirname(to));
  const paths = `${shellWord(from)} ${shellWord(to)}`;
  if (!hasWindowsShell()) return [`mkdir -p ${folder} && mv -i ${paths}`];
  // There, mkdir makes the parents but fails if the folder exists, and Windows PowerShell lacks `&&`.
  return [...(existsSync(dirname(to)) ? [] : [`mkdir ${folder}`]), `move ${paths}`];
}

/** Resolves the symbolic links in a path whose last parts need not exist. */
function realPath(path: string): string {
  if (existsSync(path)) return realpathSync.native(path);
  return dirname(path) === path ? path : join(realPath(dirname(path)), basename(path));
}

/** The workflow is named after its directory, because a repository may hold several projects. */
function destinations(root: string, directory: string): { taken: string[]; free: string } {
  const words = directory.toLowerCase().match(/[a-z0-9]+/g) ?? [];
  const stem = ['conformance', ...words].join('-').slice(0, nameLengthMax);
  const taken: string[] = [];
  for (;;) {
    const suffix = taken.length === 0 ? '' : `-${taken.length + 1}`;
    const path = join(root, dirname(workflowPath), `${stem}${suffix}.yml`);
    if (!existsSync(path)) return { taken, free: path };
    taken.push(path);
  }
}

function hasLine(path: string, line: string): boolean {
  const text = attempt(() => (lstatSync(path).isFile() ? readFileSync(path, 'utf8') : ''));
  return text?.split('\n').some((each) => each.trim() === line) ?? false;
}

const workingDirectory = (directory: string): string =>
  `working-directory: ${yamlString(directory)}`;

interface Subfolder {
  readonly title: string;
  /** Relative to the root. */
  readonly directory: string;
  readonly manager: PackageManager;
}

/** `working-directory` applies only to commands. The paths of actions start at the root. */
function inSubfolder(text: string, { title, directory, manager }: Subfolder): string {
  const defaults = `    defaults:\n      run:\n        ${workingDirectory(directory)}\n`;
  // The lockfile of a package in a workspace is in a directory above it.
  const lockfiles = `          cache-dependency-path: '**/${manager.lockfiles[0]}'\n`;
  const pattern = literalGlob(directory);
  return text
    .replace(/^name: .*/, `name: ${title}`)
    .replace(/(?<=^ +path: ).*/gm, (path) => yamlString(`${pattern}/${path}`))
    .replace(/^ +cache: .*\n/m, (line) => line + lockfiles)
    .replace(/^ +runs-on: .*\n/m, (line) => line + defaults);
}

/** Actions read a path as glob patterns, one per line, so only `?` can match a line break. */
const literalGlob = (path: string): string =>
  path
    .replaceAll('\\', '\\\\')
    .replace(/[[*?]/g, '[$&]')
    .replace(/[\r\n]/g, '?');

/** A YAML scalar that stands for the text, in which GitHub evaluates no expression. */
function yamlString(text: string): string {
  if (/^[\w./-]+$/.test(text)) return text;
  return printable(JSON.stringify(text.replaceAll('${{', () => "${{ '${{' }}")));
}
