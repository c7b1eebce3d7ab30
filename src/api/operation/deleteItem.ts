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
  const { name, attributes, returned, tellsFailed, wanted } = parameters;
  const table = await context.tables.get(name);
  const needsSeen = returned === 'ALL_OLD';
  const change = { kind: 'delete', condition, values } as const;
  const key = keyOf(table, attributes).text;
  const written = await writeItem(context, {
    table,
    key,
    change,
    attributes,
    needsSeen,
    tellsFailed,
    wanted,
  });
  return writeAnswer(parameters, written, needsSeen ? written.before : undefined);
};
