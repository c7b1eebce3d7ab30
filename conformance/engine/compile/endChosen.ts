// `CHOOSE x \in S : \A y \in S : x <= y` and its like, by which specs ask for the least or the greatest. As it is written
// it takes the square of the set. What must hold: both sets are one name, and the order is that of integers.

import type { Term } from '../term.ts';
import type { Compiler } from './compiler.ts';

type Binding = Extract<Term, { kind: 'binding' }>;

const idOf = (term: Term | undefined): string | undefined =>
  term?.kind === 'parameter' && term.args.length === 0 ? term.id : undefined;

/** Of one name in a set that has a name, by their ids. */
function boundBy({ binders }: Binding): { readonly id: string; readonly set: string } | undefined {
  const [binder, other] = binders;
  const set = idOf(binder?.domain);
  if (binder === undefined || other !== undefined || set === undefined) return undefined;
  return binder.isTuple || binder.params.length > 1 ? undefined : { id: binder.params[0]!.id, set };
}

/** Undefined: it is another CHOOSE. */
export function endChosen(c: Compiler, choice: Binding): 'least' | 'greatest' | undefined {
  const [all] = choice.args;
  if (all?.kind !== 'binding' || all.name !== '$BoundedForall') return undefined;
  const [chosen, each, [test]] = [boundBy(choice), boundBy(all), all.args];
  if (chosen === undefined || chosen.set !== each?.set || test?.kind !== 'call') return undefined;
  const { operator, args } = test;
  const isOther = c.declared.operators.has(operator.id) || c.declared.values.has(operator.id);
  if (isOther || !c.calls.isStandard(operator)) return undefined;
  if (operator.name !== '\\leq' && operator.name !== '\\geq') return undefined;
  const [lower, upper] = (operator.name === '\\leq' ? args : args.toReversed()).map(idOf);
  if (lower === chosen.id && upper === each.id) return 'least';
  return lower === each.id && upper === chosen.id ? 'greatest' : undefined;
}
