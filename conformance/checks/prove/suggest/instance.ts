// An instance is the spec under one choice of constants. It provides the lemma search with
// reachable states, and with random states near them. A "sort" is a small constant set that lemmas
// may quantify over, and a "shape" is the structure of a variable's type.

import { Analysis, type Term } from '../../../tla/engine/entry/terms.ts';
import {
  budgetOf,
  equal,
  Fcn,
  fromPairs,
  setOf,
  SetValue,
  spend,
  StateTable,
  tuple,
  withinBudget,
  type Value,
} from '../../../tla/engine/entry/values.ts';
import { tryWithEngine, type Evaluator, type StateVector } from '../counterexample/evaluator.ts';
import { conjunctsOf } from '../counterexample/formulaParts.ts';
import { reachableStates, type Reachable } from '../counterexample/reachable.ts';
import type { Atom } from './atoms.ts';
import { cartesianProduct, smallSet, type Shape, type Shapes, type Sort } from './shapes.ts';
import { rereadWith } from './terms.ts';
import { Random } from '../../../base/runtime/random.ts';

export interface InstanceState {
  readonly instance: Instance;
  readonly state: StateVector;
}

interface Conjunct {
  readonly conjunct: Term;
  /** The positions, in a state, of the variables that it reads. */
  readonly variables: readonly number[];
}

const successorsMax = 500;
/** A sort is small under the cfg's constants, but may be larger in other instances. */
const elementsMax = 64;
const walkLength = 50;

export class Instance {
  readonly reachable: Reachable;
  readonly #random = new Random(1);
  readonly #compiled = new WeakMap<Term, ReturnType<Evaluator['compile']>>();
  readonly #conjuncts = new WeakMap<Term, readonly Conjunct[]>();
  readonly #elementsBySort = new Map<Sort, readonly Value[]>();
  readonly #searchSuccessors: ReturnType<Evaluator['search']>;
  readonly #shapes: Shapes;

  constructor(
    readonly evaluator: Evaluator,
    shapes: Shapes,
    statesMax: number,
  ) {
    this.#shapes = shapes;
    this.#searchSuccessors = evaluator.search(evaluator.next, 'step');
    this.reachable = withinBudget(budgetOf({ timeoutMs: 10_000, memoryMb: 512 }), () => {
      const shallowStates = reachableStates(evaluator, statesMax, () => false);
      return shallowStates.isComplete
        ? shallowStates
        : { states: this.#sampleDeeperStates(shallowStates.states), isComplete: false };
    });
  }

  /**
   * Replaces most of the states of a truncated breadth-first search with states from random walks,
   * which also reach the later phases of a protocol.
   */
  #sampleDeeperStates(shallowStates: readonly StateVector[]): readonly StateVector[] {
    const states = shallowStates.slice(0, Math.ceil(shallowStates.length / 4));
    const seen = new StateTable(this.evaluator.variables.length);
    for (const state of states) seen.add(state);
    tryWithEngine(() => {
      let state: StateVector | undefined;
      for (let i = 0; i < shallowStates.length / 2; i++) {
        spend(1_000);
        const from =
          state === undefined || i % walkLength === 0 ? this.pick(shallowStates)! : state;
        const changedSuccessors = this.successors(from).filter((next) =>
          next.some((each, k) => !equal(each, from[k]!)),
        );
        state = this.pick(changedSuccessors);
        if (state !== undefined && seen.add(state) >= 0) states.push(state);
      }
    });
    return states;
  }

  /** All instances share the terms of the search, which were read under the original cfg. */
  #own(term: Term): Term {
    return rereadWith(this.evaluator.reader, term);
  }

  #compile(term: Term, params: Atom['params'] = []): ReturnType<Evaluator['compile']> {
    return this.#compiled.getOrInsertComputed(term, () =>
      this.evaluator.compile(
        this.#own(term),
        params.map(({ id }) => id),
      ),
    );
  }

  /** Undefined if the engine cannot evaluate the term. */
  value(term: Term, state: StateVector, next?: StateVector): Value | undefined {
    return tryWithEngine(() => this.#compile(term)(state, next));
  }

  /**
   * Evaluates a predicate that is true in the state `known`. A step or a mutation changes few
   * variables, so the conjuncts that read none of them are skipped.
   */
  valueAfterChange(term: Term, known: StateVector, state: StateVector): Value | undefined {
    for (const { conjunct, variables } of this.#conjunctsOf(term)) {
      if (variables.every((i) => known[i] === state[i])) continue;
      const value = this.value(conjunct, state);
      if (value !== true) return value;
    }
    return true;
  }

  #conjunctsOf(term: Term): readonly Conjunct[] {
    if (!this.#conjuncts.has(term)) {
      const { variables } = this.evaluator.declared;
      const analysis = new Analysis(() => 0);
      const conjuncts = conjunctsOf(this.#own(term)).map((conjunct) => ({
        conjunct,
        variables: [...analysis.reachableDeclarations(conjunct)].flatMap(
          (id) => variables.get(id) ?? [],
        ),
      }));
      this.#conjuncts.set(term, conjuncts);
    }
    return this.#conjuncts.get(term)!;
  }

  elements(sort: Sort): readonly Value[] {
    if (!this.#elementsBySort.has(sort))
      this.#elementsBySort.set(
        sort,
        smallSet(this.evaluator, this.#own(sort.set), elementsMax) ?? [],
      );
    return this.#elementsBySort.get(sort)!;
  }

  /** The atom's value for each choice of arguments, with the last one varying fastest. */
  truthTable({ term, params }: Atom, state: StateVector): readonly (Value | undefined)[] {
    return cartesianProduct(params.map(({ sort }) => this.elements(sort))).map((args) =>
      tryWithEngine(() => this.#compile(term, params)(state, undefined, args)),
    );
  }

  /** Returns the successors that the engine finds before any error, up to a limit. */
  successors(state: StateVector): readonly StateVector[] {
    const found: StateVector[] = [];
    tryWithEngine(() => this.#searchSuccessors(state, (next) => found.push(next) >= successorsMax));
    return found;
  }

  randomBelow(count: number): number {
    return this.#random.below(Math.max(1, Math.floor(count)));
  }

  pick<T>(items: readonly T[]): T | undefined {
    return items[this.randomBelow(items.length)];
  }

  /** Returns a copy of the state in which one small part of one variable is changed at random. */
  mutateState(state: StateVector): StateVector {
    const i = this.randomBelow(state.length);
    const shape = this.#shapes.types.get(this.evaluator.variables[i]!)?.shape;
    const donor = this.pick(this.reachable.states)?.[i];
    const value = tryWithEngine(() =>
      this.#mutateValue(state[i]!, donor, shape ?? { kind: 'unknown' }),
    );
    return value === undefined ? state : state.with(i, value);
  }

  /** `donor` is the corresponding part of a reachable state, from which values may be copied. */
  #mutateValue(value: Value, donor: Value | undefined, shape: Shape): Value | undefined {
    if (this.randomBelow(8) === 0) return donor;
    if (typeof value === 'number' && this.randomBelow(2) === 0)
      return (value + this.pick([-1, 1])!) | 0;
    if (value instanceof SetValue && shape.kind === 'set') {
      const from = this.pick([value, donor, undefined]);
      const item =
        from instanceof SetValue ? this.pick(from.items) : this.#randomValue(shape.element);
      if (item === undefined) return undefined;
      const others = value.items.filter((each) => !equal(each, item));
      return setOf(others.length < value.items.length ? others : [...others, item]);
    }
    if (value instanceof Fcn && shape.kind === 'function' && value.values.length > 0) {
      const i = this.randomBelow(value.values.length);
      const donorPart = donor instanceof Fcn ? donor.values[i] : undefined;
      const part = this.#mutateValue(value.values[i]!, donorPart, shape.range);
      return part === undefined ? undefined : new Fcn(value.domain, value.values.with(i, part));
    }
    return this.#randomValue(shape) ?? donor;
  }

  #randomValue(shape: Shape): Value | undefined {
    switch (shape.kind) {
      case 'sort':
        return this.pick(this.elements(shape.sort));
      case 'listed':
        return shape.items.length === 0
          ? undefined
          : this.#evaluateInRandomState(this.pick(shape.items)!);
      case 'integer':
        return this.randomBelow(4);
      case 'union':
        return this.#randomValue(this.pick(shape.parts)!);
      case 'set':
      case 'sequence': {
        const items = Array.from({ length: this.randomBelow(4) }, () =>
          this.#randomValue(shape.element),
        );
        return (shape.kind === 'set' ? setOf : tuple)(items.filter((each) => each !== undefined));
      }
      case 'tuple':
      case 'record': {
        const parts = shape.parts.map((each) => this.#randomValue(each));
        if (!parts.every((each) => each !== undefined)) return undefined;
        if (shape.kind !== 'record') return tuple(parts);
        return fromPairs(
          parts.map((each, i) => [this.#evaluateInRandomState(shape.keys[i]!)!, each]),
        );
      }
      case 'function':
      case 'unknown':
        return undefined;
    }
  }

  /**
   * Evaluates a term from a variable's type. The type may mention another variable, so this needs a
   * state.
   */
  #evaluateInRandomState(term: Term): Value | undefined {
    const state = this.pick(this.reachable.states);
    return state && this.value(term, state);
  }
}
