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

/** The cases, starting with the one that has the run's first failure. */
export function listedCases(outcome: Pick<Outcome, 'cases'>): readonly ReportCase[] {
  const first = listedProblems(outcome).find(({ problem }) => isError(problem))?.reportCase;
  return first ? [first, ...outcome.cases.filter((each) => each !== first)] : outcome.cases;
}

/** Reporters list the gaps separately, so a problem that restates one is left out. */
export function ownProblems({ problems = [] }: ReportCase): Problem[] {
  return problems.filter(({ restatesGap }) => !restatesGap);
}

/** The places that have a file, relative to the working directory, or else the file of the case. */
export function placesOf({ problem, reportCase }: ListedProblem): Place[] {
  const places = problem.places.flatMap(({ file, ...rest }) =>
    file === undefined ? [] : { file: isAbsolute(file) ? relative('.', file) : file, ...rest },
  );
  return places.length > 0 || reportCase.file === undefined ? places : [{ file: reportCase.file }];
}
