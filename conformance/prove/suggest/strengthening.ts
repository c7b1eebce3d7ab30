// Adds lemmas until the engine finds no more counterexamples to induction. It samples them by a
// random walk within the invariant, so the result is a conjecture that the solver must check.

import { StateTable } from '../../engine/stateTable.ts';
import type { Term } from '../../engine/term.ts';
import type { Row } from '../counterexample/evaluator.ts';
import type { Instance, Sample } from './instance.ts';
import { satisfies, type Candidate, type Learner } from './learner.ts';

export interface Goals {
  /** The user's part of the inductive invariant. */
  readonly invariant: Term;
  /** What it must imply about each step and its first state. */
  readonly step: Term;
}

/** An inductive invariant must exclude `before` or include `after`. */
export interface Step {
  readonly before: Sample;
  /** Undefined if `before` must be excluded in any case. */
  readonly after: Sample | undefined;
}

const batchSize = 40;
const walkLengths = [1, 1, 1, 2, 2, 3, 5, 8, 13, 60];
const quickWalks = 400;
const thoroughWalks = 6_000;

const allHold = (lemmas: readonly Candidate[], sample: Sample): boolean =>
  lemmas.every(({ term }) => satisfies(sample, term));

const refutes = ({ before, after }: Step, lemmas: readonly Candidate[]): boolean =>
  (after === undefined || !allHold(lemmas, after)) && allHold(lemmas, before);

export class Strengthening {
  lemmas: readonly Candidate[] = [];
  readonly #instances: Instance[] = [];
  readonly #steps: Step[] = [];

  constructor(
    readonly learner: Learner,
    private readonly goals: Goals,
  ) {}

  addInstance(instance: Instance): void {
    if (this.#instances.includes(instance)) return;
    this.#instances.push(instance);
    this.allow(instance.reachable.states.map((state) => ({ instance, state })));
  }

  addStep(step: Step): void {
    this.addInstance(step.before.instance);
    this.#steps.push(step);
  }

  allow(samples: readonly Sample[]): void {
    this.learner.allow(samples);
    this.lemmas = this.lemmas.filter(({ term }) => samples.every((each) => satisfies(each, term)));
  }

  reject(lemma: Candidate): void {
    this.learner.rejected.add(lemma.text);
    this.lemmas = this.lemmas.filter((each) => each !== lemma);
  }

  /** Returns false if the learner's clauses cannot make the invariant inductive. */
  *complete(): Generator<void, boolean> {
    for (;;) {
      let open = yield* this.counterexamples(this.lemmas, batchSize);
      if (open.length === 0) {
        yield* this.#prune();
        open = yield* this.counterexamples(this.lemmas, batchSize, thoroughWalks);
      }
      if (open.length === 0) return true;
      while (open.length > 0) {
        const { before, after } = open[0]!;
        const others = open.slice(0, batchSize).map((step) => step.before);
        const lemma = yield* this.learner.exclude(before, others);
        if (lemma !== undefined) this.lemmas = [...this.lemmas, lemma];
        // Every invariant in this grammar includes `before`, so an inductive one includes `after`.
        else if (after === undefined || !this.#allowFrom(after)) return false;
        open = open.filter((step) => refutes(step, this.lemmas));
      }
    }
  }

  /** Allows a random behaviour from the sample. Returns false if that violates the invariant. */
  #allowFrom(sample: Sample): boolean {
    const { instance } = sample;
    const path = [sample];
    while (path.length < 10) {
      const state = instance.pick(instance.successors(path.at(-1)!.state));
      if (state === undefined) break;
      path.push({ instance, state });
    }
    if (!path.every((each) => satisfies(each, this.goals.invariant))) return false;
    this.allow(path);
    return true;
  }

  /** Tries to drop each lemma, together with those that are not inductive without it. */
  *#prune(): Generator<void, void> {
    for (const lemma of this.lemmas.toSorted((a, b) => b.text.length - a.text.length)) {
      let rest = this.lemmas.filter((each) => each !== lemma);
      while (rest.length < this.lemmas.length) {
        const [step] = yield* this.counterexamples(rest, 1);
        if (step === undefined) this.lemmas = rest;
        const after = step?.after;
        if (after === undefined) break;
        rest = rest.filter(({ term }) => satisfies(after, term));
      }
    }
  }

  *counterexamples(
    lemmas: readonly Candidate[],
    wanted: number,
    walks = quickWalks,
  ): Generator<void, Step[]> {
    const found = this.#steps.filter((step) => refutes(step, lemmas));
    yield;
    if (found.length > 0) return found;
    const visited = new StateTable(this.#instances[0]!.evaluator.variables.length);
    for (let i = 0; i < walks && found.length < wanted; i++) {
      if (found.length > 0 && i >= quickWalks) break;
      const start = this.#start();
      const step =
        start && this.#walk(start, walkLengths[i % walkLengths.length]!, lemmas, visited);
      if (step !== undefined) found.push(step);
      yield;
    }
    this.#steps.push(...found);
    return found;
  }

  #start(): Sample | undefined {
    const first = this.#instances[0]!;
    // The next counterexample is often a predecessor or a variant of an earlier one.
    if (this.#steps.length > 0 && first.below(3) === 0) return first.pick(this.#steps)!.before;
    const instance = first.below(2) === 0 ? first : first.pick(this.#instances)!;
    const { states } = instance.reachable;
    // States near the initial ones are few, but enable the most actions.
    const state = states[first.below(states.length ** first.pick([0.4, 0.7, 1, 1])!)];
    return state && { instance, state };
  }

  #walk(
    start: Sample,
    length: number,
    lemmas: readonly Candidate[],
    visited: StateTable,
  ): Step | undefined {
    const { invariant, step } = this.goals;
    const { instance } = start;
    let current = start.state;
    for (let i = 0; i < length; i++) {
      let state: Row = current;
      for (let changes = instance.below(3); changes >= 0; changes--)
        state = instance.mutated(state);
      const before = { instance, state };
      if (!allHold(lemmas, before) || !satisfies(before, invariant)) continue;
      const isVisited = instance === this.#instances[0] && visited.add(state) < 0;
      const successors = isVisited ? [] : instance.successors(state);
      for (const next of successors) {
        if (
          instance.value(invariant, next) === false ||
          instance.value(step, state, next) === false
        )
          return { before, after: undefined };
        const after = { instance, state: next };
        if (!allHold(lemmas, after)) return { before, after };
      }
      current = instance.below(4) === 0 ? (instance.pick(successors) ?? state) : state;
    }
    return undefined;
  }
}
