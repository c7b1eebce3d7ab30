/** The library's `verify`. */
import {
  verifyProject,
  type VerifyOptions,
  type VerifyResult,
} from '../../suites/verify/verify.ts';

export type { VerifyOptions, VerifyResult };

/** Runs all checks in the project configuration, like `bisim verify`. */
export function verify(options: VerifyOptions): Promise<VerifyResult> {
  return verifyProject(options);
}
