/** The library's `verify`. */
import {
  verifyProject,
  type VerifyRequest,
  type VerifyResult,
} from '../../suites/verify/verify.ts';
import type { ProgressSink } from '../../report/text/progress.ts';
import { progressPrinter } from '../../report/text/verifyProgressText.ts';

export type { VerifyResult };

/** Options for {@link verify}. Most correspond to flags of `bisim verify`. */
export interface VerifyOptions extends VerifyRequest {
  readonly progress: ProgressSink;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

/** Runs all checks in the project configuration, like `bisim verify`. */
export function verify(options: VerifyOptions): Promise<VerifyResult> {
  const { progress: sink, environment } = options;
  return verifyProject(options, progressPrinter({ sink, environment }));
}
