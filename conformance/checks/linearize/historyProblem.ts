/** The problem of a history that violates its consistency model. */
import type { HistoryEvidence } from '../../results/history/evidence.ts';
import type { Problem } from '../../results/problem.ts';

/** Its place is the last operation involved, which usually is the one with the wrong result. */
export function historyProblem(
  violation: HistoryEvidence & { readonly reason?: string | undefined },
  subject?: string,
): Problem {
  const {
    reason = 'the history is inconsistent',
    operationsInvolved,
    told,
    longestPrefix,
  } = violation;
  const last = operationsInvolved?.at(-1) ?? longestPrefix?.refused[0]?.operation;
  const at = last?.sourceLocation;
  return {
    kind: 'history',
    severity: 'error',
    subject,
    summary: reason,
    places: at === undefined ? [] : [{ file: at.file, line: at.line }],
    detail: { type: 'history', operationsInvolved, told, longestPrefix },
  };
}
