/**
 * Contributor Insights settings. A table and each of its global secondary indexes are configured
 * separately.
 */
import { notThere } from '../errors.ts';
import type { Json } from '../errors.ts';
import { writtenIndexes } from '../indexes/indexing.ts';
import type { Index, Table } from '../table/table.ts';

export const watchable = (table: Table): readonly Index[] =>
  writtenIndexes(table).filter(({ vector }) => vector === undefined);

/**
 * Returns undefined if no index is named, which means the table itself. Throws for an unknown
 * index.
 */
export function indexNamed(table: Table, name: string | undefined): Index | undefined {
  const index = watchable(table).find((each) => each.name === name);
  if (name === undefined || index !== undefined) return index;
  throw notThere(`Requested resource not found: Index: ${name} not found for table: ${table.name}`);
}

export function insightsSummary(table: Table, index: Index | undefined): Json {
  const mode = (index ?? table).insights?.mode;
  return {
    TableName: table.name,
    ...(index && { IndexName: index.name }),
    ContributorInsightsStatus: mode === undefined ? 'DISABLED' : 'ENABLED',
    ...(mode && { ContributorInsightsMode: mode }),
  };
}
