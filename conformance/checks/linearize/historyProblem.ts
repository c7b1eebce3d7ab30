/** The problem of a history that violates its consistency model. */
import type { HistoryEvidence } from '../../results/history/evidence.ts';
import type { Problem } from '../../results/problem.ts';
import { printable } from '../../base/text/printable.ts';
import { isOpen } from '../../base/verdict/conclude.ts';
import type { CheckedFile } from './linearizeFiles.ts';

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
    summary: printable(reason),
    places: at === undefined ? [] : [{ file: at.file, line: at.line }],
    detail: { type: 'history', operationsInvolved, told, longestPrefix },
  };
}

const violationAdvice =
  'If these operations were recorded correctly, fix the system that returned their results.\n' +
  '  If it promises less, name that with --consistency. --html FILE draws a timeline.';

/** The list is empty unless the history has a violation. `repeat` checks this file alone. */
export function fileProblems(result: CheckedFile, repeat: string): Problem[] {
  const { verdict, file, advice, gaps } = result;
  if (verdict !== 'violation') return [];
  const problem = historyProblem(result, file);
  // A violation that an option may explain must not be blamed on the system first.
  const option = advice ?? gaps.find((each) => each.id === 'ambiguous-form' && isOpen(each))?.next;
  const next =
    option === undefined ? violationAdvice : `${printable(option)}\n  ${violationAdvice}`;
  const places = problem.places.length > 0 ? problem.places : [{ file }];
  return [{ ...problem, places, next: [next], repeat }];
}
