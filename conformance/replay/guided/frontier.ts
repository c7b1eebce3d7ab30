/** The best steps that walks have passed by: a bounded priority queue whose scores only ever fall. */

export interface Scored {
  score: number;
}

const sizeMax = 20_000;
/** A score that has fallen by less than this factor keeps its place, which saves most of the rescoring. */
const tolerance = 0.9;

export class Frontier<T extends Scored> {
  /** A binary max-heap. */
  #heap: T[] = [];

  /** `rescore` returns an entry's current score, or 0 to drop it. */
  constructor(private readonly rescore: (entry: T) => number) {}

  add(entry: T): void {
    // A sorted array is a heap too.
    if (this.#heap.length >= sizeMax)
      this.#heap = this.#heap.sort((a, b) => b.score - a.score).slice(0, sizeMax / 2);
    const heap = this.#heap;
    let at = heap.length;
    for (; at > 0 && heap[(at - 1) >> 1]!.score < entry.score; at = (at - 1) >> 1)
      heap[at] = heap[(at - 1) >> 1]!;
    heap[at] = entry;
  }

  /** The best entry, if its score is above `min`. */
  peek(min = 0): T | undefined {
    for (let top = this.#heap[0]; top !== undefined && top.score > min; top = this.#heap[0]) {
      const score = this.rescore(top);
      if (score >= tolerance * top.score) return top;
      this.#removeTop();
      top.score = score;
      if (score > 0) this.add(top);
    }
    return undefined;
  }

  take(): T | undefined {
    const top = this.peek();
    if (top !== undefined) this.#removeTop();
    return top;
  }

  #removeTop(): void {
    const heap = this.#heap;
    const last = heap.pop()!;
    let at = 0;
    for (let child = 1; child < heap.length; at = child, child = 2 * at + 1) {
      if (child + 1 < heap.length && heap[child + 1]!.score > heap[child]!.score) child += 1;
      if (heap[child]!.score <= last.score) break;
      heap[at] = heap[child]!;
    }
    if (at < heap.length) heap[at] = last;
  }
}
