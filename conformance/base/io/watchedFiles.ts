/**
 * Detects edits by polling. Unlike file system events, this survives an editor's save by renaming, a
 * replaced directory, symbolic links and container mounts.
 *
 * Sources are compared by content in every poll. There may be thousands of other files, such as data
 * and installed packages, so those are polled in turns.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../errors/attempt.ts';
import { inspect, type FileStamp } from './fileStamp.ts';
import { foldersAbove } from './projectFiles.ts';
import { RunChanges } from './runChanges.ts';

interface Entry extends FileStamp {
  /** For a source, that of the last content that it had. */
  readonly hash: string | undefined;
  /** Whether a source has become missing or empty, as it briefly does while it is built again. */
  readonly isGone?: boolean;
}

const pathsPerPoll = 40;
/** The time of a change comes from a clock that may lag by this much. */
const clockLagMs = 20;

function hashOf(path: string): string | undefined {
  const [bytes, target] = attempt(() => [readFileSync(path), realpathSync(path)]) ?? [];
  // A link may now lead to another package with the same package.json.
  return bytes && createHash('sha256').update(target!).update(bytes).digest('hex');
}

const keyOf = ({ view, path, names }: FileStamp): string => (names ? `${view} ${path}` : path);

export class WatchedFiles {
  /** An entry stays even if later runs do not read it, because they may have failed before that. */
  readonly #entries = new Map<string, Entry>();
  readonly #sources = new Set<string>();
  #unpolled: string[] = [];
  /** The time of day at which the current run began, or infinity between runs. */
  #startMs = Infinity;
  #changes = new RunChanges();
  #wasEdited = false;

  get hasSources(): boolean {
    return this.#sources.size > 0;
  }

  /** Whether the latest runs have all been outdated by one change, which they may have made. */
  get isRecurring(): boolean {
    return [...this.#changes.repeats.values()].some((count) => count > 1);
  }

  /** The paths that outdate the current or latest run, as far as the scans have seen. */
  get changed(): string[] {
    return this.#isRunning ? this.#changes.urgent : [...this.#changes.causes.keys()];
  }

  /** `changeMs` is that of a `FileStamp`. */
  isOlderThanRun(changeMs: number): boolean {
    return changeMs > 0 && changeMs < this.#startMs;
  }

  /** For files that are read unobserved, and may have been read since the run began. */
  add(paths: Iterable<string>, kind: 'sources' | 'data' = 'sources'): void {
    for (const path of paths) {
      const now = inspect(path, 'inputs');
      const isNew = !this.#entries.has(keyOf(now));
      this.noteRead(now, kind === 'sources');
      // A time in the future comes from the clock of another machine.
      const isRecent = now.changeMs >= this.#startMs - clockLagMs && now.changeMs <= Date.now() + 1;
      if (!isNew || !isRecent || now.names !== undefined) continue;
      this.#changes.causes.set(path, 'unknown');
      if (kind === 'sources') this.#changes.lasting.add(path);
    }
  }

  /** That load may need a file that does not exist yet, so the folders of all files are watched too. */
  addFromFailedLoad(failedLoad: WatchedFiles): void {
    for (const entry of failedLoad.#entries.values()) this.#put(entry);
    const files = [...this.#entries.values()].filter(({ names }) => names === undefined);
    this.add(files.map(({ path }) => dirname(path)));
  }

  /** `read` was taken just before the run read the path. */
  noteRead(read: FileStamp, isSource: boolean): void {
    const known = this.#entries.get(keyOf(read));
    if (known !== undefined) this.#compare(known, read);
    if (known === undefined || (isSource && !this.#sources.has(read.path)))
      this.#put({ ...read, hash: isSource ? hashOf(read.path) : undefined });
  }

  noteChange(kind: 'write' | 'remove', path: string): void {
    if (kind === 'remove') this.#changes.removed.add(path);
    else for (const each of [path, ...foldersAbove([path])]) this.#changes.written.add(each);
  }

  beginRun(): void {
    this.#startMs = Date.now();
    this.#changes = new RunChanges(this.#changes.repeats);
  }

  /** The files that are gone, or have had other content at any scan since the run began. */
  findEdited(): string[] {
    this.scan();
    const { causes } = this.#changes;
    for (const path of causes.keys()) if (this.#entries.get(path)?.isGone) causes.set(path, 'edit');
    return [...causes.keys()].filter((path) => causes.get(path) !== 'rewrite');
  }

  /** Returns the recurring changes that no longer outdate a run, but may have been edits. */
  endRun(): string[] {
    // A temporary file need not be watched any longer.
    for (const path of this.findEdited())
      if (!this.#changes.lasting.has(path) && !existsSync(path)) this.#entries.delete(path);
    this.#startMs = Infinity;
    return this.#changes.settle();
  }

  /** Returns whether anything differs from the previous scan. */
  scan(keys: Iterable<string> = this.#entries.keys()): boolean {
    const entries = [...keys].flatMap((key) => this.#entries.get(key) ?? []);
    return entries.filter((each) => this.#compare(each, inspect(each.path, each.view))).length > 0;
  }

  /** Scans the sources, and the next few other paths. */
  scanSome(): boolean {
    if (this.#unpolled.length === 0) this.#unpolled = [...this.#entries.keys()];
    const keys = [...this.#sources, ...this.#unpolled.splice(0, pathsPerPoll)];
    // A run may put a temporary file in a folder, so only the names at its end count.
    return this.scan(
      keys.filter((key) => !this.#isRunning || this.#entries.get(key)?.names === undefined),
    );
  }

  /** True once files have changed and then stayed the same for one poll, since editors save in several steps. */
  poll(): boolean {
    const wasEdited = this.#wasEdited;
    this.#wasEdited = this.scan();
    return wasEdited && !this.#wasEdited;
  }

  get #isRunning(): boolean {
    return this.#startMs < Infinity;
  }

  #put(entry: Entry): void {
    this.#entries.set(keyOf(entry), entry);
    if (entry.hash !== undefined) this.#sources.add(entry.path);
  }

  #compare(known: Entry, now: FileStamp): boolean {
    const { path } = known;
    const paths = changedPaths(known, now);
    if (paths.length === 0) return false;
    const isSource = this.#sources.has(path);
    const current = isSource ? hashOf(path) : undefined;
    const isGone =
      isSource && current !== known.hash && (current === undefined || now.isEmpty === true);
    const hash = isGone ? known.hash : current;
    this.#entries.delete(keyOf(known));
    this.#put({ ...now, hash, isGone });
    const cause = !isSource ? 'unknown' : hash === known.hash ? 'rewrite' : 'edit';
    const { causes, lasting, repeats } = this.#changes;
    if (!this.#isRunning) {
      if (cause === 'rewrite' && !isGone && known.isGone !== true) return false;
      for (const each of paths) repeats.delete(each);
    }
    if (isSource || this.isOlderThanRun(known.changeMs)) lasting.add(path);
    for (const each of paths) if (causes.get(each) !== 'edit') causes.set(each, cause);
    return true;
  }
}

/** For a folder, these are the entries that it has gained or lost. */
function changedPaths(known: FileStamp, now: FileStamp): string[] {
  if (known.stamp !== now.stamp) return [known.path];
  if (known.names === undefined) return [];
  const [before, after] = [new Set(known.names), new Set(now.names)];
  const names = [...before, ...after].filter((name) => before.has(name) !== after.has(name));
  return names.map((name) => join(known.path, name));
}
