import type { Operation } from '../context.ts';
import { keyOfItem } from '../table/itemKeys.ts';
import {
  checkItem,
  parseReplacementCondition,
  parseReplacementParameters,
  writeResponse,
  writeItem,
} from '../items/itemWrite.ts';

export const putItem: Operation = async (input, context) => {
  const parameters = parseReplacementParameters(input, 'Item');
  const { name, attributes: item, returnValues, returnsOldOnFailure, capacityLevel } = parameters;
  checkItem(item);
  const { condition, values } = parseReplacementCondition(input);
  const table = await context.tables.get(name);
  const needsOldItem = returnValues === 'ALL_OLD';
  const change = { kind: 'put', item, condition, values } as const;
  const key = keyOfItem(table, item);
  const result = await writeItem(context, {
    table,
    key,
    change,
    attributes: item,
    needsOldItem,
    returnsOldOnFailure,
    capacityLevel,
  });
  return writeResponse(parameters, result, needsOldItem ? result.before : undefined);
};
