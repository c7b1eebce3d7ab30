/**
 * Notices sources that change during a run, whose pass would then not be true of the files on disk.
 *
 * Only content counts, so a file may be saved or generated again unchanged. The files are polled,
 * because a thread may load an edit that is undone before the run ends.
 */
import { readFileSync } from 'node:fs';
import { attempt } from '../../base/errors/attempt.ts';
import { hashParts, stampFiles } from '../../base/cache/contentHash.ts';
import { inspect } from '../../base/io/fileStamp.ts';
import { portablePath } from '../../base/io/portablePath.ts';
import type { CodeClosure } from '../../base/userCode/codeClosure.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';

const pollMs = 200;

/** Undefined if the file is missing or empty, as it briefly is while it is saved. */
function hashOf(path: string): string | undefined {
  const bytes = attempt(() => readFileSync(path));
  return bytes === undefined || bytes.length === 0 ? undefined : hashParts([bytes]);
}

export const filesAndSettingsOf = ({ files, buildFiles = [] }: CodeClosure): string[] => [
  ...files,
  ...buildFiles,
];

export class ChangedFiles {
  readonly #paths: readonly string[];
  readonly #hashes: readonly (string | undefined)[];
  readonly #changed = new Set<string>();
  readonly #timer = setInterval(() => this.#poll(), pollMs).unref();
  #stamp: string;

  /** Call this before the run reads the files, and `close` after it. */
  constructor(paths: readonly string[]) {
    this.#paths = [...new Set(paths)];
    this.#stamp = stampFiles(this.#paths);
    this.#hashes = this.#paths.map(hashOf);
  }

  /** For files that were read before this object was created, and after `sinceMs`, a time of day. */
  noteEditsSince(sinceMs: number, paths: readonly string[]): void {
    for (const path of paths) {
      const { changeMs } = inspect(path, 'presence');
      // A time in the future comes from the clock of another machine.
      if (changeMs > sinceMs && changeMs <= Date.now()) this.#changed.add(path);
    }
  }

  gaps(root: string): Gap[] {
    return this.#paths
      .filter((path, i) => this.#changed.has(path) || hashOf(path) !== this.#hashes[i])
      .map((path) => portablePath(root, path))
      .map((name) => gap('changed-file', `${name} changed during the run`, { name }));
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #poll(): void {
    const stamp = stampFiles(this.#paths);
    if (stamp === this.#stamp) return;
    this.#stamp = stamp;
    for (const [i, path] of this.#paths.entries()) {
      const hash = hashOf(path);
      if (hash !== undefined && hash !== this.#hashes[i]) this.#changed.add(path);
    }
  }
}
