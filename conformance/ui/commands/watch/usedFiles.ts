/** Decides what to watch of the files that a run uses. */
import { realpathSync, statSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import { cacheFolder } from '../../../base/cache/cache.ts';
import { inspect, sourceName, type FileStamp } from '../../../base/io/fileStamp.ts';
import { isFile } from '../../../base/io/isFile.ts';
import { findUnder, foldersAbove } from '../../../base/io/projectFiles.ts';
import type { WatchedFiles } from '../../../base/io/watchedFiles.ts';
import { isProjectFile, isToolkit } from '../../../base/userCode/codeClosure.ts';
import { projectRoot } from '../../../project/config/specFiles.ts';
import type { FileUse } from './fileUse.ts';

const scriptName = /\.[cm]?[jt]sx?$/;
const compiledName = /\.(?:class|jar|dll|exe|wasm|beam|pyc)$/;

export class UsedFiles {
  readonly #ignoredFolders = [resolve(cacheFolder(process.env)) + sep, '/proc/', '/sys/'];
  readonly #scriptFolders = new Set<string>();
  readonly #watched: WatchedFiles;

  constructor(watched: WatchedFiles) {
    this.#watched = watched;
  }

  note(use: FileUse): void {
    if (use.kind === 'adapter') this.#watched.add(adapterFiles(use.words, use.cwd));
    else if (use.kind === 'read') this.#noteRead(use.before);
    else this.#watched.noteChange(use.kind, use.path);
  }

  #noteRead(read: FileStamp): void {
    const { path } = read;
    if (isToolkit(path) || this.#ignoredFolders.some((folder) => path.startsWith(folder))) return;
    this.#watched.noteRead(read, this.#isLastingSource(read));
    if (!scriptName.test(path) || read.changeMs === 0) return;
    // Node reads these without `fs`.
    const folders = foldersAbove([path]).filter((folder) => !this.#scriptFolders.has(folder));
    for (const folder of folders) this.#scriptFolders.add(folder);
    const manifests = folders.map((folder) => join(folder, 'package.json'));
    this.#watched.add(manifests, 'data');
  }

  /** A run's temporary copy of a source is new, or lies behind a link. */
  #isLastingSource({ path, stamp, changeMs }: FileStamp): boolean {
    const isNamedSo = scriptName.test(path) || /\.(?:tla|cfg)$/.test(path);
    if (!isNamedSo || !isProjectFile(path) || !this.#watched.isOlderThanRun(changeMs)) return false;
    return inspect(path, 'presence').stamp === stamp && realpathSync(path) === path;
  }
}

/** An adapter may consist of any source of the project, and of the programs that its command names. */
function adapterFiles(words: readonly string[], cwd: string): string[] {
  const root = projectRoot(cwd);
  const named = words.flatMap((word) => word.split(/[\s'"=:]+/)).map((word) => resolve(cwd, word));
  const programs = named.flatMap((path) => {
    if (!isFile(path)) return path.startsWith(root) ? findUnder(path, compiledName).files : [];
    const isExecutable = (statSync(path).mode & 0o111) !== 0;
    return isExecutable || compiledName.test(path) || sourceName.test(path) ? path : [];
  });
  return [...programs, ...findUnder(root, sourceName).files];
}
