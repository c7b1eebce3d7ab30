import type { Operation } from '../context.ts';
import { afterWitnesses } from '../table/replication.ts';

const namesMax = 100;

export const listTables: Operation = async (input, { tables }) => {
  const after = input.text('ExclusiveStartTableName') ?? afterWitnesses;
  const limit = input.integer('Limit') ?? namesMax;
  const { tables: found, isCut } = await tables.list(after, limit);
  const names = found.map(({ name }) => name);
  return { TableNames: names, ...(isCut && { LastEvaluatedTableName: names.at(-1) }) };
};
