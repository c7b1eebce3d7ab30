/** Converts the report on a cluster to the cases and the page that the reporters consume. */
import { formatSeconds } from '../../base/text/quantities.ts';
import { concludeAgain } from '../../base/verdict/conclude.ts';
import { eventsText, fuzzEnding, fuzzSummary, fuzzText } from '../text/fuzzText.ts';
import { clusterProblems, fuzzWork } from '../../checks/fuzz/fuzzProblems.ts';
import type { Outcome, ReportCase } from './outcome.ts';
import type { ReportPage } from '../views/reportPage.ts';
import type { FuzzReport } from '../../results/schemas/fuzzReport.ts';
import { counterexampleOf } from '../views/problemView.ts';

const caseVerdicts = { ok: 'passed', violation: 'failed', unknown: 'error' } as const;

/** `file` exports the cluster. */
export function fuzzOutcome(
  report: FuzzReport,
  isInterrupted = false,
  verbose = false,
  file?: string,
): Outcome {
  const { cluster, seconds, claims = [], gaps = [], strict } = report;
  const reportCase = fuzzCase(report, cluster, file);
  const { problems = [] } = reportCase;
  const page: ReportPage = {
    title: `bisim fuzz: ${cluster}`,
    facts: [
      ['Search (not exhaustive)', fuzzWork(report)],
      ['Events', eventsText(report) || 'none'],
      ['Seconds', formatSeconds(seconds)],
    ],
    counterexamples: problems.flatMap((each) => counterexampleOf(each) ?? []),
  };
  const { exitCode } = concludeAgain({ claims, gaps, isInterrupted }, strict);
  const text = fuzzText(report, verbose);
  return { exitCode, report, text, ending: fuzzEnding(report), cases: [reportCase], page };
}

export function fuzzCase(report: FuzzReport, name = report.cluster, file?: string): ReportCase {
  const { verdict, failure, reason, seconds, shard } = report;
  return {
    group: 'fuzz',
    name: shard === null ? name : `${name} ${shard}`,
    verdict: caseVerdicts[verdict],
    problems: clusterProblems(report, name, file),
    ...(failure === undefined && {
      message: reason ?? fuzzSummary(report),
      output: fuzzSummary(report),
    }),
    seconds,
  };
}
