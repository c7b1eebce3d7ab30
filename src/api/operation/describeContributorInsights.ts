import type { Operation } from '../context.ts';
import { tableNotFound } from '../errors.ts';
import { rulesOf } from '../insights/contributors.ts';
import { findInsightsIndex, insightsSummary } from '../insights/settings.ts';

export const describeContributorInsights: Operation = async (input, { tables }) => {
  const name = input.requiredText('TableName');
  const table = await tables.find(name);
  if (table === undefined) throw tableNotFound(name);
  const index = findInsightsIndex(table, input.text('IndexName'));
  const { insights } = index ?? table;
  const owner = index ? `${table.name}-${index.name}` : table.name;
  const names = rulesOf(index ?? table).map(
    (rule) => `DynamoDBContributorInsights-${rule}-${owner}-${insights!.changedMs}`,
  );
  return {
    ...insightsSummary(table, index),
    ...(names.length > 0 && { ContributorInsightsRuleList: names }),
    ...(insights && { LastUpdateDateTime: insights.changedMs / 1_000 }),
  };
};
