// Follows a name to the expression that it denotes, as TLC does where the form of that expression
// matters: `UNCHANGED others` assigns variables if `others` is a tuple of them.

import { operandsOf, type Operator, type Term } from '../term.ts';
import { dependsOnNext } from './analysis.ts';
import type { Compiler } from './compiler.ts';
import { withoutLocals, type Scope } from './scope.ts';
import { isCompiledFromDefinition } from './standard.ts';

export type ScopedTerm = readonly [Term, Scope];

/** Returns the expression behind a name, a LET or an INSTANCE. Its own names are not bound yet. */
export function bodyOf(c: Compiler, term: Term, scope: Scope): ScopedTerm | undefined {
  const { isNext, isSearching, substitution } = scope;
  const within = (body: Term, at: Scope): ScopedTerm => [body, { ...at, isNext, isSearching }];
  if (term.kind === 'let') return [term.body, scope];
  if (term.kind === 'instance') return [term.body, c.enterInstance(term, scope)];
  if (term.kind !== 'call' && !('id' in term)) return undefined;
  const id = term.kind === 'call' ? term.operator.id : term.id;
  const replacement = substitution?.terms.get(id);
  if (replacement !== undefined) {
    const isOpaque = term.args.length > 0 || substitution!.nextIndexes?.has(id) === true;
    return isOpaque ? undefined : within(replacement, substitution!.scope);
  }
  const entry = scope.names.get(id);
  if (entry?.kind === 'operator') return within(entry.operator.body, entry.scope);
  if (entry !== undefined) return entry.source && within(entry.source.term, entry.source.scope);
  const operator = 'operator' in term ? term.operator : undefined;
  if (!operator || !isCompiledFromDefinition(operator) || c.analysis.isRecursive(operator))
    return undefined;
  if (c.analysis.isRandomConstant(operator)) return undefined;
  const capturesNames = c.analysis.operatorDependencies(operator).free.size > 0;
  return within(operator.body, capturesNames ? scope : withoutLocals(scope));
}

/** The operator that a name applies. */
export function operatorOf(term: Term, scope: Scope): Operator | undefined {
  const named = term.kind === 'parameter' ? scope.names.get(term.id) : term;
  return named && 'operator' in named ? named.operator : undefined;
}

/** Like `bodyOf`, but emits the code that binds the parameters or the definitions of a LET. */
export function enterBody(c: Compiler, term: Term, scope: Scope): ScopedTerm | undefined {
  if (term.kind === 'let') return [term.body, c.calls.bindDefinitions(term, scope)];
  const found = bodyOf(c, term, scope);
  const args = operandsOf(term);
  if (found === undefined || args.length === 0) return found;
  return [found[0], c.calls.bindParameters(operatorOf(term, scope)!, args, scope, found[1])];
}

/** Returns the index of the variable if the term denotes its next value, and can therefore be assigned. */
export function assignedVariable(c: Compiler, term: Term, scope: Scope): number | undefined {
  if (term.kind === 'builtin' && term.name === "'" && !scope.isNext)
    return assignedVariable(c, term.args[0]!, { ...scope, isNext: true });
  const body = operandsOf(term).length === 0 ? bodyOf(c, term, scope) : undefined;
  if (body !== undefined) return assignedVariable(c, ...body);
  if (term.kind !== 'variable' || !scope.isNext) return undefined;
  return scope.substitution?.nextIndexes?.get(term.id) ?? c.declared.variables.get(term.id);
}

/** Whether `f[a]` may be an action, rather than a part of a variable such as `flag'[a]`. */
export function mayApplyAction(c: Compiler, term: Term, scope: Scope): boolean {
  if (term.kind === 'builtin' && (term.name === '$FcnApply' || term.name === '$RcdSelect'))
    return mayApplyAction(c, term.args[0]!, scope);
  const isVariable = assignedVariable(c, term, scope) !== undefined;
  return !isVariable && dependsOnNext(c.level(term, scope), scope);
}
