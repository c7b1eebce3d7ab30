import type { Problem } from '../problem.ts';
import type { ReplayReport } from '../schemas/replayReport.ts';
import type { ReplayFailure } from './failure.ts';

/** The JSON report of a replay, before its failures and warnings get their text. */
export interface ConcludedReplay extends Omit<ReplayReport, 'failures' | 'warnings'> {
  readonly failures: readonly (ReplayFailure & { readonly repeat: string })[];
  readonly warnings: readonly Problem[];
}
