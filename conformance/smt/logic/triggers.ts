// Keeps the solver from instantiating `\A x \in S : P` for every known element of an open set S,
// which tends to loop, when P has more selective terms to match.

import { isQuantifier, type Expr } from './expr.ts';

/** The membership tests in a quantifier's body that should not serve as triggers. */
export function excludedTriggers({ args: [body, ...bound] }: Expr): readonly Expr[] {
  const terms = new Set([body!]);
  for (const { op, args } of terms)
    if (!isQuantifier(op)) for (const each of args) if (each.free.length > 0) terms.add(each);
  const applications = [...terms].filter(({ op }) => op === 'apply');
  const isMembership = ({ symbol, sort, args }: Expr): boolean =>
    symbol!.isConstant === true && sort === 'Bool' && args.length === 1;
  const matched = applications.filter((each) => !isMembership(each)).flatMap(({ args }) => args);
  return applications
    .filter(isMembership)
    .filter(({ args: [element] }) => bound.includes(element!) && matched.includes(element!));
}
