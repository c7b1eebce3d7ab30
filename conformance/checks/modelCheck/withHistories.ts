/** Adds the outcome of a check of histories to that of the search which it followed. */
import type { CheckContext, HistoryOutcome, SearchOutcome } from './checkTypes.ts';
import { withConstantArguments } from './engineCheck.ts';
import { withHandlers } from './handlers.ts';

export async function withHistories(
  passed: SearchOutcome,
  histories: HistoryOutcome,
  context: CheckContext,
): Promise<SearchOutcome> {
  if (histories.failure === undefined) return { ...passed, histories };
  // These were about the pass.
  const { secondOpinion: _secondOpinion, symmetry: _symmetry, notes = [], ...outcome } = passed;
  const { failure, isConfirmed } = histories;
  const isUnconfirmed =
    failure.verdict === 'violation' && !isConfirmed && context.options.checker !== 'engine';
  const doubt = context.options.signal?.aborted
    ? 'TLC was interrupted before it confirmed this trace'
    : 'TLC could not evaluate the steps of this trace';
  const search = { ...passed.search, ...failure, checker: 'engine' as const, coverage: [] };
  const named = await withHandlers(await withConstantArguments({ search }, context), context);
  return {
    ...outcome,
    ...named,
    notes: isUnconfirmed ? [...notes, doubt] : notes,
    ...(isConfirmed && { foundBy: 'engine' }),
  };
}
