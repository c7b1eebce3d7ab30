import { verifyOutcome } from '../../../conformance/report/outcomes/verifyOutcome.ts';
import { outcomeText } from '../../../conformance/report/text/outcomeText.ts';
import type { PageOptions } from '../../../conformance/report/text/verifyText.ts';
import type { Drawings, VerifyRun } from '../../../conformance/results/verify/verifyRun.ts';

export const noDrawings: Drawings = { graphs: [], histories: [] };

/** What `bisim verify` prints on stdout for this run. */
export function formatVerifyReport(run: VerifyRun, options: PageOptions = {}): string {
  return outcomeText(verifyOutcome(run, noDrawings, options), options.verbose);
}
