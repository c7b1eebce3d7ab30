/**
 * Copies a binding's import closure into a temporary folder and replaces some of its files, so that
 * a code mutant can run without modifying the project. Packages resolve through links to the
 * node_modules of the project and of its ancestors, except that a workspace member resolves to its copy.
 */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { threadId } from 'node:worker_threads';
import { isInOwnRepository, type CodeClosure } from './codeClosure.ts';
import { isLinked, moduleTypeOf, packageNameOf } from './installedPackages.ts';
import { originalByCopy } from './projectBuild.ts';
import { isFile } from '../io/isFile.ts';
import { UsageError } from '../errors/usageError.ts';

interface StagedCode {
  /** The copy of the closure's entry. */
  readonly entry: string;
  readonly folder: string;
  dispose(): void;
}

interface StageCodeOptions {
  readonly root: string;
  readonly closure: CodeClosure;
  /** Replacement text for the copy, keyed by the absolute path of a file in the closure. */
  readonly replacements: ReadonlyMap<string, string>;
  /** The folder in which temporary folders are created. */
  readonly temporaryRoot: string;
}

/** `folder` is the copy of `root`. */
interface Copy extends Pick<StageCodeOptions, 'root' | 'closure'> {
  readonly folder: string;
}

const copyOf = ({ folder, root }: Copy, path: string): string => join(folder, relative(root, path));

const isWithin = (folder: string, path: string): boolean =>
  (path + sep).startsWith(join(folder, sep));

let copyCount = 0;

export function stageCode({
  root,
  closure,
  replacements,
  temporaryRoot,
}: StageCodeOptions): StagedCode {
  for (const path of replacements.keys()) {
    if (closure.files.includes(path)) continue;
    throw new UsageError(
      'not-imported',
      `${relative(root, path)} is not imported by ${relative(root, closure.entry)}`,
      'Name a model whose binding imports the mutated file.',
    );
  }
  // Node keeps some modules by their path, so no path is used twice.
  const outermost = join(temporaryRoot, `code-${threadId}-${(copyCount += 1)}`);
  // Node searches every ancestor for a package, so the copy has an ancestor for each node_modules.
  const packageFolders = packageFoldersOf(root);
  const folder = join(outermost, ...packageFolders.slice(1).map(() => 'project'));
  mkdirSync(folder, { recursive: true });
  const realFolder = realpathSync(folder);
  const dispose = (): void => {
    originalByCopy.delete(realFolder);
    rmSync(outermost, { recursive: true, force: true });
  };
  try {
    originalByCopy.set(realFolder, realpathSync(root));
    for (const path of closure.files) copyInto(folder, root, path, replacements.get(path));
    linkPackages({ folder, root, closure }, packageFolders);
    linkOwnToolkit({ folder, root, closure });
  } catch (error) {
    dispose();
    throw error;
  }
  return { entry: join(folder, relative(root, closure.entry)), folder, dispose };
}

/** Stages a copy for the duration of `use`. */
export async function withStagedCode<T>(
  options: StageCodeOptions,
  use: (staged: StagedCode) => Promise<T>,
): Promise<T> {
  const staged = stageCode(options);
  try {
    return await use(staged);
  } finally {
    staged.dispose();
  }
}

function copyInto(folder: string, root: string, path: string, text: string | undefined): void {
  const relativePath = relative(root, path);
  if (relativePath.startsWith('..')) {
    throw new UsageError(
      'outside-project',
      `${path} lies outside of ${root}`,
      'Put the config file at the root of all the code that a binding imports.',
    );
  }
  const target = join(folder, relativePath);
  mkdirSync(dirname(target), { recursive: true });
  if (text === undefined) copyFileSync(path, target);
  else writeFileSync(target, text);
}

/** The node_modules in and above the root, nearest first. */
function packageFoldersOf(root: string): string[] {
  const found: string[] = [];
  for (let ancestor = resolve(root); ; ancestor = dirname(ancestor)) {
    const packages = join(ancestor, 'node_modules');
    if (existsSync(packages)) found.push(packages);
    if (ancestor === dirname(ancestor)) return found;
  }
}

/** Gives the copy each package.json and node_modules that its original can reach. */
function linkPackages(copy: Copy, packageFolders: readonly string[]): void {
  const { folder, root, closure } = copy;
  const subfolders = [...intermediateFolders(root, closure.files)];
  const targets = new Map<string, string>();
  let ancestor = folder;
  for (const packages of packageFolders) {
    targets.set(packages, join(ancestor, 'node_modules'));
    ancestor = dirname(ancestor);
  }
  for (const packages of subfolders.map((each) => join(each, 'node_modules'))) {
    if (existsSync(packages)) targets.set(packages, copyOf(copy, packages));
  }
  if (!existsSync(join(root, 'package.json')))
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: moduleTypeOf(root) }));
  for (const manifest of [root, ...subfolders].map((each) => join(each, 'package.json'))) {
    if (existsSync(manifest)) copyFileSync(manifest, copyOf(copy, manifest));
  }
  const members = workspaceMembers([...targets.keys()], closure, new Set([root, ...subfolders]));
  for (const [packages, target] of targets) linkFolder(copy, packages, target, members);
  for (const subfolder of subfolders) {
    const isInMember = [...members.values()].some((member) => isWithin(member, subfolder));
    if (isInMember) addOtherEntries(copy, subfolder);
  }
}

/** In Bisim's own repository, the name `bisim` resolves through the copied package.json to its build. */
function linkOwnToolkit(copy: Copy): void {
  if (!isInOwnRepository(copy.closure.entry)) return;
  const toolkit = join(copy.root, 'dist/conformance');
  const target = copyOf(copy, toolkit);
  if (!existsSync(toolkit) || existsSync(target)) return;
  mkdirSync(dirname(target), { recursive: true });
  symlinkSync(toolkit, target, 'junction');
}

/** The links in these node_modules that lead to a copied folder, each with that folder. */
function workspaceMembers(
  packageFolders: readonly string[],
  { packages }: CodeClosure,
  copiedFolders: ReadonlySet<string>,
): Map<string, string> {
  const names = packages.map(packageNameOf).filter((name) => name !== 'bisim');
  const links = packageFolders.flatMap((folder) => names.map((name) => join(folder, name)));
  const members = new Map<string, string>();
  for (const link of links.filter(existsSync)) {
    const member = realpathSync(link);
    if (isLinked(member) && copiedFolders.has(member)) members.set(link, member);
  }
  return members;
}

/** Links a folder as a whole, unless it holds a workspace member, which must lead to its copy. */
function linkFolder(
  copy: Copy,
  path: string,
  target: string,
  members: ReadonlyMap<string, string>,
): void {
  const member = members.get(path);
  if (member !== undefined) return symlinkSync(copyOf(copy, member), target, 'junction');
  if (![...members.keys()].some((link) => isWithin(path, link)))
    return symlinkSync(path, target, 'junction');
  mkdirSync(target);
  for (const entry of readdirSync(path, { withFileTypes: true })) {
    if (!entry.isFile())
      linkFolder(copy, join(path, entry.name), join(target, entry.name), members);
  }
}

/** A package may read files beside its code, or import them by a computed name. */
function addOtherEntries(copy: Copy, folder: string): void {
  const present = new Set(readdirSync(copyOf(copy, folder)));
  for (const name of readdirSync(folder).filter((each) => !present.has(each))) {
    const path = join(folder, name);
    if (isFile(path)) copyFileSync(path, copyOf(copy, path));
    else symlinkSync(path, copyOf(copy, path), 'junction');
  }
}

/** The folders between the root and the files. In a workspace, they may have their own packages. */
function intermediateFolders(root: string, files: readonly string[]): Set<string> {
  const found = new Set<string>();
  for (const file of files) {
    for (
      let ancestor = dirname(file);
      ancestor !== root && isWithin(root, ancestor);
      ancestor = dirname(ancestor)
    )
      found.add(ancestor);
  }
  return found;
}

/**
 * The nearest folder that contains all the files. It is the workspace root if a binding imports
 * code from outside its project.
 */
export function codeRoot(root: string, files: readonly string[]): string {
  let ancestor = resolve(root);
  while (
    !files.every((file) => file.startsWith(`${ancestor}${sep}`)) &&
    ancestor !== dirname(ancestor)
  ) {
    ancestor = dirname(ancestor);
  }
  return ancestor;
}
