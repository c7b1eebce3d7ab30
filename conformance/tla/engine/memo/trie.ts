// A trie over integer labels, in typed arrays. Nodes are numbers, so that callers can index their
// own arrays by them.
//
// Invariant: two paths reach the same node only if they start at the same root and have the same
// labels. The exception is `noNode`, which every path through the label `noId` reaches.

export const noNode = 0;
/** The id of a value that has none. See valueNumbering.ts. */
export const noId = 0;

const slotWidth = 3;

export class Trie {
  /** The number of nodes, `noNode` included. */
  size = 1;
  /** Two integers per node: the label and the target of its first edge. Most nodes have no other. */
  #firstEdges = new Int32Array(1 << 10);
  /** An open-addressing hash table of the other edges: source, label and target. */
  #slots = new Int32Array(slotWidth << 8);
  #slotMask = (1 << 8) - 1;
  #slotsUsed = 0;

  addRoot(): number {
    if (2 * this.size === this.#firstEdges.length) {
      const grown = new Int32Array(4 * this.size);
      grown.set(this.#firstEdges);
      this.#firstEdges = grown;
    }
    return this.size++;
  }

  /** Returns the node's child for the label, and adds it if there is none. */
  descend(node: number, label: number): number {
    const firstEdges = this.#firstEdges;
    if (firstEdges[2 * node] === label) return firstEdges[2 * node + 1]!;
    return this.#slots[this.#slotOf(node, label) + 2]! || this.#addEdge(node, label);
  }

  /** Returns the offset of the edge's slot, or of the empty slot where it belongs. */
  #slotOf(node: number, label: number): number {
    const slots = this.#slots;
    const mask = this.#slotMask;
    const hash = Math.imul(Math.imul(node, 0x85ebca6b) + label, 0x9e3779b1);
    for (let slot = (hash ^ (hash >>> 15)) & mask; ; slot = (slot + 1) & mask) {
      const at = slot * slotWidth;
      if (slots[at] === noNode || (slots[at] === node && slots[at + 1] === label)) return at;
    }
  }

  #addEdge(node: number, label: number): number {
    if (node === noNode || label === noId) return noNode;
    const child = this.addRoot();
    if (this.#firstEdges[2 * node] === noId) {
      this.#firstEdges[2 * node] = label;
      this.#firstEdges[2 * node + 1] = child;
    } else {
      this.#store(node, label, child);
      if (2 * ++this.#slotsUsed > this.#slotMask) this.#growSlots();
    }
    return child;
  }

  #store(node: number, label: number, child: number): void {
    const at = this.#slotOf(node, label);
    this.#slots[at] = node;
    this.#slots[at + 1] = label;
    this.#slots[at + 2] = child;
  }

  #growSlots(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    this.#slotMask = 2 * this.#slotMask + 1;
    for (let at = 0; at < old.length; at += slotWidth)
      if (old[at] !== noNode) this.#store(old[at]!, old[at + 1]!, old[at + 2]!);
  }
}

/** Reads an array that is indexed by node. V8 discards optimized code that reads beyond the end. */
export const itemAt = <T>(items: readonly (T | undefined)[], node: number): T | undefined =>
  node < items.length ? items[node] : undefined;

/** Writes to an array that is indexed by node, without leaving the holes that would slow it down. */
export function setItemAt<T>(items: (T | undefined)[], node: number, item: T): T {
  while (items.length <= node) items.push(undefined);
  return (items[node] = item);
}
