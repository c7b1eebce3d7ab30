// Compiles a temporal formula to JavaScript that builds a `Formula` tree. The leaves of the tree
// are atoms: state or action predicates, which the generated code appends to its array `atoms` and
// refers to by index.

import { isTemporal } from '../behaviour.ts';
import { UnsupportedError } from '../errors.ts';
import type { Operator, Term } from '../term.ts';
import { forEachBinding } from './bindings.ts';
import type { Compiler } from './compiler.ts';
import { withoutLocals, withNames, type ScopeEntry, type Scope } from './scope.ts';

const unary =
  (kind: string) =>
  (part: string): string =>
    `{ kind: '${kind}', part: ${part} }`;
const junction =
  (kind: string) =>
  (...parts: string[]): string =>
    `{ kind: '${kind}', parts: [${parts.join(', ')}] }`;
const [not, always, eventually] = [unary('not'), unary('always'), unary('eventually')];
const [and, or] = [junction('and'), junction('or')];

const connectives: Readonly<Record<string, (...parts: string[]) => string>> = {
  '\\lnot': not,
  '\\neg': not,
  '\\land': and,
  '\\lor': or,
  '=>': (a, b) => or(not(a), b),
  '\\equiv': (a, b) => or(and(a, b), and(not(a), not(b))),
  $IfThenElse: (test, a, b) => or(and(test, a), and(not(test), b)),
  '[]': always,
  '<>': eventually,
  '~>': (a, b) => always(or(not(a), eventually(b))),
};

function compileAtom(c: Compiler, term: Term, scope: Scope): string {
  const isEnabled = term.kind === 'builtin' && term.name === 'ENABLED';
  const isAction = !isEnabled && c.level(term, scope).mayPrime;
  const holds = (): string => c.memo?.property(term, scope) ?? c.truth(term, scope);
  return c.code.toVariable(`atoms.push({ isAction: ${isAction}, holds: ${c.thunk(holds)} }) - 1`);
}

/**
 * Binds a name that is evaluated again at each use, because its value may differ between states.
 */
const callByNameEntry = (operator: Operator, scope: Scope): ScopeEntry => ({
  kind: 'operator',
  operator,
  scope,
});

function compileCall(c: Compiler, term: Extract<Term, { kind: 'call' }>, scope: Scope): string {
  const { operator } = term;
  if (c.analysis.isRecursive(operator))
    throw new UnsupportedError('a recursive temporal formula', term.span);
  const names = term.args.map((body, i): [string, ScopeEntry] => {
    const argument = { ...operator, id: `argument ${c.idOf(body)}`, params: [], body };
    return [
      operator.params[i]!.id,
      callByNameEntry(body.kind === 'operator' ? body.operator : argument, scope),
    ];
  });
  const local = scope.names.get(operator.id);
  return temporalFormula(
    c,
    operator.body,
    withNames(local?.kind === 'operator' ? local.scope : withoutLocals(scope), names),
  );
}

function compileQuantifier(
  c: Compiler,
  term: Extract<Term, { kind: 'binding' }>,
  scope: Scope,
): string {
  const combine = { $BoundedForall: and, $BoundedExists: or }[term.name];
  if (!combine || term.binders.some(({ domain }) => domain && c.level(domain, scope).readsState))
    throw new UnsupportedError(
      'an unbounded or state-dependent quantifier in a temporal formula',
      term.span,
    );
  const parts = c.code.toVariable('[]');
  forEachBinding(c, term.binders, scope, (inside) =>
    c.code.add(`${parts}.push(${temporalFormula(c, term.args[0]!, inside)});`),
  );
  return combine(`...${parts}`);
}

export function temporalFormula(c: Compiler, term: Term, scope: Scope): string {
  if (!isTemporal(term)) return `{ kind: 'atom', atom: ${compileAtom(c, term, scope)} }`;
  if (term.kind === 'call') return compileCall(c, term, scope);
  if (term.kind === 'binding') return compileQuantifier(c, term, scope);
  if (term.kind === 'instance') return temporalFormula(c, term.body, c.enterInstance(term, scope));
  if (term.kind === 'let') {
    const inside = term.operators.reduce(
      (outer, operator) => withNames(outer, [[operator.id, callByNameEntry(operator, outer)]]),
      scope,
    );
    return temporalFormula(c, term.body, inside);
  }
  if (term.kind === 'builtin' && (term.name === '$WF' || term.name === '$SF')) {
    const step: Term = { ...term, name: '$AngleAct', args: term.args.toReversed() };
    const enabled = compileAtom(c, { ...term, name: 'ENABLED', args: [step] }, scope);
    return `{ kind: '${term.name === '$WF' ? 'weak' : 'strong'}', enabled: ${enabled}, taken: ${compileAtom(c, step, scope)} }`;
  }
  if (term.kind !== 'builtin' || !(term.name in connectives))
    throw new UnsupportedError('this kind of temporal formula', term.span);
  return connectives[term.name]!(...term.args.map((part) => temporalFormula(c, part, scope)));
}
