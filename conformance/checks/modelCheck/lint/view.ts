/**
 * Tests a pass under a VIEW, by a short search without it. A view that omits a counter merges all
 * its values into the first, so an invariant about the counter never sees the others.
 *
 * A view usually omits history variables, and the model may be infinite without it. So the search
 * is cut short, and only a violation says anything.
 */
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import { formatCfg } from '../../../tla/spec/cfg.ts';
import type { CheckContext } from '../checkTypes.ts';
import { loadEngineSearch, safetySearch } from '../engineSearch.ts';
import type { SearchResult } from '../searchResult.ts';

const statesMin = 20_000;
const timeoutMsMin = 2_000;
/** Beyond those limits, the test costs this share of the search. */
const costShare = 0.1;

export async function testView(pass: SearchResult, context: CheckContext): Promise<Gap[]> {
  const { view, ...cfg } = context.model.cfg;
  if (view === undefined) return [];
  const { files, jar, memoryMb, signal = new AbortController().signal } = context.options;
  const statesMax = Math.max(statesMin, costShare * pass.distinct);
  const timeoutMs = Math.max(timeoutMsMin, costShare * pass.seconds * 1_000);
  const withoutView: CheckContext = {
    ...context,
    model: { ...context.model, cfg, cfgText: formatCfg(cfg) },
    options: {
      files,
      ...(jar && { jar }),
      signal,
      statesMax,
      timeoutMs,
      memoryMb,
      coverage: false,
    },
  };
  const search = await loadEngineSearch(withoutView, safetySearch);
  const run = await search.run({ timeoutMs, memoryMb, signal });
  signal.throwIfAborted();
  if (run.error || run.outcome.search.verdict !== 'violation') return [];
  const { property, message } = run.outcome.search;
  const text = `VIEW ${view} hides states in which the model fails: ${message}`;
  const next = 'Remove VIEW from the cfg to see the counterexample.';
  return [gap('unchecked-property', text, { name: property ?? view, next })];
}
