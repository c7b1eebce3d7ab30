// TLC searches a guard `\A x \in S : P(x) \/ Q(x)` like any conjunction of disjunctions, so it
// generates a step once for each way in which the guard holds. The engine counts those ways, and
// repeats the rest of the action that often, so that its number of generated states is TLC's.

import type { Term } from '../term.ts';
import { forEachBinding } from './bindings.ts';
import type { Compiler } from './compiler.ts';
import type { Scope } from './scope.ts';

/** Writes the search of a guard, which runs `statement` for each way in which the guard holds. */
type WriteSearch = (guard: Term, scope: Scope, statement: string) => void;

/** Whether a search of the guard may reach a disjunction or an `\E`. */
export function mayHoldInSeveralWays(
  c: Compiler,
  term: Term,
  entered = new Set<string>(),
): boolean {
  const any = (terms: readonly Term[]): boolean =>
    terms.some((each) => mayHoldInSeveralWays(c, each, entered));
  if (term.kind === 'let' || term.kind === 'instance') return any([term.body]);
  if (term.kind === 'call' || term.kind === 'constant') {
    const { operator } = term;
    if (operator === undefined || entered.has(operator.id)) return false;
    entered.add(operator.id);
    return (
      !c.calls.isStandard(operator) && !c.analysis.isRecursive(operator) && any([operator.body])
    );
  }
  if (term.kind !== 'builtin' && term.kind !== 'binding') return false;
  if (['\\lor', '$BoundedExists'].includes(term.name)) return true;
  if (['\\land', '$BoundedForall', '$Case'].includes(term.name)) return any(term.args);
  return ['=>', '$IfThenElse', '$Pair'].includes(term.name) && any(term.args.slice(1));
}

/** Returns a variable that holds the number of ways in which the guard holds. */
export function countWays(
  c: Compiler,
  guard: Term,
  scope: Scope,
  writeSearch: WriteSearch,
): string {
  const count = c.code.fresh('w');
  c.code.add(`let ${count} = 0;`);
  writeSearch(guard, scope, `${count}++;`);
  return count;
}

/** Runs `then` once for each way in which a `\A` holds. It must be known to hold. */
export function repeatForEachWay(
  c: Compiler,
  forall: Extract<Term, { kind: 'binding' }>,
  scope: Scope,
  { writeSearch, then }: { readonly writeSearch: WriteSearch; readonly then: () => void },
): void {
  const { code } = c;
  const ways = code.fresh('w');
  const waysOfBody = (inside: Scope): string => countWays(c, forall.args[0]!, inside, writeSearch);
  const [{ binders }, loopScope] = c.memo?.withoutIrrelevant(
    forall,
    scope,
    (inside) => `${waysOfBody(inside)} === 1`,
  ) ?? [forall, scope];
  code.add(`let ${ways} = 1;`);
  forEachBinding(c, binders, loopScope, (inside) => code.add(`${ways} *= ${waysOfBody(inside)};`));
  code.block(`for (; ${ways} > 0; ${ways}--)`, () => {
    code.add('spend(1);');
    then();
  });
}
