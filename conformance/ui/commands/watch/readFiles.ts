/**
 * Watches the files that runs were seen to read. It passes the sources on, to be watched closely and by
 * their content. There may be thousands of others, such as data and installed packages, so those are
 * polled in turns. A run may write them itself, so a change during a run is judged at its end.
 */
import { existsSync, realpathSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import { cacheFolder } from '../../../base/cache/cache.ts';
import type { WatchedFiles } from '../../../base/io/watchedFiles.ts';
import { isProjectFile, isToolkit } from '../../../base/userCode/codeClosure.ts';
import { foldersAbove } from '../../../base/userCode/installedPackages.ts';
import { inspect, presentStamp, type FileRead } from './fileUse.ts';

const pathsPerPoll = 200;
const sourceName = /\.(?:[cm]?[jt]sx?|tla|cfg)$/;

export class ReadFiles {
  readonly #ignoredFolders = [resolve(cacheFolder(process.env)) + sep, '/proc/', '/sys/'];
  /** A path stays even if later runs do not read it, because they may have failed before that. */
  readonly #stamps = new Map<string, string>();
  #unpolled: string[] = [];
  #startMs = 0;
  /** The first read of each path in the current run. These three are empty between runs. */
  readonly #reads = new Map<string, FileRead>();
  readonly #written = new Set<string>();
  readonly #removed = new Set<string>();

  constructor(private readonly sources: WatchedFiles) {}

  beginRun(): void {
    this.#startMs = Date.now();
  }

  noteRead(read: FileRead): void {
    const { path, stamp } = read;
    if (isToolkit(path) || this.#ignoredFolders.some((folder) => path.startsWith(folder))) return;
    if ((this.#reads.get(path)?.stamp ?? presentStamp) !== presentStamp) return;
    this.#reads.set(path, read);
    this.#stamps.set(path, stamp);
    if (this.#isLastingSource(read)) this.sources.add([path]);
  }

  noteChange(kind: 'write' | 'remove', path: string): void {
    (kind === 'write' ? this.#written : this.#removed).add(path);
  }

  /** For files that a run may read unobserved, and may have read already. */
  add(paths: readonly string[]): void {
    for (const path of paths.filter((each) => !this.#stamps.has(each))) {
      const { stamp, changeMs } = inspect(path);
      this.#stamps.set(path, changeMs < this.#startMs ? stamp : '/outdated');
    }
  }

  /** A run's temporary copy of a source is new, or lies behind a link. */
  #isLastingSource({ path, stamp, changeMs }: FileRead): boolean {
    if (!sourceName.test(path) || !isProjectFile(path) || changeMs >= this.#startMs) return false;
    return changeMs > 0 && inspect(path).stamp === stamp && realpathSync(path) === path;
  }

  /** Returns the paths that others have changed since the run read them. */
  endRun(): string[] {
    // Node reads these without `fs`.
    const modules = [...this.#stamps.keys()].filter((path) => /\.[cm]?[jt]sx?$/.test(path));
    this.add(foldersAbove(modules).map((folder) => join(folder, 'package.json')));
    const changed = this.scan();
    for (const each of [this.#reads, this.#written, this.#removed]) each.clear();
    return changed;
  }

  #wasTemporary(path: string): boolean {
    const read = this.#reads.get(path);
    if (read === undefined || existsSync(path)) return false;
    const isRemoved = [path, ...foldersAbove([path])].some((each) => this.#removed.has(each));
    return isRemoved || read.changeMs >= this.#startMs;
  }

  /** Returns the paths that others have changed since they were last read or scanned. */
  scan(paths: Iterable<string> = this.#stamps.keys()): string[] {
    return [...paths].filter((path) => {
      const known = this.#stamps.get(path);
      if (known === undefined || this.sources.has(path)) return false;
      const { stamp } = inspect(path, known === presentStamp);
      if (stamp === known) return false;
      const wasTemporary = this.#wasTemporary(path);
      if (wasTemporary) this.#stamps.delete(path);
      else this.#stamps.set(path, stamp);
      return !wasTemporary && !this.#written.has(path);
    });
  }

  /** Scans the next few paths. */
  poll(): string[] {
    if (this.#unpolled.length === 0) this.#unpolled = [...this.#stamps.keys()];
    return this.scan(this.#unpolled.splice(0, pathsPerPoll));
  }
}
