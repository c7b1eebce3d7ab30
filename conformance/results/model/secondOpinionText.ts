// Describes whether a result comes from TLC alone, or is confirmed by a second opinion from the
// engine.

import { formatInteger } from '../../base/text/quantities.ts';
import type { SecondOpinion } from '../schemas/secondOpinion.ts';

const comparisons = {
  verdict: 'the same verdict',
  counts: 'the same verdict and counts',
  graph: 'the same verdict and graph',
} as const;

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
      if (audit?.status === 'confirmed')
        return `the engine checked every state; TLC rechecked a sample of ${formatInteger(audit.states)}, and the ${formatInteger(audit.steps)} steps from them`;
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
