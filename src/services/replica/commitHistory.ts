/**
 * Recent samples of a group's commit index over time. A replica uses them to decide whether a
 * request is older than the writes that it can still deduplicate.
 *
 * Invariant: The result for a given time never exceeds the true commit index at that time. It is 0
 * for times before the oldest sample.
 */

/** A write that is retried for longer than these samples span is treated as arbitrarily old. */
const samplesMax = 64;

export class CommitHistory {
  /** In time order. */
  readonly #samples: { readonly atMs: number; readonly commit: number }[] = [];
  readonly #intervalMs: number;

  /** `intervalMs` is the minimum interval between two samples. */
  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  record(atMs: number, commit: number): void {
    const lastSample = this.#samples.at(-1);
    if (lastSample !== undefined && atMs < lastSample.atMs + this.#intervalMs) return;
    this.#samples.push({ atMs, commit });
    if (this.#samples.length > samplesMax) this.#samples.shift();
  }

  /**
   * Copies the history for the new group that a split at `splitSlot` creates. That group continues
   * its parent's slot numbering.
   */
  fork(splitSlot: number): CommitHistory {
    const child = new CommitHistory(this.#intervalMs);
    for (const { atMs, commit } of this.#samples) child.record(atMs, Math.min(commit, splitSlot));
    return child;
  }

  /** A lower bound on the commit index at the given time. */
  commitAt(ms: number): number {
    return this.#samples.findLast(({ atMs }) => atMs <= ms)?.commit ?? 0;
  }
}
