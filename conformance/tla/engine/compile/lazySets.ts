// Decides where `{q \in SUBSET S : P}` is compiled to a test of P instead of a list. As in TLC,
// `x \in {q \in SUBSET S : P}` then evaluates P once, also through definitions and set operators.
//
// Invariant: P may read the state, so such a set is either constant, or is consumed at once by a
// test of membership, a quantifier or CHOOSE.

import { operandsOf, type Term } from '../term.ts';
import { randomDraw } from './analysis.ts';
import type { Compiler } from './compiler.ts';
import { bodyOf, operatorOf } from './definitions.ts';
import type { Scope } from './scope.ts';
import { lazySetOperators } from './setForm.ts';
import { isInfiniteSet } from './standard.ts';

/** A set is listed, or built from a lazy set such as `SUBSET S`, or built from a filter of one. */
const [listed, lazy, filtered] = [0, 1, 2];

/** Operators that do not list their operands, although they are not lazy themselves. */
const combiningOperators: ReadonlySet<string> = new Set(
  String.raw`\cup \union \cap \intersect \ UNION ' $IfThenElse $Case $Pair`.split(' '),
);

/** The operand of a UNION that names its sets, as in `{A, B}` or `{A(x) : x \in S}`. */
export function membersOf(union: Term): Extract<Term, { kind: 'builtin' | 'binding' }> | undefined {
  const sets = union.kind === 'builtin' && union.name === 'UNION' ? union.args[0] : undefined;
  if (sets?.kind !== 'builtin' && sets?.kind !== 'binding') return undefined;
  return sets.name === '$SetEnumerate' || sets.name === '$SetOfAll' ? sets : undefined;
}

function lazinessOf(
  c: Compiler,
  term: Term,
  scope: Scope,
  params = new Map<string, number>(),
): number {
  // Each use of a filtered set evaluates its definition again, which must not repeat a draw.
  if (c.analysis.dependencies(term).free.has(randomDraw)) return lazy;
  const of = (each: Term): number => lazinessOf(c, each, scope, params);
  const ofOperands = (least: number): number =>
    Math.max(least, ...operandsOf(membersOf(term) ?? term).map(of));
  if (term.kind === 'binding')
    return term.name === '$SubsetOf' && of(term.binders[0]!.domain!) > listed ? filtered : listed;
  if (term.kind === 'builtin') {
    if (lazySetOperators.has(term.name) || term.name === 'STRING') return ofOperands(lazy);
    if (term.name === '$Lazy') return lazy;
    return combiningOperators.has(term.name) ? ofOperands(listed) : listed;
  }
  if (term.kind === 'call' && isInfiniteSet(term.operator)) return ofOperands(lazy);
  const known = term.kind === 'parameter' ? params.get(term.id) : undefined;
  if (known !== undefined) return known;
  const body = bodyOf(c, term, scope);
  if (body === undefined) return listed;
  const operator = operatorOf(term, scope);
  const kinds = operandsOf(term).map(of);
  // A definition is analysed once for each kind of arguments, which also ends a cycle of overrides.
  const key = `${c.idOf(body[0])} ${kinds.join()}`;
  if (params.has(key)) return params.get(key)!;
  params.set(key, listed);
  kinds.forEach((kind, i) => params.set(operator!.params[i]!.id, kind));
  return params.set(key, lazinessOf(c, ...body, params)).get(key)!;
}

export const mayBeLazy = (c: Compiler, set: Term, scope: Scope): boolean =>
  lazinessOf(c, set, scope) > listed;

export const hasLazyFilter = (c: Compiler, set: Term, scope: Scope): boolean =>
  lazinessOf(c, set, scope) === filtered;

/** Whether the usual code would list a filtered set. That of a constant is lazy already. */
export const needsLazyCode = (c: Compiler, set: Term, scope: Scope): boolean =>
  !c.hasFixedValue(set, scope.substitution) && hasLazyFilter(c, set, scope);

/** Marks a set that is consumed at once. `compileLazySet` in bindings.ts compiles the mark. */
export const lazily = (c: Compiler, set: Term, scope: Scope): Term =>
  needsLazyCode(c, set, scope) ? markedLazy(set) : set;

export const markedLazy = (set: Term): Term => ({
  kind: 'builtin',
  name: '$Lazy',
  args: [set],
  span: set.span,
});
