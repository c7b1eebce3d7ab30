// Finds the successors of a state from the trees of its actions. The result of an action's root is
// a plan: a list of further actions to try, and of successors, each as the slots that it writes.
//
// Invariant: the successors are found in the order of the plain program.

import { Int32List } from '../../../base/collections/int32List.ts';
import { insertByRank, Ranking } from '../flat/ranking.ts';
import { Misfit } from '../flat/shape.ts';
import { RecordTable } from '../search/recordTable.ts';
import type { TlcOrder, Value } from '../value/value.ts';
import type { Location } from '../flat/layout.ts';
import { Derived, labels, Place, type Operand, type Projections } from './projections.ts';

/**
 * The instructions of a plan, besides a root, which is positive. A successor is followed by its
 * action, the length of its writes, and those. A negative code is the complement of a root that
 * computes it. A loop is followed by its number.
 */
const endOfPlan = 0;
const successorInstruction = -1;
const loopInstruction = -2;
/** Marks an element of a loop for which the action has no step in any state. */
const neverEnabled = -1;
const sharedCodesMax = 64;

function lengthAt(plan: Int32Array, at: number): number {
  if (plan[at]! > 0) return 1;
  return plan[at] === loopInstruction ? 2 : 3 + plan[at + 2]!;
}

/** Returns the number that occurs more than once and in more than half of the places, or -1. */
function majorityOf(numbers: readonly number[]): number {
  const median = numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? -1;
  const count = numbers.filter((each) => each === median).length;
  return count > 1 && 2 * count > numbers.length ? median : -1;
}

/** `\E m \in msgs : A(m)`, which has a tree for each m. */
interface Loop {
  readonly members: () => Int32List;
  readonly search: (key: Value) => void;
  /** By slot. */
  readonly roots: Int32List;
}

export class Successors {
  /** After `find`: for each successor, its action, the length of its writes, and those. */
  readonly found = new Int32List();
  /** The number of successors that have been added to plans. */
  addedCount = 0;

  readonly #projections: Projections;
  /** Prepares the compiled code for the search of an action. */
  readonly #reset: () => void;
  /** The plan that is being written. An action only names the actions within it, so there is one. */
  readonly #draft = new Int32List();
  #hasActions = false;
  /** The empty plan has the address 0. */
  readonly #plans = new Int32List();
  readonly #planIndexes = new RecordTable();
  readonly #planAddresses = new Int32List();
  readonly #loops: Loop[] = [];
  readonly #loopNumbers = new Map<number, number>();
  readonly #membersInTlcOrder = new Map<Location, () => Int32List>();

  constructor(projections: Projections, reset: () => void) {
    this.#projections = projections;
    this.#reset = reset;
    this.#plans.push(endOfPlan);
  }

  get bytes(): number {
    return 8 * this.#plans.length + 32 * this.#planAddresses.length + 1_000 * this.#loops.length;
  }

  find(root: number): void {
    this.found.length = 0;
    this.#follow(this.#projections.trees.resultOf(root));
  }

  /** Returns the function of an action's root. */
  planner(search: () => void): () => number {
    return () => {
      this.#draft.length = 0;
      this.#hasActions = false;
      this.#reset();
      search();
      const draft = this.#draft;
      const isWorthFlattening = this.#hasActions && this.#projections.trees.isRecording;
      return this.#storePlan(isWorthFlattening ? this.#flattened(draft.toArray()) : draft);
    };
  }

  addAction(root: number): void {
    this.#draft.push(root);
    this.#hasActions = true;
  }

  /** With `order`, the keys are tried in TLC's order, and otherwise in that of a set's elements. */
  addLoop(node: number, location: Location, search: Loop['search'], order?: TlcOrder): void {
    let number = this.#loopNumbers.get(node);
    if (number === undefined) {
      const { step } = this.#projections;
      const members = order ? this.#inTlcOrder(location, order) : () => step.membersOf(location, 0);
      number = this.#loops.push({ members, search, roots: new Int32List(64) }) - 1;
      this.#loopNumbers.set(node, number);
    }
    this.#draft.push(loopInstruction);
    this.#draft.push(number);
  }

  addSuccessor(action: number, nextValues: readonly Operand[]): void {
    const projections = this.#projections;
    const draft = this.#draft;
    draft.push(successorInstruction);
    draft.push(action);
    draft.push(0);
    const start = draft.length;
    for (let i = 0; i < nextValues.length; i++) {
      const value = nextValues[i]!;
      const variable = projections.variables[0][i]!;
      if (value === variable) continue;
      if (value instanceof Place && value.base === variable) this.#addUpdates(value);
      else if (value instanceof Derived && variable.location.kind === 'leaf')
        this.#addWrite(variable.location.slot, value);
      else projections.layout.appendWrites(i, projections.read(value), draft);
    }
    draft.items[start - 1] = draft.length - start;
    this.addedCount++;
  }

  #addUpdates({ updates }: Place): void {
    // A removal of all keys must precede the writes that it spares.
    for (const key of updates!.keys()) if (key < 0) this.#addWrite(key, undefined);
    for (const [key, value] of updates!) if (key >= 0) this.#addWrite(key, value);
  }

  #addWrite(slot: number, value: Value | Derived | undefined): void {
    let code = 0;
    if (value instanceof Derived) code = ~this.#codeRoot(slot, value);
    else if (value !== undefined) code = this.#projections.layout.codeOf(slot, value);
    this.#draft.push(slot);
    this.#draft.push(code);
  }

  #codeRoot(slot: number, value: Derived): number {
    const projections = this.#projections;
    const node = projections.child(projections.child(value.node, labels.code), slot + 1);
    const evaluate = (): number => projections.layout.codeOf(slot, value.compute());
    return projections.rootAt(node) || projections.addRoot(node, evaluate);
  }

  /**
   * Replaces an action by its plan where that is the same in every state. If most of the actions
   * first test one slot, as the labels of a process test `pc[self]`, this plan's tree tests it instead.
   */
  #flattened(draft: Int32Array): Int32List {
    const { trees, layout } = this.#projections;
    const instructions: Int32Array[] = [];
    for (let at = 0; at < draft.length; at += instructions.at(-1)!.length)
      instructions.push(draft.subarray(at, at + lengthAt(draft, at)));
    const actions = instructions.map(([first]) => first!).filter((first) => first > 0);
    // Each action would be tried next anyway. That makes its tree known.
    for (const root of actions) trees.resultOf(root);
    const varying = actions.filter((root) => trees.resultGiven(root, -1) < 0);
    let slot = majorityOf(varying.map((root) => trees.firstSlotOf(root)));
    if (slot >= 0 && layout.codeCount(slot) <= sharedCodesMax) trees.readSlot(slot, 0);
    else slot = -1;
    const plan = new Int32List(draft.length);
    for (const instruction of instructions) {
      const inner = instruction[0]! > 0 ? trees.resultGiven(instruction[0]!, slot) : -1;
      for (const word of inner < 0 ? instruction : this.#planAt(inner)) plan.push(word);
    }
    return plan;
  }

  #planAt(start: number): Int32Array {
    const plans = this.#plans.items;
    let end = start;
    while (plans[end] !== endOfPlan) end += lengthAt(plans, end);
    return plans.subarray(start, end);
  }

  #storePlan({ items, length }: Int32List): number {
    if (length === 0) return 0;
    const index = this.#planIndexes.add(items, 0, length);
    if (index === this.#planAddresses.length) {
      this.#planAddresses.push(this.#plans.length);
      for (let i = 0; i < length; i++) this.#plans.push(items[i]!);
      this.#plans.push(endOfPlan);
    }
    return this.#planAddresses.items[index]!;
  }

  #follow(plan: number): void {
    const { trees } = this.#projections;
    // The list may be replaced by a longer one, but this plan is complete in either.
    const plans = this.#plans.items;
    for (let at = plan; ;) {
      const instruction = plans[at++]!;
      if (instruction > 0) {
        const inner = trees.resultOf(instruction);
        if (inner !== 0) this.#follow(inner);
      } else if (instruction === successorInstruction) at = this.#copySuccessor(plans, at);
      else if (instruction === loopInstruction) this.#runLoop(this.#loops[plans[at++]!]!);
      else return;
    }
  }

  /** Returns the address after the successor. */
  #copySuccessor(plans: Int32Array, start: number): number {
    const { found } = this;
    const end = start + 2 + plans[start + 1]!;
    found.reserve(end - start);
    const { items } = found;
    let to = found.length;
    for (let at = start; at < end; at += 2) {
      const code = plans[at + 1]!;
      items[to++] = plans[at]!;
      items[to++] = code >= 0 ? code : this.#projections.trees.resultOf(~code);
    }
    found.length = to;
    return end;
  }

  #runLoop(loop: Loop): void {
    const { trees } = this.#projections;
    const { items, length } = loop.members();
    const { roots } = loop;
    for (let i = 0; i < length; i++) {
      const slot = items[i]!;
      const root = (slot < roots.length && roots.items[slot]!) || this.#addLoopRoot(loop, slot);
      if (root === neverEnabled) continue;
      const plan = trees.resultOf(root);
      if (plan !== 0) this.#follow(plan);
    }
  }

  #addLoopRoot({ roots, search }: Loop, slot: number): number {
    const { trees, layout } = this.#projections;
    while (roots.length <= slot) roots.push(0);
    const root = trees.addRoot(this.planner(() => search(layout.slotKeys[slot]!)));
    trees.resultOf(root);
    return (roots.items[slot] = trees.resultGiven(root, -1) === 0 ? neverEnabled : root);
  }

  #inTlcOrder(location: Location, order: TlcOrder): () => Int32List {
    const known = this.#membersInTlcOrder.get(location);
    if (known !== undefined) return known;
    const { step, layout } = this.#projections;
    const ranks = new Int32Array(layout.slotCapacity);
    const ranking = new Ranking(layout.slotKeys, ranks, (a, b) => {
      const { guesses } = order;
      const comparison = order.compare(a, b);
      // The plain program fails if two such keys are in one state.
      if (order.guesses > guesses) throw new Misfit(location.variable);
      return comparison;
    });
    const sorted = new Int32List(8);
    let sortedAt = 0;
    const members = (): Int32List => {
      const version = step.versionOf(location, 0);
      if (version === sortedAt) return sorted;
      const { items, length } = step.membersOf(location, 0);
      sortedAt = sorted.length = 0;
      sorted.reserve(length);
      for (let i = 0; i < length; i++) {
        if (ranks[items[i]!] === 0) ranking.insert(items[i]!);
        insertByRank(sorted.items, sorted.length++, items[i]!, ranks);
      }
      sortedAt = version;
      return sorted;
    };
    this.#membersInTlcOrder.set(location, members);
    return members;
  }
}
