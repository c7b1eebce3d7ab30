/** Implements `bisim verify --watch`. */
import { UsageError } from '../../../base/errors/usageError.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import { prestartTaskWorkers } from '../../../suites/verify/pool.ts';
import type { VerifyFlags } from '../verify.ts';
import { rejectConflictingFlags, runVerify } from '../verify/runVerify.ts';
import { watchCode } from './watchCode.ts';
import type { WatchContext } from './watchCommand.ts';

export async function watchVerify(flags: VerifyFlags, context: WatchContext): Promise<Outcome> {
  rejectConflictingFlags(flags);
  if (flags.baseline || flags.pruneBaseline || flags.record) {
    const message = '--watch cannot be combined with --baseline, --prune-baseline or --record';
    throw new UsageError('flags', message, 'Update those files in a run without --watch.');
  }
  return watchCode(
    {
      name: 'verify',
      subject: 'the project',
      place: flags.config ?? '.',
      flags,
      // The search for consequences would delay a failure by seconds.
      run: (each) => runVerify({ ...flags, consequences: false }, each),
      prepare: prestartTaskWorkers,
    },
    context,
  );
}
