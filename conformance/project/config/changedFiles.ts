/**
 * Notices sources that change during a run, whose pass would then not be true of the files on disk.
 *
 * Only content counts, so a file may be saved or generated again unchanged. The files are polled,
 * because a thread may load an edit that is undone before the run ends.
 */
import { inspect } from '../../base/io/fileStamp.ts';
import { portablePath } from '../../base/io/portablePath.ts';
import { WatchedFiles } from '../../base/io/watchedFiles.ts';
import type { CodeClosure } from '../../base/userCode/codeClosure.ts';
import { gap, type Gap } from '../../base/verdict/findings.ts';

const pollMs = 200;

export const filesAndSettingsOf = ({ files, buildFiles = [] }: CodeClosure): string[] => [
  ...files,
  ...buildFiles,
];

export class ChangedFiles {
  readonly #watched = new WatchedFiles();
  readonly #editedEarlier: readonly string[];
  readonly #timer = setInterval(() => this.#watched.scan(), pollMs).unref();

  /** Call this before the run reads `paths`, and `close` after it. `settings` were read after the time of day `sinceMs`. */
  constructor(paths: readonly string[], settings: readonly string[] = [], sinceMs = Infinity) {
    this.#watched.add(paths);
    this.#watched.beginRun();
    this.#editedEarlier = settings.filter((path) => {
      const { changeMs } = inspect(path, 'presence');
      // A time in the future comes from the clock of another machine.
      return changeMs > sinceMs && changeMs <= Date.now();
    });
  }

  gaps(root: string): Gap[] {
    return [...new Set([...this.#editedEarlier, ...this.#watched.findEdited()])]
      .map((path) => portablePath(root, path))
      .map((name) => gap('changed-file', `${name} changed during the run`, { name }));
  }

  close(): void {
    clearInterval(this.#timer);
  }
}
