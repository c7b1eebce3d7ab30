import type { Context, Operation } from '../context.ts';
import { tableNotThere, validation } from '../errors.ts';
import { insightsSummary, watchable } from '../insights/settings.ts';
import type { Table } from '../table/table.ts';

const summariesMax = 100;

/** Decodes a page token: the table name and index name at which the previous page ended. */
function placeIn(token: string | undefined): string {
  const position = Buffer.from(token ?? '', 'base64url').toString();
  if (token === undefined || /^[\w.-]+ [\w.-]*$/.test(position)) return position;
  throw validation('Invalid NextToken');
}

async function tablesOf({ tables }: Context, name: string | undefined): Promise<readonly Table[]> {
  if (name === undefined) return tables.readAll();
  const table = await tables.find(name);
  if (table === undefined) throw tableNotThere(name);
  return [table];
}

/** Lists only the tables and indexes that have Contributor Insights enabled. */
export const listContributorInsights: Operation = async (given, context) => {
  const asked = given.whole('MaxResults') ?? 0;
  const max = asked > 0 ? asked : summariesMax;
  const after = placeIn(given.text('NextToken'));
  const all = (await tablesOf(context, given.text('TableName')))
    .flatMap((table) =>
      [undefined, ...watchable(table)].map((index) => {
        return { table, index, position: `${table.name} ${index?.name ?? ''}` };
      }),
    )
    .filter(({ table, index, position }) => (index ?? table).insights?.mode && position > after)
    .sort((a, b) => (a.position < b.position ? -1 : 1));
  const page = all.slice(0, max);
  return {
    ContributorInsightsSummaries: page.map(({ table, index }) => insightsSummary(table, index)),
    ...(all.length > max && { NextToken: Buffer.from(page.at(-1)!.position).toString('base64url') }),
  };
};
