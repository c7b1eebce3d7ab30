// Detects edits by polling. Unlike file system events, this survives an editor's save by renaming, a
// replaced directory, symbolic links and container mounts, and a model has few files.

import { statSync } from 'node:fs';
import { dirname } from 'node:path';

/** Returns a string that changes whenever the file is edited, replaced or removed. */
function stampOf(path: string): string {
  try {
    const { ino, size, mtimeMs } = statSync(path);
    return `${ino} ${size} ${mtimeMs}`;
  } catch {
    return 'missing';
  }
}

export class WatchedFiles {
  readonly #stamps = new Map<string, string>();
  readonly #files = new Set<string>();
  #hasChanged = false;

  /** Call this before reading the files, so that an edit during the load is seen. */
  add(files: Iterable<string>): void {
    for (const file of files) {
      this.#files.add(file);
      if (!this.#stamps.has(file)) this.#stamps.set(file, stampOf(file));
    }
  }

  /**
   * Also watches the files of a load that failed. That load may need a file that does not exist
   * yet, so the directories of all files are watched too.
   */
  addFromFailedLoad(failedLoad: WatchedFiles): void {
    for (const [file, stamp] of failedLoad.#stamps) this.#stamps.set(file, stamp);
    this.add(failedLoad.#files);
    for (const file of this.#files) this.#stamps.set(dirname(file), stampOf(dirname(file)));
  }

  /**
   * Returns true once files have changed and then stayed the same for one poll. The delay is needed
   * because editors save a file in several steps.
   */
  poll(): boolean {
    const hadChanged = this.#hasChanged;
    const changed = [...this.#stamps].filter(([path, stamp]) => stampOf(path) !== stamp);
    for (const [path] of changed) this.#stamps.set(path, stampOf(path));
    this.#hasChanged = changed.length > 0;
    return hadChanged && !this.#hasChanged;
  }
}
