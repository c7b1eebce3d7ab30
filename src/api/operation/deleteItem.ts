import type { Operation } from '../context.ts';
import { keyOf } from '../table/itemKeys.ts';
import {
  replacementCondition,
  replacementParameters,
  writeAnswer,
  writeItem,
} from '../items/itemWrite.ts';

export const deleteItem: Operation = async (given, context) => {
  const parameters = replacementParameters(given, 'Key');
  const { condition, values } = replacementCondition(given);
  const { name, attributes, returnValues, returnsOldOnFailure, capacityLevel } = parameters;
  const table = await context.tables.get(name);
  const needsOldItem = returnValues === 'ALL_OLD';
  const change = { kind: 'delete', condition, values } as const;
  const key = keyOf(table, attributes).text;
  const written = await writeItem(context, {
    table,
    key,
    change,
    attributes,
    needsOldItem,
    returnsOldOnFailure,
    capacityLevel,
  });
  return writeAnswer(parameters, written, needsOldItem ? written.before : undefined);
};
