/**
 * Watches the files that runs were seen to read, such as data and installed packages. There may be
 * thousands, and a run may write them itself, so they are polled in turns and only between runs.
 */
import { presentStamp, stampOfRead, type ObservedRead } from '../../../base/io/observedReads.ts';

const pathsPerPoll = 200;

export class ReadFiles {
  /** A path stays even if later runs do not read it, because they may have skipped its check. */
  readonly #stamps = new Map<string, string>();
  #unpolled: string[] = [];

  add(reads: readonly ObservedRead[]): void {
    for (const [path, stamp] of reads)
      if (stamp !== presentStamp || !this.#stamps.has(path)) this.#stamps.set(path, stamp);
  }

  /** Returns the paths that have changed since they were last read or scanned. */
  scan(paths: Iterable<string> = this.#stamps.keys()): string[] {
    return [...paths].filter((path) => {
      const known = this.#stamps.get(path);
      this.#stamps.set(path, stampOfRead(path, known));
      return this.#stamps.get(path) !== known;
    });
  }

  /** Scans the next few paths. */
  poll(): string[] {
    if (this.#unpolled.length === 0) this.#unpolled = [...this.#stamps.keys()];
    return this.scan(this.#unpolled.splice(0, pathsPerPoll));
  }
}
