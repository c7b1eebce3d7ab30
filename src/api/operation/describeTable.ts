import type { Operation } from '../context.ts';
import { countIfDue } from '../maintenance/counting.ts';
import { tableNotThere } from '../errors.ts';
import { tableDescription } from '../tableDescription.ts';

export const describeTable: Operation = async (given, context) => {
  const name = given.neededText('TableName');
  const table = await context.tables.find(name);
  if (table === undefined) throw tableNotThere(name);
  countIfDue(context, table);
  return { Table: tableDescription(table, { nowMs: context.nowMs() }) };
};
