/** Describes a whole case, for the reporters that list cases rather than problems. */
import { isError, type Problem } from '../../results/problem.ts';
import { ownProblems } from '../outcomes/listedProblems.ts';
import type { ReportCase } from '../outcomes/outcome.ts';
import { problemTextWithAdvice } from './problemText.ts';

export interface CaseText {
  /** One line, or empty. */
  readonly message: string;
  /** The errors with their advice and commands, or else the case's output. */
  readonly details: string;
  /** Each names its severity. */
  readonly remarks: readonly string[];
}

export function caseText(reportCase: ReportCase): CaseText {
  const problems = ownProblems(reportCase);
  const errors = problems.filter(isError);
  const texts = errors.map(problemTextWithAdvice);
  return {
    message: errors[0]?.summary ?? reportCase.message ?? '',
    details: texts.join('\n\n') || (reportCase.output ?? ''),
    remarks: problems.filter((problem) => !isError(problem)).map(remarkText),
  };
}

function remarkText(problem: Problem): string {
  const text = problemTextWithAdvice(problem);
  return problem.detail?.type === 'diagnostic' ? text : `${problem.severity}: ${text}`;
}
