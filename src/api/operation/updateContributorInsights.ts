import type { Operation } from '../context.ts';
import { tableNotThere } from '../errors.ts';
import { indexNamed, insightsSummary } from '../insights/settings.ts';
import type { Insights } from '../table/table.ts';

export const updateContributorInsights: Operation = async (given, { tables, nowMs }) => {
  const name = given.neededText('TableName');
  const indexName = given.text('IndexName');
  const isEnabled = given.text('ContributorInsightsAction') === 'ENABLE';
  const asked = given.text('ContributorInsightsMode') as Insights['mode'];
  const mode = isEnabled ? (asked ?? 'ACCESSED_AND_THROTTLED_KEYS') : undefined;
  const table = await tables.update(name, (before) => {
    if (before.status === 'DELETING') throw tableNotThere(name);
    const index = indexNamed(before, indexName);
    if ((index ?? before).insights?.mode === mode) return before;
    const insights = { ...(mode && { mode }), changedMs: nowMs() };
    if (index === undefined) return { ...before, insights };
    const global = before.global!.map((each) => (each === index ? { ...index, insights } : each));
    return { ...before, global };
  });
  if (table === undefined) throw tableNotThere(name);
  return {
    ...insightsSummary(table, indexNamed(table, indexName)),
    // The change is already complete, but clients expect the transitional status that AWS returns.
    ContributorInsightsStatus: isEnabled ? 'ENABLING' : 'DISABLING',
  };
};
