// Expands states: finds their successors, stores the new ones and checks the properties, in TLC's
// order. Every thread of a search runs this code, each on its own view of the tables.
//
// The program stores each state that it finds in `program.next`. Its `steps` are the action
// properties, and a property's `reads` has a bit for each variable that it may read.

import { Int32List } from '../../../base/collections/int32List.ts';
import { createClassKey } from '../equivalenceClasses.ts';
import { SearchMemo, type MemoPolicy } from '../memo/searchMemo.ts';
import type { Program, State } from '../program.ts';
import type { Value } from '../value/value.ts';
import { variableBit, volatileBit } from '../variableBit.ts';
import { PropertyCache } from './propertyCache.ts';
import type { RecordSet } from './recordTable.ts';
import type { ValueCodec } from './valueCodec.ts';

/** The tables of a search, or something for each of them. */
export interface Tables<T = RecordSet> {
  readonly values: T;
  /** A state is the record of its variables' ids. In the order of their indexes, they are the queue. */
  readonly states: T;
  /** Under a VIEW or a SYMMETRY, the key of each state's equivalence class. Otherwise empty. */
  readonly classes: T;
}

export const forEachTable = <T>(create: (name: keyof Tables) => T): Tables<T> => ({
  values: create('values'),
  states: create('states'),
  classes: create('classes'),
});

export interface Violation {
  readonly verdict: 'deadlock' | 'violated';
  readonly property?: string;
  /** The index of the last stored state of the trace, or -1. */
  readonly lastStoredIndex: number;
  /** One further state of the trace, which need not be stored. */
  readonly finalState?: State;
}

export interface ExpanderOptions {
  readonly checkDeadlock: boolean;
  readonly memoPolicy?: MemoPolicy | undefined;
  /** Called after a state was stored. An initial state has the parent and the action -1. */
  readonly onNewState: (parent: number, action: number) => void;
  /** Called for each initial state and each step within the constraints. */
  readonly onStep?: ((previous: State | undefined, state: State) => void) | undefined;
  /** Called for each step within the constraints, with its target's index and its values. */
  readonly onEdge?: ((to: number, state: State) => void) | undefined;
  /** The expansion continues if this returns. */
  readonly onViolation: (violation: Violation) => void;
}

type Properties = Program['invariants'];

const bitsPerMask = 31;
const notEncoded = -1;

function allHold(properties: Properties): boolean {
  for (let i = 0; i < properties.length; i++) if (!properties[i]!.holds()) return false;
  return true;
}

export class Expander {
  /** The number of steps generated, by action. */
  readonly generated: Float64Array;
  initialGenerated = 0;
  readonly memo: SearchMemo;
  /** The values of the current state, as far as `#decodedIds` equals its ids. */
  readonly #current: Value[] = [];
  readonly #decodedIds: Int32Array;
  readonly #program: Program;
  readonly #tables: Tables;
  readonly #codec: ValueCodec;
  readonly #options: ExpanderOptions;
  readonly #width: number;
  readonly #writeClassKey: ((key: Int32List) => void) | undefined;
  readonly #invariantCaches: readonly PropertyCache[];
  readonly #actionPropertyCaches: readonly PropertyCache[];
  readonly #words = new Int32List();
  /** The ids of the state just found, followed by those of the current state. */
  readonly #stepIds: Int32Array;
  /** The result of `#encode` for the state just found, unless that is not to be stored. */
  #encodedChanges = notEncoded;
  #currentIndex = -1;
  /** After `#store`, the index of the state just found, or of its stored equivalent. */
  #successorIndex = -1;
  #hasSuccessor = false;
  /**
   * A bit for each action property that was already evaluated on a step from the current state that
   * leaves its variables unchanged.
   */
  #checkedOnUnchangedMask = 0;
  readonly #onSuccessor = (action: number): void => this.#visitSuccessor(action);

  constructor(plain: Program, tables: Tables, codec: ValueCodec, options: ExpanderOptions) {
    const width = plain.variables.length;
    const stepIds = (this.#stepIds = new Int32Array(2 * width).fill(-1));
    this.#decodedIds = new Int32Array(width).fill(-1);
    const currentState = (): State => this.current;
    this.memo = new SearchMemo(plain, { codec, stepIds, currentState }, options.memoPolicy);
    const { program } = this.memo;
    this.generated = new Float64Array(program.nextActions.length);
    this.#program = program;
    this.#tables = tables;
    this.#codec = codec;
    this.#options = options;
    this.#width = width;
    this.#writeClassKey = createClassKey(program, codec, (index) =>
      this.memo.hasStep ? this.memo.encodeVariable(index) : codec.encode(program.next[index]!),
    );
    const createCaches = (properties: Properties, isActionProperty: boolean): PropertyCache[] =>
      properties.map((each) => new PropertyCache(each, { width, isActionProperty, codec }));
    this.#invariantCaches = createCaches(program.invariants, false);
    this.#actionPropertyCaches = createCaches(program.steps, true);
  }

  /** The state that is being expanded. Empty while the initial states are found. */
  get current(): State {
    const width = this.#width;
    for (let i = 0; i < width; i++) {
      // Neighbours in the queue are often siblings, which share most values.
      const id = this.#stepIds[width + i]!;
      if (id === this.#decodedIds[i]) continue;
      this.#current[i] = this.#codec.decode(id);
      this.#decodedIds[i] = id;
    }
    return this.#current;
  }

  findInitialStates(): void {
    const { constraints, invariants, initialProperties, next } = this.#program;
    const properties = [...invariants, ...initialProperties];
    this.#program.init(() => {
      this.initialGenerated++;
      if (allHold(constraints)) {
        this.#options.onStep?.(undefined, next);
        if (!this.#store(-1)) return;
      }
      const violated = properties.find(({ holds }) => !holds());
      if (violated !== undefined) this.#reportViolated(violated.name);
    });
  }

  expand(index: number): void {
    this.#load(index);
    this.#hasSuccessor = false;
    this.#checkedOnUnchangedMask = 0;
    // `onStep` needs the values of every step, which the memo avoids building.
    if (this.#options.onStep !== undefined || !this.memo.expand(this.#onSuccessor))
      this.#program.step(this.current, this.#onSuccessor);
    if (this.#options.checkDeadlock && !this.#hasSuccessor)
      this.#options.onViolation({ verdict: 'deadlock', lastStoredIndex: index });
  }

  #load(index: number): void {
    const words = this.#words;
    const stepIds = this.#stepIds;
    const width = this.#width;
    words.length = 0;
    this.#tables.states.read(index, words);
    for (let i = 0; i < width; i++) stepIds[width + i] = words.items[i]!;
    this.#currentIndex = index;
  }

  #visitSuccessor(action: number): void {
    const { stepConstraints, steps, next } = this.#program;
    this.generated[action]!++;
    this.#hasSuccessor = true;
    this.#encodedChanges = notEncoded;
    let isKnown = false;
    if (this.#satisfiesConstraints() && allHold(stepConstraints)) {
      this.#options.onStep?.(this.#current, next);
      isKnown = !this.#store(action);
      if (this.#options.onEdge !== undefined) {
        if (this.memo.hasStep) this.memo.decodeSuccessor();
        this.#options.onEdge(this.#successorIndex, [...next]);
      }
    }
    if (isKnown && steps.length === 0) return;
    const changedMask = this.#changedVariables();
    if (isKnown || this.#checkInvariants(changedMask)) this.#checkActionProperties(changedMask);
  }

  /** Skips the constraints that read only unchanged variables, because the current state satisfies them. */
  #satisfiesConstraints(): boolean {
    const { constraints } = this.#program;
    if (constraints.length === 0) return true;
    const changedMask = this.#changedVariables() | volatileBit;
    for (let i = 0; i < constraints.length; i++)
      if ((constraints[i]!.reads & changedMask) !== 0 && !constraints[i]!.holds()) return false;
    return true;
  }

  /** Stores the state just found unless it, or an equivalent one, is known. Returns whether it did. */
  #store(action: number): boolean {
    this.#successorIndex = this.#currentIndex;
    if (this.memo.hasStep && this.memo.changedVariables() === 0) return false;
    if (this.#writeClassKey !== undefined) {
      const key = this.#words;
      key.length = 0;
      if (this.memo.hasStep && this.#program.view === undefined) this.memo.decodeSuccessor();
      this.#writeClassKey(key);
      const { classes } = this.#tables;
      if (classes.size !== (this.#successorIndex = classes.add(key.items, 0, key.length)))
        return false;
    }
    this.#encodedChanges = this.#encode();
    if (this.#encodedChanges === 0 && this.#currentIndex >= 0) return false;
    const { states } = this.#tables;
    if (states.size !== (this.#successorIndex = states.add(this.#stepIds, 0, this.#width)))
      return false;
    this.#options.onNewState(this.#currentIndex, action);
    return true;
  }

  /** Writes the ids of the state just found, and returns a bit for each variable that has changed. */
  #encode(): number {
    if (this.memo.hasStep) return this.memo.encodeSuccessor();
    const { next } = this.#program;
    const current = this.#current;
    const stepIds = this.#stepIds;
    const width = this.#width;
    let changedMask = 0;
    for (let i = 0; i < width; i++) {
      const value = next[i]!;
      const currentId = stepIds[width + i]!;
      // Testing the type first lets V8 compare two pointers instead of calling a function.
      const isSame = typeof value === 'object' && value === current[i];
      const id = isSame ? currentId : this.#codec.encode(value);
      stepIds[i] = id;
      if (id !== currentId) changedMask |= variableBit(i);
    }
    return changedMask;
  }

  /** Returns a bit for each variable that the step may have changed. */
  #changedVariables(): number {
    if (this.#encodedChanges !== notEncoded) return this.#encodedChanges;
    if (this.memo.hasStep) return this.memo.changedVariables();
    const { next } = this.#program;
    let changedMask = 0;
    for (let i = 0; i < next.length; i++)
      if (next[i] !== this.#current[i]) changedMask |= variableBit(i);
    return changedMask;
  }

  #holds(cache: PropertyCache): boolean {
    return this.#encodedChanges === notEncoded || this.memo.hasStep
      ? cache.evaluate()
      : cache.holds(this.#stepIds);
  }

  /**
   * Like TLC, stops at the first invariant that is false. Skips those that read only unchanged
   * variables, because the current state satisfies them.
   */
  #checkInvariants(changedMask: number): boolean {
    const { invariants } = this.#program;
    for (let i = 0; i < invariants.length; i++) {
      const { reads, name } = invariants[i]!;
      if ((reads & changedMask) === 0) continue;
      if (this.#holds(this.#invariantCaches[i]!)) continue;
      this.#reportViolated(name);
      return false;
    }
    return true;
  }

  /**
   * All steps from one state that leave a property's variables unchanged give the same result, so
   * only the first of them is evaluated.
   */
  #checkActionProperties(changedMask: number): void {
    const { steps } = this.#program;
    for (let i = 0; i < steps.length; i++) {
      const { reads, name } = steps[i]!;
      if ((reads & changedMask) === 0 && i < bitsPerMask) {
        if ((this.#checkedOnUnchangedMask & (1 << i)) !== 0) continue;
        this.#checkedOnUnchangedMask |= 1 << i;
      }
      if (this.#holds(this.#actionPropertyCaches[i]!)) continue;
      return this.#reportViolated(name);
    }
  }

  #reportViolated(property: string): void {
    if (this.memo.hasStep) this.memo.decodeSuccessor();
    this.#options.onViolation({
      verdict: 'violated',
      property,
      lastStoredIndex: this.#currentIndex,
      finalState: [...this.#program.next],
    });
  }
}
