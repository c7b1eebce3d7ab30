// Describes whether a result comes from TLC alone, or is confirmed by a second opinion from the
// engine.

import { formatInteger } from '../../base/text/quantities.ts';
import type { SecondOpinion } from '../schemas/secondOpinion.ts';

const comparisons = {
  verdict: 'the same verdict',
  counts: 'the same verdict and counts',
  graph: 'the same verdict and graph',
} as const;

export const confirmedStatesText = (confirmed: number, distinct: number): string =>
  `TLC confirmed ${formatInteger(confirmed)} of ${formatInteger(distinct)} states`;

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
        return `${confirmedStatesText(audit.states, distinct)}, and the ${formatInteger(audit.steps)} steps from them`;
      return `TLC and the engine agree on safety${confirmed.length > 0 ? ' and liveness' : ''}${compared ? ` (${comparisons[compared]})` : ''}${liveness}`;
    case 'partial':
      return `TLC only; the engine found no difference in the ${formatInteger(distinct)} states within its budget (${limit === 'memory' ? 'see --memory' : 'see --engine-timeout'})`;
    case 'unconfirmed':
      return `the engine found no violation in all ${formatInteger(distinct)} distinct states${reason ? ` (${reason})` : ''}, but TLC has not confirmed that`;
    case 'disagreed':
      return 'TLC and the engine disagree';
    case 'unavailable':
    case 'off':
      return `TLC only: ${reason ?? 'the engine was switched off'}`;
  }
}
