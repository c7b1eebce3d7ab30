/** Tells a watcher which files a run reads, as early as each is known, so that even a run that fails has them. */
import { join, resolve } from 'node:path';
import { baselinePathOf } from '../../base/io/configNames.ts';
import { noteRead, readFolderUnobserved } from '../../base/io/observedReads.ts';
import { inputNamesIn } from '../../base/io/watchedFiles.ts';
import { codeClosure, isToolkit, type CodeClosure } from '../../base/userCode/codeClosure.ts';
import type { LoadedConfig } from '../../config.ts';
import { modelSources } from './modelSources.ts';
import type { Project } from './project.ts';
import type { FoundSpec } from './specFiles.ts';

export interface InputListener {
  /** Files or folders, which need not exist. */
  files(paths: readonly string[]): void;
  code(closure: CodeClosure): void;
}

/** An adapter's run may write compiled files beside these. */
const sourceName =
  /\.(?:[cm]?[jt]sx?|py|go|rs|java|kt|scala|clj|[cf]s|rb|php|pl|lua|exs?|erl|hs|ml|c|cc|cpp|h|hpp|zig|swift|dart|jl|sh|sql)$/;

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
  // Bisim cannot know the sources of an adapter or of a child process, but `code` may name them.
  const code = inRoot([
    ...specDirectories.flatMap((each) => each.code ?? (each.exec ? '.' : [])),
    ...races.flatMap((each) => each.code ?? []),
  ]);
  listener.files([
    ...specFolders.flatMap((folder) => inputNamesIn(folder).map((name) => join(folder, name))),
    ...specFolders,
    ...code,
    ...code.flatMap(sourcesUnder),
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

/** For code whose files Bisim cannot know, such as an adapter or a child process. Any source may be one. */
export function noteUnknownSources(root: string): void {
  if (notedRoots.has(root)) return;
  notedRoots.add(root);
  for (const path of sourcesUnder(root)) noteRead(path);
}

function sourcesUnder(path: string): string[] {
  try {
    return readFolderUnobserved(path).flatMap((entry) => {
      const each = join(path, entry.name);
      if (!entry.isDirectory()) return sourceName.test(entry.name) ? each : [];
      return foreignFolder.test(entry.name) ? [] : sourcesUnder(each);
    });
  } catch {
    return [];
  }
}
