/** The files that the runs of a watching command have read, and what an edit of each requires. */
import { isBuiltin } from 'node:module';
import { dirname, join } from 'node:path';
import { packageNameOf } from '../../../base/userCode/installedPackages.ts';
import { WatchedFiles } from '../../../base/io/watchedFiles.ts';
import { isKeptByNode, isToolkit, type CodeClosure } from '../../../base/userCode/codeClosure.ts';
import { packageFilesOf } from '../../../project/config/packageFiles.ts';
import type { InputListener } from '../../../project/config/inputListener.ts';
import { projectRoot } from '../../../project/config/specFiles.ts';

const isThirdParty = (name: string): boolean => !isBuiltin(name) && packageNameOf(name) !== 'bisim';

export class WatchedInputs implements InputListener {
  readonly watched: WatchedFiles = new WatchedFiles();
  /** Whether some code leaves state in a thread, which its next run there would find. */
  leavesState = false;
  /** Only a new process can read these again. */
  readonly #keptPaths = new Set<string>();
  #runStartMs = Infinity;

  beginRun(): void {
    this.watched.forgetChanges();
    this.#runStartMs = Date.now();
  }

  get needsNewProcess(): boolean {
    return [...this.watched.changed].some((path) => this.#keptPaths.has(path));
  }

  /** Their folders are watched too, since a new file there may be the one that an import means. */
  files(paths: readonly string[]): void {
    this.watched.add([...paths, ...paths.map((path) => dirname(path))], this.#runStartMs);
  }

  settings(paths: readonly string[]): void {
    const own = paths.filter((path) => !isToolkit(path));
    for (const path of own) this.#keptPaths.add(path);
    this.files(own);
  }

  code(closure: CodeClosure): void {
    const { entry, buildFiles = [], missingFiles = [] } = closure;
    const files = closure.files.filter((path) => !isToolkit(path));
    const kept = files.filter(isKeptByNode);
    const root = projectRoot(dirname(entry));
    // Node evaluates a package once in a thread, as it does a JavaScript file.
    const hasPackages = closure.packages.some(isThirdParty);
    this.leavesState ||= kept.length > 0 || hasPackages || closure.changesGlobals === true;
    this.files([...files, ...buildFiles, ...missingFiles]);
    this.settings(kept);
    // Node also remembers that a file's import was not found.
    if (kept.length > 0) for (const path of missingFiles) this.#keptPaths.add(dirname(path));
    const packageFiles = [join(root, 'package.json'), ...packageFilesOf(root)];
    for (const path of packageFiles) this.#keptPaths.add(path);
    this.watched.add(packageFiles, this.#runStartMs);
  }
}
