/**
 * Copies a binding's import closure into a temporary folder and replaces some of its files, so that
 * a code mutant can run without modifying the project. Packages resolve through links to the
 * node_modules of the project and of its ancestors.
 */
import { copyFileSync, existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { threadId } from 'node:worker_threads';
import type { CodeClosure } from './codeClosure.ts';
import { readManifestField } from './installedPackages.ts';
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
  const dispose = (): void => rmSync(outermost, { recursive: true, force: true });
  try {
    mkdirSync(folder, { recursive: true });
    for (const path of closure.files) copyInto(folder, root, path, replacements.get(path));
    linkPackages(folder, root, packageFolders);
    for (const subfolder of intermediateFolders(root, closure.files))
      linkNestedPackages(folder, root, subfolder);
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

/** The nearest package.json decides whether a `.js` file is CommonJS or an ES module. */
function moduleTypeOf(folder: string): string | undefined {
  const manifest = join(folder, 'package.json');
  if (existsSync(manifest)) return readManifestField(manifest, 'type');
  return folder === dirname(folder) ? undefined : moduleTypeOf(dirname(folder));
}

function linkPackages(folder: string, root: string, packageFolders: readonly string[]): void {
  const manifest = join(root, 'package.json');
  if (existsSync(manifest)) copyFileSync(manifest, join(folder, 'package.json'));
  else writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: moduleTypeOf(root) }));
  let ancestor = folder;
  for (const packages of packageFolders) {
    symlinkSync(packages, join(ancestor, 'node_modules'), 'junction');
    ancestor = dirname(ancestor);
  }
}

/** The folders between the root and the files. In a workspace, they may have their own packages. */
function intermediateFolders(root: string, files: readonly string[]): Set<string> {
  const found = new Set<string>();
  for (const file of files) {
    for (
      let ancestor = dirname(file);
      ancestor.startsWith(`${root}${sep}`);
      ancestor = dirname(ancestor)
    )
      found.add(ancestor);
  }
  return found;
}

function linkNestedPackages(folder: string, root: string, subfolder: string): void {
  const target = join(folder, relative(root, subfolder));
  const manifest = join(subfolder, 'package.json');
  if (existsSync(manifest)) copyFileSync(manifest, join(target, 'package.json'));
  const packages = join(subfolder, 'node_modules');
  if (existsSync(packages)) symlinkSync(packages, join(target, 'node_modules'), 'junction');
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
