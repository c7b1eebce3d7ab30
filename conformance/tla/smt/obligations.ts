// Builds the proof obligations of an inductive invariant, as SMT queries that must be
// unsatisfiable. The lemmas are the invariant's conjuncts, and the type lemmas are those that give
// the variables their types. An expression is "defined" if it has a value; a function applied
// outside its domain has none.
//
// The induction hypothesis is that every lemma is defined and true. The symbolic representation of
// a state relies on the type lemmas, so each of them is proved both defined and true after every
// step. For any other lemma, definedness is proved only once, for all representable states that
// satisfy the lemmas before it.
//
// An intermediate lemma is not part of the induction. It is proved defined and true in every state
// that satisfies the invariant and the intermediate lemmas before it. It may therefore be assumed
// wherever the whole invariant is: in the state before a step, and never in the state after it.

import { writtenOperator, type Behaviour } from '../engine/entry/terms.ts';
import type { Span } from '../spec/syntax.ts';
import type { Constants } from './constants.ts';
import {
  assignedState,
  Brancher,
  emptyBranch,
  skolemWitnesses,
  type GuardedBranch,
} from './evaluate/branches.ts';
import type { ResultWithConditions, Condition } from './evaluate/definedness.ts';
import { Evaluator, withLocation, type Environment } from './evaluate/evaluator.ts';
import { builtinOf, operandsOf, type Closure } from './evaluate/scope.ts';
import { typeInvariantName, type Invariant, type LemmaFormula } from './lemmas.ts';
import { allOf, and, implies, not } from './logic/operators.ts';
import { call as applySymbol, FALSE, nextId, TRUE, type Expr } from './logic/expr.ts';
import { simplifyAssuming } from './logic/rewrite.ts';
import { Script } from './logic/script.ts';
import { findModel } from './findModel.ts';
import { findSuspects } from './suspects.ts';
import type { Value } from './symbolic/value.ts';
import {
  Untranslatable,
  type Named,
  type Obligation,
  type Query,
  type Satisfiability,
  type SelectableScript,
} from './translation.ts';

// One branch of the initial predicate or of an action, which assigns every variable.

interface Step extends GuardedBranch {
  /** The action's arguments, which are evaluated only to show a counterexample. */
  readonly args: () => readonly Value[];
}

export interface Action extends Named {
  readonly steps: Step[];
  readonly conditions: Condition[];
}

interface Call extends Named {
  readonly args: readonly Closure[];
}

function requireComplete(action: Action, variables: readonly string[]): Action {
  for (const { assigned } of action.steps) {
    const missing = variables.filter((name) => !assigned.has(name));
    if (missing.length > 0)
      throw new Untranslatable(
        `${action.name} does not always assign ${missing.join(', ')}`,
        'assign every variable in every branch, or list it in UNCHANGED',
        action.span,
      );
  }
  return action;
}

export function readInit(
  environment: Environment,
  { initial }: Behaviour,
  variables: readonly string[],
  cfgName = 'Init',
): Action {
  const { names, definedness, atoms } = environment;
  const first = initial[0]?.term;
  if (first === undefined) throw new Untranslatable('the specification has no initial predicate');
  const { name, span } = writtenOperator(first) ?? { ...first, name: cfgName };
  const brancher = new Brancher(environment, undefined, skolemWitnesses(atoms.maxSize));
  const formulas = initial.map((part) => names.closureOf(part));
  const { result, conditions } = definedness.collect(() =>
    brancher.conjunction(formulas, emptyBranch),
  );
  const steps = result.map((branch) => ({ ...branch, args: () => [] }));
  return requireComplete({ name, span, steps, conditions: [...conditions] }, variables);
}

/**
 * Splits the next-state relation into actions. As in TLC, an action is the last definition reached
 * through disjunctions and `\E`.
 */
export function readActions(
  environment: Environment,
  { next }: Behaviour,
  state: ReadonlyMap<string, Value>,
  cfgName = 'Next',
): readonly Action[] {
  if (next === undefined) throw new Untranslatable('the specification has no next-state action');
  const { names, definedness, atoms } = environment;
  const witnesses = skolemWitnesses(atoms.maxSize);
  const brancher = new Brancher(environment, (name) => state.get(name)!, witnesses);
  const actions = new Map<string, Action>();

  /**
   * `from` is the branch that leads to the formula. If there is none, `visit` only finds the names
   * of actions that are never enabled.
   */
  const visit = (formula: Closure, call: Call, from: GuardedBranch | undefined): void => {
    const { term } = formula;
    const definition = names.unfold(formula);
    const operands = operandsOf(formula);
    if (definition !== undefined) {
      const written = writtenOperator(term);
      if (written === undefined) return visit(definition, call, from);
      const { name, span } = written;
      return visit(definition, { name, span, args: operands }, from);
    }
    if (builtinOf(formula) === '\\lor') return operands.forEach((each) => visit(each, call, from));
    if (builtinOf(formula) !== '$BoundedExists') return addAction(formula, call, from);
    const instances = from
      ? collectConditions(formula, () => brancher.instantiateExists(formula, from))
      : [];
    if (instances.length === 0) visit(operands[0]!, call, undefined);
    for (const { body, branch } of instances) visit(body, call, branch);
  };

  // The definedness conditions of a quantifier's set are assigned to the first action within it.
  const pendingConditions: Condition[] = [];
  const collectConditions = <T>({ term }: Closure, evaluate: () => T): T => {
    const { result, conditions } = definedness.collect(() => withLocation(term.span, evaluate));
    pendingConditions.push(...conditions);
    return result;
  };

  const addAction = (formula: Closure, call: Call, from: GuardedBranch | undefined): void => {
    const { name, span } = call;
    const action = actions.get(name) ?? { name, span, steps: [], conditions: [] };
    actions.set(name, action);
    for (const branch of from
      ? collectConditions(formula, () => brancher.branches(formula, from))
      : []) {
      const args = (): Value[] =>
        brancher.evaluateIn(branch, (evaluator) => call.args.map((a) => evaluator.value(a)));
      action.steps.push({ ...branch, args });
    }
    action.conditions.push(...pendingConditions.splice(0));
  };

  visit(names.closureOf(next), { name: cfgName, span: next.term.span, args: [] }, emptyBranch);
  return [...actions.values()].map((action) => requireComplete(action, [...state.keys()]));
}

/**
 * A property, as the formulas that must hold in every state, in the initial states, and on every
 * step.
 */
export interface Property extends Named {
  readonly always: readonly Closure[];
  readonly initially: readonly Closure[];
  readonly eachStep: readonly Closure[];
}

interface Hypothesis extends ResultWithConditions<Expr> {
  readonly lemma: LemmaFormula;
  readonly isType: boolean;
}

interface Premises {
  /** Undefined if there is no state before the step. */
  readonly hypotheses?: readonly Hypothesis[] | undefined;
  readonly step?: Step;
}

function obligation(
  kind: Obligation['kind'],
  action: Named | undefined,
  goal: Named | undefined,
  queries: readonly Query[],
): Obligation {
  const id = `${kind}/${action?.name ?? ''}/${goal?.name ?? ''}`;
  const { span } = (goal ?? action)!;
  return { id, kind, action: action?.name, goal: goal?.name, span, queries };
}

function selectableScript(
  assertions: readonly Expr[],
  hypotheses: readonly Hypothesis[],
  hasTriggerHints?: boolean,
): SelectableScript {
  const lemmas = hypotheses.filter(({ isType }) => !isType);
  const selectors = lemmas.map(() =>
    applySymbol({ id: nextId(), name: 'lemma', sort: 'Bool' }, []),
  );
  const selected = lemmas.map(({ result }, i) => implies(selectors[i]!, result));
  const script = new Script([...selected, ...assertions], selectors, hasTriggerHints);
  return {
    text: script.text,
    selectors: new Map(lemmas.map(({ lemma }, i) => [lemma.name, script.textOf(selectors[i]!)])),
  };
}

export class Obligations {
  readonly #current: Evaluator;
  /** The conjuncts of the invariant. */
  readonly #inductive: readonly Hypothesis[];
  /** Those conjuncts, and then the intermediate lemmas. */
  readonly #hypotheses: readonly Hypothesis[];
  /** The state predicates that have simplified to TRUE. */
  readonly #tautologies = new Set<Closure>();

  constructor(
    readonly constants: Constants,
    readonly invariant: Invariant,
    intermediate: readonly LemmaFormula[],
    readonly init: Action,
    readonly actions: readonly Action[],
  ) {
    const { types, others, state } = invariant;
    this.#current = new Evaluator(constants.environment, (name) => state.get(name)!);
    this.#hypotheses = [...types, ...others, ...intermediate].map((lemma) => ({
      ...this.#evaluateChecked(this.#current, lemma.formula),
      lemma,
      isType: types.includes(lemma),
    }));
    this.#inductive = this.#hypotheses.slice(0, types.length + others.length);
  }

  definedness(): readonly Obligation[] {
    const lemmaObligations = this.#inductive.flatMap(({ lemma, isType, conditions }, i) => {
      if (isType) return [];
      const hypotheses = this.#inductive.slice(0, i);
      return obligation(
        'definedness',
        undefined,
        lemma,
        this.#definednessQueries({ hypotheses }, conditions),
      );
    });
    const actionObligations = [this.init, ...this.actions].map((action) => {
      const queries = this.#definednessQueries(this.#premises(action), action.conditions);
      return obligation('definedness', action, undefined, queries);
    });
    return [...lemmaObligations, ...actionObligations];
  }

  /** The obligation of a lemma that is one of the `properties` is also that of the property. */
  intermediateLemmas(properties: readonly string[]): readonly Obligation[] {
    return this.#hypotheses.flatMap(({ lemma, result, conditions }, i) => {
      if (i < this.#inductive.length) return [];
      const premises = { hypotheses: this.#hypotheses.slice(0, i) };
      const queries = [
        ...this.#definednessQueries(premises, conditions),
        ...this.#query(premises, not(result)),
      ];
      const isTrivial =
        result === TRUE && properties.includes(lemma.name) && !typeInvariantName.test(lemma.name);
      return { ...obligation('implication', undefined, lemma, queries), isTrivial };
    });
  }

  induction(): readonly Obligation[] {
    return [this.init, ...this.actions].flatMap((action) => {
      const kind = action === this.init ? 'initiation' : 'consecution';
      const evaluators = action.steps.map((step) => this.#stepEvaluator(step).primed);
      return this.#inductive.map(({ lemma, isType }) => {
        const queries = action.steps.flatMap((step, i) => {
          const [premises, after] = [{ ...this.#premises(action), step }, evaluators[i]!];
          return isType
            ? this.#validityQueries(premises, after, [lemma.formula])
            : this.#query(premises, not(after.boolean(lemma.formula)));
        });
        return obligation(kind, action, lemma, queries);
      });
    });
  }

  implication(property: Property): readonly Obligation[] {
    const { always, initially, eachStep } = property;
    const stepObligations = [this.init, ...this.actions].flatMap((action) => {
      const formulas = action === this.init ? initially : eachStep;
      if (formulas.length === 0) return [];
      const queries = action.steps.flatMap((step) => {
        const evaluator =
          action === this.init ? this.#stepEvaluator(step).primed : this.#stepEvaluator(step);
        return this.#validityQueries({ ...this.#premises(action), step }, evaluator, formulas);
      });
      return obligation('implication', action, property, queries);
    });
    if (always.length === 0) return stepObligations;
    const queries = this.#validityQueries({ hypotheses: this.#hypotheses }, this.#current, always);
    // The representation of a state satisfies its types by construction.
    const isTrivial =
      stepObligations.length === 0 &&
      !typeInvariantName.test(property.name) &&
      !this.invariant.types.some(({ name }) => name === property.name) &&
      always.every((formula) => this.#tautologies.has(formula));
    const stateObligation = obligation('implication', undefined, property, queries);
    return [{ ...stateObligation, isTrivial }, ...stepObligations];
  }

  satisfiability(assumptionsAt: Span): readonly Satisfiability[] {
    // The intermediate lemmas follow from these, and would only make a model harder to find.
    const hypotheses = this.#inductive;
    const checkFor = (action: Action): Satisfiability => ({
      kind: action === this.init ? 'init' : 'action',
      name: action.name,
      span: action.span,
      queries: action.steps.flatMap((step) =>
        this.#query({ ...this.#premises(action, hypotheses), step }, TRUE),
      ),
    });
    const { invariant: name, span } = hypotheses.at(-1)!.lemma;
    return [
      { kind: 'assumptions', name: 'ASSUME', span: assumptionsAt, queries: this.#query({}, TRUE) },
      checkFor(this.init),
      { kind: 'invariant', name, span, queries: this.#query({ hypotheses }, TRUE) },
      ...this.actions.map(checkFor),
    ];
  }

  #premises(action: Action, hypotheses = this.#hypotheses): Premises {
    return { hypotheses: action === this.init ? undefined : hypotheses };
  }

  #stepEvaluator(step: Step): Evaluator {
    return new Evaluator(this.constants.environment, this.#current.state, assignedState(step));
  }

  #evaluateChecked(evaluator: Evaluator, formula: Closure): ResultWithConditions<Expr> {
    return evaluator.definedness.collect(() => evaluator.boolean(formula));
  }

  #definednessQueries(premises: Premises, conditions: readonly Condition[]): readonly Query[] {
    return conditions.flatMap(({ formula, reason, span }) =>
      this.#query(premises, not(formula)).map((query) => ({
        ...query,
        undefinedAt: { reason, span },
      })),
    );
  }

  #validityQueries(
    premises: Premises,
    evaluator: Evaluator,
    formulas: readonly Closure[],
  ): Query[] {
    return formulas.flatMap((formula) => {
      const { result, conditions } = this.#evaluateChecked(evaluator, formula);
      if (result === TRUE && evaluator === this.#current) this.#tautologies.add(formula);
      return [
        ...this.#definednessQueries(premises, conditions),
        ...this.#query(premises, not(result)),
      ];
    });
  }

  /** Returns no query if the formula plainly contradicts the premises. */
  #query({ hypotheses, step }: Premises, formula: Expr): readonly Query[] {
    const { assumptions, values, environment } = this.constants;
    const assumed = (lemmas?: readonly string[]): readonly Hypothesis[] =>
      (hypotheses ?? []).filter(
        ({ lemma, isType }) => isType || (lemmas?.includes(lemma.name) ?? true),
      );
    const premises = (lemmas?: readonly string[]): readonly Expr[] => [
      assumptions,
      ...assumed(lemmas).map(({ result }) => result),
      step?.guard ?? TRUE,
    ];
    const allPremises = allOf(premises());
    const simplified = simplifyAssuming(allPremises, formula);
    if (and(allPremises, simplified) === FALSE) return [];
    const assertions: Query['assertions'] = (lemmas) => [...premises(lemmas), simplified];
    const symbolicModel = {
      atoms: environment.atoms,
      constants: values,
      before: hypotheses && this.invariant.state,
      after: step?.assigned,
      args: step?.args,
    };
    return [
      {
        assertions,
        script: (lemmas, hasTriggerHints) =>
          new Script(assertions(lemmas), [], hasTriggerHints).text,
        selectableScript: (hasTriggerHints) =>
          selectableScript(assertions([]), hypotheses ?? [], hasTriggerHints),
        suspects: (subject, lemmas) =>
          findSuspects([
            { ...subject, formula: simplified },
            ...assumed(lemmas).map(({ lemma, result }) => ({ ...lemma, formula: result })),
            { ...subject, name: 'the action', formula: step?.guard ?? TRUE },
            { ...subject, name: 'ASSUME', formula: assumptions },
          ]),
        isExact: () => new Script(assertions()).isExact,
        findModel: (send) => findModel(assertions(), symbolicModel, send),
      },
    ];
  }
}
