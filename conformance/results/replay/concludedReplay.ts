import { quoting, type Problem } from '../problem.ts';
import type { ReplayReport } from '../schemas/replayReport.ts';
import type { ReplayFailure } from './failure.ts';

/** The JSON report of a replay, before its failures and warnings get their text. */
export interface ConcludedReplay extends Omit<ReplayReport, 'failures' | 'warnings'> {
  readonly failures: readonly (ReplayFailure & { readonly repeat: string })[];
  readonly warnings: readonly Problem[];
}

export const selfTestAdvice = 'Correct the problem that is described above.';

/** Why a replay ended early, or failed without a failure of the code. */
export function reasonProblems({ verdict, reason, failures }: ConcludedReplay): Problem[] {
  if (reason === null) return [];
  const common = { ...quoting(reason), places: [] };
  if (verdict === 'violation' && failures.length === 0)
    return [{ ...common, kind: 'self-test', severity: 'error', next: [selfTestAdvice] }];
  return [
    { ...common, kind: 'unfinished', severity: 'warning', restatesGap: verdict !== 'violation' },
  ];
}
