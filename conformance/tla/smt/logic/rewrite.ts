// Rewriting of SMT expressions: substitution and the construction of quantifiers.

import {
  allOf,
  anyOf,
  atMost,
  conjunctsOf,
  eq,
  ite,
  minus,
  not,
  plus,
  quotient,
  remainder,
  times,
} from './operators.ts';
import {
  call,
  canonicalVariable,
  countStep,
  FALSE,
  isQuantifier,
  nextId,
  node,
  TRUE,
  type Expr,
} from './expr.ts';
import { noteOrigin, originOf } from './origins.ts';

const builders: Readonly<Record<string, (a: Expr, b: Expr, c: Expr) => Expr>> = {
  not,
  ite,
  '=': eq,
  '<=': atMost,
  '+': plus,
  '-': minus,
  '*': times,
  div: quotient,
  mod: remainder,
};

/** Applies the operator of `expr` to other operands, and simplifies the result. */
export function withArgs(expr: Expr, args: readonly Expr[]): Expr {
  const { op, sort, symbol } = expr;
  if (args.every((each, i) => each === expr.args[i])) return expr;
  if (op === 'and') return allOf(args);
  if (op === 'or') return anyOf(args);
  if (isQuantifier(op) && args[0]!.freeVariables.length === 0) return args[0]!;
  const result = builders[op]?.(args[0]!, args[1]!, args[2]!) ?? node(op, sort, args, symbol);
  return noteOrigin(result, originOf(expr));
}

/** Rewrites from the root down. `replace` returns undefined to descend into an expression. */
export function rewrite(root: Expr, replace: (expr: Expr) => Expr | undefined): Expr {
  const results = new Map<Expr, Expr>();
  const visit = (expr: Expr): Expr => {
    countStep();
    const result = results.get(expr) ?? replace(expr) ?? withArgs(expr, expr.args.map(visit));
    results.set(expr, result);
    return result;
  };
  return visit(root);
}

export type Substitution = ReadonlyMap<Expr, Expr>;

/** No variable that is free in a replacement may be bound in `root`. */
export function substitute(root: Expr, replacements: Substitution): Expr {
  return rewrite(root, (expr) => {
    if (!expr.freeVariables.some((each) => replacements.has(each))) return expr;
    if (!isQuantifier(expr.op)) return replacements.get(expr);
    const [body, ...boundVariables] = expr.args;
    if (!boundVariables.some((each) => replacements.has(each))) return undefined;
    const unshadowedReplacements = new Map(
      [...replacements].filter(([each]) => !boundVariables.includes(each)),
    );
    return withArgs(expr, [substitute(body!, unshadowedReplacements), ...boundVariables]);
  });
}

/**
 * Builds a quantifier. Bound variables get canonical names that depend on how many bound variables
 * are nested in the body. This avoids capture, and a lemma that an action does not affect
 * translates to the identical expression before and after the action.
 */
function quantify(op: 'forall' | 'exists', variables: readonly Expr[], body: Expr): Expr {
  const usedVariables = variables.filter((each) => body.freeVariables.includes(each));
  if (usedVariables.length === 0) return body;
  const boundVariables = usedVariables.map(({ sort }, i) =>
    canonicalVariable('bound', sort, body.height + i + 1),
  );
  const renamed = substitute(
    body,
    new Map(usedVariables.map((each, i) => [each, boundVariables[i]!])),
  );
  // A directly nested quantifier of the same kind is merged into this one, which lets the solver
  // choose more selective triggers (the patterns by which it instantiates a quantifier).
  const [junction, join] = op === 'forall' ? ['or', anyOf] : ['and', allOf];
  const operands = renamed.op === junction ? renamed.args : [renamed];
  const nested = operands.findLast((each) => each.op === op);
  if (nested === undefined) return node(op, 'Bool', [renamed, ...boundVariables]);
  const [inner, ...innerBound] = nested.args;
  const merged = join(operands.map((each) => (each === nested ? inner! : each)));
  return node(op, 'Bool', [merged, ...boundVariables, ...innerBound]);
}

export const forall = (variables: readonly Expr[], body: Expr): Expr =>
  quantify('forall', variables, body);

/** A `forall` that the solver instantiates wherever all `triggers` match terms that it knows. */
export function forallMatching(
  variables: readonly Expr[],
  triggers: readonly Expr[],
  body: Expr,
): Expr {
  if (variables.length === 0 || body === TRUE) return body;
  return forall(variables, node('triggered', 'Bool', [body, ...triggers]));
}

export const exists = (variables: readonly Expr[], body: Expr): Expr =>
  quantify('exists', variables, body);

const isConnective = (op: string): boolean =>
  op === 'and' || op === 'or' || op === 'not' || isQuantifier(op);

/** Returns a formula that is equivalent to `formula` wherever `premise` holds. */
export function simplifyAssuming(premise: Expr, formula: Expr): Expr {
  if (premise === TRUE) return formula;
  const known = new Map(
    conjunctsOf(premise).map((each) => (each.op === 'not' ? [each.args[0]!, FALSE] : [each, TRUE])),
  );
  return rewrite(formula, (expr) => known.get(expr) ?? (isConnective(expr.op) ? undefined : expr));
}

/**
 * Turns the formula into a template: the variables to solve for are replaced as `results` says, and
 * the largest subexpressions that do not depend on them become numbered parameters.
 */
export function extractTemplate(
  formula: Expr,
  results: ReadonlyMap<Expr, Expr>,
): { readonly template: Expr; readonly parameters: ReadonlyMap<Expr, Expr> } {
  const outerVariables = new Set(formula.freeVariables.filter((each) => !results.has(each)));
  const parameters = new Map<Expr, Expr>();
  const template = rewrite(formula, (expr) => {
    if (expr.literal !== undefined) return expr;
    if (!expr.freeVariables.every((each) => outerVariables.has(each))) return results.get(expr);
    // Solvers handle quantifiers poorly within the arguments of a function.
    if (expr.height > 0) return undefined;
    const parameter = canonicalVariable(`parameter ${parameters.size}`, expr.sort);
    parameters.set(parameter, expr);
    return parameter;
  });
  return { template, parameters };
}

/** The expressions within `roots`, each once. */
export function subexpressions(roots: readonly Expr[]): ReadonlySet<Expr> {
  const found = new Set(roots);
  for (const { args } of found) for (const each of args) found.add(each);
  return found;
}

export const witnessName = '(witness)';

/**
 * Returns an equisatisfiable formula, in which new functions replace the existential variables of
 * the quantifiers that `isWanted` accepts.
 */
export function skolemize(formula: Expr, isWanted: (expr: Expr) => boolean): Expr {
  const visit = (expr: Expr, isPositive: boolean): Expr => {
    countStep();
    const { op, args, freeVariables } = expr;
    if (!(isConnective(op) && isWanted(expr))) return expr;
    const recur = (each: Expr): Expr => visit(each, isPositive !== (op === 'not'));
    if (!isQuantifier(op)) return withArgs(expr, args.map(recur));
    const [body, ...bound] = args;
    if ((op === 'forall') === isPositive) return withArgs(expr, [recur(body!), ...bound]);
    const witness = ({ sort }: Expr): Expr =>
      call({ id: nextId(), name: witnessName, sort }, freeVariables);
    return recur(substitute(body!, new Map(bound.map((each) => [each, witness(each)]))));
  };
  return visit(formula, true);
}
