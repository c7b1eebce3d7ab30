/**
 * Finds the step with which a spec means to rest after its last entry, such as
 *
 *   Idle == next > Len(Jobs) /\ ~isLocked /\ UNCHANGED vars
 *
 * The search never sees this step if its guard is false in every final state, so it is sought in
 * the text of Next.
 */
import { operandsOf, type Term } from '../../../tla/engine/entry/terms.ts';
import type { Span } from '../../../tla/spec/syntax.ts';
import {
  changesNothing,
  descendants,
  isBuiltin,
  keyOf,
  spanKey,
  type SpecTerms,
} from '../lint/modelTerms.ts';

/** A state after the last entry that has no successor. */
interface DeadEnd {
  /** The variables that hold the position in the log. */
  readonly cursors: readonly string[];
  readonly falseConjuncts: readonly Span[];
}

/** The subterms of the term, and of the definitions that it uses. */
const termsUsedBy = (model: SpecTerms, term: Term): Term[] =>
  model.bodiesFrom([term]).flatMap((body) => descendants(body));

const variablesOf = (model: SpecTerms, term: Term): string[] =>
  termsUsedBy(model, term).flatMap((each) => (each.kind === 'variable' ? [each.name] : []));

/** The terms of which a step must satisfy one. Undefined if the term offers no choice. */
function alternativesOf(term: Term): readonly Term[] | undefined {
  if (term.kind === 'let' || term.kind === 'instance') return [term.body];
  if (isBuiltin(term, '\\lor', '$BoundedExists', '$Case')) return operandsOf(term);
  // An arm of a CASE is a pair of its condition and its action.
  return isBuiltin(term, '$IfThenElse', '$Pair') ? operandsOf(term).slice(1) : undefined;
}

/** Whether Next has a step that leaves all variables unchanged, and that the position does not rule out. */
export function hasFinalStep(model: SpecTerms, { cursors, falseConjuncts }: DeadEnd): boolean {
  const { next } = model.behaviour;
  if (!next) return false;
  const falseSpans = new Set(falseConjuncts.map(spanKey));
  const wasFalse = (term: Term): boolean => falseSpans.has(spanKey(term.span));
  const isAboutPosition = (term: Term): boolean =>
    variablesOf(model, term).every((name) => cursors.includes(name));
  // A guard behind a false one is not evaluated, but another action may have the same guard.
  const falseGuards = termsUsedBy(model, next.term).filter(wasFalse).filter(isAboutPosition);
  const falseKeys = new Set(falseGuards.map((guard) => keyOf(guard)));

  /** If the position decides an IF, only the branch in which Next has failed is possible. */
  const possibleAlternativesOf = (action: Term): readonly Term[] | undefined => {
    const all = alternativesOf(action);
    if (!isBuiltin(action, '$IfThenElse') || !isAboutPosition(operandsOf(action)[0]!)) return all;
    const taken = all!.filter((branch) => termsUsedBy(model, branch).some(wasFalse));
    return taken.length > 0 ? taken : all;
  };

  const keptByOperator = new Map<string, ReadonlySet<string> | undefined>();

  /** The most variables that one step of the action leaves unchanged. Undefined if it has no step. */
  const keptBy = (action: Term): ReadonlySet<string> | undefined => {
    if (falseKeys.has(keyOf(action))) return undefined;
    if (changesNothing(action)) return new Set(variablesOf(model, action));
    if (isBuiltin(action, '\\land')) {
      const parts = operandsOf(action).map(keptBy);
      return parts.includes(undefined) ? undefined : new Set(parts.flatMap((part) => [...part!]));
    }
    const operator = model.callee(action);
    if (operator !== undefined) {
      if (!keptByOperator.has(operator.id)) {
        // A recursive call finds this entry, and so ends the descent.
        keptByOperator.set(operator.id, new Set());
        keptByOperator.set(operator.id, keptBy(operator.body));
      }
      return keptByOperator.get(operator.id);
    }
    const alternatives = possibleAlternativesOf(action);
    if (alternatives === undefined) return new Set();
    const steps = alternatives.flatMap((each) => keptBy(each) ?? []);
    return steps.toSorted((a, b) => b.size - a.size)[0];
  };

  const kept = keptBy(next.term);
  return kept !== undefined && model.variables.every((name) => kept.has(name));
}
