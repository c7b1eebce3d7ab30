import type { Operation } from '../context.ts';
import { countIfDue } from '../maintenance/itemCounts.ts';
import { tableNotFound } from '../errors.ts';
import { tableDescription } from '../tableDescription.ts';

export const describeTable: Operation = async (input, context) => {
  const name = input.requiredText('TableName');
  const table = await context.tables.find(name);
  if (table === undefined) throw tableNotFound(name);
  countIfDue(context, table);
  return { Table: tableDescription(table, { nowMs: context.nowMs() }) };
};
