import type { Context, Operation } from '../context.ts';
import { tableNotThere, validation } from '../errors.ts';
import { insightsSummary, watchable } from '../insights/settings.ts';
import type { Table } from '../table/table.ts';

const summariesMax = 100;

/** The names of the table and of the index that a page ended with. */
function placeIn(token: string | undefined): string {
  const place = Buffer.from(token ?? '', 'base64url').toString();
  if (token === undefined || /^[\w.-]+ [\w.-]*$/.test(place)) return place;
  throw validation('Invalid NextToken');
}

async function tablesOf({ tables }: Context, name: string | undefined): Promise<readonly Table[]> {
  if (name === undefined) return tables.readAll();
  const table = await tables.find(name);
  if (table === undefined) throw tableNotThere(name);
  return [table];
}

/** Of those that have them enabled. */
export const listContributorInsights: Operation = async (given, context) => {
  const asked = given.whole('MaxResults') ?? 0;
  const max = asked > 0 ? asked : summariesMax;
  const after = placeIn(given.text('NextToken'));
  const all = (await tablesOf(context, given.text('TableName')))
    .flatMap((table) =>
      [undefined, ...watchable(table)].map((index) => {
        return { table, index, place: `${table.name} ${index?.name ?? ''}` };
      }),
    )
    .filter(({ table, index, place }) => (index ?? table).insights?.mode && place > after)
    .sort((a, b) => (a.place < b.place ? -1 : 1));
  const page = all.slice(0, max);
  return {
    ContributorInsightsSummaries: page.map(({ table, index }) => insightsSummary(table, index)),
    ...(all.length > max && { NextToken: Buffer.from(page.at(-1)!.place).toString('base64url') }),
  };
};
