/** The cases and the page of an outcome, as GitHub's summary and the HTML report show them. */
import { exitCodes } from '../../base/verdict/exitCodes.ts';
import { listedCases } from '../../report/outcomes/listedProblems.ts';
import type { Outcome, ReportCase } from '../../report/outcomes/outcome.ts';
import { caseText } from '../../report/text/caseText.ts';
import type { ReportPage } from '../../report/views/reportPage.ts';

export interface ShownCase extends Pick<ReportCase, 'group' | 'name' | 'seconds'> {
  readonly verdict: ReportCase['verdict'] | 'unknown';
  readonly message: string;
  readonly details: string;
}

/** Cases have JUnit's verdicts, in which an inconclusive or a blocked check is an error too. */
export function shownCases(outcome: Outcome): ShownCase[] {
  const verdictOf = ({ verdict, isBlocked }: ReportCase): ShownCase['verdict'] => {
    if (verdict !== 'error') return verdict;
    if (isBlocked) return 'skipped';
    return outcome.exitCode === exitCodes.inconclusive ? 'unknown' : 'error';
  };
  return listedCases(outcome).map((each) => ({
    ...each,
    ...caseText(each),
    verdict: verdictOf(each),
  }));
}

export function isFailure({ verdict }: ShownCase): boolean {
  return verdict !== 'passed' && verdict !== 'skipped';
}

export function titleOf({ group, name }: Pick<ReportCase, 'group' | 'name'>): string {
  return group === name ? name : `${group}: ${name}`;
}

export function pageOf({ page, report }: Outcome): ReportPage {
  return page ?? { title: `bisim ${report.schema.split('.')[1]}`, facts: [] };
}
