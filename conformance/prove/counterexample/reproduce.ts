// Reproduces a solver's model with the engine. Anything that cannot be checked throws.

import { isTemporal } from '../../engine/behaviour.ts';
import { fromTla } from '../../engine/fromTla.ts';
import type { Term } from '../../engine/term.ts';
import type { Lemma, Model, Obligation, Translation } from '../../smt/translation.ts';
import {
  attempt,
  conjunction,
  isUndefined,
  termOf,
  type Evaluator,
  type Row,
} from './evaluator.ts';
import { selectPart } from './formulaParts.ts';
import { Witnesses } from './witness.ts';

export class Unconfirmed extends Error {}

export type Outline = Pick<Translation, 'init' | 'actions' | 'lemmas'>;

export interface Failure {
  /** No state for an assumption, two for a step. */
  readonly states: readonly Row[];
  readonly undefinedReason?: string;
}

export class Reproduction {
  readonly isInitial: boolean;
  /** The initial predicate or action. */
  readonly action: Term | undefined;
  readonly goal: Term | undefined;
  /** Whether the goal is an action rather than a state predicate. */
  readonly isStepGoal: boolean;
  readonly #lemma: Lemma | undefined;
  readonly #hints: Row;

  constructor(
    readonly evaluator: Evaluator,
    private readonly outline: Outline,
    private readonly obligation: Obligation,
    private readonly model: Model,
  ) {
    const { kind, action, goal } = obligation;
    this.isInitial = kind === 'initiation' || action === outline.init.name;
    const named = outline.actions.find(({ name }) => name === action);
    this.action = this.isInitial
      ? evaluator.init
      : named && selectPart(evaluator, evaluator.next, named, 'action');
    if (action !== undefined && this.action === undefined)
      throw new Unconfirmed(`${action} is not an action`);
    this.#lemma = outline.lemmas.find(({ name }) => name === goal);
    this.isStepGoal = this.#lemma === undefined && named !== undefined;
    if (goal !== undefined)
      this.goal = this.#lemma ? this.#lemmaTerm(this.#lemma) : this.#property(goal);
    this.#hints = (model.args ?? []).map((each) => fromTla(each));
  }

  #lemmaTerm(lemma: Lemma): Term {
    return selectPart(this.evaluator, this.evaluator.named(lemma.invariant), lemma, 'lemma');
  }

  #property(name: string): Term {
    const whole = this.evaluator.named(name);
    if (!isTemporal(whole)) return whole;
    const { beginnings, steps, invariants } = this.evaluator.behaviour([name]);
    const ofState = this.isInitial ? beginnings : invariants;
    return conjunction((this.isStepGoal ? steps : ofState).map(termOf));
  }

  witnesses([now = [], next]: readonly Row[]): Witnesses {
    return new Witnesses(this.evaluator, now, next, this.#hints);
  }

  /** The last state or step of a path. */
  goalStates(path: readonly Row[]): readonly Row[] {
    return path.slice(this.isStepGoal ? -2 : -1);
  }

  run(expectsUndefined: boolean): Failure {
    this.#checkAssumptions();
    const start = this.isInitial ? [] : [this.#checkHypotheses(expectsUndefined)];
    const { goal } = this;
    if (goal === undefined)
      return this.#undefinedIn(start, () => {
        const step = this.#proposed(start);
        try {
          if (step !== undefined) this.witnesses(step).find(this.action!, true);
        } catch (error) {
          if (isUndefined(error)) throw error;
        }
        this.#search(start, () => false);
      });
    let undefinedReason: string | undefined;
    const evaluate = attempt(() => this.evaluator.compile(goal));
    const fails = (path: readonly Row[]): boolean => {
      const states = this.goalStates(path);
      const value = attempt(() => evaluate?.(states[0]!, states[1]));
      if (value !== undefined) return value === false && !expectsUndefined;
      try {
        return this.witnesses(states).find(goal, false) !== undefined && !expectsUndefined;
      } catch (error) {
        if (!expectsUndefined || !isUndefined(error)) throw error;
        undefinedReason = error.message;
        return true;
      }
    };
    const states = this.#failingPath(start, fails);
    if (states !== undefined)
      return { states, ...(undefinedReason !== undefined && { undefinedReason }) };
    const result = expectsUndefined ? 'has a value' : 'holds';
    const where = this.action ? `whatever ${this.obligation.action} does` : 'in this state';
    throw new Unconfirmed(
      `${this.obligation.goal} ${result} ${where}; the solver may have resolved a CHOOSE differently`,
    );
  }

  #failingPath(
    start: readonly Row[],
    fails: (path: readonly Row[]) => boolean,
  ): readonly Row[] | undefined {
    const { action } = this;
    if (action === undefined) return fails(start) ? start : undefined;
    const step = this.#proposed(start);
    if (step && attempt(() => this.witnesses(step).find(action, true)) && fails(step)) return step;
    const found = this.#search(start, (state) => fails([...start, state]));
    return found && [...start, found];
  }

  #proposed(start: readonly Row[]): readonly Row[] | undefined {
    const { after } = this.model;
    return after && [...start, this.evaluator.row(after)];
  }

  #search([now]: readonly Row[], isWanted: (state: Row) => boolean): Row | undefined {
    return this.evaluator.search(this.action!, now ? 'step' : 'init')(now ?? [], isWanted);
  }

  #undefinedIn(states: readonly Row[], evaluate: () => void): Failure {
    try {
      evaluate();
    } catch (error) {
      if (isUndefined(error)) return { states, undefinedReason: error.message };
      throw error;
    }
    throw new Unconfirmed('every expression that the engine evaluates has a value');
  }

  #require(term: Term, states: readonly Row[], what: string): void {
    if (this.witnesses(states).find(term, true) === undefined)
      throw new Unconfirmed(`${what} is false in the solver's model`);
  }

  #checkAssumptions(): void {
    const { syntax, reader } = this.evaluator;
    for (const { body, span } of syntax.assumptions)
      if (body !== undefined)
        this.#require(reader.term(body), [], `the assumption at ${span.module}.tla:${span.line}`);
  }

  #checkHypotheses(expectsUndefined: boolean): Row {
    if (this.model.before === undefined)
      throw new Unconfirmed("the solver's state has no finite representation");
    const before = this.evaluator.row(this.model.before);
    for (const lemma of this.outline.lemmas) {
      // A lemma must be defined given only those before it.
      if (expectsUndefined && this.action === undefined && lemma === this.#lemma) break;
      this.#require(this.#lemmaTerm(lemma), [before], `the hypothesis ${lemma.name}`);
    }
    return before;
  }
}
