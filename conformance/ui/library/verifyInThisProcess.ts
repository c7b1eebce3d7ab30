/** Runs the library's `verify` in this process, which is either the caller's or one of its own. */
import type { ProgressOptions } from '../../report/text/progress.ts';
import { progressPrinter } from '../../report/text/verifyProgressText.ts';
import { verifyProject, type VerifyRequest } from '../../suites/verify/verify.ts';
import { verifyResult, type VerifyResult } from './verifyResult.ts';

export async function verifyInThisProcess(
  request: VerifyRequest,
  output: Pick<ProgressOptions, 'sink' | 'environment'>,
): Promise<VerifyResult> {
  return verifyResult(await verifyProject(request, progressPrinter(output)));
}
