/** A binary heap of indexes into `keys`, which yields the one with the smallest key first. */
export class MinHeap {
  readonly #keys: Float64Array;
  readonly #heap: number[] = [];

  constructor(keys: Float64Array) {
    this.#keys = keys;
  }

  push(item: number): void {
    const heap = this.#heap;
    let index = heap.push(item) - 1;
    while (index > 0) {
      const parent = (index - 1) >> 1;
      if (!this.#isBefore(item, heap[parent] as number)) break;
      heap[index] = heap[parent] as number;
      index = parent;
    }
    heap[index] = item;
  }

  pop(): number | undefined {
    const heap = this.#heap;
    const [first] = heap;
    const last = heap.pop();
    if (last === undefined || heap.length === 0) return first;
    let index = 0;
    for (;;) {
      let child = 2 * index + 1;
      if (child >= heap.length) break;
      const right = heap[child + 1];
      if (right !== undefined && this.#isBefore(right, heap[child] as number)) child += 1;
      if (!this.#isBefore(heap[child] as number, last)) break;
      heap[index] = heap[child] as number;
      index = child;
    }
    heap[index] = last;
    return first;
  }

  #isBefore(a: number, b: number): boolean {
    return (this.#keys[a] as number) < (this.#keys[b] as number);
  }
}
