import { recoveryDescription } from '../backup/recovery.ts';
import type { Operation } from '../context.ts';
import { tableNotFoundException } from '../errors.ts';

export const describeContinuousBackups: Operation = async (input, context) => {
  const name = input.requiredText('TableName');
  const table = await context.tables.find(name);
  if (table === undefined) throw tableNotFoundException(name);
  return recoveryDescription(context, table);
};
