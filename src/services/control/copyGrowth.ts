/**
 * Tracks whether the replica copies that a recovery waits for are still making progress.
 *
 * Invariant: the recovery keeps waiting for a copy that is slow or is queued behind other copies,
 * but not for one that keeps restarting.
 */
import type { NodeStatus } from '../node/status/nodeStatus.ts';

export class CopyGrowth {
  /** The highest count of slots, and of snapshot pieces, that each copy has reached. */
  readonly #most = new Map<string, number>();
  #grownMs = -Infinity;

  /** When any copy last made progress. */
  get grownMs(): number {
    return this.#grownMs;
  }

  /**
   * Records the progress of a node's copies. Slots count only for the `awaited` group, because a
   * serving group gains slots indefinitely.
   */
  see({ node, groups }: NodeStatus, awaited: number, nowMs: number): void {
    const note = (what: string, count: number): void => {
      if (count <= (this.#most.get(what) ?? 0)) return;
      this.#most.set(what, count);
      this.#grownMs = nowMs;
    };
    for (const { group, copied, pieces } of groups) {
      if (pieces !== undefined) note(`pieces ${node} ${group}`, pieces);
      if (group === awaited) note(`slots ${node} ${group}`, copied);
    }
  }
}
