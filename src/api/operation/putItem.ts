import type { Operation } from '../context.ts';
import { keyOfItem } from '../table/itemKeys.ts';
import {
  checkItem,
  replacementCondition,
  replacementParameters,
  writeAnswer,
  writeItem,
} from '../items/itemWrite.ts';

export const putItem: Operation = async (given, context) => {
  const parameters = replacementParameters(given, 'Item');
  const { name, attributes: item, returnValues, returnsOldOnFailure, capacityLevel } = parameters;
  checkItem(item);
  const { condition, values } = replacementCondition(given);
  const table = await context.tables.get(name);
  const needsOldItem = returnValues === 'ALL_OLD';
  const change = { kind: 'put', item, condition, values } as const;
  const key = keyOfItem(table, item);
  const written = await writeItem(context, {
    table,
    key,
    change,
    attributes: item,
    needsOldItem,
    returnsOldOnFailure,
    capacityLevel,
  });
  return writeAnswer(parameters, written, needsOldItem ? written.before : undefined);
};
