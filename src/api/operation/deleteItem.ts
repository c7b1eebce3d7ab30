import type { Operation } from '../context.ts';
import { keyOf } from '../table/itemKeys.ts';
import {
  parseReplacementCondition,
  parseReplacementParameters,
  writeResponse,
  writeItem,
} from '../items/itemWrite.ts';

export const deleteItem: Operation = async (input, context) => {
  const parameters = parseReplacementParameters(input, 'Key');
  const { condition, values } = parseReplacementCondition(input);
  const { name, attributes, returnValues, returnsOldOnFailure, capacityLevel } = parameters;
  const table = await context.tables.get(name);
  const needsOldItem = returnValues === 'ALL_OLD';
  const change = { kind: 'delete', condition, values } as const;
  const key = keyOf(table, attributes).text;
  const result = await writeItem(context, {
    table,
    key,
    change,
    attributes,
    needsOldItem,
    returnsOldOnFailure,
    capacityLevel,
  });
  return writeResponse(parameters, result, needsOldItem ? result.before : undefined);
};
