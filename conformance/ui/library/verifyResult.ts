/** Gives the result of `verify` the shape in which the library returns it. */
import { jsonReport } from '../../report/outcomes/jsonReport.ts';
import { verifyJson } from '../../report/outcomes/verifyJson.ts';
import { verifyOutcome } from '../../report/outcomes/verifyOutcome.ts';
import { outcomeText } from '../../report/text/outcomeText.ts';
import type { ReportAttachments } from '../../report/views/reportPage.ts';
import { verifyCounterexamples } from '../../report/views/verifyCounterexamples.ts';
import type { VerifyReport } from '../../results/schemas/verifyReport.ts';
import type { VerifiedProject } from '../../suites/verify/verify.ts';
import { timelinePage } from '../../report/timeline/timelineHtml.tsx';
import type { HistoryView } from '../../results/history/evidence.ts';

interface HistoryPage {
  readonly title: string;
  readonly verdict: string;
  readonly reason?: string;
  /** A self-contained HTML page. */
  readonly timeline: string;
}

/** The result of {@link verify}. */
export interface VerifyResult {
  readonly report: VerifyReport;
  readonly pictures: Omit<ReportAttachments, 'histories'> & {
    readonly histories: readonly HistoryPage[];
  };
  /** Stack traces of errors, which `--debug` prints. */
  readonly stacks: readonly string[];
  /** What `bisim verify` would have printed. */
  readonly text?: string;
}

export function verifyResult({ run, drawings, stacks }: VerifiedProject): VerifyResult {
  const outcome = verifyOutcome(run, drawings);
  return {
    report: jsonReport({ cases: outcome.cases, report: verifyJson(run) }),
    pictures: {
      ...drawings,
      histories: drawings.histories.map(historyPage),
      counterexamples: verifyCounterexamples(run),
    },
    stacks,
    text: outcomeText(outcome),
  };
}

function historyPage(view: HistoryView): HistoryPage {
  const { title, verdict, reason } = view;
  return { title, verdict, ...(reason !== undefined && { reason }), timeline: timelinePage(view) };
}
