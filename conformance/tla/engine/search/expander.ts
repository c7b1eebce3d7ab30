// Expands states: finds their successors, stores the new ones and checks the properties, in TLC's
// order. Every thread of a search runs this code, each on its own view of the tables.
//
// The successors of a state come either from the memo, as writes to slots, or from the plain
// program, as values in `program.next`. The program's `steps` are the action properties, and a
// property's `reads` has a bit for each variable that it may read.

import { Int32List } from '../../../base/collections/int32List.ts';
import { FlatStep } from '../flat/flatStep.ts';
import type { Layout } from '../flat/layout.ts';
import {
  SearchMemo,
  undecided,
  type memoizedKinds,
  type MemoizedFunctions,
  type MemoPolicy,
  type MemoStatistics,
} from '../memo/searchMemo.ts';
import type { Program, State } from '../program.ts';
import type { LabelledGraph } from '../temporal/labelledGraph.ts';
import type { Value } from '../value/value.ts';
import { variableBit, volatileBit } from '../variableBit.ts';
import { PropertyCache } from './propertyCache.ts';
import { StateStore } from './stateStore.ts';
import { StepCounts } from './stepCounts.ts';
import { StepLabeller } from './stepLabeller.ts';
import type { Permutation } from './symmetry.ts';
import type { Tables } from './tables.ts';
import type { EdgeListener } from './searchTypes.ts';

export interface Violation {
  readonly verdict: 'deadlock' | 'violated';
  readonly property?: string;
  /** The index of the last stored state of the trace, or -1. */
  readonly lastStoredIndex: number;
  /** One further state of the trace, which need not be stored. */
  readonly finalState?: State;
}

export interface MemoOptions {
  readonly code: MemoizedFunctions;
  readonly policy: MemoPolicy;
  readonly statistics: MemoStatistics;
}

export interface ExpanderOptions {
  readonly checkDeadlock: boolean;
  readonly group: readonly Permutation[] | undefined;
  readonly memo: MemoOptions | undefined;
  /** Receives the steps, for the check of temporal properties. */
  readonly graph?: LabelledGraph | undefined;
  /** Receives twice the action of each step that is generated, plus 1 if its state is new. */
  readonly stepLog?: Int32List;
  /** Called after a state was stored. An initial state has the parent and the action -1. */
  readonly onNewState: (parent: number, action: number) => void;
  /** Called for each initial state and each step within the constraints. Excludes a memo. */
  readonly onStep?: ((previous: State | undefined, state: State) => void) | undefined;
  readonly edges?: EdgeListener | undefined;
  /** The expansion continues if this returns. */
  readonly onViolation: (violation: Violation) => void;
}

interface Property {
  readonly name: string;
  readonly reads: number;
  readonly holds: () => boolean;
  /** Its number in the memo. */
  readonly predicate: number;
  readonly cache: PropertyCache | undefined;
}

const bitsPerMask = 31;

export class Expander {
  readonly stepCounts: StepCounts;
  initialGenerated = 0;
  readonly #program: Program;
  readonly #tables: Tables;
  readonly #options: ExpanderOptions;
  readonly #step: FlatStep;
  readonly #store: StateStore;
  readonly #memo: SearchMemo | undefined;
  readonly #labeller: StepLabeller | undefined;
  readonly #invariants: readonly Property[];
  readonly #actionProperties: readonly Property[];
  readonly #constraints: readonly Property[];
  readonly #actionConstraints: readonly Property[];
  readonly #current: Value[] = [];
  readonly #writes = new Int32List();
  #currentIndex = -1;
  #hasSuccessor = false;
  /** Whether the successors of the current state come from the memo. */
  #isMemoized = false;
  /** Whether the step has the successor. The plain program's are written only within the constraints. */
  #isWritten = false;
  /** A bit for each variable that the successor may change. */
  #changedMask = 0;
  /**
   * A bit for each action property that was already evaluated on a step from the current state that
   * leaves its variables unchanged.
   */
  #checkedOnUnchangedMask = 0;

  constructor(program: Program, tables: Tables, layout: Layout, options: ExpanderOptions) {
    const step = new FlatStep(layout);
    const memo =
      options.memo &&
      new SearchMemo(step, options.memo.code, options.memo.policy, options.memo.statistics);
    const bind = (kind: (typeof memoizedKinds)[number]): Property[] =>
      program[kind].map(({ name, reads, holds }, i) => ({
        name,
        reads,
        holds,
        predicate: memo?.addProperty(kind, i) ?? -1,
        cache:
          kind === 'invariants' || kind === 'steps'
            ? PropertyCache.create(step, reads, kind === 'steps')
            : undefined,
      }));
    this.stepCounts = new StepCounts(program.nextActions.length);
    this.#program = program;
    this.#tables = tables;
    this.#options = options;
    this.#step = step;
    this.#memo = memo;
    this.#store = new StateStore(program, options.group, { step, tables, view: this.#view });
    this.#invariants = bind('invariants');
    this.#actionProperties = bind('steps');
    this.#constraints = bind('constraints');
    this.#actionConstraints = bind('stepConstraints');
    this.#labeller = options.graph && new StepLabeller(program, options.graph, step, memo);
  }

  /** The state that is being expanded. Empty while the initial states are found. */
  get current(): State {
    return this.#currentIndex < 0 ? [] : this.#step.readState(0, this.#current);
  }

  findInitialStates(): void {
    const { constraints, invariants, initialProperties, next } = this.#program;
    const properties = [...invariants, ...initialProperties];
    this.#program.init(() => {
      this.initialGenerated++;
      if (constraints.every(({ holds }) => holds())) {
        this.#options.onStep?.(undefined, next);
        this.#writeSuccessor();
        this.#store.add();
        this.#step.undo();
        if (!this.#store.isNew) return;
        this.#options.onNewState(-1, -1);
      }
      const violated = properties.find(({ holds }) => !holds());
      if (violated !== undefined) this.#reportViolated(violated.name);
    });
  }

  expand(index: number): void {
    this.#step.load(this.#tables.states, index);
    this.#currentIndex = index;
    this.#hasSuccessor = false;
    this.#checkedOnUnchangedMask = 0;
    const found = this.#memo?.findSuccessors();
    this.#isMemoized = this.#isWritten = found !== undefined;
    if (found === undefined) this.#program.step(this.current, this.#visitValues);
    else this.#visitWrites(found);
    if (this.#options.checkDeadlock && !this.#hasSuccessor)
      this.#options.onViolation({ verdict: 'deadlock', lastStoredIndex: index });
    this.#labeller?.finishState(index, this.#isMemoized);
  }

  /** Call this after the last state has been expanded. */
  *completeGraph(): Generator<void, void> {
    if (this.#labeller) yield* this.#labeller.labelCycles(this.#tables.states);
  }

  #visitWrites({ items, length }: Int32List): void {
    const step = this.#step;
    for (let at = 0; at < length;) {
      const end = at + 2 + items[at + 1]!;
      step.apply(items, at + 2, end);
      this.#changedMask = step.changedMask;
      this.#visit(items[at]!);
      step.undo();
      at = end;
    }
  }

  readonly #visitValues = (action: number): void => {
    const { next } = this.#program;
    let changedMask = 0;
    for (let i = 0; i < next.length; i++)
      if (next[i] !== this.#current[i]) changedMask |= variableBit(i);
    this.#changedMask = changedMask;
    this.#isWritten = false;
    this.#visit(action);
    this.#step.undo();
  };

  #visit(action: number): void {
    this.stepCounts.add(action, this.#currentIndex);
    this.#hasSuccessor = true;
    const isWithinConstraints = this.#satisfiesConstraints();
    const isNew = isWithinConstraints && this.#storeSuccessor(action);
    this.#options.stepLog?.push(2 * action + (isNew ? 1 : 0));
    if ((isNew || !isWithinConstraints) && !this.#checkInvariants()) return;
    if (this.#actionProperties.length > 0) this.#checkActionProperties();
  }

  /** Skips the constraints that read only unchanged variables, because the current state satisfies them. */
  #satisfiesConstraints(): boolean {
    const constraints = this.#constraints;
    const actionConstraints = this.#actionConstraints;
    const changedMask = this.#changedMask | volatileBit;
    for (let i = 0; i < constraints.length; i++)
      if ((constraints[i]!.reads & changedMask) !== 0 && !this.#holds(constraints[i]!))
        return false;
    for (let i = 0; i < actionConstraints.length; i++)
      if (!this.#holds(actionConstraints[i]!)) return false;
    return true;
  }

  /** Stores the successor unless it, or an equivalent state, is known. Returns whether it did. */
  #storeSuccessor(action: number): boolean {
    const store = this.#store;
    if (!this.#isMemoized) {
      this.#options.onStep?.(this.#current, this.#program.next);
      this.#writeSuccessor();
    }
    const isLoop = this.#step.changedCount === 0;
    const index = isLoop ? this.#currentIndex : store.add();
    if (this.#options.edges?.add(this.#currentIndex, index, this.#step) === false)
      this.#reportViolated('');
    if (isLoop) return false;
    const { isNew } = store;
    this.#labeller?.addStep(index, !isNew && !store.isStoredAt(index));
    if (isNew) this.#options.onNewState(this.#currentIndex, action);
    return isNew;
  }

  #writeSuccessor(): void {
    const { next } = this.#program;
    const step = this.#step;
    const writes = this.#writes;
    writes.length = 0;
    for (let i = 0; i < next.length; i++)
      if (next[i] !== this.#current[i]) step.layout.appendWrites(i, next[i]!, writes);
    step.apply(writes.items, 0, writes.length);
    this.#changedMask = step.changedMask;
    this.#isWritten = true;
  }

  #holds({ holds, predicate, cache }: Property): boolean {
    if (!this.#isMemoized) return cache && this.#isWritten ? cache.holds(holds) : holds();
    const outcome = this.#memo!.test(predicate);
    if (outcome !== undecided) return outcome === 1;
    this.#presentToProgram();
    return holds();
  }

  readonly #view = (): Value => {
    if (!this.#isMemoized) return this.#program.view!();
    const value = this.#memo!.view();
    if (value !== undefined) return value;
    this.#presentToProgram();
    return this.#program.view!();
  };

  /** Gives the plain program the step that the memo has found. */
  #presentToProgram(): void {
    this.#program.setStep(this.current, this.#step.readState(1, this.#program.next));
  }

  /**
   * Like TLC, stops at the first invariant that is false. Skips those that read only unchanged
   * variables, because the current state satisfies them.
   */
  #checkInvariants(): boolean {
    const invariants = this.#invariants;
    for (let i = 0; i < invariants.length; i++) {
      const invariant = invariants[i]!;
      if ((invariant.reads & this.#changedMask) === 0 || this.#holds(invariant)) continue;
      this.#reportViolated(invariant.name);
      return false;
    }
    return true;
  }

  /**
   * All steps from one state that leave a property's variables unchanged give the same result, so
   * only the first of them is evaluated.
   */
  #checkActionProperties(): void {
    const properties = this.#actionProperties;
    for (let i = 0; i < properties.length; i++) {
      const property = properties[i]!;
      if ((property.reads & this.#changedMask) === 0 && i < bitsPerMask) {
        if ((this.#checkedOnUnchangedMask & (1 << i)) !== 0) continue;
        this.#checkedOnUnchangedMask |= 1 << i;
      }
      if (!this.#holds(property)) return this.#reportViolated(property.name);
    }
  }

  #reportViolated(property: string): void {
    this.#options.onViolation({
      verdict: 'violated',
      property,
      lastStoredIndex: this.#currentIndex,
      finalState: this.#isMemoized ? this.#step.readState(1, []) : [...this.#program.next],
    });
  }
}
