/**
 * Searches a model with the engine up to `statesMax` states, for callers that have too many models
 * to start TLC for each.
 *
 * Invariant: apart from a false ASSUME, the engine alone never decides a failure. The usual check
 * repeats the search, meets the failure at the same depth, and has TLC confirm it.
 */
import { LimitReached, UnsupportedError } from '../../tla/engine/entry/values.ts';
import type { CheckContext, SearchOutcome } from './checkTypes.ts';
import { loadEngineSearch, safetySearch, StateLimitReached } from './engineSearch.ts';
import { emptyInitMessage } from './warnings.ts';
import { searchResult } from './searchResult.ts';

export async function limitedSearch(
  context: CheckContext,
  usualCheck: (context: CheckContext) => Promise<SearchOutcome>,
): Promise<SearchOutcome> {
  const options = { ...context.options, statesMax: undefined };
  const { timeoutMs, memoryMb, signal = new AbortController().signal } = options;
  const loaded = await loadEngineSearch(context, safetySearch);
  const run = await loaded.run({ timeoutMs, memoryMb, signal });
  const common = { unchecked: loaded.temporal };
  if (run.error) {
    const kind = signal.aborted ? 'interrupted' : stopKind(run.error);
    const search = { ...run.counts, verdict: 'unknown', message: run.error.message } as const;
    if (kind) return { ...common, search: searchResult('engine', { ...search, kind }) };
  } else {
    const { verdict, kind, distinct } = run.outcome.search;
    if (kind === 'assume' || (verdict === 'ok' && distinct > 0))
      return { ...common, search: run.outcome.search };
  }
  const outcome = await usualCheck({ ...context, options });
  if (outcome.search.verdict === 'violation' || outcome.search.verdict === 'error') return outcome;
  const found = (run.error ?? run.outcome.search).message ?? emptyInitMessage;
  const message = `TLC does not confirm what the engine reports: ${found}`;
  const kind = signal.aborted ? 'interrupted' : 'disagreement';
  return { search: { ...outcome.search, verdict: 'unknown', kind, message } };
}

/** Undefined for an error in the model. */
function stopKind(error: Error): 'states' | 'timeout' | 'memory' | 'unsupported' | undefined {
  if (error instanceof StateLimitReached) return 'states';
  if (error instanceof LimitReached) return error.limit ?? 'memory';
  return error instanceof UnsupportedError ? 'unsupported' : undefined;
}
