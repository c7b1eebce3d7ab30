import type { HistoryFindings, HistoryVerdict } from 'bisim/history';

/**
 * Whether a history is consistent, even if it compares no result. One run of a simulation is only a
 * sample, and its faults may leave every read unanswered.
 */
export function searchVerdict({
  verdict,
  gaps,
}: HistoryFindings & { readonly verdict: HistoryVerdict }): HistoryVerdict {
  if (verdict !== 'unknown') return verdict;
  return gaps.some(({ id }) => id === 'unfinished' || id === 'undecided') ? 'unknown' : 'ok';
}
