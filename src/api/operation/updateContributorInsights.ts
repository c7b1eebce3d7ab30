import type { Operation } from '../context.ts';
import { tableNotFound } from '../errors.ts';
import { findInsightsIndex, insightsSummary } from '../insights/settings.ts';
import type { Insights } from '../table/table.ts';

export const updateContributorInsights: Operation = async (input, { tables, nowMs }) => {
  const name = input.requiredText('TableName');
  const indexName = input.text('IndexName');
  const isEnabled = input.text('ContributorInsightsAction') === 'ENABLE';
  const requestedMode = input.text('ContributorInsightsMode') as Insights['mode'];
  const mode = isEnabled ? (requestedMode ?? 'ACCESSED_AND_THROTTLED_KEYS') : undefined;
  const table = await tables.update(name, (before) => {
    if (before.status === 'DELETING') throw tableNotFound(name);
    const index = findInsightsIndex(before, indexName);
    if ((index ?? before).insights?.mode === mode) return before;
    const insights = { ...(mode && { mode }), changedMs: nowMs() };
    if (index === undefined) return { ...before, insights };
    const global = before.global!.map((each) => (each === index ? { ...index, insights } : each));
    return { ...before, global };
  });
  if (table === undefined) throw tableNotFound(name);
  return {
    ...insightsSummary(table, findInsightsIndex(table, indexName)),
    // The change is already complete, but clients expect the transitional status that AWS returns.
    ContributorInsightsStatus: isEnabled ? 'ENABLING' : 'DISABLING',
  };
};
