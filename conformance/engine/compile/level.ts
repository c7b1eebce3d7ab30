// Of which states a term speaks at a place of a spec. What must hold: a name counts as what it stands for there, so that
// an argument which is handed on is primed, and looked for, as it would be where it was written.

import type { Analysis, Needs } from './analysis.ts';
import type { Named, Scope } from './scope.ts';

export interface Level {
  readonly readsState: boolean;
  /** It speaks of the next state, or applies an operator that may. */
  readonly mayPrime: boolean;
}

export function levelOf(analysis: Analysis, needs: Needs, scope: Scope): Level {
  const named = [...needs.free].flatMap((id) => scope.names.get(id) ?? []);
  const levels = named.map((each) => levelOfName(analysis, each));
  return {
    readsState: needs.readsState || levels.some(({ readsState }) => readsState),
    mayPrime: needs.primes || needs.applies || levels.some(({ mayPrime }) => mayPrime),
  };
}

function levelOfName(analysis: Analysis, named: Named): Level {
  if (named.kind === 'operator')
    return levelOf(analysis, analysis.needsOfOperator(named.operator), named.scope);
  return { readsState: !named.isRigid, mayPrime: named.mayPrime === true };
}

/** The search may give it another value, or be told by it which values there are. */
export const speaksOfNext = ({ readsState, mayPrime }: Level, { isNext }: Scope): boolean =>
  mayPrime || (isNext && readsState);
