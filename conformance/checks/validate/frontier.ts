// The order in which the search for a matching behaviour expands its nodes. A node's level is the
// number of events that it has matched. The order affects only how soon a match is found, because a
// trace is rejected only when the frontier is empty.

export interface PendingNode {
  readonly number: number;
  /** How many of the node's alternatives have been tried. */
  tried: number;
}

export interface Frontier {
  readonly size: number;
  add(node: PendingNode, level: number): void;
  /** Selects the node to work on next. The frontier must not be empty. */
  select(): PendingNode;
  /** Removes the node that was just selected. */
  removeSelected(): void;
}

/** For searches in which every path is finite. */
export class DepthFirstFrontier implements Frontier {
  readonly #stack: PendingNode[] = [];

  get size(): number {
    return this.#stack.length;
  }

  add(node: PendingNode): void {
    this.#stack.push(node);
  }

  select(): PendingNode {
    return this.#stack.at(-1)!;
  }

  removeSelected(): void {
    this.#stack.pop();
  }
}

const firstQuota = 16;
/** How strongly a level's share of a sweep falls with its distance from the furthest level. */
const distanceWeight = 8;

/**
 * For searches with unbounded silent steps, where any level may have infinitely many nodes. Each
 * level is searched breadth-first, so that the fewest silent steps are tried first. The levels are
 * served in sweeps towards the furthest one, which gets the largest share. Each sweep has twice the
 * quota of the last and starts further back, until a further event matches.
 *
 * Invariant: every node is eventually selected, unless a further event matches first.
 */
export class FairFrontier implements Frontier {
  size = 0;
  readonly #queues: { readonly nodes: PendingNode[]; head: number }[] = [];
  #quota = firstQuota;
  #level = 0;
  /** What remains of the current level's share. */
  #share = 0;

  add(node: PendingNode, level: number): void {
    this.size += 1;
    if (level < this.#queues.length) return void this.#queues[level]!.nodes.push(node);
    this.#queues.push({ nodes: [node], head: 0 });
    this.#level = level;
    this.#quota = this.#share = firstQuota;
  }

  select(): PendingNode {
    for (; ; this.#moveToNextLevel()) {
      const { nodes, head } = this.#queues[this.#level]!;
      if (head < nodes.length && this.#share-- > 0) return nodes[head]!;
    }
  }

  removeSelected(): void {
    this.size -= 1;
    this.#queues[this.#level]!.head += 1;
  }

  #moveToNextLevel(): void {
    const furthest = this.#queues.length - 1;
    if (++this.#level > furthest) {
      this.#quota *= 2;
      this.#level = Math.max(0, furthest - Math.floor((this.#quota - 1) / distanceWeight));
    }
    this.#share = Math.floor(this.#quota / (1 + distanceWeight * (furthest - this.#level)));
  }
}
