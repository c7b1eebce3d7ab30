// Searches for lemmas that make the user's invariant inductive, in increasingly expressive
// grammars. Lemmas are added until the engine finds no more counterexamples to induction. The
// engine samples those by random walks within the invariant, so the result is a conjecture that the
// SMT solver must check.
//
// An "instance" is the spec under one choice of constants, and a "sample" is a state of an
// instance. A sample is "allowed" if no lemma may exclude it, for example because it is reachable.
// The generators yield regularly, so that the caller can enforce its limits.

import { isTemporal, type Term } from '../../../tla/engine/entry/terms.ts';
import { parseValue, StateTable, type OrderRules } from '../../../tla/engine/entry/values.ts';
import type { ProofCounterexample } from '../../../results/schemas/proveReport.ts';
import type { Suggestion } from '../../../results/schemas/suggestion.ts';
import type { TranslationInput } from '../../../tla/smt/translation.ts';
import { isSelfNamedModelValue, type CfgConstant } from '../../../tla/spec/cfg.ts';
import { constantText } from '../counterexample/counterexample.ts';
import { conjunction, Evaluator, termOf, type StateVector } from '../counterexample/evaluator.ts';
import { collectAtoms, type Atom } from './atoms.ts';
import { Instance, type InstanceState } from './instance.ts';
import { largerConstants } from './largerConstants.ts';
import {
  Learner,
  randomProbes,
  satisfies,
  usefulAtoms,
  type Candidate,
  type Grammar,
} from './learner.ts';
import { Shapes } from './shapes.ts';
import { atRoot, op, TermBuilder } from './terms.ts';

interface Goals {
  /** The user's part of the inductive invariant. */
  readonly invariant: Term;
  /** The condition that the invariant must imply for each step and its first state. */
  readonly step: Term;
}

/**
 * A counterexample to induction. An inductive invariant must exclude `before` or include `after`.
 */
interface InductionCounterexample {
  readonly before: InstanceState;
  /** Undefined if `before` must be excluded in any case. */
  readonly after: InstanceState | undefined;
}

const batchSize = 40;
const walkLengths = [1, 1, 1, 2, 2, 3, 5, 8, 13, 60];
const quickWalkCount = 400;
const thoroughWalkCount = 6_000;

const allHold = (lemmas: readonly Candidate[], sample: InstanceState): boolean =>
  lemmas.every(({ term }) => satisfies(sample, term));

const refutes = (
  { before, after }: InductionCounterexample,
  lemmas: readonly Candidate[],
): boolean => (after === undefined || !allHold(lemmas, after)) && allHold(lemmas, before);

/**
 * The search within one grammar: the lemmas so far, and the counterexamples to induction found so
 * far.
 */
class Strengthening {
  lemmas: readonly Candidate[] = [];
  readonly #instances: Instance[] = [];
  readonly #knownCounterexamples: InductionCounterexample[] = [];
  readonly #goals: Goals;

  constructor(
    readonly learner: Learner,
    goals: Goals,
  ) {
    this.#goals = goals;
  }

  addInstance(instance: Instance): void {
    if (this.#instances.includes(instance)) return;
    this.#instances.push(instance);
    this.allow(instance.reachable.states.map((state) => ({ instance, state })));
  }

  addCounterexample(step: InductionCounterexample): void {
    this.addInstance(step.before.instance);
    this.#knownCounterexamples.push(step);
  }

  allow(samples: readonly InstanceState[]): void {
    this.learner.allow(samples);
    this.lemmas = this.lemmas.filter(({ term }) => samples.every((each) => satisfies(each, term)));
  }

  reject(lemma: Candidate): void {
    this.learner.rejected.add(lemma.text);
    this.lemmas = this.lemmas.filter((each) => each !== lemma);
  }

  /**
   * Adds lemmas until no counterexample to induction is found. Returns false if the learner's
   * clauses cannot make the invariant inductive.
   */
  *complete(): Generator<void, boolean> {
    for (;;) {
      let unresolved = yield* this.findCounterexamples(this.lemmas, batchSize);
      if (unresolved.length === 0) {
        yield* this.#prune();
        unresolved = yield* this.findCounterexamples(this.lemmas, batchSize, thoroughWalkCount);
      }
      if (unresolved.length === 0) return true;
      while (unresolved.length > 0) {
        const { before, after } = unresolved[0]!;
        const others = unresolved.slice(0, batchSize).map((step) => step.before);
        const lemma = yield* this.learner.exclude(before, others);
        if (lemma !== undefined) this.lemmas = [...this.lemmas, lemma];
        // No lemma of this grammar can exclude `before`, so an inductive invariant must include
        // `after`.
        else if (after === undefined || !this.#allowFrom(after)) return false;
        unresolved = unresolved.filter((step) => refutes(step, this.lemmas));
      }
    }
  }

  /**
   * Marks the states of a random behaviour from the sample as allowed, so that no lemma may exclude
   * them. Returns false if one of them violates the user's invariant.
   */
  #allowFrom(sample: InstanceState): boolean {
    const { instance } = sample;
    const path = [sample];
    while (path.length < 10) {
      const state = instance.pick(instance.successors(path.at(-1)!.state));
      if (state === undefined) break;
      path.push({ instance, state });
    }
    if (!path.every((each) => satisfies(each, this.#goals.invariant))) return false;
    this.allow(path);
    return true;
  }

  /** Tries to drop each lemma, together with those that are not inductive without it. */
  *#prune(): Generator<void, void> {
    for (const lemma of this.lemmas.toSorted((a, b) => b.text.length - a.text.length)) {
      let remainingLemmas = this.lemmas.filter((each) => each !== lemma);
      while (remainingLemmas.length < this.lemmas.length) {
        const [step] = yield* this.findCounterexamples(remainingLemmas, 1);
        if (step === undefined) this.lemmas = remainingLemmas;
        const after = step?.after;
        if (after === undefined) break;
        remainingLemmas = remainingLemmas.filter(({ term }) => satisfies(after, term));
      }
    }
  }

  /**
   * Returns counterexamples to induction under these lemmas: known ones if any apply, or else new
   * ones.
   */
  *findCounterexamples(
    lemmas: readonly Candidate[],
    wantedCount: number,
    walks = quickWalkCount,
  ): Generator<void, InductionCounterexample[]> {
    const found = this.#knownCounterexamples.filter((step) => refutes(step, lemmas));
    yield;
    if (found.length > 0) return found;
    const visited = new StateTable(this.#instances[0]!.evaluator.variables.length);
    for (let i = 0; i < walks && found.length < wantedCount; i++) {
      if (found.length > 0 && i >= quickWalkCount) break;
      const start = this.#pickWalkStart();
      const step =
        start && this.#walk(start, walkLengths[i % walkLengths.length]!, lemmas, visited);
      if (step !== undefined) found.push(step);
      yield;
    }
    this.#knownCounterexamples.push(...found);
    return found;
  }

  #pickWalkStart(): InstanceState | undefined {
    const first = this.#instances[0]!;
    // The next counterexample is often a predecessor or a variant of an earlier one.
    if (this.#knownCounterexamples.length > 0 && first.randomBelow(3) === 0)
      return first.pick(this.#knownCounterexamples)!.before;
    const instance = first.randomBelow(2) === 0 ? first : first.pick(this.#instances)!;
    const { states } = instance.reachable;
    // States near the initial ones are few, but enable the most actions.
    const state = states[first.randomBelow(states.length ** first.pick([0.4, 0.7, 1, 1])!)];
    return state && { instance, state };
  }

  /**
   * Looks for a counterexample to induction by randomly mutating states that satisfy the invariant
   * and the lemmas.
   */
  #walk(
    start: InstanceState,
    length: number,
    lemmas: readonly Candidate[],
    visited: StateTable,
  ): InductionCounterexample | undefined {
    const { invariant, step } = this.#goals;
    const { instance } = start;
    const stillHold = (known: StateVector, state: StateVector): boolean =>
      lemmas.every(({ term }) => instance.valueAfterChange(term, known, state) === true);
    let current = start.state;
    // Empty until the walk finds a state that satisfies the invariant and the lemmas.
    let known: StateVector = [];
    for (let i = 0; i < length; i++) {
      let state: StateVector = current;
      for (let changes = instance.randomBelow(3); changes >= 0; changes--)
        state = instance.mutateState(state);
      const before = { instance, state };
      if (!stillHold(known, state) || instance.valueAfterChange(invariant, known, state) !== true)
        continue;
      known = state;
      const isVisited = instance === this.#instances[0] && visited.add(state) < 0;
      const successors = isVisited ? [] : instance.successors(state);
      for (const next of successors) {
        if (
          instance.valueAfterChange(invariant, state, next) === false ||
          instance.value(step, state, next) === false
        )
          return { before, after: undefined };
        if (!stillHold(state, next)) return { before, after: { instance, state: next } };
      }
      current = instance.randomBelow(4) === 0 ? (instance.pick(successors) ?? state) : state;
    }
    return undefined;
  }
}

export type SearchInput = Pick<TranslationInput, 'syntax' | 'cfg' | 'invariants' | 'properties'>;

/** Thrown to end the search without a result. */
export class NoSuggestion extends Error {
  constructor(
    readonly result: 'violated' | 'incomplete',
    message: string,
  ) {
    super(message);
  }
}

const grammars: readonly Grammar[] = [
  { literals: 3, variables: 3, hasExistentials: false },
  { literals: 4, variables: 3, hasExistentials: true },
  { literals: 5, variables: 4, hasExistentials: true },
];

/** The reachable states of a larger model are sampled. */
const statesMax = 20_000;
/**
 * The state limit for instances other than the cfg's, such as those whose constants the solver
 * chose.
 */
const otherStatesMax = 3_000;

export class LemmaSearch {
  /** The user's formulas that are conjuncts of the result. */
  readonly conjuncts: readonly string[];
  readonly instance: Instance;
  readonly shapes: Shapes;
  readonly #goals: Goals;
  readonly #instances = new Map<string, Instance>();
  readonly #solverCounterexamples: InductionCounterexample[] = [];
  #atoms: readonly Atom[] = [];
  #probes: readonly InstanceState[] = [];
  #grammarIndex = 0;
  #strengthening: Strengthening | undefined;
  readonly #input: SearchInput;
  readonly #rules: OrderRules;

  constructor(input: SearchInput, rules: OrderRules) {
    this.#input = input;
    this.#rules = rules;
    const { syntax, cfg, invariants, properties } = input;
    const evaluator = new Evaluator(syntax, cfg, rules);
    const named = (name: string): Term => evaluator.named(name);
    this.shapes = new Shapes(new TermBuilder(evaluator));
    for (const name of invariants) this.shapes.readTypes(atRoot(named(name)));
    const temporal = properties.filter((name) => isTemporal(named(name)));
    const predicates = properties.filter((name) => !temporal.includes(name));
    this.conjuncts = [...new Set([...invariants, ...predicates])];
    const implied = evaluator.behaviour(temporal);
    this.#goals = {
      invariant: conjunction(this.conjuncts.map(named)),
      step: conjunction([...implied.invariants, ...implied.steps].map(termOf)),
    };
    this.instance = new Instance(evaluator, this.shapes, statesMax);
  }

  /**
   * Collects the atoms (predicates) from which lemmas are built, and the random states (probes) on
   * which they are compared.
   */
  *prepare(): Generator<void, void> {
    const { instance, shapes } = this;
    if (instance.reachable.states.length === 0)
      throw new NoSuggestion('incomplete', 'the engine cannot enumerate any initial state');
    this.#requireSafe(instance, "the cfg's constants");
    const { next } = instance.evaluator;
    const atoms = collectAtoms(shapes, [this.#goals.invariant, this.#goals.step, next]);
    const types = [...shapes.types.values()].map(({ variable, set }) => op('\\in', variable, set));
    this.#probes = randomProbes(instance, conjunction(types));
    this.#atoms = yield* usefulAtoms(atoms, this.#probes);
  }

  #requireSafe(instance: Instance, constantsDescription: string): void {
    for (const name of this.conjuncts) {
      const term = instance.evaluator.named(name);
      if (instance.reachable.states.some((state) => instance.value(term, state) === false))
        throw new NoSuggestion(
          'violated',
          `${name} is false in a reachable state, with ${constantsDescription}`,
        );
    }
  }

  #instanceOf({ constants, overrides }: ProofCounterexample): [Instance, description: string] {
    const entries = this.#input.cfg.constants.flatMap((entry): CfgConstant[] => {
      const value = Object.hasOwn(constants, entry.name) ? constants[entry.name] : undefined;
      if (value === undefined) return Object.hasOwn(overrides, entry.name) ? [entry] : [];
      return [value === constantText(entry) ? entry : { ...entry, kind: '=', value }];
    });
    return this.#instanceWith(entries);
  }

  #instanceWith(entries: readonly CfgConstant[]): [Instance, description: string] {
    const { syntax, cfg } = this.#input;
    if (cfg.constants.every((entry) => entries.includes(entry)))
      return [this.instance, "the cfg's constants"];
    const key = entries
      .filter((entry) => !isSelfNamedModelValue(entry))
      .map((entry) => `${entry.name} ${entry.kind} ${constantText(entry)}`)
      .join(', ');
    if (!this.#instances.has(key)) {
      const evaluator = new Evaluator(syntax, { ...cfg, constants: entries }, this.#rules);
      const instance = new Instance(evaluator, this.shapes, otherStatesMax);
      this.#requireSafe(instance, key);
      this.#instances.set(key, instance);
    }
    return [this.#instances.get(key)!, key];
  }

  /**
   * Requires all later lemmas to hold in a larger instance too, which exposes those that fit only
   * the cfg's sizes. `open` lists the constants that the proof leaves arbitrary. Returns undefined
   * if the assumptions allow none of them to grow.
   */
  *enlarge(open: readonly string[]): Generator<void, Suggestion['largerInstance']> {
    yield;
    const { syntax, cfg } = this.#input;
    const constants = largerConstants(syntax, cfg, this.#rules, open);
    const changed = constants.filter((entry) => !cfg.constants.includes(entry));
    if (changed.length === 0) return undefined;
    const [instance] = this.#instanceWith(constants);
    this.#strengthening?.addInstance(instance);
    const { states, isComplete } = instance.reachable;
    if (states.length === 0) return undefined;
    return {
      constants: Object.fromEntries(changed.map((entry) => [entry.name, constantText(entry)])),
      states: states.length,
      truncated: !isComplete,
    };
  }

  reject(lemma: Candidate): void {
    this.#strengthening?.reject(lemma);
  }

  /**
   * Learns from a confirmed counterexample to the conjunction of the user's invariant and `lemmas`.
   */
  *learn(counterexample: ProofCounterexample, lemmas: readonly Candidate[]): Generator<void, void> {
    yield;
    const [instance, constants] = this.#instanceOf(counterexample);
    const samples = counterexample.steps.map(({ state }) => ({
      instance,
      state: instance.evaluator.variables.map((name) => parseValue(state[name]!)),
    }));
    const last = samples.at(-1);
    const violatedLemmas = lemmas.filter(({ term }) => last && !satisfies(last, term));
    if (counterexample.reachability === 'reachable') {
      if (violatedLemmas.length === 0)
        throw new NoSuggestion(
          'violated',
          `${counterexample.title} in a real behaviour, with ${constants}`,
        );
      this.#strengthening?.addInstance(instance);
      this.#strengthening?.allow(samples);
    } else if (samples.length === 1 && violatedLemmas.length > 0) {
      for (const lemma of violatedLemmas)
        if (instance.value(lemma.term, last!.state) === undefined)
          this.#strengthening?.reject(lemma);
    } else if (satisfies(samples[0]!, this.#goals.invariant)) {
      const isLemmaAtFault = violatedLemmas.length > 0 && satisfies(last!, this.#goals.invariant);
      const step = { before: samples[0]!, after: isLemmaAtFault ? last : undefined };
      this.#solverCounterexamples.push(step);
      this.#strengthening?.addCounterexample(step);
    }
  }

  #createStrengthening(grammar: Grammar): Strengthening {
    const search = new Strengthening(
      new Learner(this.shapes, this.#atoms, grammar, this.#probes),
      this.#goals,
    );
    for (const each of [this.instance, ...this.#instances.values()]) search.addInstance(each);
    for (const step of this.#solverCounterexamples) search.addCounterexample(step);
    return search;
  }

  /**
   * Returns lemmas that exclude the counterexamples so far, as a fallback if no complete invariant
   * is found.
   */
  *firstLemmas(): Generator<void, readonly Candidate[]> {
    const search = this.#createStrengthening(grammars[0]!);
    const samples = (yield* search.findCounterexamples([], 10)).map(({ before }) => before);
    const lemmas: Candidate[] = [];
    for (const sample of samples) {
      if (!lemmas.every(({ term }) => satisfies(sample, term))) continue;
      const lemma = yield* search.learner.exclude(sample, samples);
      if (lemma !== undefined) lemmas.push(lemma);
    }
    return lemmas;
  }

  /** Returns lemmas with which the invariant has no known counterexample. */
  *conjecture(): Generator<void, readonly Candidate[]> {
    for (; this.#grammarIndex < grammars.length; this.#grammarIndex++) {
      this.#strengthening ??= this.#createStrengthening(grammars[this.#grammarIndex]!);
      if (yield* this.#strengthening.complete()) return this.#strengthening.lemmas;
      this.#strengthening = undefined;
    }
    throw new NoSuggestion(
      'incomplete',
      'short clauses over the predicates of the spec do not suffice',
    );
  }
}
