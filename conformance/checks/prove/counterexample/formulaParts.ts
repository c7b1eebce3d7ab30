// Selects one action of a next-state relation, or one lemma of an invariant.

import { writtenOperator, type Operator, type Term } from '../../../tla/engine/entry/terms.ts';
import type { Named } from '../../../tla/smt/translation.ts';
import { spanKey } from '../../modelCheck/lint/modelTerms.ts';
import { calleeOf } from './evaluator.ts';

export const isNot = (name: string): boolean => name === '\\lnot' || name === '\\neg';

/** Splits a conjunction, looking into definitions without parameters. */
export function conjunctsOf(term: Term): readonly Term[] {
  if (term.kind === 'builtin' && term.name === '\\land') return term.args.flatMap(conjunctsOf);
  const operator = calleeOf(term);
  return operator?.params.length === 0 ? conjunctsOf(operator.body) : [term];
}

let copyCount = 0;

/** Builds `LET Op(params) == body IN Op(args)`. The LET keeps the enclosing names in scope. */
export function applyOperator(
  { name, params }: Pick<Operator, 'name' | 'params'>,
  args: readonly Term[],
  body: Term,
): Term {
  const { span } = body;
  const operator: Operator = { id: `copy ${++copyCount}`, name, module: '', params, span, body };
  return { kind: 'let', operators: [operator], body: { kind: 'call', operator, args, span }, span };
}

export interface ActionTerm {
  readonly name: string;
  readonly term: Term;
}

/**
 * Splits a next-state relation into disjuncts. Each has the name of the last definition on the way to
 * it, as in the translation.
 */
export function actionsOf(
  term: Term,
  name = 'Next',
  callers: readonly string[] = [],
): ActionTerm[] {
  const wrapEach = (actions: readonly ActionTerm[], wrap: (body: Term) => Term): ActionTerm[] =>
    actions.map((each) => ({ ...each, term: wrap(each.term) }));
  const operator = calleeOf(term);
  if (term.kind === 'call' && operator !== undefined && !callers.includes(operator.id)) {
    const written = writtenOperator(term)?.name ?? name;
    const actions = actionsOf(operator.body, written, [...callers, operator.id]);
    return wrapEach(actions, (body) => applyOperator(operator, term.args, body));
  }
  if (term.kind === 'let' || term.kind === 'instance')
    return wrapEach(actionsOf(term.body, name, callers), (body) => ({ ...term, body }));
  if (term.kind === 'builtin' && term.name === '\\lor')
    return term.args.flatMap((each) => actionsOf(each, name, callers));
  if (term.kind === 'binding' && term.name === '$BoundedExists')
    return wrapEach(actionsOf(term.args[0]!, name, callers), (body) => ({ ...term, args: [body] }));
  return [{ name, term }];
}

/**
 * Drops the disjuncts (of an action) or conjuncts (of a lemma) that do not lead to `target`. A step
 * of the result is therefore a step of the formula, and a state that violates the result also
 * violates the formula.
 */
export function selectPart(formula: Term, target: Named, kind: 'action' | 'lemma'): Term {
  const prunable = kind === 'action' ? '\\lor' : '\\land';
  const quantifier = kind === 'action' ? '$BoundedExists' : '$BoundedForall';
  const select = (term: Term, callers: readonly string[]): Term | undefined => {
    if (spanKey(term.span) === spanKey(target.span)) return term;
    const written = writtenOperator(term);
    if (written && (written.name === target.name || spanKey(written.span) === spanKey(target.span)))
      return term;
    if (term.kind === 'call') {
      const operator = calleeOf(term);
      if (operator === undefined || callers.includes(operator.id)) return undefined;
      const body = select(operator.body, [...callers, operator.id]);
      return body && applyOperator(operator, term.args, body);
    }
    if (term.kind === 'let' || term.kind === 'instance') {
      const body = select(term.body, callers);
      return body && { ...term, body };
    }
    if (term.kind !== 'builtin' && term.kind !== 'binding') return undefined;
    if (![prunable, '\\land', quantifier].includes(term.name)) return undefined;
    const parts = term.args.map((each) => select(each, callers));
    const selectedParts = parts.filter((each) => each !== undefined);
    if (selectedParts.length === 0) return undefined;
    const args =
      term.name === prunable ? selectedParts : parts.map((each, i) => each ?? term.args[i]!);
    return { ...term, args };
  };
  return select(formula, []) ?? formula;
}
