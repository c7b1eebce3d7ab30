/**
 * Watches the files that runs were seen to read, such as data and installed packages. There may be
 * thousands, so they are polled in turns. A run may write them itself, so a change during a run is
 * judged at its end.
 */
import { presentStamp, stampOfRead, type FileUse } from '../../../base/userCode/observedReads.ts';

const pathsPerPoll = 200;

export class ReadFiles {
  /** A path stays even if later runs do not read it, because they may have skipped its check. */
  readonly #stamps = new Map<string, string>();
  #unpolled: string[] = [];

  /**
   * Returns the paths that others have changed since the run read them. If it has skipped checks, then
   * a change before its read counts too.
   */
  endRun({ reads, written }: FileUse, mayHaveSkipped: boolean): string[] {
    for (const [path, stamp] of reads) {
      const isUnread = (this.#stamps.get(path) ?? presentStamp) === presentStamp;
      if (isUnread || (stamp !== presentStamp && !mayHaveSkipped)) this.#stamps.set(path, stamp);
    }
    const own = new Set(written);
    return this.scan().filter((path) => !own.has(path));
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
