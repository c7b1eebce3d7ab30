/**
 * Recent samples of a group's commit index over time. A replica uses them to decide whether a
 * request is older than the writes that it can still deduplicate.
 *
 * Invariant: The result for a given time never exceeds the true commit index at that time. It is 0
 * for times before the oldest sample.
 */

/** A write that is retried for longer than these samples span is treated as arbitrarily old. */
const notesMax = 64;

export class PastCommits {
  /** In time order. */
  readonly #notes: { readonly atMs: number; readonly commit: number }[] = [];
  readonly #noteMs: number;

  /** `noteMs` is the minimum interval between two samples. */
  constructor(noteMs: number) {
    this.#noteMs = noteMs;
  }

  note(atMs: number, commit: number): void {
    const last = this.#notes.at(-1);
    if (last !== undefined && atMs < last.atMs + this.#noteMs) return;
    this.#notes.push({ atMs, commit });
    if (this.#notes.length > notesMax) this.#notes.shift();
  }

  /**
   * Copies the history for the child of a split at slot `last`, which continues the slot numbering.
   */
  fork(last: number): PastCommits {
    const child = new PastCommits(this.#noteMs);
    for (const { atMs, commit } of this.#notes) child.note(atMs, Math.min(commit, last));
    return child;
  }

  at(ms: number): number {
    return this.#notes.findLast(({ atMs }) => atMs <= ms)?.commit ?? 0;
  }
}
