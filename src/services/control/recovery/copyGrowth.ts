/**
 * Tracks whether the replica copies that a recovery waits for are still making progress.
 *
 * Invariant: the recovery keeps waiting for a copy that is slow or is queued behind other copies,
 * but not for one that keeps restarting.
 */
import type { NodeStatus } from '../../node/status/nodeStatus.ts';

export class CopyGrowth {
  /** The highest count of slots, and of snapshot chunks, that each copy has reached. */
  readonly #highWaterMarks = new Map<string, number>();
  #lastProgressMs = -Infinity;

  /** When any copy last made progress. */
  get lastProgressMs(): number {
    return this.#lastProgressMs;
  }

  /**
   * Records the progress of a node's copies. Slots count as progress only for `awaitedGroup`,
   * because a serving group gains slots indefinitely.
   */
  observe({ node, groups }: NodeStatus, awaitedGroup: number, nowMs: number): void {
    const recordCount = (counter: string, count: number): void => {
      if (count <= (this.#highWaterMarks.get(counter) ?? 0)) return;
      this.#highWaterMarks.set(counter, count);
      this.#lastProgressMs = nowMs;
    };
    for (const { group, copied: copiedSlots, pieces: snapshotChunks } of groups) {
      if (snapshotChunks !== undefined) recordCount(`pieces ${node} ${group}`, snapshotChunks);
      if (group === awaitedGroup) recordCount(`slots ${node} ${group}`, copiedSlots);
    }
  }
}
