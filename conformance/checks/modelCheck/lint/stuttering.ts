/** Finds an unguarded stuttering step in the next-state relation, with which no state is a deadlock. */
import type { Term } from '../../../tla/engine/entry/terms.ts';
import { deadlockClaim } from '../modelFindings.ts';
import type { Lint } from '../checkTypes.ts';
import { changesNothing, conjunctsOf, isBuiltin, type SpecTerms } from './modelTerms.ts';

export function unguardedStuttering(model: SpecTerms): Lint[] {
  const { next } = model.behaviour;
  if (next === undefined || model.cfg.checkDeadlock === false) return [];
  // A set that depends on the state is a guard.
  const hasConstantSets = (term: Term): boolean =>
    term.kind === 'binding' &&
    term.binders.every(({ domain }) => domain !== undefined && model.isConstant(domain));
  const steps = model.namedDisjuncts(next.term, hasConstantSets);
  // A spec whose only step is stuttering is about its initial states.
  if (!steps.some((term) => isBuiltin(term, '\\lor'))) return [];
  return steps
    .filter((term) => conjunctsOf(term).every(changesNothing))
    .map(({ span }) => ({
      span,
      property: deadlockClaim,
      gap: 'ineffective-formula',
      cause: 'assumed',
      message: 'this step is always enabled, so the check for deadlock cannot fail',
      fix: 'If it is meant to be always enabled, put CHECK_DEADLOCK FALSE in the cfg. Otherwise guard it with the condition for termination.',
    }));
}
