import type { Operation } from '../context.ts';
import { conditionIn, expressionsOf } from '../input/expressionParameters.ts';
import { keyOfItem } from '../table/itemKeys.ts';
import {
  checkItem,
  conditionNames,
  refuseNew,
  writeAnswer,
  writeItem,
  writeParameters,
} from '../items/itemWrite.ts';

export const putItem: Operation = async (given, context) => {
  const parameters = writeParameters(given, 'Item', ['ConditionExpression']);
  refuseNew(parameters);
  const { name, attributes: item, returned, tellsFailed, wanted } = parameters;
  checkItem(item);
  const all = expressionsOf(given);
  const condition = conditionIn(given, all, conditionNames);
  all.expressions.finish();
  const table = await context.tables.get(name);
  const needsSeen = returned === 'ALL_OLD';
  const change = { kind: 'put', item, condition, values: all.values } as const;
  const key = keyOfItem(table, item);
  const written = await writeItem(context, {
    table,
    key,
    change,
    attributes: item,
    needsSeen,
    tellsFailed,
    wanted,
  });
  return writeAnswer(parameters, written, needsSeen ? written.before : undefined);
};
