/** Completes a command's report with the list of its problems, as `--json` prints it. */
import { reportedConsequences } from '../../results/replay/consequences.ts';
import type { SavedProblem } from '../../results/schemas/problem.ts';
import { problemText } from '../text/problemText.ts';
import { listedProblems, placesOf, type ListedProblem } from './listedProblems.ts';
import type { Outcome } from './outcome.ts';

export function jsonReport<Report extends object>(
  outcome: Pick<Outcome, 'cases'> & { readonly report: Report },
): Report & { problemDetails?: SavedProblem[] } {
  const problemDetails = listedProblems(outcome).map(savedProblem);
  return problemDetails.length === 0 ? outcome.report : { ...outcome.report, problemDetails };
}

function savedProblem(listed: ListedProblem): SavedProblem {
  const { kind, severity, subject, summary, next, repeat, detail } = listed.problem;
  const text = problemText(listed.problem);
  const saved = { kind, severity, subject, summary, places: placesOf(listed), text, next, repeat };
  const consequences = detail?.type === 'replay' ? detail.failure.consequences : undefined;
  return consequences ? { ...saved, consequences: reportedConsequences(consequences) } : saved;
}
