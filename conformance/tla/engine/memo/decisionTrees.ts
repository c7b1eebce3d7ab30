// Remembers the results of evaluations as decision trees. A root stands for a function of the step,
// whose result is an integer that is not negative. While the function runs, each slot and each
// other root that it reads is recorded, with the outcome. These reads become a path of its tree,
// and the result a leaf. The function runs again only for a step that leaves all known paths.
//
// Invariants:
// - A function learns nothing about the step except through `readSlot` and `readRoot`, unless its
//   root has no tree.
// - A path has the reads of one evaluation in their order, so following it evaluates nothing that
//   the function would not.

import { Int32List, doubleCapacity } from '../../../base/collections/int32List.ts';
import type { FlatStep, Time } from '../flat/flatStep.ts';
import { PairMap } from './pairMap.ts';

/** These rules affect only the speed, never a result. */
export interface TreePolicy {
  /** A tree is judged after this many misses. */
  readonly missesPerReview: number;
  /** With fewer visits for each miss, its function's conjuncts get trees of their own. */
  readonly visitsToKeepWhole: number;
  /** With fewer than these even then, the function runs without a tree for a while. */
  readonly visitsToKeepTree: number;
  /** The number of evaluations in the first such pause. Each further pause is longer. */
  readonly firstPause: number;
}

/** The words of a root. A link is the address of a node, the complement of a result, or 0. */
const linkWord = 0;
const visitsWord = 1;
const functionWord = 2;
const markWord = 3;
/** The last result holds while the step's `clock` (time 1) or `loadedAt` (time 0) is its stamp. */
const resultWord = 4;
const timeWord = 5;
const stampWord = 6;
const rootWidth = 7;

/**
 * The words of a node. A test is an index into the step's codes, or the complement of a root. The
 * links of its small outcomes follow, and the others are found by hashing.
 */
const testWord = 0;
const capacityWord = 1;
const firstLinkWord = 2;
/** Most nodes are deep and have one link, whereas most visits are to those near the root. */
const capacityMax = (depth: number): number => (depth < 4 ? 64 : 12);

const pauseGrowth = 4;
const pauseMax = 1 << 29;
const bytesPerRoot = 250;

interface RootFunction {
  readonly evaluate: () => number;
  /** Set for a function that never has a tree. */
  readonly directTime: Time | undefined;
  /** The number of evaluations left before the tree is used again. */
  pause: number;
  nextPause: number;
  misses: number;
  isSplit: boolean;
}

export class DecisionTrees {
  /** True while a function runs whose reads become a path. */
  isRecording = false;
  /** True if that function should read its conjuncts as roots. */
  isSplitting = false;
  /** 1 if the running evaluation has read the next state. */
  time = 0;
  /** How often a function with a tree has run. */
  misses = 0;

  readonly #step: FlatStep;
  readonly #codes: Int32Array;
  readonly #policy: TreePolicy;
  #words = new Int32Array(1 << 12);
  /** Address 0 holds the link 0. */
  #wordCount = 1;
  /** Maps a node and a large outcome to the address of its link. */
  readonly #largeOutcomes = new PairMap();
  readonly #functions: RootFunction[] = [];
  /** The tests and outcomes of the running evaluations, innermost last. */
  readonly #reads = new Int32List();
  /** A test that has the present mark need not be recorded again. */
  readonly #slotMarks: Int32Array;
  #mark = 0;
  #markCount = 0;

  constructor(step: FlatStep, policy: TreePolicy) {
    this.#step = step;
    this.#codes = step.codes;
    this.#policy = policy;
    this.#slotMarks = new Int32Array(step.codes.length);
  }

  get bytes(): number {
    return 4 * this.#wordCount + this.#largeOutcomes.bytes + bytesPerRoot * this.#functions.length;
  }

  /** With `directTime`, the root never has a tree, and its function may read the step up to that time. */
  addRoot(evaluate: () => number, directTime?: Time): number {
    const root = this.#allocate(rootWidth);
    const nextPause = this.#policy.firstPause;
    this.#words[root + functionWord] = this.#functions.length;
    this.#words[root + stampWord] = this.#step.loadedAt - 1;
    this.#functions.push({ evaluate, directTime, pause: 0, nextPause, misses: 0, isSplit: false });
    return root;
  }

  /** Returns the result of the root's function on the present step, and sets `time` for it. */
  resultOf(root: number): number {
    const codes = this.#codes;
    let words = this.#words;
    words[root + visitsWord]!++;
    let link = words[root + linkWord]!;
    let time = 0;
    while (link > 0) {
      const test = words[link + testWord]!;
      let outcome: number;
      if (test >= 0) {
        outcome = codes[test]!;
        time |= test;
      } else {
        outcome = this.#outcomeOf(~test);
        words = this.#words;
        time |= words[~test + timeWord]!;
      }
      link =
        outcome < words[link + capacityWord]!
          ? words[link + firstLinkWord + outcome]!
          : words[this.#largeOutcomes.get(link, outcome)]!;
    }
    if (link === 0) return this.#evaluate(root);
    this.time = time & 1;
    return ~link;
  }

  /** Returns the slot that the root's tree tests first, at time 0, or -1. */
  firstSlotOf(root: number): number {
    const link = this.#words[root + linkWord]!;
    const test = link > 0 ? this.#words[link + testWord]! : -1;
    return test >= 0 && (test & 1) === 0 ? test >> 1 : -1;
  }

  /** Returns the root's result if its tree shows that it depends on nothing but this slot, or -1. */
  resultGiven(root: number, slot: number): number {
    const words = this.#words;
    let link = words[root + linkWord]!;
    if (slot >= 0 && this.firstSlotOf(root) === slot) {
      const code = this.#codes[2 * slot]!;
      link = code < words[link + capacityWord]! ? words[link + firstLinkWord + code]! : 0;
    }
    return link < 0 ? ~link : -1;
  }

  readSlot(slot: number, time: Time): number {
    const test = 2 * slot + time;
    const code = this.#codes[test]!;
    this.time |= time;
    if (this.isRecording) this.#record(test, code);
    return code;
  }

  readRoot(root: number): number {
    const { time } = this;
    try {
      const result = this.#outcomeOf(root);
      this.time = time | this.#words[root + timeWord]!;
      if (this.isRecording) this.#record(~root, result);
      return result;
    } catch (error) {
      // A quantifier may catch the error and try its elements in another order.
      this.time = 1;
      throw error;
    }
  }

  /** Like `resultOf`, for a root that many trees may test on one step. */
  #outcomeOf(root: number): number {
    const { clock, loadedAt } = this.#step;
    let words = this.#words;
    if (words[root + stampWord] === ((words[root + timeWord] === 0 ? loadedAt : clock) | 0))
      return words[root + resultWord]!;
    const result = this.resultOf(root);
    words = this.#words;
    words[root + resultWord] = result;
    words[root + timeWord] = this.time;
    words[root + stampWord] = this.time === 0 ? loadedAt : clock;
    return result;
  }

  /** Gives a test the mark, and returns whether it lacked it. */
  #markTest(test: number, mark: number): boolean {
    const marks = test >= 0 ? this.#slotMarks : this.#words;
    const at = test >= 0 ? test : ~test + markWord;
    if (marks[at] === mark) return false;
    marks[at] = mark;
    return true;
  }

  #record(test: number, outcome: number): void {
    if (!this.#markTest(test, this.#mark)) return;
    this.#reads.push(test);
    this.#reads.push(outcome);
  }

  #evaluate(root: number): number {
    const fn = this.#functions[this.#words[root + functionWord]!]!;
    this.time = fn.directTime ?? 0;
    return fn.directTime !== undefined && !this.isRecording ? fn.evaluate() : this.#run(root, fn);
  }

  #run(root: number, fn: RootFunction): number {
    const { isRecording, isSplitting } = this;
    const mark = this.#mark;
    const start = this.#reads.length;
    const hasTree = fn.directTime === undefined && fn.pause === 0;
    if (fn.pause > 0 && --fn.pause === 0) this.#words[root + visitsWord] = 0;
    if (fn.directTime === undefined) this.misses++;
    if (hasTree) this.#mark = ++this.#markCount;
    this.isRecording = hasTree;
    this.isSplitting = hasTree && fn.isSplit;
    try {
      const result = fn.evaluate();
      if (hasTree) this.#addPath(root, start, result);
      if (hasTree && ++fn.misses >= this.#policy.missesPerReview) this.#review(root, fn);
      return result;
    } finally {
      this.isRecording = isRecording;
      this.isSplitting = isSplitting;
      this.#mark = mark;
      this.#reads.length = start;
    }
  }

  #review(root: number, fn: RootFunction): void {
    const { visitsToKeepWhole, visitsToKeepTree } = this.#policy;
    const visitsPerMiss = (this.#words[root + visitsWord]! >>> 0) / fn.misses;
    this.#words[root + visitsWord] = fn.misses = 0;
    if (visitsPerMiss >= (fn.isSplit ? visitsToKeepTree : visitsToKeepWhole)) return;
    this.#words[root + linkWord] = 0;
    if (fn.isSplit) {
      fn.pause = fn.nextPause;
      fn.nextPause = Math.min(pauseMax, fn.nextPause * pauseGrowth);
    }
    fn.isSplit = true;
  }

  #addPath(root: number, start: number, result: number): void {
    const { items, length } = this.#reads;
    // Nested evaluations have overwritten marks, so some tests were recorded twice.
    const mark = ++this.#markCount;
    let at = root + linkWord;
    for (let i = start, depth = 0; i < length; i += 2)
      if (this.#markTest(items[i]!, mark))
        at = this.#linkAddress(at, items[i]!, items[i + 1]!, capacityMax(depth++));
    this.#words[at] = ~result;
  }

  /**
   * Makes the link at `at` lead to a node with this test, and returns the address of that node's
   * link for the outcome. A node with another test is dropped, which costs only further misses.
   */
  #linkAddress(at: number, test: number, outcome: number, limit: number): number {
    let node = this.#words[at]!;
    const isKept = node > 0 && this.#words[node + testWord] === test;
    const capacity = isKept ? this.#words[node + capacityWord]! : 0;
    if (!isKept || (outcome >= capacity && outcome < limit)) {
      const larger = outcome < limit ? Math.min(limit, outcome + 2 + (capacity >> 1)) : 0;
      const copy = this.#allocate(firstLinkWord + larger);
      const words = this.#words;
      for (let i = firstLinkWord; i < firstLinkWord + capacity; i++)
        words[copy + i] = words[node + i]!;
      words[copy + testWord] = test;
      words[copy + capacityWord] = larger;
      words[at] = node = copy;
    }
    if (outcome < limit) return node + firstLinkWord + outcome;
    const large = this.#largeOutcomes;
    return large.get(node, outcome) || large.add(node, outcome, this.#allocate(1));
  }

  #allocate(length: number): number {
    const address = this.#wordCount;
    this.#wordCount += length;
    if (this.#wordCount > this.#words.length) this.#words = doubleCapacity(this.#words);
    return address;
  }
}
