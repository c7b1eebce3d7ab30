import type { Operation } from '../context.ts';
import { conditionIn, expressionsOf } from '../input/expressionParameters.ts';
import { keyOf } from '../table/itemKeys.ts';
import {
  conditionNames,
  refuseNew,
  writeAnswer,
  writeItem,
  writeParameters,
} from '../items/itemWrite.ts';

export const deleteItem: Operation = async (given, context) => {
  const parameters = writeParameters(given, 'Key', ['ConditionExpression']);
  refuseNew(parameters);
  const all = expressionsOf(given);
  const condition = conditionIn(given, all, conditionNames);
  all.expressions.finish();
  const { name, attributes, returned, tellsFailed, wanted } = parameters;
  const table = await context.tables.get(name);
  const needsSeen = returned === 'ALL_OLD';
  const change = { kind: 'delete', condition, values: all.values } as const;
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
