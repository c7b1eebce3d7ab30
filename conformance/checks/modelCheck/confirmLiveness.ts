/** Compares TLC's pass with the engine's verdict on liveness. TLC has bugs that hide violations. */
import { AssertFailed } from '../../tla/engine/entry/values.ts';
import type { SecondOpinion } from '../../results/schemas/secondOpinion.ts';
import { gap } from '../../base/verdict/findings.ts';
import type { SearchOutcome } from './checkTypes.ts';
import type { LivenessRun } from './engineSearch.ts';
import type { SearchResult } from './searchResult.ts';
import { quoting } from '../../results/problem.ts';

/** `outcome` is a pass on whose safety both checkers agree, and `tlcOnly` names the properties. */
export function confirmLiveness(
  outcome: SearchOutcome & { readonly secondOpinion: SecondOpinion },
  liveness: LivenessRun,
): SearchOutcome {
  const { search: tlc, secondOpinion } = outcome;
  const { tlcOnly = [], distinct } = secondOpinion;
  const unconfirmed = (reason = ''): SearchOutcome => {
    const text = `only TLC checked ${tlcOnly.join(', ')}: ${quoting(reason).summary.replace(/\.$/, '')}`;
    return { ...outcome, gaps: [gap('tlc-only', text)] };
  };
  const { error } = liveness;
  if (error instanceof AssertFailed)
    return disagreement(tlc, distinct, `the engine stops at ${error.message}`);
  if (error)
    return unconfirmed(
      error.name === 'AbortError' ? 'TLC finished before the engine' : error.message,
    );
  const { search: found, gaps = [] } = liveness.outcome;
  if (found.verdict === 'violation') return temporalDisagreement(tlc, found);
  if (found.verdict !== 'ok') return unconfirmed(found.message);
  const warnings = [...tlc.warnings, ...gaps];
  const agreed = { ...secondOpinion, tlcOnly: [], liveness: tlcOnly };
  return { ...outcome, search: { ...tlc, warnings }, secondOpinion: agreed, gaps };
}

/** The engine has `found` a violation of a temporal property that TLC has passed. */
export function temporalDisagreement(tlc: SearchResult, found: SearchResult): SearchOutcome {
  const { property, trace = [], lasso, distinct } = found;
  const evidence = { trace, ...(property && { property }), ...(lasso !== undefined && { lasso }) };
  const reason = `the engine finds ${property} violated, TLC no error`;
  return disagreement({ ...tlc, ...evidence }, distinct, reason);
}

function disagreement(tlc: SearchResult, distinct: number, reason: string): SearchOutcome {
  const message = `The two evaluators disagree: ${reason}.`;
  return {
    search: { ...tlc, verdict: 'unknown', kind: 'disagreement', message },
    secondOpinion: { status: 'disagreed', distinct, reason },
  };
}
