/**
 * Remembers which remedies have not helped a group, so that the planner tries the next one. A copy
 * is judged only by its progress, because its node may report no fault at all.
 */
import type { StatusOf } from './polledRegion.ts';

/** After this many hand-overs that did not heal a group, its member is replaced instead. */
export const handOversMax = 4;
/** Hand-overs are tried again after this long, because there may be no other remedy. */
const handOverMemoryMs = 600_000;

interface Copy {
  /** The most slots and snapshot chunks seen since the last stall. Starting over is no progress. */
  copied: number;
  pieces: number;
  /** Whether the last pass asked for this copy. No progress is expected otherwise. */
  isRequested: boolean;
  waitedMs: number;
  stalls: number;
  hasJustStalled?: boolean;
}

interface HandOvers {
  readonly count: number;
  readonly lastMs: number;
  /** Whether the last one cost an election. One that was declined or lost is cheap to repeat. */
  readonly wasAccepted: boolean;
}

export class Attempts {
  readonly #stallMs: number;
  /** By group and node. */
  readonly #copies = new Map<number, Map<string, Copy>>();
  readonly #handOvers = new Map<number, HandOvers>();
  #nowMs = 0;

  constructor(stallMs: number) {
    this.#stallMs = stallMs;
  }

  /** Must be called with every poll. */
  observe(
    nodes: readonly { readonly id: string; readonly role: 'storage' | 'log' }[],
    statusOf: StatusOf,
    nowMs: number,
  ): void {
    // One long gap may be a pause of this process, and so never makes a stall by itself.
    const elapsedMs = Math.min(nowMs - this.#nowMs, this.#stallMs / 2);
    this.#nowMs = nowMs;
    if (this.#copies.size === 0) return;
    const advanced = new Set(nodes.flatMap(({ id }) => this.#recordProgress(id, statusOf)));
    // Nodes transfer only a few snapshots at once, so a copy of items may be waiting for its turn.
    const storageNodes = nodes.filter(({ role }) => role === 'storage').map(({ id }) => id);
    const copies = [...this.#copies.values()].flatMap((byNode) => [...byNode]);
    const isQueueMoving = copies.some(
      ([node, copy]) => storageNodes.includes(node) && copy.isRequested && advanced.has(copy),
    );
    for (const [node, copy] of copies) {
      const mayBeQueued = isQueueMoving && storageNodes.includes(node) && copy.pieces === 0;
      if (advanced.has(copy) || mayBeQueued) copy.waitedMs = 0;
      else if (copy.isRequested) copy.waitedMs += elapsedMs;
      copy.isRequested = false;
      if (copy.waitedMs < this.#stallMs) continue;
      copy.waitedMs = 0;
      copy.stalls += 1;
      copy.hasJustStalled = true;
    }
  }

  /** Returns the node's copies that have advanced. */
  #recordProgress(node: string, statusOf: StatusOf): Copy[] {
    const advanced: Copy[] = [];
    for (const { group, copied, pieces = 0 } of statusOf(node)?.groups ?? []) {
      const copy = this.#copies.get(group)?.get(node);
      if (copy === undefined) continue;
      if (copied > copy.copied || pieces > copy.pieces) advanced.push(copy);
      copy.copied = copy.hasJustStalled ? copied : Math.max(copy.copied, copied);
      copy.pieces = copy.hasJustStalled ? pieces : Math.max(copy.pieces, pieces);
      copy.hasJustStalled = false;
    }
    return advanced;
  }

  recordCopyRequest(group: number, node: string): void {
    const byNode = this.#copies.get(group) ?? new Map<string, Copy>();
    const copy = byNode.get(node) ?? { copied: 0, pieces: 0, waitedMs: 0, stalls: 0 };
    byNode.set(node, { ...copy, isRequested: true });
    this.#copies.set(group, byNode);
  }

  recordHandOver(group: number, wasAccepted: boolean): void {
    const count = (this.#handOvers.get(group)?.count ?? 0) + 1;
    this.#handOvers.set(group, { count, lastMs: this.#nowMs, wasAccepted });
  }

  /** Forgets the groups that have healed or been deleted. */
  retainOnly(unhealthyGroups: ReadonlySet<number>): void {
    for (const group of this.#copies.keys())
      if (!unhealthyGroups.has(group)) this.#copies.delete(group);
    for (const [group, { lastMs, wasAccepted }] of this.#handOvers) {
      // A group looks healthy until its new leader has waited for a whole stall timeout.
      const memoryMs =
        wasAccepted && unhealthyGroups.has(group) ? handOverMemoryMs : 2 * this.#stallMs;
      if (this.#nowMs - lastMs > memoryMs) this.#handOvers.delete(group);
    }
  }

  /** How many stall timeouts the group's copy on this node has spent without progress. */
  copyStalls(group: number, node: string): number {
    return this.#copies.get(group)?.get(node)?.stalls ?? 0;
  }

  mayHandOver(group: number): boolean {
    return (this.#handOvers.get(group)?.count ?? 0) < handOversMax;
  }
}
