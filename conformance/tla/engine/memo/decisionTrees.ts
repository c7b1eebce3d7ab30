// Remembers evaluations as decision trees. An inner node names a projection, and has a child for
// each of its values that has occurred. A leaf holds the result. A lookup therefore reads only what
// the evaluation would read, and one leaf serves all states that agree on that.
//
// Evaluations nest. The reads of an inner one, whether it is run or recalled, count as reads of all
// that enclose it.
//
// Invariant: the path to a leaf tests every projection that the recorded evaluation read, or an
// ancestor of it. This is sound because an evaluation is a function of its arguments and its reads.

import { Int32List } from '../../../base/collections/int32List.ts';
import type { Value } from '../value/value.ts';
import type { Projection } from './projection.ts';
import { itemAt, noId, noNode, setItemAt, Trie } from './trie.ts';
import type { ValueNumbering } from './valueNumbering.ts';

const notRecording = 0;

/**
 * The words of an inner node. Its edges follow, as an open-addressing hash table of pairs: an id and
 * a link. Most nodes thus fit in one cache line. A link is the offset of an inner node, the
 * complement of the index of a result, or `noLink`.
 */
const testWord = 0;
const maskWord = 1;
const edgeCountWord = 2;
const firstEdgeWord = 3;
const noLink = 0;

/** Returns the offset of the node's edge for the id, or of the empty pair where it belongs. */
function edgeOf(words: Int32Array, node: number, id: number): number {
  const mask = words[node + maskWord]!;
  const first = node + firstEdgeWord;
  const hash = Math.imul(id, 0x9e3779b1);
  for (let at = (hash ^ (hash >> 16)) & mask; ; at = (at + 2) & mask) {
    const label = words[first + at]!;
    if (label === id || label === noId) return first + at;
  }
}

export class DecisionTrees<Result> {
  readonly #numbering: ValueNumbering;
  /** Leads from a family and its arguments to a root. */
  readonly #trie = new Trie();
  /** By root: the offset in `#words` of the link to the tree. */
  readonly #rootLinks: (number | undefined)[] = [];
  readonly #words = new Int32List();
  /** The projections that inner nodes test, by their `node`. */
  readonly #tests: (Projection | undefined)[] = [];
  readonly #results: Result[] = [];
  /** The reads of all recordings in progress, outermost first, up to `#readCount`. */
  readonly #reads: Projection[] = [];
  #readCount = 0;
  /** Identifies the innermost recording in progress. */
  #recording = notRecording;
  #recordingCount = 0;
  #pathCount = 0;

  constructor(numbering: ValueNumbering) {
    this.#numbering = numbering;
    // No node starts at the offset `noLink`.
    this.#words.push(noLink);
  }

  /** An estimate of the memory that the trees retain, without their results. */
  get bytes(): number {
    return 48 * this.#trie.size + this.#words.items.byteLength + 12 * this.#results.length;
  }

  get isRecording(): boolean {
    return this.#recording !== notRecording;
  }

  /** Adds a family of trees, which has one tree for each list of arguments. */
  addFamily(): number {
    return this.#trie.addRoot();
  }

  /** Returns the root of a tree, or `noNode` if an argument is lazy. */
  rootOf(family: number, args: readonly Value[]): number {
    let node = family;
    for (let i = 0; i < args.length; i++)
      node = this.#trie.descend(node, this.#numbering.idOf(args[i]!));
    return node;
  }

  noteRead(projection: Projection): void {
    if (this.#recording === notRecording || projection.lastRecording === this.#recording) return;
    projection.lastRecording = this.#recording;
    this.#reads[this.#readCount++] = projection;
  }

  /** Returns the tree's result for the present state, if it has one. */
  recall(root: number): Result | undefined {
    const tests = this.#tests;
    // A test may add to other trees and so replace the array, but this one still holds this tree.
    const words = this.#words.items;
    const isRecording = this.#recording !== notRecording;
    let link = words[itemAt(this.#rootLinks, root) ?? noLink]!;
    while (link > noLink) {
      const test = tests[words[link + testWord]!]!;
      if (isRecording) this.noteRead(test);
      link = words[edgeOf(words, link, test.currentId()) + 1]!;
    }
    return link === noLink ? undefined : this.#results[~link];
  }

  /** Runs an evaluation that `recall` has missed, and adds its result unless that is undefined. */
  record<T extends Result | undefined>(root: number, evaluate: () => T): T {
    const outer = this.#recording;
    const start = this.#readCount;
    this.#recording = ++this.#recordingCount;
    try {
      const result = evaluate();
      if (result !== undefined && root !== noNode) this.#addLeaf(root, start, result);
      return result;
    } finally {
      this.#recording = outer;
      if (outer === notRecording) this.#readCount = start;
    }
  }

  /** Runs an evaluation whose reads do not count for the recordings in progress. */
  unrecorded<T>(evaluate: () => T): T {
    const outer = this.#recording;
    this.#recording = notRecording;
    try {
      return evaluate();
    } finally {
      this.#recording = outer;
    }
  }

  /**
   * Follows the tree as far as it goes, and extends it by the reads that are not on that path. The
   * order of reads may differ between evaluations, because inner sites are switched on and off.
   */
  #addLeaf(root: number, firstRead: number, result: Result): void {
    const words = this.#words;
    const path = ++this.#pathCount;
    // The offset of the link that is being followed.
    let at = itemAt(this.#rootLinks, root) ?? setItemAt(this.#rootLinks, root, this.#allocate(1));
    while (words.items[at]! > noLink) {
      const test = this.#tests[words.items[words.items[at]! + testWord]!]!;
      test.lastPath = path;
      const id = test.currentId();
      if (id === noId) return;
      at = this.#followEdge(at, id);
    }
    if (words.items[at] !== noLink) return;
    for (let i = firstRead; i < this.#readCount; i++) {
      const read = this.#reads[i]!;
      if (isDetermined(read, path)) continue;
      read.lastPath = path;
      const id = read.currentId();
      if (id === noId) return;
      this.#addNode(at, setItemAt(this.#tests, read.node, read).node, 2);
      at = this.#followEdge(at, id);
    }
    words.items[at] = ~(this.#results.push(result) - 1);
  }

  /** Returns the offset of the link for the id, in the node linked at `at`. Adds the edge if it is new. */
  #followEdge(at: number, id: number): number {
    const words = this.#words.items;
    const node = words[at]!;
    const edge = edgeOf(words, node, id);
    if (words[edge] === id) return edge + 1;
    const capacity = (words[node + maskWord]! >> 1) + 1;
    if (2 * words[node + edgeCountWord]! >= capacity) {
      this.#growNode(at, capacity);
      return this.#followEdge(at, id);
    }
    words[node + edgeCountWord]!++;
    words[edge] = id;
    return edge + 1;
  }

  /** Replaces the node linked at `at` by a copy with twice the capacity. */
  #growNode(at: number, capacity: number): void {
    const old = this.#words.items[at]!;
    this.#addNode(at, this.#words.items[old + testWord]!, 2 * capacity);
    const words = this.#words.items;
    for (let i = 0, edge = old + firstEdgeWord; i < capacity; i++, edge += 2)
      if (words[edge] !== noId) words[this.#followEdge(at, words[edge]!)] = words[edge + 1]!;
  }

  /** Adds a node without edges, and links it at `at`. The capacity must be a power of two. */
  #addNode(at: number, test: number, capacity: number): void {
    const node = this.#allocate(firstEdgeWord + 2 * capacity);
    const words = this.#words.items;
    words[node + testWord] = test;
    words[node + maskWord] = 2 * (capacity - 1);
    words[at] = node;
  }

  /** Returns the offset of this many new words, which are 0. */
  #allocate(count: number): number {
    const words = this.#words;
    words.reserve(count);
    words.length += count;
    return words.length - count;
  }
}

function isDetermined(projection: Projection, path: number): boolean {
  for (let each: Projection | undefined = projection; each !== undefined; each = each.parent)
    if (each.lastPath === path) return true;
  return false;
}
