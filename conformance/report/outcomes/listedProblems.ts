/** The one list of an outcome's problems, from which every reporter takes them and their number. */
import { isAbsolute, relative } from 'node:path';
import type { Place } from '../../base/errors/diagnostic.ts';
import { isError, type Problem } from '../../results/problem.ts';
import type { Outcome, ReportCase } from './outcome.ts';

export interface ListedProblem {
  readonly problem: Problem;
  readonly reportCase: ReportCase;
}

/**
 * The errors, starting with the run's first failure, and then the warnings and notes. A blocked case
 * adds nothing to the failure that blocks it.
 */
export function listedProblems({ cases }: Pick<Outcome, 'cases'>): ListedProblem[] {
  const listed = cases
    .filter(({ verdict, isBlocked }) => !(isBlocked && verdict === 'error'))
    .flatMap((reportCase) => ownProblems(reportCase).map((problem) => ({ problem, reportCase })));
  return [
    ...listed.filter(({ problem }) => isError(problem)),
    ...listed.filter(({ problem }) => !isError(problem)),
  ];
}

/** Reporters list the gaps separately, so a problem that restates one is left out. */
export function ownProblems({ problems = [], ...rest }: ReportCase): Problem[] {
  if (rest.details ?? rest.warnings ?? rest.diagnostics ?? rest.line) return [];
  return problems.filter(({ restatesGap }) => !restatesGap);
}

/** Whether a reporter that draws attention to problems should show this one. */
export function needsAttention({ problem }: ListedProblem): boolean {
  return problem.severity !== 'note' || problem.places.some(({ line }) => line !== undefined);
}

/** The places that have a file, relative to the working directory, or else the file of the case. */
export function placesOf({ problem, reportCase }: ListedProblem): Place[] {
  const places = problem.places.flatMap(({ file, ...rest }) =>
    file === undefined ? [] : { file: isAbsolute(file) ? relative('.', file) : file, ...rest },
  );
  return places.length > 0 || reportCase.file === undefined ? places : [{ file: reportCase.file }];
}
