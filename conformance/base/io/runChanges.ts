/**
 * Decides which changes of files outdate a watched run, from its start until that of the next.
 *
 * Invariant: a change does so unless the run was seen to make it, or it recurs in run after run, as the
 * write of a child process does. A source with new content never counts as recurring.
 */
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { foldersAbove } from './projectFiles.ts';

/** A source that is rewritten with its old content may have had another when the run read it. */
export type Cause = 'edit' | 'rewrite' | 'unknown';

/** For how many runs in a row a change can outdate them. */
const repeatsMax: Readonly<Record<Cause, number>> = { edit: Infinity, rewrite: 1, unknown: 4 };

export class RunChanges {
  readonly causes: Map<string, Cause> = new Map();
  /** The changed files that are older than the run, and so are not its temporary ones. */
  readonly lasting: Set<string> = new Set();
  readonly written: Set<string> = new Set();
  readonly removed: Set<string> = new Set();

  /** `repeats` says in how many runs in a row each file has changed. */
  constructor(public repeats: Map<string, number> = new Map()) {}

  /** The changes for which the run should be cancelled. */
  get urgent(): string[] {
    return this.#foreign().filter(
      (path) => this.lasting.has(path) && this.causes.get(path) !== 'rewrite' && this.#counts(path),
    );
  }

  /** Keeps only the changes that outdate the run. Returns the recurring ones that may have been edits. */
  settle(): string[] {
    const foreign = this.#foreign();
    const outdating = new Set(foreign.filter((path) => this.#counts(path)));
    const doubtful = foreign.filter(
      (path) => !outdating.has(path) && this.causes.get(path) === 'unknown',
    );
    const keys = foreign
      .filter((path) => this.causes.get(path) !== 'edit')
      .map((path) => this.#keyOf(path));
    this.repeats = new Map(keys.map((key) => [key, (this.repeats.get(key) ?? 0) + 1]));
    for (const path of this.causes.keys()) if (!outdating.has(path)) this.causes.delete(path);
    return doubtful;
  }

  #foreign(): string[] {
    const isRemoved = (path: string): boolean =>
      [path, ...foldersAbove([path])].some((each) => this.removed.has(each));
    return [...this.causes.keys()].filter((path) => !this.written.has(path) && !isRemoved(path));
  }

  /** A child's log or temporary file may have another name in each run. */
  #keyOf(path: string): string {
    if (this.lasting.has(path)) return path;
    return existsSync(path) ? dirname(path) : '';
  }

  #counts(path: string): boolean {
    return (this.repeats.get(this.#keyOf(path)) ?? 0) < repeatsMax[this.causes.get(path)!];
  }
}
