/** Implements `bisim replay --watch`. */
import { UsageError } from '../../../base/errors/usageError.ts';
import { prestartShardWorker } from '../../../checks/replay/shards/shardPool.ts';
import type { Outcome } from '../../../report/outcomes/outcome.ts';
import type { ReplayFlags } from '../replay.ts';
import { runReplay } from '../runReplay.ts';
import { watchCode } from './watchCode.ts';
import type { WatchContext } from './watchCommand.ts';

export async function watchReplay(
  words: readonly string[],
  flags: ReplayFlags,
  context: WatchContext,
): Promise<Outcome> {
  if (flags.saveTest !== undefined || flags.saveConfig !== undefined) {
    const message = '--watch cannot be combined with --save-test or --save-config';
    throw new UsageError('flags', message, 'Save the file in a run without --watch.');
  }
  return watchCode(
    {
      name: 'replay',
      subject: words[0] ?? 'the replay',
      place: words[0] ?? '.',
      flags,
      // The search for consequences would delay a failure by seconds.
      run: (each) => runReplay(words, { ...flags, consequences: false }, each),
      prepare: prestartShardWorker,
    },
    context,
  );
}
