// Remembers where in the spec the quantifiers and nonlinear terms of a formula come from, so that a
// report can point at them. Origins never affect a query.

import type { Term } from '../../engine/entry/terms.ts';
import { isQuantifier, type Expr } from './expr.ts';

const origins = new WeakMap<Expr, Term>();

export function isNonlinear({ op, args }: Expr): boolean {
  if (op === '*') return args.every(({ literal }) => literal === undefined);
  return (op === 'div' || op === 'mod') && args[1]!.literal === undefined;
}

export const originOf = (expr: Expr): Term | undefined => origins.get(expr);

/**
 * Records that `term` evaluates to `expr`. Inner terms are evaluated first, so the innermost one is
 * retained. A quantifier over a union becomes one quantifier for each part.
 */
export function noteOrigin(expr: Expr, term: Term | undefined): Expr {
  if (term === undefined) return expr;
  const isSplit = term.kind === 'binding' && (expr.op === 'and' || expr.op === 'or');
  for (const each of isSplit ? expr.args : [expr])
    if ((isQuantifier(each.op) || isNonlinear(each)) && !origins.has(each)) origins.set(each, term);
  return expr;
}
