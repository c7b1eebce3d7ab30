/** Tells a watcher which files a run reads, as early as each is known, so that even a run that fails has them. */
import { statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { baselinePathOf } from '../../base/io/configNames.ts';
import { isFile } from '../../base/io/isFile.ts';
import { noteRead, readFolderUnobserved } from '../../base/userCode/observedReads.ts';
import { inputNamesIn, sourceName } from '../../base/io/watchedFiles.ts';
import { codeClosure, isToolkit, type CodeClosure } from '../../base/userCode/codeClosure.ts';
import type { LoadedConfig } from '../../config.ts';
import { modelSources } from './modelSources.ts';
import type { Project } from './project.ts';
import { projectRoot, type FoundSpec } from './specFiles.ts';

export interface InputListener {
  /** Files or folders, which need not exist. */
  files(paths: readonly string[]): void;
  code(closure: CodeClosure): void;
}

const compiledName = /\.(?:class|jar|dll|exe|wasm|beam|pyc)$/;
const settingsName = /(?:^|\.)env(?:\.|$)|\.(?:json|ya?ml|toml|ini)$/;

/** These hold packages or what a build has written. */
const foreignFolder = /^(?:\..*|node_modules|target|build|venv|vendor)$/;

function tryClosure(entry: string): CodeClosure {
  try {
    return codeClosure(entry);
  } catch {
    // The run reports the file that is missing.
    return { entry, files: [entry], packages: [] };
  }
}

/** Call it before the file is loaded. */
export function noteCode(listener: InputListener | undefined, entry: string): void {
  listener?.code(tryClosure(entry));
}

export function noteModel(
  listener: InputListener | undefined,
  model: Pick<FoundSpec, 'module' | 'libraryPaths' | 'cfg'>,
): void {
  listener?.files([...modelSources(model), ...model.libraryPaths]);
}

/** For code that runs before every check. */
export function noteSettings(listener: InputListener | undefined, entry: string): void {
  listener?.files(tryClosure(entry).files.filter((path) => !isToolkit(path)));
}

/** Call it before the config is loaded. */
export function noteConfig(listener: InputListener | undefined, path: string): void {
  noteSettings(listener, path);
  listener?.files([baselinePathOf(path)]);
}

/** An adapter may consist of any source of the project, and of the programs that its command names. */
export function noteAdapter(
  listener: InputListener | undefined,
  command: string,
  cwd: string,
): void {
  if (listener === undefined) return;
  const root = projectRoot(cwd);
  const named = command.split(/[\s'"=:]+/).map((word) => resolve(cwd, word));
  const programs = named.flatMap((path) => {
    if (!isFile(path)) return path.startsWith(root) ? filesUnder(path, compiledName) : [];
    const isExecutable = (statSync(path).mode & 0o111) !== 0;
    return isExecutable || compiledName.test(path) || sourceName.test(path) ? path : [];
  });
  const { files, folders } = walk(root, sourceName);
  listener.files([...programs, ...files, ...folders]);
}

/** All that the config names. Call it before the project is read. */
export function noteDeclaredFiles(
  listener: InputListener | undefined,
  { root, config }: LoadedConfig,
): void {
  if (listener === undefined) return;
  const { specDirectories, races = [], clusters, libraries } = config;
  const inRoot = (paths: readonly (string | undefined)[]): string[] =>
    paths.flatMap((path) => (path === undefined ? [] : resolve(root, path)));
  const specFolders = inRoot([...specDirectories.map(({ specs }) => specs), ...libraries]);
  for (const { exec } of [...specDirectories, ...clusters])
    if (exec !== undefined) noteAdapter(listener, exec, root);
  listener.files([
    ...specFolders.flatMap((folder) => inputNamesIn(folder).map((name) => join(folder, name))),
    ...specFolders,
    ...inRoot(clusters.flatMap((cluster) => [cluster.rules, cluster.config])),
  ]);
  const entries = [
    ...specDirectories.flatMap(({ binding = [], harness }) => [binding, harness].flat()),
    ...races.map(({ binding }) => binding),
    ...clusters.map(({ file }) => file),
  ];
  for (const entry of inRoot(entries)) noteCode(listener, entry);
}

/** What the manifests name, and what the bindings have loaded. */
export function noteProject(listener: InputListener | undefined, project: Project): void {
  listener?.files(project.settingsFiles ?? []);
  listener?.files(project.mutants.map(({ row }) => resolve(project.root, row.file)));
  for (const { cfg, closure, binding } of project.models) {
    listener?.files([cfg, ...closure.files]);
    if (binding !== undefined) listener?.code(binding.closure);
  }
}

const notedRoots = new Set<string>();

/** For code whose files Bisim cannot know, such as a child process. Any source may be one. */
export function noteUnknownSources(root: string): void {
  if (notedRoots.has(root)) return;
  notedRoots.add(root);
  for (const path of filesUnder(root, sourceName)) noteRead(path);
}

/** For a preloaded module such as dotenv, which has read its files before any read could be observed. */
export function noteUnknownSettings(cwd: string): void {
  for (const path of [join(cwd, '.env'), ...filesUnder(cwd, settingsName)]) noteRead(path);
}

export const filesUnder = (folder: string, name: RegExp): string[] => walk(folder, name).files;

function walk(root: string, name: RegExp): { files: string[]; folders: string[] } {
  const files: string[] = [];
  const folders: string[] = [];
  const visit = (folder: string): void => {
    for (const entry of readFolderUnobserved(folder)) {
      const path = join(folder, entry.name);
      if (entry.isDirectory() && !foreignFolder.test(entry.name)) folders.push(path);
      else if (!entry.isDirectory() && name.test(entry.name)) files.push(path);
    }
  };
  visit(root);
  // Each visit may add to this list.
  for (const folder of folders) visit(folder);
  return { files, folders };
}
