import type { Context, Operation } from '../context.ts';
import { tableNotFound, validation } from '../errors.ts';
import { insightsSummary, insightsIndexes } from '../insights/settings.ts';
import type { Table } from '../table/table.ts';

const summariesMax = 100;

/** Decodes a page token: the table name and index name at which the previous page ended. */
function decodePageToken(token: string | undefined): string {
  const position = Buffer.from(token ?? '', 'base64url').toString();
  if (token === undefined || /^[\w.-]+ [\w.-]*$/.test(position)) return position;
  throw validation('Invalid NextToken');
}

async function findTables(
  { tables }: Context,
  name: string | undefined,
): Promise<readonly Table[]> {
  if (name === undefined) return tables.readAll();
  const table = await tables.find(name);
  if (table === undefined) throw tableNotFound(name);
  return [table];
}

/** Lists only the tables and indexes that have Contributor Insights enabled. */
export const listContributorInsights: Operation = async (input, context) => {
  const maxResults = input.integer('MaxResults') ?? 0;
  const max = maxResults > 0 ? maxResults : summariesMax;
  const after = decodePageToken(input.text('NextToken'));
  const all = (await findTables(context, input.text('TableName')))
    .flatMap((table) =>
      [undefined, ...insightsIndexes(table)].map((index) => {
        return { table, index, position: `${table.name} ${index?.name ?? ''}` };
      }),
    )
    .filter(({ table, index, position }) => (index ?? table).insights?.mode && position > after)
    .sort((a, b) => (a.position < b.position ? -1 : 1));
  const page = all.slice(0, max);
  return {
    ContributorInsightsSummaries: page.map(({ table, index }) => insightsSummary(table, index)),
    ...(all.length > max && {
      NextToken: Buffer.from(page.at(-1)!.position).toString('base64url'),
    }),
  };
};
