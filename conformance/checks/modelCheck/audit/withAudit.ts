import { formatInteger } from '../../../base/text/quantities.ts';
import { gap } from '../../../base/verdict/findings.ts';
import type { Audit } from '../../../results/schemas/secondOpinion.ts';
import type { SearchOutcome } from '../checkTypes.ts';

/** Adds an audit to the engine's pass that it confirmed. `temporal` names the temporal properties. */
export function withConfirmation(
  outcome: SearchOutcome,
  audit: Audit,
  temporal: readonly string[],
): SearchOutcome {
  const { search, gaps = [] } = outcome;
  const { distinct } = search;
  const liveness = temporal.length > 0 && { liveness: [...temporal] };
  const text = `to save time, TLC did not check ${formatInteger(distinct - audit.states)} of the states that the engine passed`;
  return {
    ...outcome,
    secondOpinion: { status: 'agreed', distinct, tlcOnly: [], audit, ...liveness },
    gaps: audit.states < distinct ? [...gaps, gap('audited', text)] : gaps,
  };
}

/** Adds an audit that confirmed nothing to the search by TLC that followed it. */
export function withAudit(outcome: SearchOutcome, audit: Audit): SearchOutcome {
  const { search, secondOpinion, gaps = [], notes = [] } = outcome;
  if (audit.status === 'confirmed') return outcome;
  // Equal verdicts or counts are no confirmation once the checkers are known to differ.
  if (audit.status === 'differed' && search.verdict === 'ok' && secondOpinion) {
    const reason = `its check of a sample contradicts the engine (${audit.reason})`;
    const text = `the pass rests on TLC's search alone, because ${reason}`;
    const next = 'One of the checkers has a bug. Please report it, with the spec and its cfg.';
    return {
      ...outcome,
      secondOpinion: { status: 'unavailable', distinct: secondOpinion.distinct, reason, audit },
      gaps: [...gaps, gap('tlc-only', text, { next })],
    };
  }
  const cause = {
    unsuitable: '',
    failed: 'its check of a sample of the engine’s states failed: ',
    differed: 'its check of a sample found a difference, which is a bug in one of the checkers: ',
  }[audit.status];
  return {
    ...outcome,
    ...(secondOpinion && { secondOpinion: { ...secondOpinion, audit } }),
    notes: [...notes, `TLC repeated the whole search, because ${cause}${audit.reason}`],
  };
}
