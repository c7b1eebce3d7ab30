/**
 * Detects edits by polling. Unlike file system events, this survives an editor's save by renaming, a
 * replaced directory, symbolic links and container mounts.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, realpathSync, statSync, type Stats } from 'node:fs';
import { dirname } from 'node:path';

interface Version {
  /** Changes whenever the path is edited, replaced or removed. */
  readonly stamp: string;
  /** Stays the same if a file is saved unchanged. */
  readonly content: string;
}

/** An adapter's run may write compiled files beside these. */
export const sourceName: RegExp =
  /\.(?:[cm]?[jt]sx?|py|go|rs|java|kt|scala|clj|[cf]s|rb|php|pl|lua|exs?|erl|hs|ml|c|cc|cpp|h|hpp|zig|swift|dart|jl|sh|sql)$/;
/** The files whose appearance in a folder can change a result, unlike an editor's temporary ones. */
const isInputName = (name: string): boolean =>
  !/^[.#]/.test(name) && (sourceName.test(name) || /\.(?:json|tla|cfg)$/.test(name));
/** A run may write JSON of its own each time, and would then always outdate itself. */
const dataName = /^(?!tsconfig|package\.|models\.).*\.json$/;
/** A larger file counts as edited whenever it is saved. */
const hashedBytesMax = 16 << 20;
/** The time of a change comes from a clock that may lag by this much. */
const clockLagMs = 20;

function statsOf(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

const stampOf = (stats: Stats | undefined): string =>
  stats === undefined ? 'missing' : `${stats.ino} ${stats.size} ${stats.mtimeMs} ${stats.ctimeMs}`;

function inputNamesIn(folder: string): string[] {
  try {
    return readdirSync(folder).filter(isInputName);
  } catch {
    return [];
  }
}

function versionOf(path: string, stats: Stats | undefined): Version {
  const stamp = stampOf(stats);
  if (stats?.isDirectory()) {
    const names = inputNamesIn(path).filter((name) => !dataName.test(name));
    return { stamp, content: names.sort().join('/') };
  }
  if (!stats?.isFile() || stats.size > hashedBytesMax) return { stamp, content: stamp };
  try {
    // A link may now lead to another package with the same package.json.
    const hash = createHash('sha256').update(realpathSync(path)).update(readFileSync(path));
    return { stamp, content: hash.digest('base64') };
  } catch {
    return { stamp, content: stamp };
  }
}

export class WatchedFiles {
  readonly #versions = new Map<string, Version>();
  readonly #changed = new Set<string>();
  #wasEdited = false;
  #isReading = false;
  /** The time of day from which a run may have read the files, or infinity between runs. */
  #readFromMs = Infinity;
  /** The files that were written during this run, and the one before, but have their old content. */
  #rewritten = new Set<string>();
  #rewrittenBefore = new Set<string>();

  get paths(): string[] {
    return [...this.#versions.keys()];
  }

  has(path: string): boolean {
    return this.#versions.has(path);
  }

  /** The paths that have changed since `beginReading`, as far as the last scan has seen. */
  get changed(): ReadonlySet<string> {
    return this.#changed;
  }

  /**
   * For a folder, watches the names of its files. Call this before reading the files, so that an edit
   * during the load is seen, or between `beginReading` and `endReading`.
   */
  add(paths: Iterable<string>): void {
    for (const path of paths) {
      if (this.#versions.has(path)) continue;
      const stats = statsOf(path);
      this.#versions.set(path, versionOf(path, stats));
      // A time in the future comes from the clock of another machine.
      const isRecent =
        stats?.isFile() &&
        stats.ctimeMs >= this.#readFromMs - clockLagMs &&
        stats.ctimeMs <= Date.now() + 1;
      if (isRecent) this.#changed.add(path);
    }
  }

  /**
   * Also watches the files of a load that failed. That load may need a file that does not exist
   * yet, so the directories of all files are watched too.
   */
  addFromFailedLoad(failedLoad: WatchedFiles): void {
    for (const [path, version] of failedLoad.#versions) this.#versions.set(path, version);
    const files = this.paths.filter((path) => statsOf(path)?.isDirectory() !== true);
    this.add(files.map((file) => dirname(file)));
  }

  /** Returns whether any content differs from that of the previous scan. */
  scan(): boolean {
    let isEdited = false;
    for (const [path, known] of this.#versions) {
      const stats = statsOf(path);
      if (stampOf(stats) === known.stamp) continue;
      // A run may put a temporary file in a folder, so only the names at its end count.
      if (stats?.isDirectory() && this.#isReading) continue;
      const version = versionOf(path, stats);
      this.#versions.set(path, version);
      const isSame = version.content === known.content;
      if (isSame && !(stats?.isFile() && this.#mayBeUndoneEdit(path))) continue;
      this.#changed.add(path);
      isEdited = true;
    }
    return isEdited;
  }

  /**
   * A run may have read an edit that was undone before the next scan. But a file that is rewritten in
   * one run after another is generated by the run, which could otherwise never end.
   */
  #mayBeUndoneEdit(path: string): boolean {
    if (this.#readFromMs === Infinity) return false;
    this.#rewritten.add(path);
    return !this.#rewrittenBefore.has(path);
  }

  /** Forgets the changes so far, because a run begins. */
  beginReading(): void {
    this.#changed.clear();
    this.#isReading = true;
    this.#readFromMs = Date.now();
  }

  endReading(): void {
    this.#isReading = false;
    this.scan();
    this.#readFromMs = Infinity;
    this.#rewrittenBefore = this.#rewritten;
    this.#rewritten = new Set();
  }

  /**
   * Returns true once files have changed and then stayed the same for one poll. The delay is needed
   * because editors save a file in several steps.
   */
  poll(): boolean {
    const wasEdited = this.#wasEdited;
    this.#wasEdited = this.scan();
    return wasEdited && !this.#wasEdited;
  }
}
