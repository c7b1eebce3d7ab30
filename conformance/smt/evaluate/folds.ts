// Folds over a fixed set are written `LET x == CHOOSE x \in S : TRUE IN ... F(S \ {x})`. With an
// unknown `x` the solver has to try every order in every query. Trying them here is much cheaper,
// and for a sum they all give the same expression.

import type { Term } from '../../engine/term.ts';
import { countStep, type Expr } from '../logic/expr.ts';
import type { Value } from '../symbolic/value.ts';

/** The work grows with the factorial of this number. */
export const maxFoldSize = 5;

/** Finds a definition `x == CHOOSE x \in S : TRUE` in a LET. */
export function freeChoiceIn(term: Term): { readonly id: string; readonly set: Term } | undefined {
  for (const { id, params, body } of term.kind === 'let' ? term.operators : []) {
    if (params.length > 0 || body.kind !== 'binding' || body.name !== '$BoundedChoose') continue;
    const [predicate, { isTuple, domain }] = [body.args[0]!, body.binders[0]!];
    if (predicate.kind === 'builtin' && predicate.name === 'TRUE' && !isTuple)
      return { id, set: domain! };
  }
  return undefined;
}

function summands(expr: Expr): readonly number[] {
  countStep();
  return expr.op === '+' ? expr.args.flatMap(summands) : [expr.id];
}

/** Whether the values are the same scalar, up to the order of additions. */
export function areSameSum(values: readonly Value[]): boolean {
  const sums = values.map(
    (each) => each.kind === 'scalar' && summands(each.expr).toSorted().join(),
  );
  return sums.every((sum) => sum !== false && sum === sums[0]);
}
