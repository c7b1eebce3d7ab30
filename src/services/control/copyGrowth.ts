/**
 * Whether the copies that a recovery waits for still grow. What must hold: one that takes long is waited
 * for, and so is one that waits for its turn behind others; one that begins again and again is not.
 */
import type { NodeStatus } from '../node/status/nodeStatus.ts';

export class CopyGrowth {
  /** The most that each has had, of slots and of pieces. */
  readonly #most = new Map<string, number>();
  #grownMs = -Infinity;

  /** When any has grown last. */
  get grownMs(): number {
    return this.#grownMs;
  }

  /** Slots count of the group that is waited for alone: those of one that serves never end. */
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
