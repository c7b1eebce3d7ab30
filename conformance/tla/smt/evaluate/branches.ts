// Splits an action into branches, as TLC does when it generates successors. A branch is one way to
// satisfy the action: a condition, and the values that it assigns to variables. `x' = e`
// substitutes `e` for `x'`, so nothing is assumed about the type of the next state: that is left to
// be proved.

import { and, anyOf, not } from '../logic/operators.ts';
import { FALSE, TRUE, type Expr } from '../logic/expr.ts';
import { exists, substitute } from '../logic/rewrite.ts';
import { arbitrary, FreeUnknowns, Slot, unknownsFor } from '../symbolic/arbitrary.ts';
import { substituteValue } from '../symbolic/derivedSets.ts';
import { elementLayouts } from '../symbolic/layout.ts';
import { singletonPart } from '../symbolic/sets.ts';
import { powerSet } from '../symbolic/typeSets.ts';
import {
  constantElements,
  isEnumerated,
  maxTableSize,
  scalar,
  type Part,
  type SetValue,
  type Value,
} from '../symbolic/value.ts';
import { Untranslatable } from '../translation.ts';
import { quantifierBoundsOf } from './binders.ts';
import { armCondition, noCaseAppliesMessage } from './builtins.ts';
import {
  Evaluator,
  limitRecursion,
  withLocation,
  type Environment,
  type Rule,
  type StateReader,
} from './evaluator.ts';
import { builtinOf, operandsOf, type Closure } from './scope.ts';

export interface GuardedBranch {
  readonly guard: Expr;
  readonly assigned: ReadonlyMap<string, Value>;
  /**
   * The SMT variables of `guard` that are existentially quantified. Empty except within ENABLED.
   */
  readonly variables: readonly Expr[];
}

export const emptyBranch: GuardedBranch = { guard: TRUE, assigned: new Map(), variables: [] };

const maxBranches = 1000;

class UnassignedVariableError extends Untranslatable {}

export const assignedState =
  ({ assigned }: GuardedBranch): StateReader =>
  (name) => {
    const value = assigned.get(name);
    if (value !== undefined) return value;
    throw new UnassignedVariableError(
      `the new value of ${name} is used before it is assigned`,
      'as for TLC, assign it first with = or \\in',
    );
  };

function restrict(branch: GuardedBranch, condition: Expr): readonly GuardedBranch[] {
  const guard = and(branch.guard, condition);
  return guard === FALSE ? [] : [{ ...branch, guard }];
}

const unchangedFormula = ({ term, scope }: Closure): Closure => ({
  term: { kind: 'builtin', name: 'UNCHANGED', args: [term], span: term.span },
  scope,
});

/**
 * Returns symbolic values (witnesses) that together can stand for any element of a set. Each comes
 * as a `Part`: the value, and the guard under which it belongs to the set.
 */
type WitnessGenerator = (set: SetValue, name: string) => readonly Part[];

/**
 * An existential quantifier in a hypothesis is skolemized: its variables become fresh constants.
 */
export const skolemWitnesses =
  (maxSize: number | undefined): WitnessGenerator =>
  (set, name) => {
    const slot = new Slot(new FreeUnknowns(maxSize), name);
    const parts = set.superset || elementLayouts(set) ? [] : set.parts(maxTableSize);
    if (isEnumerated(parts)) {
      const value = arbitrary(set, slot);
      return [singletonPart(value, set.has(value))];
    }
    // Otherwise each part (a subset with a simple description) gets its own witness, because the
    // part's guard is much simpler for the solver than a membership test on the whole set.
    return parts.map((part, i) => {
      const substitution = unknownsFor(part, slot.child(i));
      return singletonPart(
        substituteValue(part.value, substitution),
        substitute(part.guard, substitution),
      );
    });
  };

export class Brancher {
  readonly #evaluators = new WeakMap<GuardedBranch['assigned'], Evaluator>();

  constructor(
    readonly environment: Environment,
    /** The current state. Undefined for an initial predicate, which assigns unprimed variables. */
    readonly state: StateReader | undefined,
    readonly witnesses: WitnessGenerator,
  ) {}

  /**
   * Returns branches whose disjunction is equivalent to the conjunction of `baseBranch` and `formula`.
   */
  branches(formula: Closure, baseBranch: GuardedBranch): readonly GuardedBranch[] {
    return withLocation(formula.term.span, () => {
      try {
        return restrict(
          baseBranch,
          this.evaluateIn(baseBranch, (e) => e.boolean(formula)),
        );
      } catch (error) {
        const branches =
          error instanceof UnassignedVariableError
            ? this.#assigningBranches(formula, baseBranch)
            : undefined;
        if (branches === undefined) throw error;
        return branches;
      }
    });
  }

  conjunction(formulas: readonly Closure[], baseBranch: GuardedBranch): readonly GuardedBranch[] {
    let branches: readonly GuardedBranch[] = [baseBranch];
    for (const formula of formulas) {
      branches = branches.flatMap((each) => this.branches(formula, each));
      if (branches.length > maxBranches)
        throw new Untranslatable(`an action has more than ${maxBranches} branches`);
    }
    return branches;
  }

  /** Returns the body of an `\E` once for each combination of witnesses for its variables. */
  instantiateExists(
    formula: Closure,
    baseBranch: GuardedBranch,
  ): readonly { body: Closure; branch: GuardedBranch }[] {
    return this.evaluateIn(baseBranch, (e) => quantifierBoundsOf(e, formula)).reduce(
      (found, bound) =>
        found.flatMap(({ body, branch }) =>
          this.#pickElement(bound.set, bound.name, branch).map(([value, each]) => ({
            body: bound.bind(body, value),
            branch: each,
          })),
        ),
      [{ body: operandsOf(formula)[0]!, branch: baseBranch }],
    );
  }

  /** Runs `evaluate` with the branch's assignments as the new state, and under its guard. */
  evaluateIn<T>(branch: GuardedBranch, evaluate: (e: Evaluator) => T): T {
    const { environment, state } = this;
    const next = assignedState(branch);
    const e =
      this.#evaluators.get(branch.assigned) ??
      (state ? new Evaluator(environment, state, next) : new Evaluator(environment, next));
    this.#evaluators.set(branch.assigned, e);
    return environment.definedness.underGuard(branch, () => evaluate(e));
  }

  #pickElement(
    set: SetValue,
    name: string,
    baseBranch: GuardedBranch,
  ): readonly (readonly [Value, GuardedBranch])[] {
    return this.witnesses(set, name).flatMap(({ variables, guard, value }) =>
      restrict({ ...baseBranch, variables: [...baseBranch.variables, ...variables] }, guard).map(
        (branch) => [value, branch] as const,
      ),
    );
  }

  /** Splits a formula that assigns variables. Undefined if the formula cannot assign any. */
  #assigningBranches(
    formula: Closure,
    baseBranch: GuardedBranch,
  ): readonly GuardedBranch[] | undefined {
    const { term } = formula;
    const definition = this.environment.names.unfold(formula);
    if (definition !== undefined) {
      const enter = (): readonly GuardedBranch[] => this.branches(definition, baseBranch);
      return term.kind === 'call' ? limitRecursion(term.operator.name, enter) : enter();
    }
    const operands = operandsOf(formula);
    const [a, b, c] = operands;
    switch (builtinOf(formula) ?? '') {
      case '\\land':
        return this.conjunction(operands, baseBranch);
      case '\\lor':
        return operands.flatMap((each) => this.branches(each, baseBranch));
      case '$BoundedExists':
        return this.instantiateExists(formula, baseBranch).flatMap((each) =>
          this.branches(each.body, each.branch),
        );
      case '$BoundedForall':
        return this.#forAll(formula, baseBranch);
      case '$IfThenElse':
        return this.#conditionalBranches(a!, b!, baseBranch, (otherwise) =>
          this.branches(c!, otherwise),
        );
      case '=>':
        return this.#conditionalBranches(a!, b!, baseBranch, (otherwise) => [otherwise]);
      case '$Case':
        return this.#cases(operands, formula, baseBranch);
      case 'UNCHANGED':
        return this.#unchanged(a!, baseBranch);
      case '$SquareAct':
        return [a!, unchangedFormula(b!)].flatMap((each) => this.branches(each, baseBranch));
      case '$AngleAct':
        return this.branches(a!, baseBranch).flatMap((each) =>
          restrict(each, not(this.evaluateIn(each, (e) => e.boolean(unchangedFormula(b!))))),
        );
      default:
        return this.#assignment(formula, baseBranch);
    }
  }

  #forAll(formula: Closure, baseBranch: GuardedBranch): readonly GuardedBranch[] | undefined {
    let bodies = operandsOf(formula);
    for (const bound of this.evaluateIn(baseBranch, (e) => quantifierBoundsOf(e, formula))) {
      const elements = constantElements(bound.set, maxTableSize);
      if (elements === undefined || bodies.length > maxBranches) return undefined;
      bodies = bodies.flatMap((body) => elements.map((each) => bound.bind(body, each)));
    }
    return this.conjunction(bodies, baseBranch);
  }

  #conditionalBranches(
    condition: Closure,
    then: Closure,
    baseBranch: GuardedBranch,
    otherwise: (baseBranch: GuardedBranch) => readonly GuardedBranch[],
  ): readonly GuardedBranch[] {
    const holds = this.evaluateIn(baseBranch, (e) => armCondition(e, condition));
    return [
      ...restrict(baseBranch, holds).flatMap((each) => this.branches(then, each)),
      ...restrict(baseBranch, not(holds)).flatMap(otherwise),
    ];
  }

  #cases(
    [arm, ...others]: readonly Closure[],
    whole: Closure,
    baseBranch: GuardedBranch,
  ): readonly GuardedBranch[] {
    if (arm === undefined) {
      this.evaluateIn(baseBranch, (e) => e.require(whole, noCaseAppliesMessage, () => FALSE));
      return [];
    }
    const [condition, then] = operandsOf(arm);
    return this.#conditionalBranches(condition!, then!, baseBranch, (each) =>
      this.#cases(others, whole, each),
    );
  }

  #unchanged(operand: Closure, baseBranch: GuardedBranch): readonly GuardedBranch[] | undefined {
    const resolved = this.environment.names.resolve(operand);
    if (builtinOf(resolved) === '$Tuple')
      return this.conjunction(operandsOf(resolved).map(unchangedFormula), baseBranch);
    const { term } = resolved;
    if (term.kind !== 'variable' || this.state === undefined) return undefined;
    return [assign(baseBranch, term.name, this.state(term.name))];
  }

  /** The variable that `operand` denotes in the new state. */
  #assignedVariable(operand: Closure): string | undefined {
    const { names } = this.environment;
    let resolved = names.resolve(operand);
    if (this.state !== undefined) {
      if (builtinOf(resolved) !== "'") return undefined;
      resolved = names.resolve(operandsOf(resolved)[0]!);
    }
    return resolved.term.kind === 'variable' ? resolved.term.name : undefined;
  }

  #assignment(formula: Closure, baseBranch: GuardedBranch): readonly GuardedBranch[] | undefined {
    const operator = builtinOf(formula);
    if (operator !== '=' && operator !== '\\in' && operator !== '\\subseteq') return undefined;
    const [left, right] = operandsOf(formula);
    const name = this.#assignedVariable(left!);
    if (name === undefined || baseBranch.assigned.has(name)) return undefined;
    if (operator === '=')
      return [this.evaluateIn(baseBranch, (e) => assign(baseBranch, name, e.value(right!)))];
    const set = this.evaluateIn(baseBranch, (e) => e.set(right!));
    return this.#pickElement(operator === '\\in' ? set : powerSet(set), name, baseBranch).map(
      ([value, branch]) => assign(branch, name, value),
    );
  }
}

function assign(branch: GuardedBranch, name: string, value: Value): GuardedBranch {
  return { ...branch, assigned: new Map(branch.assigned).set(name, value) };
}

/**
 * Whether the enclosing INSTANCEs only map variables to distinct variables. ENABLED does not
 * commute with any other substitution.
 */
function renamesOnly({ names }: Environment, { scope }: Closure): boolean {
  const targets = [...scope.instance.substitutions]
    .filter(([id]) => names.isVariable(id))
    .map(([, replacement]) => names.resolve(replacement).term)
    .map((term) => (term.kind === 'variable' ? term.name : undefined));
  return !targets.includes(undefined) && new Set(targets).size === targets.length;
}

export const enabled: Rule = ({ environment, state }, [action], whole) => {
  if (!renamesOnly(environment, whole))
    throw new Untranslatable('ENABLED within a refinement mapping is unsupported');
  // Without this conversion, an unassigned variable of the enclosing action would be mistaken for
  // an unassigned variable of this action.
  const current: StateReader = (name) => {
    try {
      return state(name);
    } catch (error) {
      throw error instanceof UnassignedVariableError
        ? new Untranslatable(error.message, error.hint)
        : error;
    }
  };
  const brancher = new Brancher(environment, current, (set) => set.parts(maxTableSize));
  const branches = brancher.branches(action!, emptyBranch);
  return scalar(anyOf(branches.map(({ variables, guard }) => exists(variables, guard))));
};
