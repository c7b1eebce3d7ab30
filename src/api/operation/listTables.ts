import type { Operation } from '../context.ts';
import { afterWitnesses } from '../table/replication.ts';

const namesMax = 100;

export const listTables: Operation = async (given, { tables }) => {
  const after = given.text('ExclusiveStartTableName') ?? afterWitnesses;
  const limit = given.whole('Limit') ?? namesMax;
  const { tables: found, isCut } = await tables.list(after, limit);
  const names = found.map(({ name }) => name);
  return { TableNames: names, ...(isCut && { LastEvaluatedTableName: names.at(-1) }) };
};
