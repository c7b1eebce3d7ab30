// Describes whether a result comes from TLC alone, or is confirmed by a second opinion from the
// engine.

import { formatInteger } from '../../base/text/quantities.ts';
import type { Audit, SecondOpinion } from '../schemas/secondOpinion.ts';

const comparisons = {
  verdict: 'the same verdict',
  counts: 'the same verdict and counts',
  graph: 'the same verdict and graph',
} as const;

function auditText({ states, steps }: Audit, distinct: number, hasLiveness: boolean): string {
  const sample = `${states < distinct ? 'a sample of' : 'all'} ${formatInteger(states)}`;
  const cycles = hasLiveness
    ? '; a second search for cycles, with TLC’s translation of the formulas, covered the engine’s whole graph'
    : '';
  return `the engine checked every state; TLC rechecked ${sample}, and the ${formatInteger(steps)} steps from them${cycles}`;
}

export function secondOpinionText({
  status,
  distinct,
  reason,
  limit,
  compared,
  audit,
  liveness: confirmed = [],
  tlcOnly = [],
}: SecondOpinion): string {
  const liveness =
    tlcOnly.length === 0 ? '' : `; liveness checked by TLC only: ${tlcOnly.join(', ')}`;
  switch (status) {
    case 'agreed':
      if (audit?.status === 'confirmed') return auditText(audit, distinct, confirmed.length > 0);
      return `two checkers, TLC and Bisim’s engine, agree on safety${confirmed.length > 0 ? ' and liveness' : ''}${compared ? ` (${comparisons[compared]})` : ''}${liveness}`;
    case 'partial':
      return `TLC only; Bisim’s engine ran out of ${limit === 'memory' ? 'memory' : 'time'} after ${formatInteger(distinct)} states, without finding a difference`;
    case 'unconfirmed':
      return `the engine found no violation in all ${formatInteger(distinct)} distinct states${reason ? ` (${reason})` : ''}, but TLC has not confirmed that`;
    case 'disagreed':
      return 'TLC and the engine disagree';
    case 'unavailable':
    case 'off':
      return `TLC only: ${reason ?? 'the engine was switched off'}`;
  }
}
