// Tests that a model is symmetric under the permutations of its cfg's SYMMETRY.
//
// A search under a SYMMETRY expands one state of each class. It misses nothing if every image of
// such a state behaves like the state itself: the properties and constraints have the same values,
// and the successors are in the same classes. By induction, every reachable state is then an image
// of a state that the search visited. Because classes are compared, the test accepts an arbitrary
// choice among values that are interchangeable in the state, or that the cfg's VIEW hides. The
// constraints count as one conjunction, so each may be about one of the permuted values.

import { addIfNew } from '../../base/collections/addIfNew.ts';
import { Int32List } from '../../base/collections/int32List.ts';
import { symmetryGroup } from './equivalenceClasses.ts';
import { isEvaluationFailure } from './errors.ts';
import type { ReachedStates } from './search/searchTypes.ts';
import type { Program, State } from './program.ts';
import { RecordTable } from './search/recordTable.ts';
import { Canonicalizer, type Permutation } from './search/symmetry.ts';
import { ValueCodec } from './search/valueCodec.ts';
import type { Span } from '../spec/syntax.ts';
import { falseOnError } from './value/logic.ts';
import type { Value } from './value/value.ts';

/** An action, property or constraint. */
export interface Formula {
  readonly name: string;
  readonly span: Span;
}

/** A formula that treats a state and its image differently. */
export interface Asymmetry {
  readonly formula: Formula;
  readonly state: State;
  /** Undefined if the formula is false in `state`, an initial state that the search skipped. */
  readonly permutation?: Permutation;
}

/** Facts about a state that its images must share, each with the formula that it comes from. */
type Signature = Map<string, Formula>;

/** What a state does, before its successors are given keys. */
interface Conduct {
  readonly state: State;
  readonly facts: Signature;
  readonly steps: readonly { readonly successor: State; readonly facts: Signature }[];
}

type Properties = Program['invariants'];

const initialStatesMax = 100_000;

/** Thrown to end the enumeration of the initial states. */
class TooManyStates extends Error {}

export class SymmetryTest {
  /** The permutations, with the identity first. They are passed as indexes into this list. */
  readonly group: readonly Permutation[];
  /** The number of states that were evaluated or generated so far. */
  work = 0;
  readonly #program: Program;
  readonly #codec = new ValueCodec(new RecordTable());
  readonly #canonicalizer: Canonicalizer;
  readonly #key = new Int32List();

  constructor(program: Program) {
    this.#program = program;
    this.group = symmetryGroup(program) ?? [new Map()];
    this.#canonicalizer = new Canonicalizer(this.group, this.#codec);
  }

  /** Returns a permutation that changes the value, if there is one. */
  findMoving(value: Value): Permutation | undefined {
    const id = this.#codec.encode(value);
    return this.group.find(
      (_, i) => this.#codec.encode(this.#canonicalizer.image(value, i)) !== id,
    );
  }

  /** Compares a state with its images under the given permutations. */
  compare(state: State, permutations: readonly number[]): Asymmetry | undefined {
    const expected = this.#conductOf(state);
    const tested = new Set([this.#stateKey(state)]);
    for (const permutation of permutations) {
      const image = this.#image(state, permutation);
      this.work++;
      if (!addIfNew(tested, this.#stateKey(image))) continue;
      const formula = this.#findDifference(this.#conductOf(image), expected, permutation);
      if (formula) return { formula, state, permutation: this.group[permutation]! };
    }
    return undefined;
  }

  /** Returns the initial states, or undefined if there are too many. */
  initialStates(): State[] | undefined {
    const states: State[] = [];
    try {
      this.#program.init(() => {
        if (states.push([...this.#program.next]) > initialStatesMax) throw new TooManyStates();
      });
    } catch (error) {
      if (error instanceof TooManyStates) return undefined;
      throw error;
    }
    return states;
  }

  /** The search evaluates these properties only in the first initial state of each class. */
  checkInitialProperties(state: State): Asymmetry | undefined {
    this.#program.setStep(state, state);
    const formula = this.#program.initialProperties.find(({ holds }) => !holds());
    return formula && { formula, state };
  }

  /** Whether every image of one of the states is among them too. */
  *isClosed(states: readonly State[]): Generator<void, boolean> {
    const keys = new Set(states.map((state) => this.#stateKey(state)));
    const classes = new Set<string>();
    for (const state of states) {
      if (!addIfNew(classes, this.#classKey(state))) continue;
      for (let i = 1; i < this.group.length; i++)
        if (!keys.has(this.#stateKey(this.#image(state, i)))) return false;
      yield;
    }
    return true;
  }

  /** Finds up to about `countMax` states, breadth-first, for a model that the engine did not search. */
  *searchFrom(initial: readonly State[], countMax: number): Generator<void, ReachedStates> {
    const { constraints, stepConstraints, next } = this.#program;
    const found = new Map(initial.map((state) => [this.#classKey(state), state]));
    const bounds = [...constraints, ...stepConstraints];
    // A Map iterator also visits the entries that are added during iteration.
    for (const state of found.values()) {
      if (found.size >= countMax) break;
      this.#program.step(state, () => {
        if (!bounds.every(({ holds }) => holds())) return;
        const key = this.#classKey(next);
        if (!found.has(key)) found.set(key, [...next]);
      });
      yield;
    }
    const states = [...found.values()];
    return { size: states.length, read: (i, target) => void Object.assign(target, states[i]) };
  }

  /** Each comparison accepts all that the one before it does, and takes longer. */
  #findDifference(actual: Conduct, expected: Conduct, permutation: number): Formula | undefined {
    const isImage = !firstDifference(
      signatureOf(actual, (successor) => this.#stateKey(successor)),
      signatureOf(expected, (successor) => this.#stateKey(this.#image(successor, permutation))),
    );
    if (isImage) return undefined;
    const byClass = (conduct: Conduct): Signature =>
      signatureOf(conduct, (successor) => this.#classKey(successor));
    const formula = firstDifference(byClass(actual), byClass(expected));
    if (formula === undefined || this.#program.view === undefined) return formula;
    const byView = (conduct: Conduct): Signature => {
      try {
        return signatureOf(conduct, (successor) => this.#viewKey(conduct.state, successor));
      } catch (error) {
        return this.#failure(error);
      }
    };
    return firstDifference(byView(actual), byView(expected));
  }

  #conductOf(state: State): Conduct {
    const program = this.#program;
    const { invariants, constraints, stepConstraints, nextActions, next } = program;
    const addFalse = (facts: Signature, fact: string, properties: Properties): boolean => {
      const formula = properties.find((each) => !isTrue(each));
      if (formula) facts.set(fact, formula);
      return formula !== undefined;
    };
    const stateFacts: Signature = new Map();
    program.setStep(state, state);
    addFalse(stateFacts, 'violates', invariants);
    addFalse(stateFacts, 'excluded', constraints);
    const bounds = [...constraints, ...stepConstraints];
    const steps: Conduct['steps'][number][] = [];
    try {
      program.step(state, (action) => {
        this.work++;
        // A lazy value must be evaluated before the program moves on.
        const successor = next.map((value) => this.#codec.decode(this.#codec.encode(value)));
        const facts: Signature = new Map([['exists', nextActions[action]!]]);
        // A successor beyond a constraint is not stored, but its invariants are checked.
        if (addFalse(facts, 'excluded', bounds)) addFalse(facts, 'violates', invariants);
        else facts.set('stored', stepConstraints[0] ?? nextActions[action]!);
        addFalse(facts, 'bad step', program.steps);
        steps.push({ successor, facts });
      });
    } catch (error) {
      return { state, facts: this.#failure(error), steps: [] };
    }
    return { state, facts: stateFacts, steps };
  }

  /** The successors before an error depend on the order of evaluation, so they are left out. */
  #failure(error: unknown): Signature {
    if (!isEvaluationFailure(error)) throw error;
    const span = this.#program.behaviour.next!;
    return new Map([['error', { name: 'the next-state relation', span }]]);
  }

  /** Equal for two successors if and only if an image of one has the same view as one of the other. */
  #viewKey(current: State, successor: State): string {
    const program = this.#program;
    const { viewVariables } = program.behaviour;
    if (viewVariables) return this.#classKey(viewVariables.map((i) => successor[i]!));
    let least = Infinity;
    for (let i = 0; i < this.group.length; i++) {
      program.setStep(current, this.#image(successor, i));
      least = Math.min(least, this.#codec.encode(program.view!()));
    }
    this.work += this.group.length;
    return String(least);
  }

  #image(state: State, permutation: number): State {
    return state.map((value) => this.#canonicalizer.image(value, permutation));
  }

  #stateKey(state: State): string {
    return state.map((value) => this.#codec.encode(value)).join();
  }

  #classKey(state: State): string {
    const key = this.#key;
    key.length = 0;
    this.#canonicalizer.write(state, key);
    return key.items.subarray(0, key.length).join();
  }
}

/** A property that has no value is not true. */
const isTrue = ({ holds }: Properties[number]): boolean => falseOnError(holds);

function signatureOf({ facts, steps }: Conduct, keyOf: (successor: State) => string): Signature {
  const signature = new Map(facts);
  for (const step of steps) {
    const key = keyOf(step.successor);
    for (const [fact, formula] of step.facts)
      if (!signature.has(`${key} ${fact}`)) signature.set(`${key} ${fact}`, formula);
  }
  return signature;
}

const firstDifference = (a: Signature, b: Signature): Formula | undefined =>
  firstMissing(a, b) ?? firstMissing(b, a);

function firstMissing(signature: Signature, other: Signature): Formula | undefined {
  for (const [fact, formula] of signature) if (!other.has(fact)) return formula;
  return undefined;
}
