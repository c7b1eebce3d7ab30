import type { VerifyReport } from '../../../conformance/results/schemas/verifyReport.ts';
import { outcomeText } from '../../../conformance/report/text/outcomeText.ts';
import { verifyText, type PageOptions } from '../../../conformance/report/text/verifyText.ts';

/** What `bisim verify` prints on stdout for this report. */
export function formatVerifyReport(report: VerifyReport, options: PageOptions = {}): string {
  const outcome = { report, exitCode: report.exitCode, cases: [], ...verifyText(report, options) };
  return outcomeText(outcome, options.verbose);
}
