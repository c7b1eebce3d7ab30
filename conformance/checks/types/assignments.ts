// Infers the types of variables from the values that Init and the actions assign to them, by
// joining those types until they reach a fixed point.
//
// Invariant: if the search may have missed an assignment, every inferred type is unknown.

import { UnsupportedError } from '../../tla/engine/entry/values.ts';
import type { Term } from '../../tla/engine/entry/terms.ts';
import { isApplication, TypeScope, type Closure, type ExpressionTypes } from './expressionType.ts';
import { areEqual, join, noType, type TlaType } from './tlaType.ts';

/** The formulas that assign variables. Empty if the spec's Init and Next could not be determined. */
export interface BehaviourFormulas {
  readonly initials: readonly Term[];
  readonly next: Term | undefined;
}

/** After this many rounds, a variable whose type still changes is given up. */
const roundsMax = 30;
const depthMax = 400;
const stepsMax = 3_000_000;

/** The operators in whose operands TLC looks for assignments. */
const connectives = new Set(
  '\\land \\lor => $IfThenElse $Case $Pair $SquareAct $AngleAct \\cdot'
    .split(' ')
    .concat('$BoundedExists', '$BoundedForall'),
);

export function inferFromAssignments(
  types: ExpressionTypes,
  names: readonly string[],
  { initials, next }: BehaviourFormulas,
): void {
  for (const name of names) types.variables.set(name, noType);
  for (let round = 0, hasChanged = true; hasChanged; round += 1) {
    const search = new AssignmentSearch(types, new Set(names), round >= roundsMax);
    // A scope caches types, which are out of date after a round.
    const scope = new TypeScope();
    for (const term of initials) search.visit({ term, scope }, false, 0);
    if (next) search.visit({ term: next, scope }, true, 0);
    const { failure } = search;
    if (failure !== undefined) {
      for (const name of names) types.variables.set(name, failure);
      return;
    }
    hasChanged = search.hasChanged;
  }
}

/** Returns the variable that an expression denotes, primed or not as requested. */
export function variableOf(
  types: ExpressionTypes,
  closure: Closure,
  isPrimed: boolean,
): string | undefined {
  const { term, scope } = types.unfold(closure);
  if (!isPrimed) return term.kind === 'variable' ? term.name : undefined;
  return term.kind === 'builtin' && term.name === "'"
    ? variableOf(types, { term: term.args[0]!, scope }, false)
    : undefined;
}

/** For `v = e`, `v \in e` and `v \subseteq e`, returns the type that the formula gives to `v`. */
export function constrainedType(
  types: ExpressionTypes,
  { name, args }: Extract<Term, { kind: 'builtin' }>,
  scope: TypeScope,
): TlaType {
  if (name === '=') return types.typeOf(args[1]!, scope);
  const set = types.setTypeOf(args[1]!, scope);
  return name === '\\in' ? set.of : { kind: 'set', of: set.of, part: true };
}

/** One pass over Init and Next, which widens the type of each assigned variable. */
class AssignmentSearch {
  hasChanged = false;
  /** An unknown type that says why the search is incomplete. */
  failure: TlaType | undefined;
  readonly #types: ExpressionTypes;
  readonly #names: ReadonlySet<string>;
  readonly #givesUp: boolean;

  constructor(types: ExpressionTypes, names: ReadonlySet<string>, givesUp: boolean) {
    this.#types = types;
    this.#names = names;
    this.#givesUp = givesUp;
  }

  visit(closure: Closure, isPrimed: boolean, depth: number): void {
    const types = this.#types;
    if (++types.steps > stepsMax || depth > depthMax)
      this.failure ??= types.unknown(closure.term, 'the actions are too large');
    if (this.failure !== undefined) return;
    try {
      this.#visitFormula(closure, isPrimed, depth + 1);
    } catch (error) {
      if (!(error instanceof UnsupportedError)) throw error;
      this.failure ??= types.unknown(closure.term, error.message);
    }
  }

  #visitFormula(closure: Closure, isPrimed: boolean, depth: number): void {
    const types = this.#types;
    const { term, scope } = closure;
    if (term.kind === 'builtin' && ['=', '\\in', '\\subseteq'].includes(term.name)) {
      const name = variableOf(types, { term: term.args[0]!, scope }, isPrimed);
      if (name !== undefined && this.#names.has(name)) this.#widen(name, term, scope);
    } else if (term.kind === 'builtin' || term.kind === 'binding') {
      if (!connectives.has(term.name)) return;
      const inner = term.kind === 'binding' ? types.bind(term.binders, scope) : scope;
      const formulas = term.name === '$IfThenElse' ? term.args.slice(1) : term.args;
      for (const each of formulas) this.visit({ term: each, scope: inner }, isPrimed, depth);
    } else {
      this.#visitDefinition(closure, isPrimed, depth);
    }
  }

  #visitDefinition(closure: Closure, isPrimed: boolean, depth: number): void {
    const types = this.#types;
    const { term, scope } = closure;
    const body = types.unfoldOnce(closure);
    if (body === undefined) return;
    const operator = isApplication(term) ? types.calleeOf(term, scope)?.operator : undefined;
    if (operator === undefined) return this.visit(body, isPrimed, depth);
    // One more pass, with unknown arguments, covers all further calls of a recursive operator.
    const running = scope.activationOf(operator);
    if (running?.args !== undefined) return;
    const unknown = types.unknown(term, `${operator.name} is a recursive action`);
    const inner = (running ? operator.params : [])
      .filter(({ arity }) => arity === 0)
      .reduce((outer, { id }) => outer.with(id, unknown), body.scope);
    inner.activate(operator, { result: unknown, ...(running && { args: [] }) });
    this.visit({ term: body.term, scope: inner }, isPrimed, depth);
  }

  #widen(name: string, term: Extract<Term, { kind: 'builtin' }>, scope: TypeScope): void {
    const types = this.#types;
    const old = types.variables.get(name)!;
    if (old.kind === 'unknown') return;
    const joined = types.limitSize(join(old, constrainedType(types, term, scope)), term);
    if (areEqual(joined, old)) return;
    this.hasChanged = true;
    const type = this.#givesUp ? types.unknown(term, 'values nest without bound') : joined;
    types.variables.set(name, type);
  }
}
